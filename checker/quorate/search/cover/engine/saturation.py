"""Saturation: taking at once every step whose target covers its source."""

from dataclasses import dataclass

from quorate.search.cover.engine.moves import ActorMove, MoveFinder
from quorate.search.cover.engine.parts import CoverState, KeyView


@dataclass
class StateChange:
    """A move, or else some quiet steps, that the actor with a view took from the state `before`."""

    view: KeyView
    before: CoverState
    move: ActorMove | None


def saturate(moves: MoveFinder, state: CoverState, views: list[KeyView], log: list[StateChange] | None) -> None:
    """Grow a state to a fixpoint, without changing its key. Append the changes to `log`, unless that is None."""
    actor = 0
    idle = 0
    while idle < len(views):
        if grow(moves, state, views[actor], log):
            idle = 0
        else:
            idle += 1
            actor = (actor + 1) % len(views)


def grow(moves: MoveFinder, state: CoverState, view: KeyView, log: list[StateChange] | None) -> bool:
    """Take the steps of one actor that only add to a state. Return True if further steps may now be possible."""
    actor = view.actor.number
    closure = moves.closure(view, state)
    if log is not None and closure.tallies is not state.tallies[actor]:
        log.append(StateChange(view, moves.parts.clone(state), None))
    state.tallies[actor] = closure.tallies
    has_sent = False
    for move in closure.sends:
        is_new = move.effect.sends_beyond(state.messages)
        if is_new and not move.keeps_values:
            continue  # Some values would be lost, so this move leads to another state.
        if not is_new and move.tallies.is_subset(closure.tallies):
            continue
        if log is not None:
            log.append(StateChange(view, moves.parts.clone(state), move))
        move.effect.change_messages(state.messages)
        has_sent = True
        if move.tallies is not closure.tallies:
            state.tallies[actor] = moves.parts.union(closure.tallies, move.tallies)
            break
    return has_sent
