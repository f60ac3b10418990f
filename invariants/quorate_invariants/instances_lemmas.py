"""Lemmas that make the safety properties of Multi-Paxos inductive.

They are the lemmas of single-decree Paxos (`consensus_lemmas`) for each instance, and some about leaders, which run
phase 1 only once. The model provides servers with `promised`, `voted`, `role` and `log`, the quorum size `majority`,
and the messages of `multi-paxos` in a network that retains every message.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant


def was_proposed(m: Any, b: int, n: int, c: int) -> bool:
    """True if ballot b has proposed command c in instance n."""
    return any(a.bal == b and a.ins == n and a.cmd == c for a in m.network.of(m.Accept))


def is_choosable(m: Any, b: int, n: int, c: int) -> bool:
    """True if a majority has voted for command c in instance n and ballot b, or can still vote in that ballot."""
    return (
        sum(1 for i in m.Server if m.promised[i] <= b or m.Accepted(src=i, bal=b, ins=n, cmd=c) in m.network)
        >= m.majority
    )


@invariant(uses=[])
def ballots_have_one_owner(m: Any) -> bool:
    """A candidate or leader has sent Prepare for its ballot, and no other server runs that ballot."""
    return all(
        m.promised[i] >= 0
        and m.Prepare(bal=m.promised[i]) in m.network
        and all(j == i or m.role[j] == m.Role.FOLLOWER or m.promised[j] != m.promised[i] for j in m.Server)
        for i in m.Server
        if m.role[i] != m.Role.FOLLOWER
    )


@invariant(uses=[ballots_have_one_owner])
def proposals_follow_phase_1(m: Any) -> bool:
    """A ballot with a proposal has been started, and its owner is no longer a candidate in it."""
    return all(
        m.Prepare(bal=a.bal) in m.network
        and not any(m.role[i] == m.Role.CANDIDATE and m.promised[i] == a.bal for i in m.Server)
        for a in m.network.of(m.Accept)
    )


@invariant(uses=[proposals_follow_phase_1])
def one_proposal_per_ballot(m: Any) -> bool:
    """A ballot proposes at most one command in each instance."""
    return all(
        a.cmd == other.cmd
        for a in m.network.of(m.Accept)
        for other in m.network.of(m.Accept)
        if a.bal == other.bal and a.ins == other.ins
    )


@invariant(uses=[])
def votes_are_for_proposals(m: Any) -> bool:
    """Every vote is for a proposal of its ballot."""
    return all(m.Accept(bal=v.bal, ins=v.ins, cmd=v.cmd) in m.network for v in m.network.of(m.Accepted))


@invariant(uses=[])
def stored_votes_were_proposed(m: Any) -> bool:
    """A server's stored vote is for a proposal, in a ballot no higher than the server has promised."""
    return all(
        m.voted[i][n].bal <= m.promised[i]
        and m.Accept(bal=m.voted[i][n].bal, ins=n, cmd=m.voted[i][n].cmd) in m.network
        for i in m.Server
        for n in m.Instance
        if m.voted[i][n] is not None
    )


@invariant(uses=[stored_votes_were_proposed])
def stored_votes_are_latest(m: Any) -> bool:
    """A server stores its latest vote in each instance."""
    return all(
        m.voted[v.src][v.ins] is not None and v.bal <= m.voted[v.src][v.ins].bal for v in m.network.of(m.Accepted)
    )


@invariant(uses=[])
def promises_are_kept(m: Any) -> bool:
    """A server never returns to a ballot below one that it has promised."""
    return all(p.bal <= m.promised[p.src] for p in m.network.of(m.Promise))


@invariant(uses=[stored_votes_were_proposed])
def reported_votes_were_proposed(m: Any) -> bool:
    """Each vote in a promise is for a proposal of a lower ballot."""
    return all(
        p.votes[n].bal < p.bal and was_proposed(m, p.votes[n].bal, n, p.votes[n].cmd)
        for p in m.network.of(m.Promise)
        for n in m.Instance
        if p.votes[n] is not None
    )


@invariant(uses=[stored_votes_are_latest, promises_are_kept])
def reported_votes_are_latest(m: Any) -> bool:
    """A promise reports its sender's latest vote below the promised ballot, in each instance."""
    return all(
        p.votes[v.ins] is not None and v.bal <= p.votes[v.ins].bal
        for p in m.network.of(m.Promise)
        for v in m.network.of(m.Accepted)
        if v.src == p.src and v.bal < p.bal
    )


@invariant
def undecided_votes_are_reported(m: Any) -> bool:
    """A promise reports its sender's latest earlier vote in each instance that has not been announced as chosen."""
    return all(
        p.votes[v.ins] is not None and v.bal <= p.votes[v.ins].bal
        for p in m.network.of(m.Promise)
        for v in m.network.of(m.Accepted)
        if v.src == p.src and v.bal < p.bal and not any(c.ins == v.ins for c in m.network.of(m.Chosen))
    )


_PHASE_1_LEMMAS = [
    one_proposal_per_ballot,
    votes_are_for_proposals,
    promises_are_kept,
    reported_votes_were_proposed,
    reported_votes_are_latest,
]
"""The lemmas that relate a quorum's promises to the commands that lower ballots can choose."""


@invariant(uses=["proposed_commands_are_safe", *_PHASE_1_LEMMAS])
def leaders_take_over_choosable_commands(m: Any) -> bool:
    """A leader has proposed each command that a lower ballot can choose, unless its log already has that instance.

    Hence no lower ballot can choose anything in the free instances, where the leader proposes new commands.
    """
    return all(
        all(
            was_proposed(m, m.promised[i], n, c) or not is_choosable(m, b, n, c)
            for b in m.Ballot
            for c in m.Command
            if b < m.promised[i]
        )
        for i in m.Server
        for n in m.Instance
        if m.role[i] == m.Role.LEADER and m.log[i][n] is None
    )


@invariant(uses=[leaders_take_over_choosable_commands, *_PHASE_1_LEMMAS])
def proposed_commands_are_safe(m: Any) -> bool:
    """If a command is proposed in an instance, no lower ballot has chosen or can choose another one there.

    Ballots above the latest reported vote lack a majority. Ballots below it are covered by that vote's own proposal.
    """
    return all(
        not is_choosable(m, b, a.ins, c)
        for a in m.network.of(m.Accept)
        for b in m.Ballot
        for c in m.Command
        if b < a.bal and c != a.cmd
    )


@invariant(uses=[])
def announced_commands_are_chosen(m: Any) -> bool:
    """A leader announces only chosen commands."""
    return all(m.chosen(c.ins, c.cmd) for c in m.network.of(m.Chosen))


@invariant(
    uses=[announced_commands_are_chosen, votes_are_for_proposals, one_proposal_per_ballot, proposed_commands_are_safe]
)
def announcements_agree(m: Any) -> bool:
    """All announcements for an instance name the same command."""
    return all(c.cmd == d.cmd for c in m.network.of(m.Chosen) for d in m.network.of(m.Chosen) if c.ins == d.ins)


@invariant(uses=[])
def logged_commands_were_announced(m: Any) -> bool:
    """Each command in a log has been announced as chosen."""
    return all(
        m.Chosen(ins=n, cmd=m.log[i][n]) in m.network for i in m.Server for n in m.Instance if m.log[i][n] is not None
    )
