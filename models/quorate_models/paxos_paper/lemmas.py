"""The lemmas that prove the safety of `paxos-paper`, for any number of agents, values and proposal numbers.

They follow section 2.2 of "Paxos Made Simple" (Lamport, 2001). The network keeps every message, so a proposal has been
*issued* if its accept request is in the network.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant


def is_preparing(m: Any, p: Any) -> Any:
    """Return whether a proposer is in phase 1. Only then do its `promises` and `highest` mean anything."""
    return m.phase[p] == m.Phase.PREPARING


def was_issued(m: Any, number: int, value: Any) -> Any:
    """Return whether a proposer has sent an accept request for this proposal."""
    return any(request.number == number and request.value == value for request in m.network.of(m.Accept))


def is_issued_below(m: Any, proposal: Any, limit: int) -> Any:
    """Return whether an optional proposal is absent, or was issued with a number below `limit`."""
    return proposal is None or (was_issued(m, proposal.number, proposal.value) and proposal.number < limit)


# -- Different proposals have different numbers.


@invariant(uses=[])
def numbers_are_owned(m: Any) -> bool:
    """A proposer prepares only its own numbers (2.5)."""
    return all(m.last_tried[p] > 0 and m.owns(p, m.last_tried[p]) for p in m.Proposer if is_preparing(m, p))


@invariant(uses=[numbers_are_owned])
def numbers_are_fresh(m: Any) -> bool:
    """A proposer has issued no number above its last one, and not the one that it is preparing (2.5)."""
    return all(
        request.number < m.last_tried[p] or (request.number == m.last_tried[p] and not is_preparing(m, p))
        for request in m.network.of(m.Accept)
        for p in m.Proposer
        if m.owns(p, request.number)
    )


@invariant(uses=[numbers_are_owned, numbers_are_fresh])
def one_value_per_number(m: Any) -> bool:
    """Proposals with the same number have the same value (2.2)."""
    return all(
        x.value == y.value for x in m.network.of(m.Accept) for y in m.network.of(m.Accept) if x.number == y.number
    )


# -- Acceptors keep their promises, and report what they have accepted.


@invariant(uses=[])
def disks_are_current(m: Any) -> bool:
    """An acceptor has saved its state, so a restart changes nothing (2.5)."""
    return all(m.disk[a].promised == m.promised[a] and m.disk[a].accepted == m.accepted[a] for a in m.Acceptor)


@invariant(uses=[])
def records_are_current(m: Any) -> bool:
    """`accepted_by` has the proposal that an acceptor stores."""
    return all(
        a in m.accepted_by[m.accepted[a].number][m.accepted[a].value] for a in m.Acceptor if m.accepted[a] is not None
    )


# For a lemma that must know that a step records no proposal but the one that it accepts
CURRENT = [disks_are_current, records_are_current]


@invariant(uses=CURRENT)
def accepted_was_issued(m: Any) -> bool:
    """An acceptor accepts only issued proposals."""
    return all(was_issued(m, n, v) for n in m.Number for v in m.Value for a in m.Acceptor if a in m.accepted_by[n][v])


@invariant(uses=[disks_are_current])
def acceptors_remember(m: Any) -> bool:
    """An acceptor stores the highest proposal that it has accepted, and has promised at least its number (2.2)."""
    return all(is_issued_below(m, m.accepted[a], m.promised[a] + 1) for a in m.Acceptor) and all(
        m.accepted[a] is not None and n <= m.accepted[a].number
        for n in m.Number
        for v in m.Value
        for a in m.accepted_by[n][v]
    )


@invariant(uses=[disks_are_current, acceptors_remember])
def promises_are_kept(m: Any) -> bool:
    """An acceptor remembers each promise, which reports a lower proposal or none (2.2, 1b)."""
    return all(
        promise.number <= m.promised[promise.src] and is_issued_below(m, promise.accepted, promise.number)
        for promise in m.network.of(m.Promise)
    )


@invariant(uses=[*CURRENT, acceptors_remember, promises_are_kept])
def promises_report_the_highest(m: Any) -> bool:
    """An acceptor accepts no number between the one that it reports and the one that it promises (2.2, 1b)."""
    return all(
        promise.accepted is not None and n <= promise.accepted.number
        for promise in m.network.of(m.Promise)
        for n in m.Number
        for v in m.Value
        if promise.src in m.accepted_by[n][v] and n < promise.number
    )


# -- A proposer issues only a safe value, because its majority shares an acceptor with every other.


@invariant(uses=[disks_are_current, promises_are_kept])
def counted_promises_hold(m: Any) -> bool:
    """A proposer counts only promises for its last number, and keeps a lower proposal or none (2.2, 2a)."""
    return all(
        all(m.last_tried[p] <= m.promised[a] for a in m.promises[p])
        and is_issued_below(m, m.highest[p], m.last_tried[p])
        for p in m.Proposer
        if is_preparing(m, p)
    )


@invariant(uses=[*CURRENT, counted_promises_hold, promises_report_the_highest])
def proposers_know_the_highest(m: Any) -> bool:
    """A proposer knows the highest lower proposal that the acceptors it has counted have accepted (2.2, P2c)."""
    return all(
        m.highest[p] is not None and n <= m.highest[p].number
        for p in m.Proposer
        if is_preparing(m, p)
        for a in m.promises[p]
        for n in m.Number
        for v in m.Value
        if a in m.accepted_by[n][v] and n < m.last_tried[p]
    )


def cannot_choose(m: Any, n: int, v: Any) -> Any:
    """Return whether the number n was issued with a value other than v, or no quorum can ever accept both."""
    has_other_value = any(request.number == n and request.value != v for request in m.network.of(m.Accept))
    return has_other_value or not m.is_quorum({a for a in m.Acceptor if m.promised[a] <= n or a in m.accepted_by[n][v]})


@invariant(
    uses=[
        *CURRENT,
        one_value_per_number,
        accepted_was_issued,
        counted_promises_hold,
        proposers_know_the_highest,
    ]
)
def proposals_are_safe(m: Any) -> bool:
    """Once a proposal is issued, no lower number has chosen or can choose another value (2.2, P2b)."""
    return all(
        cannot_choose(m, n, v)
        for request in m.network.of(m.Accept)
        for n in m.Number
        for v in m.Value
        if n < request.number and v != request.value
    )


@invariant(uses=[counted_promises_hold])
def issued_was_proposed(m: Any) -> bool:
    """The value of each proposal was selected by some proposer (2.2, 2a)."""
    return all(request.value in m.proposed for request in m.network.of(m.Accept))


# -- Learners count only real acceptances.


@invariant(uses=[])
def responses_are_real(m: Any) -> bool:
    """An acceptor sends the learners only proposals that it has accepted (2.3)."""
    return all(response.src in m.accepted_by[response.number][response.value] for response in m.network.of(m.Accepted))


@invariant(uses=[responses_are_real])
def acceptances_are_real(m: Any) -> bool:
    """Each acceptor that a learner has counted for a number has accepted a proposal with that number (2.3)."""
    return all(
        any(a in m.accepted_by[n][v] for v in m.Value) for k in m.Learner for n in m.Number for a in m.acceptances[k][n]
    )


LEMMAS = [
    acceptances_are_real,
    responses_are_real,
    issued_was_proposed,
    proposals_are_safe,
    proposers_know_the_highest,
    counted_promises_hold,
    promises_report_the_highest,
    promises_are_kept,
    acceptors_remember,
    accepted_was_issued,
    records_are_current,
    disks_are_current,
    one_value_per_number,
    numbers_are_fresh,
    numbers_are_owned,
]
