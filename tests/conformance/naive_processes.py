"""Processes for the reference interpreter, which runs the model's generators directly.

A generator can reach a yield point only by running, so one path to each yield point is recorded (the state and the
choice at each step) and replayed. Local variables set along that path are assumed not to matter.
"""

import itertools
from functools import partial

from naive_values import Map, Table, Type, as_type


class Place(Type):
    """The type of a process's program counter: the label of a `yield`."""

    def make(self, value):
        return value

    def order(self, value):
        return value


class Process(Map):
    """A generator method, represented as a variable that maps each node to its program counter."""

    def __init__(self, body, node, fair):
        super().__init__(node, Place(), init=...)
        self.body, self.fair, self.ways = body, fair, {}

    def begin(self, model):
        """Set the initial program counter to the label of the first `yield`."""
        self.init = said(next(self.body(model({}), None)))[0]

    def waiting(self, model, node, place):
        """Replay a generator up to `place`. Return it, its view of the model, and the parts of its last `yield`."""
        view = model({})
        generator = self.body(view, node)
        last = next(generator)
        for state, chosen in self.way(node, place):
            view._state.update(state)
            last = generator.send(chosen)
        return generator, view, said(last)

    def way(self, node, place):
        return [] if place == self.init else self.ways[node, place]

    def attempts(self, name, model, state):
        """Yield the name, fairness group and successor function of each candidate step in a state."""
        for node, place in state[name].items():
            if place == "done":
                continue
            _, _, (_, *kinds) = self.waiting(model, node, place)
            group = (self.fair, name, node) if self.fair else None
            for chosen in itertools.product(*(as_type(kind).every for kind in kinds)):
                given = chosen[0] if len(chosen) == 1 else chosen or None
                yield place, group, partial(self.step, name, model, state, node, given)

    def step(self, name, model, state, node, chosen):
        """Return the state after one step of the process of `node`."""
        old = state[name].parts[node]
        generator, view, _ = self.waiting(model, node, old)
        view._state.update(state)
        try:
            place, *_ = said(generator.send(chosen))
        except StopIteration:
            place = "done"
        self.ways.setdefault((node, place), [*self.way(node, old), (dict(state), chosen)])
        return {**view._state, name: Table(self, {**state[name].parts, node: place})}


def said(value):
    """Return a yielded value as a tuple: the label, then the types to choose from."""
    return value if isinstance(value, tuple) else (value,)


def process(*, fair=None, **node):
    """Implement the `@process` decorator."""
    return partial(Process, node=next(iter(node.values())), fair=fair)
