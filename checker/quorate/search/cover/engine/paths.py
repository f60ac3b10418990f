"""The single steps behind a finding. They are recovered backward, which leaves out the sends that it does not need."""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words, copy_into, copy_of, new_words
from quorate.codegen.native.tables import add_bit, has_bit, remove_bit
from quorate.search.cover.engine.antichains import StoredState
from quorate.search.cover.engine.findings import OVERFLOW, CoverFinding
from quorate.search.cover.engine.main_loop import CoverEngine
from quorate.search.cover.engine.model_code import DISCARD
from quorate.search.cover.engine.moves import ActorMove, LocalStep
from quorate.search.cover.engine.parts import CoverState, KeyView, StateParts, TallyValue
from quorate.search.cover.engine.saturation import StateChange, saturate
from quorate.search.cover.engine.symmetry import IDENTITY


@dataclass
class PathStep:
    """A step with the view and the tally value that it ends in. `messages` has the number of the message that it
    receives, followed by those that it sends or discards."""

    action: int
    view: KeyView
    value: TallyValue
    messages: list[int] = field(default_factory=list)


def path_step(parts: StateParts, local: LocalStep, view: KeyView) -> PathStep:
    step = PathStep(local.action, view, parts.values[local.value])
    step.messages.append(local.message)
    if local.effect is not None:
        for index in range(local.effect.change_count):
            step.messages.append(local.effect.changes[index])
    return step


@dataclass
class ValueEdge:
    source: int
    step: LocalStep


@dataclass
class CoverPath:
    """The `steps` to a finding, last first. They start with the tally `values` and need the messages `needed`."""

    engine: CoverEngine
    needed: Words
    values: list[int] = field(default_factory=list)
    steps: list[PathStep] = field(default_factory=list)
    initial: int = 0

    def undo_stored(self, stored: StoredState, parent: CoverState) -> None:
        engine = self.engine
        log: list[StateChange] = []
        permutation = repeat_step(engine, parent, stored, log)
        while log:
            self.undo_if_needed(log.pop())
        while permutation != IDENTITY:
            member = engine.store.group.members[permutation]
            self.transpose(member.swap)
            permutation = member.parent
        if stored.move is not None and stored.parent is not None:
            self.undo_freezing(parent, stored.move.effect.view.actor.number)
            self.undo_if_needed(change_by(stored.parent, parent, stored.move))

    def undo_freezing(self, before: CoverState, mover: int) -> None:
        """Give each actor that a move has frozen one of the values that it had before the reset."""
        for actor in range(len(self.values)):
            sources = before.tallies[actor]
            if actor != mover and not sources.contains(self.values[actor]):
                index = 0
                while self.engine.moves.rounds.frozen_value(sources.values[index]) != self.values[actor]:
                    index += 1
                    assert index < sources.size
                self.values[actor] = sources.values[index]

    def undo_if_needed(self, change: StateChange) -> None:
        actor = change.view.actor.number
        had_value = change.before.tallies[actor].contains(self.values[actor])
        move = change.move
        if move is None:
            if not had_value:
                self.undo_quiet_steps(change)
        elif not had_value or move.effect.view is not change.view or self.needs_sends(move, change.before.messages):
            self.undo_move(change, move)

    def needs_sends(self, move: ActorMove, present: Words) -> bool:
        for index in range(move.effect.change_count):
            message = move.effect.changes[index] & ~DISCARD
            if has_bit(self.needed, message) and not has_bit(present, message):
                return True
        return False

    def undo_move(self, change: StateChange, move: ActorMove) -> None:
        sources = change.before.tallies[change.view.actor.number]
        target = self.values[change.view.actor.number]
        best: ValueEdge | None = None
        # A value with a lower number tends to take fewer steps to reach.
        for index in range(sources.size):
            for step in self.engine.moves.local_state(change.view, sources.values[index]).steps:
                is_match = step.effect is move.effect and step.value == target
                if best is None and is_match and has_bit(change.before.messages, step.message):
                    best = ValueEdge(sources.values[index], step)
        assert best is not None
        self.prepend(best, move.effect.view)

    def undo_quiet_steps(self, change: StateChange) -> None:
        actor = change.view.actor.number
        sources = change.before.tallies[actor]
        edges: list[ValueEdge | None] = [None] * len(self.engine.parts.values)
        queue: list[int] = []
        for index in range(sources.size):
            queue.append(sources.values[index])
        for value in queue:  # the list grows
            for step in self.engine.moves.local_state(change.view, value).steps:
                if step.effect is None and edges[step.value] is None and has_bit(change.before.messages, step.message):
                    edges[step.value] = ValueEdge(value, step)
                    queue.append(step.value)
        while not sources.contains(self.values[actor]):
            edge = edges[self.values[actor]]
            assert edge is not None
            self.prepend(edge, change.view)

    def prepend(self, edge: ValueEdge, view: KeyView) -> None:
        step = path_step(self.engine.parts, edge.step, view)
        for message in step.messages:
            remove_bit(self.needed, message & ~DISCARD)
        add_bit(self.needed, edge.step.message)
        self.values[view.actor.number] = edge.source
        self.steps.append(step)

    def transpose(self, swap: int) -> None:
        parts = self.engine.parts
        group = self.engine.store.group
        needed = copy_of(self.needed, parts.message_room)
        group.permute_messages(self.needed, needed, group.members[IDENTITY].following[swap])
        images: list[int] = []
        for actor in parts.actors:
            images.append(parts.value_image(self.values[actor.images[swap].number], swap))
        self.values = images
        for step in self.steps:
            step.view = parts.view_image(step.view, swap)
            image = parts.value_image(step.value.number, swap)
            step.value = parts.values[image]
            for index in range(len(step.messages)):
                flag = step.messages[index] & DISCARD
                step.messages[index] = parts.messages[step.messages[index] ^ flag].images[swap] | flag


