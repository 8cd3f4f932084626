<?xml version="1.0" encoding="UTF-8"?>
<testsuite name="fencepost sweep of the application (api, worker)" tests="1" failures="1" errors="0" skipped="0" time="0.000">
  <properties>
    <property name="result" value="the application (api, worker) broke its promise, exactly once, in 1 of 1 cell; 1 bug"></property>
    <property name="compared" value="table orders, by the whole content; topic orders, only by count, because no value is the same in two runs"></property>
  </properties>
  <testcase classname="fencepost.api:produce" name="api:produce/before/kill/POST-orders of the application (api, worker)" time="1.500">
    <failure message="half done: api:produce/before/kill/POST-orders">half done  POST /orders (line 9) got no response. It is in table &#34;orders&#34;, and not in topic &#34;orders&#34;</failure>
  </testcase>
  <system-out>the application (api, worker) broke its promise, exactly once, in 1 of 1 cell; 1 bug&#xA;  compared   table orders, by the whole content; topic orders, only by count, because no value is the same in two runs&#xA;&#xA;bugs&#xA;  1. half done (at kill)&#xA;</system-out>
</testsuite>
