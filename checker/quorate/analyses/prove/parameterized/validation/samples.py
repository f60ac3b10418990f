"""Seeded samples of instances, states and steps of a model, produced by native Python."""

from __future__ import annotations

import functools
import itertools
from collections.abc import Iterator, Sequence
from random import Random
from typing import Any

import z3

from quorate.compiler import ir
from quorate.compiler.build import Build
from quorate.data.errors import LoadError, ParameterError
from quorate.language.declarations import Node
from quorate.language.model import Model
from quorate.language.params import Computed, Param
from quorate.language.state import State, Transition
from quorate.language.types import NetworkType, Type
from quorate.language.types.sampling import sample
from quorate.smt.encoding import unknown_state
from quorate.smt.statements import execute
from quorate.smt.terms import truth
from quorate.smt.type_encodings import terms_of
from quorate.smt.values import CannotEncode

UNENCODED_FAULTS = ("capacity", "overflow")
"""The encoding has unbounded collections and integers."""
SOLVER_STEPS = 2_000_000
WIDE_RANGE = 40
"""Of a type with more values than this, only a few near the ends and the middle are sampled."""


class Skewed(Random):
    """A generator that often makes all parts of a value extreme, as a bound on a count or sum needs to be tested."""

    mode = "uniform"

    def value(self, kind: Type) -> Any:
        """Return a random value of a type."""
        self.mode = self.choice(("uniform", "uniform", "low", "high", "full"))
        return sample(kind, self)

    def randrange(self, start: int, stop: int | None = None, step: int = 1) -> int:
        if stop is not None:  # the size of a collection
            return stop - 1 if self.mode == "full" else super().randrange(start, stop, step)
        if start > WIDE_RANGE:
            # the middle of Int() is 0
            return self.choice((0, 0, start // 2, start // 2, start - 5)) + super().randrange(5)
        if self.mode in ("low", "high") and self.random() < 0.9:
            return 0 if self.mode == "low" else start - 1
        return super().randrange(start)


def instance_of_size(model: Model, free: Sequence[str], size: int, random: Random) -> Model | None:
    """Return the model with `size` nodes and small values of its other free parameters, or None if none loads."""
    declared = {**model.parameters(), **model._node_counts()}
    counts = {name for kind in model._declared.values() if isinstance(kind, Node) for name in _parameters(kind.n)}
    sized = [name for name in free if name in counts] or list(free)
    for attempt in range(6):
        main, values = random.choice(sized) if sized else None, dict(model.parameters_in_use)
        for name in free:
            least = declared[name].minimum or 0
            if name == main:
                values[name] = max(least, min(size, declared[name].maximum or size))
            elif attempt < 5:
                values[name] = max(least, random.randint(1, 3) if name in counts else least + random.randint(0, 2))
        try:
            instance = type(model)(**values)
            next(instance.initial_transitions(random))
        except (LoadError, ParameterError):
            continue
        return instance
    return None


def _parameters(constant: Any) -> list[str]:
    if isinstance(constant, Computed):
        return _parameters(constant.left) + _parameters(constant.right)
    return [str(constant.name)] if isinstance(constant, Param) else []


class InstanceSamples:
    """States and steps of one instance. `work` estimates their cost, in evaluation steps."""

    def __init__(self, model: Model, random: Skewed) -> None:
        self.model, self.random, self.work = model, random, 0
        self._actions = {action.name: action for action in model.actions}
        self.failing: dict[int, tuple[State, Transition]] = {}
        """The first failing step that `step` met for each action, by the identity of the action."""
        self.starts: list[Transition] = []
        try:
            attempts = itertools.islice(model.initial_transitions(random), 40)
            self.starts += itertools.islice((start for start in attempts if start.state is not None), 4)
        except LoadError:
            pass  # an @init that fails for some arguments is reported by the search
        self.states = [start.state for start in self.starts if start.state is not None]
        self.states += [self._arbitrary() for _ in range(3)]

    @functools.cached_property
    def _build(self) -> Build:
        return Build(self.model)

    def _arbitrary(self) -> State:
        self.work += 100 * len(self.model.variables)
        return State(self.model.variables, tuple(map(self.random.value, self.model.variables.values())))

    def state(self) -> State:
        """Return an earlier state with up to two variables replaced, so that reachable states and others both occur."""
        values, kinds = list(self.random.choice(self.states)._values), list(self.model.variables.values())
        for _ in range(self.random.choice((0, 1, 1, 2))):
            index = self.random.randrange(0, len(kinds))
            values[index] = self.random.value(kinds[index])
            self.work += 100
        return State(self.model.variables, tuple(values))

    def step(self, action: ir.ActionIR, attempts: int) -> tuple[State, Transition] | None:
        """Search at random for a successful step of an action, if possible one that changes the state."""
        stutter = None
        for attempt in range(attempts):
            state = self._arbitrary() if attempt % 4 == 3 else self.state()
            for arguments in itertools.islice(self._arguments(action, state), 6):
                self.work += 60
                step = self._run(action, arguments, state)
                if step is not None and step.fault is not None and step.fault.kind not in UNENCODED_FAULTS:
                    self.failing.setdefault(id(action), (state, step))
                if step is not None and step.state is not None:
                    if step.state != state:
                        self.states += [state, step.state]
                        return state, step
                    stutter = state, step
            if stutter is not None and attempt >= 5:
                break
        return stutter

    def solved_step(self, number: int) -> tuple[State, Transition] | None:
        """Find a successful step of an action with z3 and the finite encoding, for a guard that random states miss."""
        try:
            system = self._build.system(())
            before = unknown_state(self.model, system, "sample")
            encoded = execute(system, number, before.values, "sampled")
            solver = z3.Solver()
            solver.set("rlimit", SOLVER_STEPS)
            solver.add(truth(before.typed), truth(encoded.enabled))
            if solver.check() != z3.sat:
                return None
        except (LoadError, CannotEncode):
            return None
        solution, action = solver.model(), encoded.action
        values = zip(system.variables, before.values, strict=True)
        state = State(self.model.variables, tuple(terms_of(kind).native(one, solution) for (_, kind), one in values))
        choices = zip(action.choices, encoded.choices, strict=True)
        arguments = {choice.name: terms_of(choice.domain.type).native(one, solution) for choice, one in choices}
        step = self._run(action, arguments, state)
        return None if step is None or step.state is None else (state, step)

    def _arguments(self, action: ir.ActionIR, state: State) -> Iterator[dict[str, Any]]:
        """Yield random arguments of an action, with each message that it can receive."""
        declared = self._actions.get(action.name)
        received: list[dict[str, Any]] = [{}] * (3 if action.choices else 1)
        if action.receives is not None:
            (variable, network), choice = self._network(action), action.choices[0]
            [carried] = [kind for kind in network.messages if kind.name == choice.domain.type.name]
            received = [{choice.name: message} for message in network.receivable(state[variable], carried)]
            self.random.shuffle(received)
        for arguments in map(dict, received):
            for name, kind in declared.arguments.items() if declared else ():
                listed = declared and declared.contents.get(name)
                values = list(listed.values(state, kind, arguments)) if listed else [self.random.value(kind)]
                if not values:
                    break
                arguments[name] = self.random.choice(values)
            else:
                yield arguments

    def _run(self, action: ir.ActionIR, arguments: dict[str, Any], state: State) -> Transition | None:
        if action.receives is not None:
            variable, network = self._network(action)
            rest = network.without(state[variable], arguments[action.choices[0].name])
            state = self.model._state(dict(state) | {variable: rest})
        if action.name not in self._actions:  # the loss of a message
            return Transition(action.name, arguments, state)
        return self.model._run(self._actions[action.name], arguments, state)

    def _network(self, action: ir.ActionIR) -> tuple[str, NetworkType]:
        assert action.receives is not None
        variable, network = list(self.model.variables.items())[action.receives]
        assert isinstance(network, NetworkType)
        return variable, network
