<?xml version="1.0" encoding="UTF-8"?>
<testsuite name="fencepost sweep of billing" tests="1" failures="1" errors="0" skipped="0" time="0.000">
  <properties>
    <property name="result" value="FAILED: the sweep stopped with an error before the first cell"></property>
    <property name="error" value="the program fails without faults:&#xA;  no table ledger"></property>
  </properties>
  <testcase classname="fencepost.sweep" name="sweep of billing" time="0.000">
    <failure message="the program fails without faults:">the program fails without faults:&#xA;  no table ledger</failure>
  </testcase>
  <system-out>  error  the program fails without faults:&#xA;           no table ledger&#xA;FAILED: the sweep stopped with an error before the first cell&#xA;</system-out>
</testsuite>
