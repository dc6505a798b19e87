<?xml version="1.0"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!DOCTYPE import-control PUBLIC "-//Checkstyle//DTD ImportControl Configuration 1.4//EN"
    "https://checkstyle.org/dtds/import_control_1_4.dtd">
<!-- The packages of kafka-racks.sh. Each may import itself and only packages that are listed above it. -->
<import-control pkg="io.rackspan.tools.racks" strategyOnMismatch="allowed">
    <disallow pkg="io.rackspan.tools.racks"/>

    <subpackage name="common">
        <allow pkg="io.rackspan.tools.racks.common"/>
    </subpackage>
    <subpackage name="connect">
        <allow pkg="io\.rackspan\.tools\.racks\.(common|connect)" regex="true"/>
    </subpackage>
    <subpackage name="quorum">
        <allow pkg="io\.rackspan\.tools\.racks\.(common|connect|quorum)" regex="true"/>
    </subpackage>
    <subpackage name="drain">
        <allow pkg="io\.rackspan\.tools\.racks\.(common|connect|drain)" regex="true"/>
    </subpackage>
    <subpackage name="degrade">
        <allow pkg="io\.rackspan\.tools\.racks\.(common|connect|degrade)" regex="true"/>
    </subpackage>
    <subpackage name="move">
        <allow pkg="io\.rackspan\.tools\.racks\.(common|connect|drain|move)" regex="true"/>
    </subpackage>
    <subpackage name="inspect">
        <allow pkg="io\.rackspan\.tools\.racks\.(common|connect|quorum|degrade|move|inspect)" regex="true"/>
    </subpackage>
    <subpackage name="traffic">
        <allow pkg="io\.rackspan\.tools\.racks\.(common|connect|move|traffic)" regex="true"/>
    </subpackage>
    <subpackage name="roll">
        <allow pkg="io\.rackspan\.tools\.racks\.(common|connect|drain|inspect|roll)" regex="true"/>
    </subpackage>
    <subpackage name="autopilot">
        <allow pkg="io\.rackspan\.tools\.racks\.(common|connect|drain|degrade|inspect|autopilot)" regex="true"/>
    </subpackage>
    <subpackage name="verify">
        <allow pkg="io\.rackspan\.tools\.racks\.(common|connect|verify)" regex="true"/>
    </subpackage>
    <subpackage name="recover">
        <allow pkg="io\.rackspan\.tools\.racks\.(common|connect|recover)" regex="true"/>
    </subpackage>
    <subpackage name="preflight">
        <allow pkg="io\.rackspan\.tools\.racks\.(common|connect|preflight)" regex="true"/>
    </subpackage>
    <file name="RacksCommand">
        <allow pkg="io.rackspan.tools.racks"/>
    </file>
</import-control>
