"""Properties of agreement among generals, none of whom is a traitor.

Two Generals (Gray, "Notes on Data Base Operating Systems", 1978): a strategy consists of `first[k]` and `second[k]`,
which are true if that general attacks after receiving k messengers. `tried` counts the delivery scenarios tested so
far, and `alone` records whether a general attacked alone in any of them.

Election: the generals `General` elect a `leader`. `vote[g]` is the vote of general g, and `obeys` is the set of
generals that have the leader's order.
"""

from __future__ import annotations

from typing import Any

from quorate import eventually, invariant, reachable


@invariant
def never_sure(m: Any) -> bool:
    """No strategy attacks if all messengers arrive, waits if none does, and never lets one general attack alone."""
    attacks = m.first[m.messengers // 2] and m.second[(m.messengers + 1) // 2]
    stays = not m.first[0] and not m.second[0]
    return not (attacks and stays and m.tried > m.messengers and not m.alone)


@reachable
def some_attack_together(m: Any) -> bool:
    """Some strategy, such as attacking unconditionally, never lets a general attack alone."""
    return m.tried > m.messengers and not m.alone and m.first[0]


@invariant
def obey_the_elected(m: Any) -> bool:
    """Generals obey only a leader that a majority voted for."""
    return len(m.obeys) == 0 or 2 * sum(m.vote[g] == m.leader for g in m.General) > m.generals


@eventually
def all_obey(m: Any) -> bool:
    """All generals eventually obey one leader."""
    return len(m.obeys) == m.generals
