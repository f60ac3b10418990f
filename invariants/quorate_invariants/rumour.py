"""Properties of rumor mongering (Demers et al., "Epidemic Algorithms for Replicated Database Maintenance", PODC 1987,
sections 1.4 and 1.5).

The model provides nodes `N`; `state[i]`, a `State` of SUSCEPTIBLE, INFECTIVE or REMOVED; `counted[i]`, the contacts
counted toward the limit `k`; and the parameters `direction`, `stopping` and `contacts`.
"""

from __future__ import annotations

from typing import Any

from quorate import chance, eventually, eventually_always, reachable, step_invariant


@eventually
def all_are_told(m: Any) -> bool:
    """Every node eventually receives the update (section 1.5: the residue is zero)."""
    return all(m.state[i] != m.State.SUSCEPTIBLE for i in m.N)


@eventually_always
def rumour_dies(m: Any) -> bool:
    """Eventually no node is infective (section 1.4: the rumor becomes inactive)."""
    return all(m.state[i] != m.State.INFECTIVE for i in m.N)


@step_invariant
def nobody_forgets(old: Any, new: Any) -> bool:
    """A node never becomes susceptible again, and a removed node stays removed (section 1.4)."""
    return all(
        (old.state[i] == old.State.SUSCEPTIBLE or new.state[i] != new.State.SUSCEPTIBLE)
        and (old.state[i] != old.State.REMOVED or new.state[i] == new.State.REMOVED)
        for i in old.N
    )


def tells(old: Any, new: Any, i: Any, j: Any) -> bool:
    """True if infective node i changes correctly on contacting node j. If the contact counts, i either increments its
    counter and is removed at k, or is removed depending on a coin toss."""
    if old.contacts == old.Contacts.FEEDBACK and old.state[j] == old.State.SUSCEPTIBLE:
        return new.state[i] == old.State.INFECTIVE and new.counted[i] == old.counted[i]
    if old.stopping == old.Stopping.COIN:
        return new.state[i] != old.State.SUSCEPTIBLE and new.counted[i] == 0
    if old.counted[i] + 1 == old.k:
        return new.state[i] == old.State.REMOVED and new.counted[i] == 0
    return new.state[i] == old.State.INFECTIVE and new.counted[i] == old.counted[i] + 1


def is_told(old: Any, new: Any, j: Any) -> bool:
    """True if recipient j becomes infective if it was susceptible, and is otherwise unchanged."""
    heard = old.State.INFECTIVE if old.state[j] == old.State.SUSCEPTIBLE else old.state[j]
    return new.state[j] == heard and new.counted[j] == old.counted[j]


def talk(old: Any, new: Any, i: Any, j: Any) -> bool:
    """True if infective node i sends the rumor to j, and in push-pull mode an infective j also sends it to i."""
    both = old.direction == old.Direction.PUSH_PULL and old.state[j] == old.State.INFECTIVE
    return (
        old.state[i] == old.State.INFECTIVE
        and tells(old, new, i, j)
        and (tells(old, new, j, i) if both else is_told(old, new, j))
    )


def compare(old: Any, new: Any, i: Any, j: Any) -> bool:
    """True if susceptible node j gets the update from i by anti-entropy, without becoming infective (section 1.5)."""
    return (
        old.state[j] == old.State.SUSCEPTIBLE != old.state[i]
        and new.state[j] == old.State.REMOVED
        and new.state[i] == old.state[i]
        and new.counted[i] == old.counted[i]
        and new.counted[j] == old.counted[j]
    )


def others_are_left_alone(old: Any, new: Any, i: Any, j: Any) -> bool:
    """True if all nodes other than i and j are unchanged."""
    return all(new.state[n] == old.state[n] and new.counted[n] == old.counted[n] for n in old.N if n != i and n != j)


@step_invariant
def implements_rumours(old: Any, new: Any) -> bool:
    """Every step is one contact that transmits the rumor (section 1.4)."""
    return any(i != j and talk(old, new, i, j) and others_are_left_alone(old, new, i, j) for i in old.N for j in old.N)


@step_invariant
def implements_rumours_and_backup(old: Any, new: Any) -> bool:
    """Every step is one contact that transmits the update by rumor or by anti-entropy (sections 1.4 and 1.5)."""
    return any(
        i != j and (talk(old, new, i, j) or compare(old, new, i, j)) and others_are_left_alone(old, new, i, j)
        for i in old.N
        for j in old.N
    )


@chance
def left_out(m: Any) -> bool:
    """The rumor dies out while some node is still susceptible: the residue (section 1.4)."""
    return all(m.state[i] != m.State.INFECTIVE for i in m.N) and any(m.state[i] == m.State.SUSCEPTIBLE for i in m.N)


@reachable
def all_are_hot(m: Any) -> bool:
    """All nodes are infective at once, so rumor mongering alone can reach every node."""
    return all(m.state[i] == m.State.INFECTIVE for i in m.N)
