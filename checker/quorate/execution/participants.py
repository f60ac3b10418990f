"""Who takes part in a run: the nodes of a model, on which of them a step happens, and what messages it takes and sends.

A model need not say any of it. Identities that stand for mere values (`Value = Node(2)`, which no variable is kept
for) are no participants.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from quorate.data.trace import Fault, StepData, Trace
from quorate.execution.explain_property import Reason, because
from quorate.execution.native_run import Run
from quorate.execution.process_replay import replay_processes
from quorate.execution.property_read_set import with_claim
from quorate.language.display_hints import hidden_variables
from quorate.language.model import Model
from quorate.language.processes.declarations import Process
from quorate.language.state import Transition, data_of
from quorate.language.timers import lets_time_pass
from quorate.language.types import MapType, NetworkType, NodeType, NodeValue, OptionType, Type, losses, node_types

ADDRESSEES = ("dst", "to", "receiver", "recipient", "target")
"""The fields of a message that say whom it is for."""


class Participants:
    """The nodes of a model that take part in its runs.

    They are the values of each node type that messages go from or to (`src`, `dst`), and of each that acts and has a
    variable of its own (`Map(Server, …)`). Where there is neither, they are those that an action is taken by. A party
    always takes part; if there is only one, a step that happens at no node is its own.
    """

    def __init__(self, model: Model) -> None:
        self._model = model
        self._types = _node_types(model)
        self._ticks = [action.name for action in model.actions if lets_time_pass(action)]
        # these are taken by the node that the process belongs to
        processes = [one for one in model._declared.values() if isinstance(one, Process)]
        self._of_processes = {step for one in processes if one.arguments for step in one.steps}
        names = [kind.label(index) for kind in self._types for index in range(kind.n)]
        self._shared = {name for name in names if names.count(name) > 1}
        self.lanes = tuple(self._name(value) for kind in self._types for value in kind.values())

    def step(self, taken: Transition, *, is_guess: bool = False) -> StepData:
        """A native step as that of a trace."""
        assert taken.state is not None
        received = next(iter(taken.arguments.values())) if self._receives(taken.action) else None
        failure = self._failure(taken.action)
        return StepData(
            taken.action,
            {name: data_of(value) for name, value in taken.arguments.items()},
            taken.state.to_data(),
            # a message that the network drops or doubles is at no node
            node=None if failure in ("loss", "duplication") else self._node(taken, received) or self._party(taken),
            received=None if received is None else data_of(received),
            sent=tuple(data_of(message) for message in taken.sent),
            failure="duplication" if failure == "repeat" else failure,
            is_tick=taken.action in self._ticks,
            is_guess=is_guess,
            title=taken.title,
        )

    def trace(
        self,
        kind: str,
        name: str | None,
        run: Run,
        fault: Fault | None = None,
        reason: Reason | None = None,
        loop: int | None = None,
    ) -> Trace:
        """A run as a trace, with the `reason` why it is a failure; `name` is that of a property."""
        replay_processes(self._model, run)
        taken = (self.step(step, is_guess=number in run.guesses) for number, step in enumerate(run.steps, 1))
        steps = StepData(None, {}, run.start.to_data()), *taken
        model, parameters = type(self._model).__name__, self._model.parameter_values
        hidden = hidden_variables(self._model)
        trace = Trace(model, parameters, kind, name, steps, fault, loop, lanes=self.lanes, hidden=hidden)
        return with_claim(because(trace, reason), self._model)

    def _name(self, value: NodeValue) -> str:
        """The name of a node; where another type has the same one, with that of its type before it."""
        return f"{value._type.describe()} {value!r}" if repr(value) in self._shared else repr(value)

    def _party(self, taken: Transition) -> str | None:
        """The one party of the model, for a step that is at no node."""
        parties = [kind for kind in self._types if kind.is_party]
        is_own = len(parties) == 1 and self._failure(taken.action) is None and taken.action not in self._ticks
        return self._name(parties[0].unrank(0)) if is_own else None

    def _node(self, taken: Transition, received: Any) -> str | None:
        """Whom a step happens on: whom its message is for, or who sends one, or the first node among its arguments."""
        addressed = [] if received is None else [getattr(received, name, None) for name in ADDRESSEES]
        senders = {getattr(message, "src", None) for message in taken.sent}
        if received is None and len(senders) == 1 and taken.action not in self._of_processes:
            addressed += senders
        for value in [*addressed, *taken.arguments.values()]:
            if isinstance(value, NodeValue) and value._type in self._types:
                return self._name(value)
        return None

    def _receives(self, name: str) -> bool:
        """True if a step by this name takes a message: a `@receive`, or the network that loses one."""
        action = next((action for action in self._model.actions if action.name == name), None)
        return action is None or action.message is not None

    def _failure(self, name: str) -> str | None:
        """Which fault of the environment a step by this name is."""
        return "loss" if name in losses(self._model.variables) else type(self._model).fault_actions.get(name)


def _node_types(model: Model) -> list[NodeType]:
    """The node types whose values take part, in the order of their declaration."""
    declared = node_types(model.types.values())
    kept = [kind.key_type for kind in model.variables.values() if isinstance(kind, MapType)]
    kept += [model._resolver.type(kind) for kind in getattr(type(model), "_client_types", ())]
    ends, acting = list(_ends(model)), list(_acting(model))
    found = [kind for kind in declared if kind in ends or (kind in kept and kind in acting)]
    if all(kind.is_party for kind in found):
        found = [kind for kind in declared if kind in acting]
    return [kind for kind in declared if kind.is_party or kind in found]


def _ends(model: Model) -> Iterator[Type]:
    """The types that messages go from or to."""
    for network in model.variables.values():
        if isinstance(network, NetworkType):
            for message in network.messages:
                for end in ("src", "dst"):
                    kind = message.fields.get(end)
                    if kind is not None:
                        yield kind.of if isinstance(kind, OptionType) else kind


def _acting(model: Model) -> Iterator[Type]:
    """The types of the nodes among the arguments of steps."""
    for action in model.actions:
        yield from action.arguments.values()
