<?xml version="1.0"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN"
    "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- The style of Java files that exempt.txt does not list. It follows Apache Kafka's, but always requires braces. -->
<module name="Checker">
    <property name="charset" value="UTF-8"/>
    <property name="localeLanguage" value="en"/>

    <module name="Header">
        <property name="header" value="// SPDX-License-Identifier: Apache-2.0"/>
    </module>
    <module name="FileLength">
        <property name="max" value="400"/>
    </module>
    <module name="LineLength">
        <property name="max" value="120"/>
    </module>
    <module name="FileTabCharacter"/>
    <module name="NewlineAtEndOfFile"/>
    <module name="RegexpSingleline">
        <property name="format" value="\s+$"/>
        <property name="message" value="Line has trailing whitespace."/>
    </module>
    <module name="SuppressWarningsFilter"/>

    <module name="TreeWalker">
        <!-- Allows @SuppressWarnings("checkstyle:ParameterNumber") and the like. -->
        <module name="SuppressWarningsHolder"/>

        <!-- Imports -->
        <module name="AvoidStarImport"/>
        <module name="ImportControl">
            <property name="file" value="${config_loc}/import-control.xml"/>
            <property name="path" value="/kafka-patch/src/main/[^/]+/java/io/rackspan/"/>
        </module>
        <module name="RedundantImport"/>
        <module name="UnusedImports"/>

        <!-- Naming -->
        <module name="ConstantName">
            <property name="format" value="^(log|[A-Z][A-Z0-9]*(_[A-Z0-9]+)*)$"/>
        </module>
        <module name="LambdaParameterName">
            <property name="format" value="^(__|[a-z][a-zA-Z0-9]*)$"/>
        </module>
        <module name="LocalFinalVariableName"/>
        <module name="LocalVariableName"/>
        <module name="MemberName"/>
        <module name="MethodName"/>
        <module name="OuterTypeFilename"/>
        <module name="PackageName"/>
        <module name="ParameterName"/>
        <module name="RecordComponentName"/>
        <module name="StaticVariableName"/>
        <module name="TypeName"/>

        <!-- Braces and whitespace -->
        <module name="Indentation"/>
        <module name="NeedBraces"/>
        <module name="LeftCurly"/>
        <module name="RightCurly"/>
        <module name="GenericWhitespace"/>
        <module name="MethodParamPad"/>
        <module name="NoWhitespaceBefore"/>
        <module name="OneStatementPerLine"/>
        <module name="ParenPad"/>
        <module name="WhitespaceAfter"/>
        <module name="WhitespaceAround">
            <property name="allowEmptyConstructors" value="true"/>
            <property name="allowEmptyLambdas" value="true"/>
            <property name="allowEmptyMethods" value="true"/>
            <property name="allowEmptyTypes" value="true"/>
        </module>

        <!-- Redundant or error-prone code -->
        <module name="ArrayTypeStyle"/>
        <module name="DefaultComesLast"/>
        <module name="EmptyStatement"/>
        <module name="EqualsHashCode"/>
        <module name="FallThrough"/>
        <module name="ModifierOrder"/>
        <module name="SimplifyBooleanExpression"/>
        <module name="SimplifyBooleanReturn"/>
        <module name="StringLiteralEquality"/>
        <module name="UnusedLocalVariable"/>
        <module name="UpperEll"/>

        <!-- Complexity, with Apache Kafka's limits -->
        <module name="CyclomaticComplexity">
            <property name="max" value="16"/>
        </module>
        <module name="MethodLength">
            <property name="max" value="170"/>
        </module>
        <module name="ParameterNumber">
            <property name="max" value="13"/>
        </module>
    </module>
</module>
