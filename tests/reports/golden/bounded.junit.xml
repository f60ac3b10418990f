<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="quorate" tests="2" failures="0" errors="0" time="3.210">
  <testsuite name="TwoPhaseCommit(resource_managers=9)" tests="2" failures="0" errors="0" skipped="0" time="3.210">
    <properties>
      <property name="resource_managers" value="9" />
      <property name="generated" value="123558402" />
      <property name="distinct" value="10340352" />
      <property name="depth" value="29" />
      <property name="cut" value="1235" />
      <property name="verdict" value="holds within bounds" />
      <property name="reproduce" value="quorate check raft -p servers=3" />
    </properties>
    <testcase name="consistent" classname="TwoPhaseCommit(resource_managers=9)" time="1.605">
      <system-out>holds within bounds: no violation in 10,340,352 distinct states; bounds pruned 1,235 steps</system-out>
    </testcase>
    <testcase name="decided" classname="TwoPhaseCommit(resource_managers=9)" time="1.605">
      <system-out>holds within bounds: no violation in 10,340,352 distinct states; bounds pruned 1,235 steps</system-out>
    </testcase>
  </testsuite>
</testsuites>
