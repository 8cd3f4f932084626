<?xml version="1.0" encoding="UTF-8"?>
<testsuite name="fencepost sweep of billing" tests="4" failures="0" errors="2" skipped="0" time="14.200">
  <properties>
    <property name="result" value="the sweep of billing was interrupted after 2 of 4 cells (14 s)"></property>
    <property name="compared" value="tables ledger and accounts, by the number of outputs of each input record and their values; topic invoices, by the number of outputs of each input record"></property>
    <property name="tried" value="kills of the program at 3 of its requests to Kafka, a second instance, bad input, 4 calls to DATABASE_URL"></property>
    <property name="not tried" value="brokers that crash (--brokers 3); order (--ordered)"></property>
    <property name="not run" value="2 cells"></property>
    <property name="note" value="a record that is not JSON blocks its partition (--forbid blocked)"></property>
  </properties>
  <testcase classname="fencepost.fetch" name="fetch/after/kill/first of billing" time="1.500"></testcase>
  <testcase classname="fencepost.produce" name="produce/before/kill/first of billing" time="1.500"></testcase>
  <testcase classname="fencepost.produce" name="produce/after/kill/first of billing" time="0.000">
    <error message="not run: the sweep of billing was interrupted after 2 of 4 cells"></error>
  </testcase>
  <testcase classname="fencepost.fetch" name="fetch/after/handover/first of billing" time="0.000">
    <error message="not run: the sweep of billing was interrupted after 2 of 4 cells"></error>
  </testcase>
  <system-out>the sweep of billing was interrupted after 2 of 4 cells (14 s)&#xA;  compared   tables ledger and accounts, by the number of outputs of each input record and their values&#xA;             topic invoices, by the number of outputs of each input record&#xA;  tried      kills of the program at 3 of its requests to Kafka, a second instance, bad input, 4 calls to DATABASE_URL&#xA;  not tried  brokers that crash (--brokers 3); order (--ordered)&#xA;  not run    2 cells&#xA;  note       a record that is not JSON blocks its partition (--forbid blocked)&#xA;</system-out>
</testsuite>
