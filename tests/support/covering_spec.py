"""The specification of the covering search: its five parts in plain Python, without symmetry.

It runs on the CPython interpreter and shares no code with the engine. The caller decides the side conditions.
"""

from collections import defaultdict, deque
from itertools import product
from typing import NamedTuple

from quorate import State


class Stored(NamedTuple):
    """A stored state, which represents one model state for each combination of the nodes' tally values."""

    key: tuple  # (variable, value), without monotone messages and tallies
    messages: frozenset  # (network, message)
    tallies: frozenset  # (node, the values of its tallies)


def failures(model, state, step=None):
    """Return the names of the invariants that a state violates, or of the step invariants that its `step` does."""
    if step and step.fault:
        return {"fault"}
    kind, states = ("step_invariant", (state, step.state)) if step else ("invariant", (state,))
    rules = [rule for rule in model._meta.model_properties() if rule.kind == kind]
    return {rule.name for rule in rules if not rule.predicate(*map(model.at, states))}


def is_pruned(model, step):
    """Return whether a `within` or a constraint drops a step's successor."""
    return step.cut or (
        step.state is not None and not all(rule.predicate(model.at(step.state)) for rule in model._meta.constraints())
    )


class CoveringSpec:
    """A covering search that records every failure, and continues after it.

    `monotone` maps each network to the names of the message types that are only sent, received or discarded, and
    `maskable` names those that may be dead. `tallies` names private maps from nodes. `dead_fields` maps the name of
    such a map to a predicate `is_dead(state, node)`.
    """

    def __init__(self, model, monotone, maskable=(), tallies=(), dead_fields=None):
        self.model, self.monotone, self.maskable = model, monotone, maskable
        self.tallies, self.dead_fields = tallies, dead_fields or {}
        self.initial = next(iter(model.initial_states()))
        self.nodes = list(self.initial[tallies[0]]) if tallies else []
        self.kept = defaultdict(list)  # key -> antichain
        self.live = defaultdict(set)  # key -> messages that can have an effect there or later
        self.edges, self.sent, self.failed = set(), set(), set()
        self.queue = deque()

    def run(self):
        """Search in rounds, until a round learns nothing."""
        while True:
            self.start_round()
            while self.queue:
                stored = self.queue.popleft()
                if stored in self.kept[stored.key]:
                    self.expand(stored)
            if not self.learn():
                return self

    def start_round(self):
        """Queue every kept state and offer the initial states, since a covered state may no longer be covered."""
        self.queue.extend(self.stored_states())
        for state in self.model.initial_states():
            self.offer(self.split(state))

    def expand(self, stored):
        for successor in self.successors(stored):
            self.edges.add((stored.key, successor.key))
            self.offer(successor)

    def offer(self, stored):
        """Keep a state unless it is covered, and drop the states that it covers (subsumption)."""
        self.sent |= stored.messages
        antichain = self.kept[stored.key]
        if not any(self.covers(other, stored) for other in antichain):
            stored = self.saturate(stored)
            self.sent |= stored.messages
            antichain[:] = [*(other for other in antichain if not self.covers(stored, other)), stored]
            self.queue.append(stored)

    def saturate(self, stored):
        """Take the steps that only add messages or only change a tally, to a fixpoint."""
        for key, messages, tallies in self.successors(stored):
            if key == stored.key and messages == stored.messages and not tallies <= stored.tallies:
                return self.saturate(Stored(key, messages, tallies | stored.tallies))
            if key == stored.key and messages > stored.messages and tallies >= stored.tallies:
                return self.saturate(Stored(key, messages, tallies))
        return stored

    def covers(self, large, small):
        """Return whether `large` simulates `small`, which has the same key."""
        missing = small.messages - large.messages
        return small.tallies <= large.tallies and not any(self.is_live(small.key, message) for message in missing)

    def learn(self):
        """Mark the messages that can have an effect at each key or later, and return whether there are new ones."""
        before = self.live_count()
        for stored, message in product(self.stored_states(), self.sent):
            if not self.is_live(stored.key, message) and self.has_effect(stored, message):
                self.live[stored.key].add(message)
        while pending := [(key, later) for key, later in self.edges if self.live[later] - self.live[key]]:
            for key, later in pending:
                self.live[key] |= self.live[later]
        return self.live_count() > before

    def has_effect(self, stored, message, requests=frozenset()):
        """Return whether a message, delivered alone, fails, is pruned, changes the state or has a live reply."""
        for state in self.members(stored._replace(messages={message})):
            for step in self.model._interpreter.transitions(state):
                if message[1] not in step.arguments.values():
                    continue
                if is_pruned(self.model, step) or failures(self.model, state, step):
                    return True
                key, messages, tallies = self.split(step.state)
                if key != stored.key or tallies != self.split(state).tallies:
                    return True
                for reply in messages - {message} - requests:
                    if self.is_live(key, reply) or self.has_effect(stored, reply, requests | {message}):
                        return True
        return False

    def successors(self, stored):
        """Return a successor for each outcome of each step, with only the tally values that lead to that outcome."""
        outcomes = defaultdict(set)
        for state in self.members(stored):
            self.failed |= failures(self.model, state)
            for step in self.model._interpreter.transitions(state):
                if step.state is not None and is_pruned(self.model, step):
                    self.failed |= failures(self.model, state, step) | failures(self.model, step.state)
                elif not step.cut:
                    self.failed |= failures(self.model, state, step)
                    if not step.fault:
                        key, messages, tallies = self.split(step.state)
                        outcomes[key, messages, step.action, *step.arguments.values()] |= tallies
        return [Stored(key, messages, frozenset(tallies)) for (key, messages, *_), tallies in outcomes.items()]

    def split(self, state):
        """Convert a model state to a stored state, and reset its dead fields."""
        values, messages = dict(state), set()
        for name, is_dead in self.dead_fields.items():
            reset = {node: (self.initial if is_dead(state, node) else state)[name][node] for node in state[name]}
            values[name] = state._types[name].check(reset)
        for name, kinds in self.monotone.items():
            messages |= {(name, message) for message in state[name] if message._type.name in kinds}
            values[name] = frozenset(message for message in state[name] if (name, message) not in messages)
        tallies = frozenset((node, tuple(values[name][node] for name in self.tallies)) for node in self.nodes)
        return Stored(tuple((values | dict.fromkeys(self.tallies)).items()), frozenset(messages), tallies)

    def members(self, stored):
        """Yield the model states that a stored state represents."""
        values, types = dict(stored.key), self.initial._types
        for name, message in stored.messages:
            values[name] |= {message}
        for rows in product(*([row for row in stored.tallies if row[0] == node] for node in self.nodes)):
            for index, name in enumerate(self.tallies):
                values[name] = {node: row[index] for node, row in rows}
            yield State(types, tuple(types[name].check(value) for name, value in values.items()))

    def is_live(self, key, message):
        return message[1]._type.name not in self.maskable or message in self.live[key]

    def live_count(self):
        return sum(map(len, self.live.values()))

    def stored_states(self):
        return [stored for antichain in self.kept.values() for stored in antichain]