def change_by(source: StoredState, state: CoverState, move: ActorMove) -> StateChange:
    return StateChange(source.antichain.views[move.effect.view.actor.number], state, move)


def repeat_step(engine: CoverEngine, parent: CoverState, stored: StoredState, log: list[StateChange] | None) -> int:
    """Compute a stored state from its parent again, as the engine's `candidate`. Return the permutation on the way."""
    engine.parts.copy_state(engine.source, parent)
    orbit = engine.successor_key(stored.move)
    # Closures are memoized, so saturation repeats itself exactly.
    saturate(engine.moves, engine.canonical_successor(orbit, stored.move), orbit.antichain.views, log)
    return orbit.permutation


def states_on_the_way(engine: CoverEngine, last: StoredState) -> list[CoverState]:
    """Return the states from an initial one to `last`. A covered state has not kept its messages."""
    ancestors: list[StoredState] = []
    while last.parent is not None:
        ancestors.append(last)
        last = last.parent
    engine.store.unpack(engine.candidate, last)
    states: list[CoverState] = []
    states.append(engine.parts.clone(engine.candidate))
    while ancestors:
        repeat_step(engine, states[len(states) - 1], ancestors.pop(), None)
        states.append(engine.parts.clone(engine.candidate))
    return states


def path_to_finding(engine: CoverEngine, finding: CoverFinding) -> CoverPath:
    stored = finding.stored
    states = states_on_the_way(engine, stored)
    last = states.pop()
    path = CoverPath(engine, new_words(engine.parts.message_room))
    for tallies in last.tallies:
        path.values.append(tallies.values[0])
    if finding.kind == OVERFLOW:
        copy_into(path.needed, last.messages, engine.parts.message_words)
    if finding.move is not None:
        path.values[finding.move.effect.view.actor.number] = finding.move.tallies.values[0]
        path.undo_move(change_by(stored, last, finding.move), finding.move)
    while stored.parent is not None:
        path.undo_stored(stored, states.pop())
        stored = stored.parent
    while engine.initial[path.initial] is not stored:
        path.initial += 1
    return path
