"""Fairness in a decision process: choices that nobody may put off for ever."""

from __future__ import annotations

import numpy as np

from quorate.analyses.probabilistic.mdp import DecisionProcess, Ints, Subset


def without_unfair_traps(
    process: DecisionProcess, inside: Subset, allowed: Subset
) -> tuple[DecisionProcess, Ints, Ints]:
    """The process in which nobody can stay for ever where fairness forbids it.

    An unfair trap is a part of `inside` in which `allowed` choices can keep a run for ever, but no fair run. Its states
    become one, which has the choices that lead out. Returns the new process, the new state of each old one, and the old
    choice of each new one.
    """
    parts, kept = process.traps(inside, allowed)
    is_trap, is_fair = np.zeros(process.states, bool), np.zeros(process.states, bool)
    is_trap[parts[process.owner[kept]]] = True
    is_fair[parts[_fair_states(process, inside, allowed)]] = True
    is_open = is_trap & ~is_fair
    places = np.where(is_open[parts], process.states + parts, np.arange(process.states))
    merged = np.unique(places, return_inverse=True)[1].astype(np.int64)
    order = np.flatnonzero(~(kept & is_open[parts[process.owner]]))
    order = order[np.argsort(merged[process.owner[order]], kind="stable")]
    return process.merged(merged, order), merged, order


def _fair_states(process: DecisionProcess, inside: Subset, allowed: Subset) -> Ints:
    """The states that a fair run can visit again and again, without leaving `inside` or making other choices."""
    inside, count = inside.copy(), len(process.strong)
    demanded = np.flatnonzero(process.groups)
    # each state with each group of which it has a choice
    states, groups = np.divmod(np.unique(process.owner[demanded] * count + process.groups[demanded]), count)
    while True:
        parts, kept = process.traps(inside, allowed)
        trapped = np.unique(process.owner[kept])
        sizes = np.bincount(parts[trapped], minlength=process.states)
        here = np.isin(states, trapped)
        of_parts = parts[states[here]] * count + groups[here]
        pairs, place, often = np.unique(of_parts, return_inverse=True, return_counts=True)
        is_taken = np.isin(pairs, parts[process.owner[kept]] * count + process.groups[kept])
        put_off = ~is_taken & (process.strong[pairs % count] | (often == sizes[pairs // count]))
        if not put_off.any():
            return trapped
        # a fair run does not come back to where it could make such a choice
        inside[states[here][put_off[place]]] = False
