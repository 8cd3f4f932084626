<?xml version="1.0" encoding="UTF-8"?>
<testsuite name="fencepost sweep of billing" tests="3" failures="0" errors="0" skipped="1" time="14.200">
  <properties>
    <property name="result" value="PASSED in 14 s: no record was lost or duplicated under 2 faults; for the other 1, see &#34;not judged&#34;"></property>
    <property name="compared" value="tables ledger and accounts, by the number of outputs of each record and values; topic invoices, by the number of outputs of each record; without faults: 1 output for each record in &#34;invoices&#34;; each input file is fed after the program has handled the one before, in the order of the flags"></property>
    <property name="tried" value="kills of the program at 3 of its requests to Kafka; a second instance; bad input; 4 calls to DATABASE_URL"></property>
    <property name="not tried" value="brokers that crash (use --brokers 3); order (use --ordered)"></property>
    <property name="note" value="a record that is not JSON blocks its partition (to fail for this: --forbid blocked)"></property>
    <property name="not judged" value="the outputs may be wrong when the program met a fatal error before a Produce; find out why nothing takes them"></property>
  </properties>
  <testcase classname="fencepost.fetch" name="fetch/after/kill/first of billing" time="1.500"></testcase>
  <testcase classname="fencepost.produce" name="produce/before/kill/first of billing" time="1.500"></testcase>
  <testcase classname="fencepost.produce" name="produce/before/fatal/first of billing" time="1.500">
    <skipped message="undecided: produce/before/fatal/first">undecided  orders &#34;o-01&#34; (line 1): not in &#34;invoices&#34;, but records still wait in table &#34;outbox&#34;&#xA;Warning: the outputs may be wrong when the program met a fatal error before a Produce&#xA;  to do: find out why nothing takes them</skipped>
  </testcase>
  <system-out>  compared    - tables ledger and accounts, by the number of outputs of each record and values&#xA;              - topic invoices, by the number of outputs of each record&#xA;              - without faults: 1 output for each record in &#34;invoices&#34;&#xA;              - each input file is fed after the program has handled the one before, in the order of the flags&#xA;  tried       kills of the program at 3 of its requests to Kafka; a second instance; bad input; 4 calls to DATABASE_URL&#xA;  not tried   - brokers that crash (use --brokers 3)&#xA;              - order (use --ordered)&#xA;  note        a record that is not JSON blocks its partition (to fail for this: --forbid blocked)&#xA;  not judged  the outputs may be wrong when the program met a fatal error before a Produce; find out why nothing takes them&#xA;PASSED in 14 s: no record was lost or duplicated under 2 faults; for the other 1, see &#34;not judged&#34;&#xA;</system-out>
</testsuite>
