"""Counterexamples as plain data: no engine, no model class, nothing but what can be written to a file.

Values are in data form (`Data`), readable without the model:
booleans and integers as they are; an enum member or a node as its name ("LEADER", "s1"); None for an absent option;
a sequence as a list; a set or bag `{"#set": [...]}` / `{"#bag": [...]}` (sorted); a map
`{"#map": [[key, value], ...]}`; a record as a dict of its fields; a message `{"tag": "Vote", "value": {fields}}`.
"""

from __future__ import annotations

import builtins
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, TypeAlias, overload

from quorate.data.errors import Span
from quorate.data.renderer_hook import Shown, renderer
from quorate.data.trace_values import Fields

Data: TypeAlias = Any
Place: TypeAlias = tuple[str, ...]
"""A place in a state: a variable, and the keys and fields that lead on from there, as `("voted", "a1", "bal")`."""
GIVEN = "_given_"
"""The prefix of the variables that count versions."""
TEMPORAL = ("eventually", "always_eventually", "eventually_always", "leads_to", "recoverable", "temporal", "refines")
"""The kinds of properties that speak of whole runs, or of what can still come."""
VIOLATED = "Violated"
"""The first word of a heading in `Trace.reasons` that is followed by conditions that are true."""


@dataclass(frozen=True)
class StepData:
    """A state and the step that led to it, in data form. That of the start has no action.

    `node` is the lane it happens on, None where it belongs to no node. `received` is the message that the step took,
    `sent` are those that it sent, in order, each as often as it was sent. `failure` says which fault of the environment
    the step is: "crash", "restart", "partition", "heal", "loss" or "duplication". `is_tick` says that the step is time
    passing for all timers, `is_guess` that real code may have taken it then, and nobody reported it. `title` is what
    the step calls itself, if it does: it is shown in place of the action.
    """

    action: str | None
    arguments: Mapping[str, Data]
    state: Mapping[str, Data]
    node: str | None = None
    received: Data | None = None
    sent: tuple[Data, ...] = ()
    failure: str | None = None
    is_tick: bool = False
    is_guess: bool = False
    title: str = ""


@dataclass(frozen=True)
class Fault:
    """A step that failed while it ran: `kind` is "range", "index", "key", "division", "empty", "capacity", "none",
    "shift", "overflow", "assert", or "forbidden" for a step of real code that the model does not have; `message` says
    what happened, and what would keep it from happening. `values` are the sources and values of what the failing
    statement reads, and `title` is what the step called itself before it failed."""

    kind: str
    message: str
    action: str
    arguments: Mapping[str, Data]
    span: Span | None = None
    values: tuple[tuple[str, str], ...] = ()
    title: str = ""


@dataclass(frozen=True)
class Source:
    """The model of a trace: its `place`, such as `raft` or `my_raft.py`, the `name` of the class there if it was given,
    and how often each fault may happen. As text it is what one writes: `my_raft.py:Raft`."""

    place: str
    name: str = ""
    faults: Mapping[str, int] = field(default_factory=dict)

    def __str__(self) -> str:
        return f"{self.place}:{self.name}" if self.name else self.place


@dataclass(frozen=True, repr=False)
class Trace(Shown, Sequence["Step"]):
    """A finite behaviour from an initial state, and what it shows.

    `trace[5]` is the fifth step with the state after it, as plain Python; `trace[0]` is the start. `steps` has the same
    in data form.

    `kind` is "invariant", "step_invariant", "reachable" (a witness), "deadlock", "fault", a temporal kind, "induction"
    (two states or more of a counterexample to induction), "difference" (the last step, or the only state, is one that
    the model named by `property` does not have) or "run" (one of which nothing is said).
    For "invariant" the last state violates `property`; for "step_invariant" the last step does; for "fault" the step
    in `fault`, taken from the last state, fails, or `property` cannot be evaluated there. `loop` is the index of the
    state where the loop of a lasso begins: its last step leads back there, so that this state stands at the end once
    more; or it is the last state, and the run stops there. `is_stuck` says that no step is possible in the last state.
    `reasons` say why the property fails, when that is known, and `decided_by` which places of the state they are about.
    `lanes` are the names of the nodes that take part, in order. `reproduce` is the command that finds it, for a reader;
    `source` says what it is of.
    `doc` is what the author says of the property, and `reads` are the variables that it reads. Those that are `hidden`
    are there, and not shown unless somebody asks for them.
    """

    model: str
    parameters: Mapping[str, Data]
    kind: str
    property: str | None
    steps: tuple[StepData, ...]
    fault: Fault | None = None
    loop: int | None = None
    reasons: tuple[str, ...] = ()
    decided_by: tuple[Place, ...] = ()
    reproduce: str | None = field(default=None, compare=False)
    source: Source | None = field(default=None, compare=False)
    lanes: tuple[str, ...] = ()
    doc: str = ""
    reads: tuple[str, ...] = ()
    is_stuck: bool = False
    hidden: tuple[str, ...] = ()

    @builtins.property
    def explanation(self) -> str | None:
        """The `reasons` as one text, a line for each; None if there are none."""
        return "\n".join(self.reasons) or None

    def shown(self, number: int) -> Mapping[str, Data]:
        """The variables after a step that are to be shown."""
        state = self.steps[number].state
        return {name: state[name] for name in state if name not in self.hidden} if self.hidden else state

    def failing(self) -> StepData | None:
        """The step that fails at the end, as one that leads nowhere; None if none does."""
        fault = self.fault
        if fault is None:
            return None
        node = next((value for value in fault.arguments.values() if value in self.lanes), None)
        return StepData(fault.action, fault.arguments, self.steps[-1].state, node=node, title=fault.title)

    def returns(self) -> bool:
        """True if it ends with a step back to the state where its loop begins."""
        last = len(self.steps) - 1
        if self.loop is None or self.loop >= last:
            return False
        # versions have grown when the loop begins anew
        grows = any(name.startswith(GIVEN) for name in self.steps[last].state)
        return grows or self.steps[last].state == self.steps[self.loop].state

    def __len__(self) -> int:
        return len(self.steps)

    @overload
    def __getitem__(self, number: int) -> Step: ...

    @overload
    def __getitem__(self, number: slice) -> tuple[Step, ...]: ...

    def __getitem__(self, number: int | slice) -> Step | tuple[Step, ...]:
        numbers = range(len(self.steps))[number]
        return tuple(Step(self, one) for one in numbers) if isinstance(numbers, range) else Step(self, numbers)

    def save(self, path: str | Path) -> None:
        """Write it to a file, by its ending: `.json`, `.itf.json`, `.svg`, `.png`, `.html` or `.mmd` (Mermaid). Raises
        UsageError for another one."""
        renderer().save(self, Path(path))


@dataclass(frozen=True)
class Step:
    """A step of a trace, and the state after it, as plain Python. Number 0 is the start."""

    trace: Trace
    number: int

    @property
    def action(self) -> str | None:
        """The name of the action; None at the start, unless an `@init` makes it."""
        return self._data.action

    @property
    def arguments(self) -> Fields:
        """The arguments of the action."""
        return Fields(self._data.arguments)

    @property
    def state(self) -> Fields:
        """The variables in the state after the step."""
        return Fields(self._data.state)

    @property
    def changes(self) -> Fields:
        """The variables that the step gave another value, with that value."""
        before = self.trace.steps[self.number - 1].state if self.number else self._data.state
        changed = {name: value for name, value in self._data.state.items() if before.get(name) != value}
        return Fields(changed)

    @property
    def _data(self) -> StepData:
        return self.trace.steps[self.number]

    def __repr__(self) -> str:
        return renderer().line(self)
