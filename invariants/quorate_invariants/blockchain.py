"""Properties of blockchains (Nakamoto, "Bitcoin: A Peer-to-Peer Electronic Cash System", 2008; Buterin & Griffith,
"Casper the Friendly Finality Gadget", 2017).

Proof of work needs `delivered()` (the goods were handed over) and `published` (the attacker released a chain without
the payment). Proof of stake needs `is_final(b)` and `votes[b]`, the validators that voted for branch b.
"""

from __future__ import annotations

from typing import Any

from quorate import invariant, reachable


@invariant
def payment_stays(m: Any) -> bool:
    """A payment is never reversed after the goods are delivered (Nakamoto, section 11)."""
    return not (m.published and m.delivered())


@reachable
def a_fork_wins(m: Any) -> bool:
    """A payment with no confirmations can be reversed."""
    return m.published and m.public == 0


@invariant
def one_branch_is_final(m: Any) -> bool:
    """At most one branch is final."""
    return not (m.is_final(0) and m.is_final(1))


@reachable
def both_can_be_final(m: Any) -> bool:
    """Both branches can be final."""
    return m.is_final(0) and m.is_final(1)


@invariant
def accountable(m: Any) -> bool:
    """If both branches are final, a third of the validators can be slashed (Casper, theorem 1: accountable safety)."""
    both = m.votes[0] & m.votes[1] & m.at_stake()
    return not (m.is_final(0) and m.is_final(1)) or 3 * len(both) >= m.validators
