<?xml version="1.0" encoding="UTF-8"?>
<testsuite name="fencepost sweep of billing" tests="7" failures="4" errors="0" skipped="1" time="14.200">
  <properties>
    <property name="result" value="FAILED in 14 s: billing has 2 bugs; 1 cell could not run; the note blocked is forbidden"></property>
    <property name="compared" value="the lines that --effects prints, by count; calls POST /charges, by identity; topic totals, by the last value of each key and the order within 3 keys; table sums, by values; duplicates are allowed"></property>
    <property name="not compared" value="topics a-changelog and b-changelog; topic starts, which the program writes before it has input"></property>
    <property name="tried" value="kills of the program at 3 of its requests to Kafka; a second instance; bad input; 4 calls to DATABASE_URL"></property>
    <property name="not tried" value="kills: it ends by itself (use --service); a handover: orders has one partition (use --topic orders:2)"></property>
    <property name="forbidden" value="a record that is not JSON blocks its partition (this fails because of --forbid blocked)"></property>
    <property name="not run" value="1 cell, because of --fail-fast"></property>
  </properties>
  <testcase classname="fencepost.note" name="note/blocked of billing" time="0.000">
    <failure message="a record that is not JSON blocks its partition">a record that is not JSON blocks its partition (--forbid blocked)</failure>
  </testcase>
  <testcase classname="fencepost.fetch" name="fetch/after/kill/first of billing" time="1.500"></testcase>
  <testcase classname="fencepost.produce" name="produce/before/kill/first of billing" time="1.500"></testcase>
  <testcase classname="fencepost.offset_commit" name="offset_commit/after/kill/first of billing" time="1.500">
    <failure message="lost: offset_commit/after/kill/first">lost  orders &#34;o-01&#34;&#xA;Bug 1: records were lost when the program was killed after an OffsetCommit&#xA;  to do: commit later</failure>
  </testcase>
  <testcase classname="fencepost.offset_commit" name="offset_commit/after/kill/last of billing" time="1.500">
    <failure message="reordered: offset_commit/after/kill/last">reordered  totals &#34;c-1&#34;&#xA;Bug 2: records were reordered when the program was killed after an OffsetCommit&#xA;  to do: the cause is unknown. Look at what the program does after this fault; --report FILE.html shows the requests around the fault, and more of the program&#39;s log</failure>
  </testcase>
  <testcase classname="fencepost.fetch" name="fetch/after/disturb/first of billing" time="1.500">
    <failure message="could not run: fetch/after/disturb/first">could not run  --disturb ended with exit code 1&#xA;Error: the sweep could not finish its run when --disturb broke a dependency&#xA;  to do: correct what the error names, and run the sweep again</failure>
  </testcase>
  <testcase classname="fencepost.produce" name="produce/after/kill/last of billing" time="0.000">
    <skipped message="not run, because of --fail-fast"></skipped>
  </testcase>
  <system-out>  compared      - the lines that --effects prints, by count&#xA;                - calls POST /charges, by identity&#xA;                - topic totals, by the last value of each key and the order within 3 keys&#xA;                - table sums, by values&#xA;                - duplicates are allowed&#xA;  not compared  - topics a-changelog and b-changelog&#xA;                - topic starts, which the program writes before it has input&#xA;  tried         kills of the program at 3 of its requests to Kafka; a second instance; bad input; 4 calls to DATABASE_URL&#xA;  not tried     - kills: it ends by itself (use --service)&#xA;                - a handover: orders has one partition (use --topic orders:2)&#xA;  forbidden     a record that is not JSON blocks its partition (this fails because of --forbid blocked)&#xA;  not run       1 cell, because of --fail-fast&#xA;FAILED in 14 s: billing has 2 bugs; 1 cell could not run; the note blocked is forbidden&#xA;  Bug 1: records were lost when the program was killed after an OffsetCommit&#xA;  Bug 2: records were reordered when the program was killed after an OffsetCommit&#xA;</system-out>
</testsuite>
