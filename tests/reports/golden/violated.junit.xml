<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="quorate" tests="3" failures="1" errors="0" time="3.210">
  <testsuite name="RaftElection(servers=3, max_term=2, mode=strict, prevote=False)" tests="3" failures="1" errors="0" skipped="0" time="3.210">
    <properties>
      <property name="servers" value="3" />
      <property name="max_term" value="2" />
      <property name="mode" value="strict" />
      <property name="prevote" value="False" />
      <property name="generated" value="123558402" />
      <property name="distinct" value="10340352" />
      <property name="depth" value="29" />
      <property name="cut" value="0" />
      <property name="verdict" value="violated" />
      <property name="reproduce" value="quorate check raft -p servers=3" />
    </properties>
    <testcase name="election_safety" classname="RaftElection(servers=3, max_term=2, mode=strict, prevote=False)" time="1.070">
      <failure type="violated" message="election_safety: s1 is leader in term 1, and so is s3">
&#10007; election_safety fails after 3 steps
  with servers=3, max_term=2, mode=strict, prevote=False

Counterexample
      start         role = {s1, s2, s3: FOLLOWER}, term = {s1, s2, s3: 0}, votes = {s1, s2, s3: {}}, network = {},
                    log = {s1: [], s2: [(term=1, value=v1)], s3: []}, leader = None
   1  time_out(s1)  role[s1] = CANDIDATE, term[s1] = 1, votes[s1] += s1,
                    network += RequestVote(src=s1, dst=s2, term=1, last_log_term=0),
                    network += RequestVote(src=s1, dst=s3, term=1, last_log_term=0)
   2  on_request_vote(RequestVote(src=s1, dst=s2, term=1, last_log_term=0))
                    term[s2] = 1, network += Vote(src=s2, dst=s1, term=1)
   3  on_vote(Vote(src=s2, dst=s1, term=1))
                    role[s1] = LEADER, votes[s1] += s2, network -= Vote(src=s2, dst=s1, term=1)

  false: s1 is leader in term 1, and so is s3

reproduce: quorate check raft -p servers=3
</failure>
    </testcase>
    <testcase name="consistent" classname="RaftElection(servers=3, max_term=2, mode=strict, prevote=False)" time="1.070" />
    <testcase name="decided" classname="RaftElection(servers=3, max_term=2, mode=strict, prevote=False)" time="1.070" />
  </testsuite>
</testsuites>
