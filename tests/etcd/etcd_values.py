"""The library's states and messages as values of the model."""

ROLES = {
    "StateFollower": "FOLLOWER",
    "StatePreCandidate": "PRE_CANDIDATE",
    "StateCandidate": "CANDIDATE",
    "StateLeader": "LEADER",
}
NO_OP, COMMAND = "v1", "v2"


def server(number):
    return f"s{number}" if number else None


def config(real):
    return {group: [server(number) for number in sorted(members)] for group, members in real.items()}


def entry(real):
    if real["config"]:
        return {"term": real["term"], "value": None, "config": config(real["config"])}
    return {"term": real["term"], "value": NO_OP if real["is_empty"] else COMMAND, "config": None}


def state(real):
    """Return the variables of one server that are compared after each of its steps."""
    return {
        "current_term": real["term"],
        "voted_for": server(real["vote"]),
        "role": ROLES[real["role"]],
        "log": [entry(item) for item in real["log"]],
        "commit_index": real["commit"],
        "snapshot_index": real["compacted"],
        "state_machine": [entry(item) for item in real["applied"]],
        "config": config(real["config"]),
        "transfer_target": server(real["transferee"]),
    }


def message(real):
    """Return a message with all its fields."""

    def tagged(tag, **fields):
        return {"tag": tag, "src": server(real["from"]), "dst": server(real["to"]), "term": real["term"], **fields}

    last_entry = {"last_log_index": real["index"], "last_log_term": real["log_term"]}
    entries = [entry(item) for item in real["entries"]]
    is_granted = not real["reject"]
    match real["type"]:
        case "MsgVote":
            return tagged("RequestVote", **last_entry, transfer=bool(real["context"]))
        case "MsgVoteResp":
            return tagged("RequestVoteReply", vote_granted=is_granted)
        case "MsgPreVote":
            return tagged("PreVote", **last_entry)
        case "MsgPreVoteResp":
            return tagged("PreVoteReply", vote_granted=is_granted)
        case "MsgApp":
            previous = {"prev_log_index": real["index"], "prev_log_term": real["log_term"]}
            return tagged("AppendEntries", **previous, entries=entries, leader_commit=real["commit"])
        case "MsgAppResp":
            return tagged("AppendEntriesReply", success=is_granted, index=real["index" if is_granted else "hint"])
        case "MsgSnap":
            return tagged("InstallSnapshot", data=entries, last_config=config(real["config"]))
        case "MsgHeartbeat":
            return tagged("Heartbeat", read_id=int(real["context"] or 0), commit=real["commit"])
        case "MsgHeartbeatResp":
            return tagged("HeartbeatReply", read_id=int(real["context"] or 0))
        case "MsgTimeoutNow":
            return tagged("TimeoutNow")
    raise ValueError(f"the model has no message for {real['type']}")
