<?xml version="1.0"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!DOCTYPE import-control PUBLIC "-//Checkstyle//DTD ImportControl Configuration 1.4//EN"
    "https://checkstyle.org/dtds/import_control_1_4.dtd">
<!-- Each package may import itself and only packages that are listed above it. A subpackage inherits the rules of its
     parent. "pkg" includes subpackages, and "class" names the classes of exactly these packages. -->
<import-control pkg="io.rackspan" strategyOnMismatch="allowed">
    <allow pkg="io.rackspan.protocol"/>
    <allow pkg="io.rackspan.config"/>
    <allow pkg="io.rackspan.common"/>
    <disallow pkg="io.rackspan"/>

    <subpackage name="config">
        <disallow pkg="io.rackspan.common"/>
    </subpackage>
    <subpackage name="clients">
        <allow class="io\.rackspan\.clients\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="connect">
        <allow class="io\.rackspan\.(clients|connect)\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="producer">
        <allow class="io\.rackspan\.producer\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="storage">
        <allow class="io\.rackspan\.storage\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="durable">
        <allow class="io\.rackspan\.(storage|durable)\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="controllers">
        <allow class="io\.rackspan\.controllers\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="failover">
        <allow class="io\.rackspan\.failover\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="metadata">
        <allow class="io\.rackspan\.metadata\.[A-Z].*" regex="true"/>
        <subpackage name="recovery">
            <allow pkg="io.rackspan.metadata.recovery"/>
        </subpackage>
        <subpackage name="election">
            <allow class="io\.rackspan\.metadata\.(recovery|election)\.[A-Z].*" regex="true"/>
        </subpackage>
        <subpackage name="level">
            <allow pkg="io.rackspan.metadata.level"/>
        </subpackage>
        <subpackage name="settings">
            <allow pkg="io.rackspan.metadata.settings"/>
        </subpackage>
    </subpackage>
    <subpackage name="prediction">
        <allow class="io\.rackspan\.(metadata|metadata\.election|prediction)\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="contact">
        <allow class="io\.rackspan\.(metadata|failover|contact)\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="disk">
        <allow class="io\.rackspan\.(durable|metadata|failover|disk)\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="flush">
        <allow class="io\.rackspan\.(durable|metadata|flush)\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="network">
        <allow class="io\.rackspan\.(metadata|network)\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="readiness">
        <allow class="io\.rackspan\.(metadata|readiness)\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="recovery">
        <allow class="io\.rackspan\.(storage|durable|metadata|metadata\.recovery|recovery)\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="repair">
        <allow class="io\.rackspan\.(storage|metadata|repair)\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="relay">
        <allow class="io\.rackspan\.(metadata|relay)\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="replication">
        <allow class="io\.rackspan\.(storage|durable|metadata|contact|flush|relay|replication)\.[A-Z].*" regex="true"/>
    </subpackage>
    <subpackage name="quorum">
        <allow class="io\.rackspan\.(controllers|metadata|contact|quorum)\.[A-Z].*" regex="true"/>
        <subpackage name="rescue">
            <allow pkg="io.rackspan.quorum.rescue"/>
        </subpackage>
    </subpackage>
    <subpackage name="partition">
        <allow class="io\.rackspan\.(storage|durable|failover|contact|disk|flush)\.[A-Z].*" regex="true"/>
        <allow pkg="io.rackspan.metadata"/>
        <allow pkg="io.rackspan.partition" local-only="true"/>
        <subpackage name="minimums">
            <allow class="io\.rackspan\.partition\.minimums\.[A-Z].*" regex="true"/>
        </subpackage>
        <subpackage name="rejection">
            <allow class="io\.rackspan\.partition\.(minimums|rejection)\.[A-Z].*" regex="true"/>
        </subpackage>
        <subpackage name="acks">
            <allow class="io\.rackspan\.partition\.(minimums|rejection|acks)\.[A-Z].*" regex="true"/>
        </subpackage>
        <subpackage name="isr">
            <allow class="io\.rackspan\.partition\.(minimums|rejection|acks|isr)\.[A-Z].*" regex="true"/>
        </subpackage>
        <subpackage name="stale">
            <allow class="io\.rackspan\.partition\.(minimums|rejection|acks|isr|stale)\.[A-Z].*" regex="true"/>
        </subpackage>
    </subpackage>
    <subpackage name="transaction">
        <allow class="io\.rackspan\.(metadata|partition\.minimums|transaction)\.[A-Z].*" regex="true"/>
    </subpackage>

    <!-- The tools may import any package that their jar can see. These are the packages of kafka-racks.sh. -->
    <subpackage name="tools">
        <allow pkg="io.rackspan"/>
        <subpackage name="racks">
            <disallow pkg="io.rackspan.tools.racks"/>

            <subpackage name="common">
                <allow pkg="io.rackspan.tools.racks.common"/>
            </subpackage>
            <subpackage name="connect">
                <allow pkg="io\.rackspan\.tools\.racks\.(common|connect)" regex="true"/>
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
                <allow pkg="io\.rackspan\.tools\.racks\.(common|connect|degrade|move|inspect)" regex="true"/>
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
        </subpackage>
    </subpackage>
</import-control>
