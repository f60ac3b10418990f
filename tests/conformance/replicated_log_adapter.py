"""An adapter that maps the log events of `replicated_log.py` to actions and states of the `raft-tla` model."""

from quorate import Adapter
from quorate_models.raft_tla import RaftTla

SENT = {"RequestVote": "request_vote", "AppendEntries": "append_entries"}
HANDLED = {
    "RequestVote": "on_request_vote",
    "Vote": "on_vote",
    "AppendEntries": "on_append_entries",
    "Appended": "on_appended",
}
DONE = {"stand": "time_out", "lead": "become_leader", "request": "client_request", "commit": "advance_commit_index"}


class ReplicatedLog(Adapter):
    model = RaftTla(values=4, max_term=60, max_log=12, max_messages=400)
    logger = "replicated log"

    def observe(self, event):
        server, message = event["server"], event.get("message")
        seen = {"term": event["term"], "role": event["role"]}
        seen |= {name: event[name] for name in ("log", "voted_for", "votes") if name in event}
        if "commit" in event:
            seen["commit_index"] = event["commit"]
        state = {name: {server: value} for name, value in seen.items()}
        if message is None:
            arguments = {"i": server} | ({"v": event["value"]} if "value" in event else {})
            return {"action": DONE[event["event"]], "arguments": arguments, "state": state}
        if event["event"] == "send":
            arguments = {"i": message["src"], "j": message["dst"]}
            # The message and its contents are checked on delivery.
            return {"action": SENT[message["type"]], "arguments": arguments, "state": state}
        fields = {name: value for name, value in message.items() if name != "type"}
        return {"action": HANDLED[message["type"]], "arguments": {"m": fields}, "state": state}
