"""Fairness in a Markov decision process, enforced by collapsing the end components that have no fair execution."""

import numpy as np

from quorate.extensions.probabilistic.mdp import Ints, Mask, SparseMdp


def collapse_unfair_end_components(mdp: SparseMdp, inside: Mask, allowed: Mask) -> tuple[SparseMdp, Ints, Ints]:
    """Return an MDP in which no scheduler can stay forever where fairness forbids it.

    Only the states `inside` and the `allowed` choices are considered. Each maximal end component without a fair
    execution becomes one state that keeps only its outgoing choices. Also return the new index of each old state and
    the old index of each new choice.
    """
    components, internal = mdp.maximal_end_components(inside, allowed)
    is_mec, is_fair = np.zeros(mdp.state_count, bool), np.zeros(mdp.state_count, bool)
    is_mec[components[mdp.owner[internal]]] = True
    is_fair[components[_fair_recurrent_states(mdp, inside, allowed)]] = True
    is_unfair = is_mec & ~is_fair
    keys = np.where(is_unfair[components], mdp.state_count + components, np.arange(mdp.state_count))
    state_map = np.unique(keys, return_inverse=True)[1].astype(np.int64)
    order = np.flatnonzero(~(internal & is_unfair[components[mdp.owner]]))
    order = order[np.argsort(state_map[mdp.owner[order]], kind="stable")]
    return mdp.quotient(state_map, order), state_map, order


def _fair_recurrent_states(mdp: SparseMdp, inside: Mask, allowed: Mask) -> Ints:
    """Return the states that a fair execution can visit infinitely often using `allowed` choices within `inside`."""
    inside, count = inside.copy(), len(mdp.strong)
    memberships = np.column_stack([mdp.groups])
    fair_choices, columns = np.nonzero(memberships)
    # List each (state, group) pair for which the state enables the group.
    states, groups = np.divmod(np.unique(mdp.owner[fair_choices] * count + memberships[fair_choices, columns]), count)
    while True:
        components, internal = mdp.maximal_end_components(inside, allowed)
        recurrent = np.unique(mdp.owner[internal])
        sizes = np.bincount(components[recurrent], minlength=mdp.state_count)
        in_mec = np.isin(states, recurrent)
        keys = components[states[in_mec]] * count + groups[in_mec]
        pairs, pair_index, enabled_count = np.unique(keys, return_inverse=True, return_counts=True)
        is_taken = np.isin(pairs, components[mdp.owner[internal], None] * count + memberships[internal])
        pair_components, pair_groups = np.divmod(pairs, count)
        markers = mdp.presence[pair_groups]
        present_count = enabled_count[np.searchsorted(pairs, pair_components * count + markers)]
        is_owed = (markers != 0) & (present_count == enabled_count)
        starved = is_owed & ~is_taken & (mdp.strong[pair_groups] | (enabled_count == sizes[pair_components]))
        if not starved.any():
            return recurrent
        # A fair execution eventually avoids every state that enables a starved group.
        inside[states[in_mec][starved[pair_index]]] = False
