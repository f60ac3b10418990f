"""A `check-log` adapter that validates traces of etcd's raft library against the model `etcd-raft`.

When built with the tag `with_tla`, the library logs each of its steps (`state_trace.go`). It ships an example trace,
`tla/example.ndjson`:

    quorate check-log quorate_models.etcd_log:EtcdLog example.ndjson
"""

from __future__ import annotations

from collections import Counter
from typing import Any

from quorate import Adapter, Int, UsageError, action
from quorate_models.etcd_raft import EtcdRaft

FIRST = 5
"""The number of initial servers. Each has a bootstrap entry at the start of the log, which the model omits."""


MOST_BEHIND = 3
"""The maximum number of entries by which the commit index in a message may lag the leader's."""


class LateNews(EtcdRaft):
    """A message may carry a stale commit index, because the leader committed more entries after sending it."""

    @action(i=EtcdRaft.Server, j=EtcdRaft.Server, n=EtcdRaft.Index, behind=Int(0, MOST_BEHIND))
    def append_entries(self, i, j, n, behind):
        """A leader sends entries with a commit index that is `behind` entries out of date."""
        before = self.commit_index[j]
        super().append_entries(i, j, n)
        self.commit_index[j] = max(before, self.commit_index[j] - behind)


class EtcdLog(Adapter):
    """An adapter for a cluster that starts with five servers, then adds and removes servers.

    A message becomes a step once its receiver has processed it. The model is compared with the state that each server
    reports: its term, role and configuration, and a leader's commit index.
    """

    model = LateNews(servers=10, members=FIRST, max_term=15, max_log=128, crashes=0)
    # The library leaves a joint configuration automatically, without logging an event.
    hidden = ("leave_joint",)

    def __init__(self) -> None:
        self.committed = Counter[str]()
        self.applied = Counter[str]()
        self.restoring: dict[str, int] = {}

    def observe(self, line: Any) -> dict[str, Any] | None:
        """Return the model step for a log line, or None if it has none."""
        event = _traced_event(line)
        i, message = server(event["nid"]), event.get("msg")
        before, committed = self.committed[i], max(event["state"]["commit"] - FIRST, 0)
        self.committed[i] = committed
        match event["name"]:
            case "BecomeCandidate":
                return step("time_out", i=i) | said(i, event)
            case "BecomeLeader":
                return said(i, event, role="LEADER")
            case "Replicate":
                return step("propose", i=i)
            case "Commit" if committed > before and event["role"] == "StateLeader":
                return step("advance_commit_index", i=i, n=committed)
            case "ChangeConf":
                changed = {change["nid"] for change in event["prop"]["cc"]["changes"]}
                return step("propose_change", i=i, voters=servers(changed.symmetric_difference(event["conf"][0])))
            case "ApplyConfChange" if i not in self.restoring:
                self.applied[i] += "newconf" in event["prop"]["cc"]
                if committed > 0 and self.applied[i] > FIRST:
                    voters = servers(event["prop"]["cc"]["newconf"])
                    return step("apply_change", i=i) | {"state": {"config": {i: {"voters": voters}}}}
            case "ReceiveRequestVoteRequest":
                return step("request_vote", i=server(message["from"]), j=i)
            case "ReceiveAppendEntriesRequest" if message["type"] == "MsgSnap":
                self.restoring[i] = committed
            case "SendAppendEntriesResponse" if message["from"] != message["to"] and not message["reject"]:
                n = message["index"] - FIRST if message["type"] == "MsgAppResp" else committed
                is_restored = n > self.restoring.pop(i, n)
                self.applied[i] += FIRST * is_restored
                leader = server(message["to"])
                if is_restored:
                    return step("send_snapshot", i=leader, j=i, n=n)
                behind = min(max(min(self.committed[leader], n) - committed, 0), MOST_BEHIND)
                return step("append_entries", i=leader, j=i, n=max(n, 0), behind=behind)
        return None


def _traced_event(line: Any) -> Any:
    """Return the event in a line of the library's trace. Raises UsageError for a line of any other log."""
    event = line.get("event") if isinstance(line, dict) else None
    if not isinstance(event, dict) or not event.keys() >= {"name", "nid", "state"}:
        hint = "pass the output of the library's TraceLogger; etcd's ordinary log needs an adapter of your own"
        raise UsageError("EtcdLog reads only the trace of a raft library built with the tag with_tla", hint=hint)
    return event


def server(number: str) -> str:
    """Return the model's name for a server ID."""
    return f"s{number}"


def servers(numbers: Any) -> list[str]:
    """Return the model's names for several server IDs."""
    return [server(number) for number in numbers]


def step(action: str, **arguments: Any) -> dict[str, Any]:
    """Return a step with an action name and its known arguments."""
    return {"action": action, "arguments": arguments}


def said(i: str, event: Any, **state: Any) -> dict[str, Any]:
    """Return the state that server i reports in an event. Terms start at 1 in the library and at 0 in the model."""
    state["term"] = event["state"]["term"] - 1
    state["config"] = {"voters": servers(event["conf"][0]), "outgoing": servers(event["conf"][1])}
    return {"state": {name: {i: value} for name, value in state.items()}}
