"""The mapping from each step of the library to a sequence of model steps.

The mapping only names actions and their arguments. The model decides whether they are enabled, and computes the states
and messages that are compared. A mistake here can therefore reject a correct run, but cannot accept a wrong one.
"""

from collections import defaultdict
from dataclasses import dataclass

import etcd_values

VOTE_REQUESTS = {"RequestVote": "request_vote", "PreVote": "request_pre_vote"}
AWAITED_VOTES = {"CANDIDATE": "RequestVoteReply", "PRE_CANDIDATE": "PreVoteReply"}


def event(action, **arguments):
    return {"action": action, "arguments": arguments}


def model_events(records):
    """Yield the events of a whole run, for `quorate.check_log`."""
    states = {}
    refusals = defaultdict(set)
    network = []
    for record in records:
        i = etcd_values.server(record["server"])
        after = etcd_values.state(record["after"])
        m = etcd_values.message(record["message"]) if "message" in record else None
        sent = [etcd_values.message(real) for real in record["sent"]]
        step = RealStep(i, states.get(i, after), after, sent, refusals[i])
        states[i] = after
        if record["kind"] == "duplicate":
            network.append(m)
        elif m:
            network.remove(m)
        network += sent
        events = [*step.cause(record["kind"], m, record.get("read_index")), *step.consequences(), *step.requests()]
        *earlier, last = events or [{}]
        yield from earlier
        yield last | {"state": {name: {i: value} for name, value in after.items()} | {"network": list(network)}}


@dataclass
class RealStep:
    """A step of server i. `refusals` has the voters that have refused its current campaign."""

    i: str
    before: dict
    after: dict
    sent: list
    refusals: set

    def changes(self, variable):
        return self.before[variable] != self.after[variable]

    def cause(self, kind, m, read_index):
        """Yield the steps for the driver's input. Proposals, ticks and transfers show only in their consequences."""
        i, after = self.i, self.after
        applied = len(after["state_machine"])
        match kind:
            case "receive":
                yield from self.receive(m)
            case "lose":
                yield event("lose_network", m=m)
            case "duplicate":
                yield event("duplicate", m=m)
            case "campaign" if self.sent or self.changes("current_term"):
                yield event("skip_pre_vote" if self.changes("current_term") else "time_out", i=i)
            case "restart":
                yield event("crash_with_commit_index", i=i, n=after["commit_index"])
                if applied > after["snapshot_index"]:
                    yield event("apply_entries", i=i, n=applied)
            case "apply":
                yield event("apply_entries", i=i, n=applied)
            case "compact":
                yield event("take_snapshot", i=i, n=after["snapshot_index"])
            case "read":
                yield event("begin_read", i=i)
            case "answer":
                yield event("answer_read", i=i, n=read_index)

    def receive(self, m):
        handler = self.reply_handler(m) if m["tag"].endswith("Reply") else self.request_handler(m)
        if handler == "handle_request_vote" and self.before["role"] in ("FOLLOWER", "LEADER"):
            # The voter's lease has expired, or CheckQuorum is off.
            yield event("step_down", i=self.i)
        # A message that the library ignores is lost.
        yield event(handler or "lose_network", m=m)

    def request_handler(self, m):
        match m["tag"]:
            case "TimeoutNow":
                return "handle_timeout_now" if self.changes("current_term") else None
            case _ if not self.sent:
                return None
            case "RequestVote":
                return "handle_request_vote" if self.sent[0]["vote_granted"] else "refuse_vote"
            case "PreVote":
                return "grant_pre_vote" if self.sent[0]["vote_granted"] else "handle_pre_vote"
            case _ if m["term"] < self.before["current_term"]:
                return "depose_stale_leader"
            case "Heartbeat":
                return "handle_heartbeat"
            case "AppendEntries" if m["prev_log_index"] >= self.before["commit_index"]:
                return "handle_append_entries"
            case "InstallSnapshot" if self.changes("commit_index"):
                return "handle_install_snapshot" if self.changes("snapshot_index") else "commit_by_snapshot"
        return "acknowledge_commit_index"

    def reply_handler(self, m):
        is_current = m["term"] == self.before["current_term"]
        if m["tag"] == AWAITED_VOTES.get(self.before["role"]):
            if not m["vote_granted"]:
                self.refusals.update([m["src"]] if is_current else [])
            elif m["src"] in self.refusals:
                # The library counts only a voter's first answer.
                return None
            elif m["tag"] == "PreVoteReply" and is_current:
                return "count_old_pre_vote"
        return {
            "RequestVoteReply": "handle_request_vote_reply",
            "PreVoteReply": "handle_pre_vote_reply",
            "AppendEntriesReply": "handle_append_entries_reply",
            "HeartbeatReply": "handle_heartbeat_reply",
        }[m["tag"]]

    def consequences(self):
        """Yield the decisions that the library takes at once, and the model in steps of their own."""
        i, before, after = self.i, self.before, self.after
        if after["role"] == "FOLLOWER" and self.changes("role") and not self.changes("current_term"):
            yield event("step_down", i=i)
        if self.changes("current_term"):
            yield event("flush", i=i)
        if after["role"] != "LEADER":
            return
        for entry in after["log"][len(before["log"]) :]:
            yield self.change(entry["config"]) if entry["config"] else event("client_request", i=i, v=entry["value"])
            yield event("flush", i=i)
        if self.changes("commit_index"):
            yield event("advance_commit_index", i=i, n=after["commit_index"])
        if self.changes("transfer_target") and before["transfer_target"]:
            yield event("abort_transfer", i=i)
        if self.changes("transfer_target") and after["transfer_target"]:
            yield event("transfer_leadership", i=i, j=after["transfer_target"])

    def change(self, new):
        i, old = self.i, self.before["config"]
        if new["outgoing"]:
            return event("enter_joint", i=i, voters=new["voters"])
        if old["outgoing"]:
            return event("leave_joint", i=i)
        # The log that is compared afterwards determines the omitted argument.
        if new["voters"] == old["voters"]:
            return event("add_learner", i=i)
        return event("add_server" if len(new["voters"]) > len(old["voters"]) else "remove_server", i=i)

    def requests(self):
        """Yield a step for each request that was sent. A handler has sent any reply."""
        for m in self.sent:
            ends = {"i": self.i, "j": m["dst"]}
            match m["tag"]:
                case "RequestVote" | "PreVote":
                    self.refusals.clear()
                    yield event(VOTE_REQUESTS[m["tag"]], **ends)
                case "AppendEntries":
                    prev = m["prev_log_index"]
                    yield event("send_entries", **ends, prev=prev, last=prev + len(m["entries"]))
                case "InstallSnapshot":
                    yield event("send_snapshot", **ends, n=len(m["data"]))
                case "Heartbeat":
                    yield event("heartbeat", **ends, commit=m["commit"])
                case "TimeoutNow":
                    yield event("timeout_now", **ends)
