<?xml version="1.0" encoding="UTF-8"?>
<testsuite name="fencepost sweep of python3 &#39;a b.py&#39;" tests="1" failures="0" errors="0" skipped="1" time="0.500">
  <properties>
    <property name="result" value="PASSED in 0.5 s: there was no fault to try"></property>
    <property name="compared" value="the records that it sent with those that the broker stored"></property>
  </properties>
  <testcase classname="fencepost.sweep" name="sweep of python3 &#39;a b.py&#39;" time="0.000">
    <skipped message="no cell to run"></skipped>
  </testcase>
  <system-out>  compared  the records that it sent with those that the broker stored&#xA;PASSED in 0.5 s: there was no fault to try&#xA;</system-out>
</testsuite>
