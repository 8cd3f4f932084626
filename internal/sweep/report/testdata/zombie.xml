<?xml version="1.0" encoding="UTF-8"?>
<testsuite name="fencepost sweep of billing" tests="6" failures="1" errors="0" skipped="3" time="14.200">
  <properties>
    <property name="result" value="FAILED in 14 s: billing has 1 bug"></property>
    <property name="compared" value="tables ledger and accounts, by the number of outputs of each record and values; topic invoices, by the number of outputs of each record"></property>
    <property name="tried" value="kills of the program at 3 of its requests to Kafka; a second instance; bad input; 4 calls to DATABASE_URL"></property>
    <property name="not tried" value="brokers that crash (use --brokers 3); order (use --ordered)"></property>
    <property name="note" value="a record that is not JSON blocks its partition (to fail for this: --forbid blocked)"></property>
    <property name="note" value="fetch/after/handover/1 and 1 more cell: the fault did not happen, so it has tested nothing: the second instance could not start: use {instance} in its port"></property>
    <property name="note" value="fetch/after/handover/3: the fault did not happen, so it has tested nothing: the group has one partition"></property>
  </properties>
  <testcase classname="fencepost.fetch" name="fetch/after/kill/first of billing" time="1.500"></testcase>
  <testcase classname="fencepost.produce" name="produce/before/kill/first of billing" time="1.500"></testcase>
  <testcase classname="fencepost.DATABASE_URL" name="DATABASE_URL/before/pause/2 of billing" time="1.500">
    <failure message="wrong value: INSERT INTO ledger VALUES ($1)">wrong value  accounts.balance of &#34;c-2&#34; is 97006, and 98503 without faults&#xA;  instance 1 ran INSERT after instance 2 had&#xA;Bug 1: a wrong value was stored when the program was paused before &#34;INSERT INTO ledger&#34; while a second instance took over&#xA;  its log: billed o-02&#xA;  to do: add a unique constraint</failure>
    <system-out>billed o-02&#xA;</system-out>
  </testcase>
  <testcase classname="fencepost.fetch" name="fetch/after/handover/1 of billing" time="1.500">
    <skipped message="not reached: fetch/after/handover/1">the second instance could not start: use {instance} in its port</skipped>
  </testcase>
  <testcase classname="fencepost.fetch" name="fetch/after/handover/2 of billing" time="1.500">
    <skipped message="not reached: fetch/after/handover/2">the second instance could not start: use {instance} in its port</skipped>
  </testcase>
  <testcase classname="fencepost.fetch" name="fetch/after/handover/3 of billing" time="1.500">
    <skipped message="not reached: fetch/after/handover/3">the group has one partition</skipped>
  </testcase>
  <system-out>  compared   - tables ledger and accounts, by the number of outputs of each record and values&#xA;             - topic invoices, by the number of outputs of each record&#xA;  tried      kills of the program at 3 of its requests to Kafka; a second instance; bad input; 4 calls to DATABASE_URL&#xA;  not tried  - brokers that crash (use --brokers 3)&#xA;             - order (use --ordered)&#xA;  note       a record that is not JSON blocks its partition (to fail for this: --forbid blocked)&#xA;  note       fetch/after/handover/1 and 1 more cell: the fault did not happen, so it has tested nothing: the second instance could not start: use {instance} in its port&#xA;  note       fetch/after/handover/3: the fault did not happen, so it has tested nothing: the group has one partition&#xA;FAILED in 14 s: billing has 1 bug&#xA;  Bug 1: a wrong value was stored when the program was paused before a call to DATABASE_URL while a second instance took over&#xA;</system-out>
</testsuite>
