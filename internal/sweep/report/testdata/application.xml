<?xml version="1.0" encoding="UTF-8"?>
<testsuite name="fencepost sweep of the application (api, worker)" tests="1" failures="1" errors="0" skipped="0" time="0.000">
  <properties>
    <property name="result" value="FAILED: the application (api, worker) has 1 bug"></property>
    <property name="compared" value="table orders, by the whole content; topic orders, only by count, because no value is the same in two runs"></property>
  </properties>
  <testcase classname="fencepost.api:produce" name="api:produce/before/kill/POST-orders of the application (api, worker)" time="1.500">
    <failure message="half done: api:produce/before/kill/POST-orders">half done  POST /orders (line 9) got no response. It is in table &#34;orders&#34;, and not in topic &#34;orders&#34;&#xA;Bug 1: a request was half done when api was killed before a Produce&#xA;  to do: the cause is unknown. Look at what the program does after this fault; --report FILE.html shows the requests around the fault, and more of the program&#39;s log</failure>
  </testcase>
  <system-out>  compared  - table orders, by the whole content&#xA;            - topic orders, only by count, because no value is the same in two runs&#xA;FAILED: the application (api, worker) has 1 bug&#xA;  Bug 1: a request was half done when api was killed before a Produce&#xA;</system-out>
</testsuite>
