<?xml version="1.0" encoding="UTF-8"?>
<testsuite name="fencepost sweep of billing" tests="2" failures="0" errors="0" skipped="0" time="14.200">
  <properties>
    <property name="result" value="PASSED in 14 s: no record was lost or duplicated under 2 faults"></property>
    <property name="compared" value="tables ledger and accounts, by the number of outputs of each record and values; topic invoices, by the number of outputs of each record"></property>
    <property name="tried" value="kills of the program at 3 of its requests to Kafka; a second instance; bad input; 4 calls to DATABASE_URL"></property>
    <property name="not tried" value="brokers that crash (use --brokers 3); order (use --ordered)"></property>
    <property name="note" value="a record that is not JSON blocks its partition (to fail for this: --forbid blocked)"></property>
  </properties>
  <testcase classname="fencepost.fetch" name="fetch/after/kill/first of billing" time="1.500"></testcase>
  <testcase classname="fencepost.produce" name="produce/before/kill/first of billing" time="1.500"></testcase>
  <system-out>  compared   - tables ledger and accounts, by the number of outputs of each record and values&#xA;             - topic invoices, by the number of outputs of each record&#xA;  tried      kills of the program at 3 of its requests to Kafka; a second instance; bad input; 4 calls to DATABASE_URL&#xA;  not tried  - brokers that crash (use --brokers 3)&#xA;             - order (use --ordered)&#xA;  note       a record that is not JSON blocks its partition (to fail for this: --forbid blocked)&#xA;PASSED in 14 s: no record was lost or duplicated under 2 faults&#xA;</system-out>
</testsuite>
