<?xml version="1.0" encoding="UTF-8"?>
<testsuite name="fencepost sweep of billing" tests="7" failures="4" errors="0" skipped="1" time="14.200">
  <properties>
    <property name="result" value="billing broke its promise, at least once, in 2 of 5 cells; 2 bugs; 1 cell could not run (14 s)"></property>
    <property name="compared" value="--effects, only by count, so a duplicate can hide a loss (--identity, or --last for an aggregate); calls POST /charges, by identity; topic totals, by the last value of each key and the order within 3 keys; table sums, by values; duplicates are allowed"></property>
    <property name="not compared" value="topics a-changelog and b-changelog; topic starts, which the program writes before it has input"></property>
    <property name="tried" value="kills of the program at 3 of its requests to Kafka, a second instance, bad input, 4 calls to DATABASE_URL"></property>
    <property name="not tried" value="kills: it ends by itself (--service); a handover: orders has one partition (--topic orders:2)"></property>
    <property name="not run" value="1 cell, because of --fail-fast"></property>
    <property name="forbidden" value="a record that is not JSON blocks its partition (--forbid blocked)"></property>
  </properties>
  <testcase classname="fencepost.note" name="note/blocked of billing" time="0.000">
    <failure message="a record that is not JSON blocks its partition">a record that is not JSON blocks its partition (--forbid blocked)</failure>
  </testcase>
  <testcase classname="fencepost.fetch" name="fetch/after/kill/first of billing" time="1.500"></testcase>
  <testcase classname="fencepost.produce" name="produce/before/kill/first of billing" time="1.500"></testcase>
  <testcase classname="fencepost.offset_commit" name="offset_commit/after/kill/first of billing" time="1.500">
    <failure message="lost: offset_commit/after/kill/first">lost  orders &#34;o-01&#34;</failure>
  </testcase>
  <testcase classname="fencepost.offset_commit" name="offset_commit/after/kill/last of billing" time="1.500">
    <failure message="reordered: offset_commit/after/kill/last">reordered  totals &#34;c-1&#34;</failure>
  </testcase>
  <testcase classname="fencepost.fetch" name="fetch/after/disturb/first of billing" time="1.500">
    <failure message="could not run: fetch/after/disturb/first">could not run  --disturb ended with exit code 1</failure>
  </testcase>
  <testcase classname="fencepost.produce" name="produce/after/kill/last of billing" time="0.000">
    <skipped message="not run, because of --fail-fast"></skipped>
  </testcase>
  <system-out>billing broke its promise, at least once, in 2 of 5 cells; 2 bugs; 1 cell could not run (14 s)&#xA;  compared      --effects, only by count, so a duplicate can hide a loss (--identity, or --last for an aggregate)&#xA;                calls POST /charges, by identity&#xA;                topic totals, by the last value of each key and the order within 3 keys&#xA;                table sums, by values&#xA;                duplicates are allowed&#xA;  not compared  topics a-changelog and b-changelog; topic starts, which the program writes before it has input&#xA;  tried         kills of the program at 3 of its requests to Kafka&#xA;                a second instance&#xA;                bad input&#xA;                4 calls to DATABASE_URL&#xA;  not tried     kills: it ends by itself (--service); a handover: orders has one partition (--topic orders:2)&#xA;  not run       1 cell, because of --fail-fast&#xA;  forbidden     a record that is not JSON blocks its partition (--forbid blocked)&#xA;&#xA;bugs&#xA;  1. lost (at kill)&#xA;  2. reordered (at kill)&#xA;</system-out>
</testsuite>
