"""A log of thousands of orders, held against a model of a few: each order is judged by itself.

An order hears its own steps, and those that name none. Most orders are where many others are, and these share one
`Standing`: time and memory hardly depend on how many orders there are.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable
from contextlib import suppress
from itertools import count

from quorate.analyses.conformance.configurations import Position, moment_at
from quorate.analyses.conformance.event import Diverges, Event
from quorate.analyses.conformance.monitor import Judge
from quorate.compiler.compile import compile_model
from quorate.compiler.ir_walk import written
from quorate.data.errors import LoadError
from quorate.language.model import Model
from quorate.language.types import MapType, NodeType


class Standing:
    """Where `many` orders are. Once these have gone on together to where others are, that standing is `now`."""

    __slots__ = ("many", "now", "position")

    def __init__(self, position: Position) -> None:
        self.position, self.many = position, 0
        self.now: Standing | None = None


class OneByOne:
    """Judges a log for each node that it names (`LogEvent.own`), and as a whole if it names none."""

    def __init__(self, judge: Judge) -> None:
        self.judge, self.events = judge, 0
        self._unheard = Standing(judge.position)
        """Where nodes are that no line has named yet."""
        self._unheard.many = 1
        self._standings = {judge.position: self._unheard}
        self._of: dict[Hashable, Standing] = {}
        self._slots: dict[Hashable, int] = {}

    @property
    def nodes(self) -> int:
        """How many nodes the log has named."""
        return len(self._of)

    @property
    def failure(self) -> Diverges | None:
        """The step that the model forbids, if there was one."""
        return self.judge.failure

    @property
    def possible(self) -> int:
        """The states that the model may be in, for the node that was heard of last."""
        return self.judge.count

    def begin(self, event: Event, call: Hashable) -> None:
        """A step begins that takes effect at one moment before it ends. `call` is its id from now on."""
        own = getattr(event, "own", None)
        standings = list(self._standings.values()) if own is None else [self._at(own)]
        calls = [moment_at(standing.position).calls for standing in standings]
        self._slots[call] = slot = next(slot for slot in count() if not any(slot in one for one in calls))
        self._tell(own, lambda: self.judge.begin(event, slot))

    def hear(self, event: Event, call: Hashable = None) -> None:
        """A step has happened, or that with the id `call` has ended."""
        slot = None if call is None else self._slots.pop(call)
        self._tell(getattr(event, "own", None), lambda: self.judge.end(event, slot))
        if self.failure is None:
            self.events += 1

    def failed(self) -> Hashable:
        """A node that a step was forbidden to which names none, if there are any."""
        return next((own for own in self._of if self._at(own).position == self.judge.position), None)

    def states(self, own: Hashable) -> list[Hashable]:
        """The packed states that the model may be in for a node."""
        return [situation.state for situation in moment_at(self._at(own).position).situations]

    def compile(self) -> None:
        """Have machine code take the steps from now on, if no step is under way."""
        standings = list(self._standings.values())
        if not any(moment_at(standing.position).calls for standing in standings):
            after = self.judge.compile([standing.position for standing in standings])
            self._standings = {}
            for standing, position in zip(standings, after, strict=True):
                standing.position = position
                self._standings[position] = standing
            self.judge.position = self._at(None).position

    def _at(self, own: Hashable) -> Standing:
        """Where a node is."""
        standing = known = self._of.get(own, self._unheard)
        while standing.now is not None:
            standing = standing.now
        if standing is not known and own in self._of:
            self._of[own] = standing
        return standing

    def _tell(self, own: Hashable, event: Callable[[], None]) -> None:
        """Have the judge hear an event for one node, or for all."""
        if own is not None:
            before = self._at(own)
            self.judge.position = before.position
            event()
            if self.failure is None:
                after = self._of.get(own)
                if after is None or self.judge.position != before.position:
                    self._of[own] = self._arrived(self.judge.position)
                    if after is not None:
                        self._leave(before)
            return
        standings, self._standings = self._standings, {}
        for position, standing in standings.items():
            self.judge.position = position
            event()
            if self.failure is not None:
                return
            standing.position = self.judge.position
            other = self._standings.setdefault(standing.position, standing)
            if other is not standing:
                other.many += standing.many
                standing.now = other

    def _arrived(self, position: Position) -> Standing:
        """One more is at a position."""
        found = self._standings.get(position)
        if found is None:
            found = self._standings[position] = Standing(position)
        found.many += 1
        return found

    def _leave(self, standing: Standing) -> None:
        standing.many -= 1
        if not standing.many:
            del self._standings[standing.position]


def competed_for(model: Model, kind: NodeType) -> list[str]:
    """The variables that steps of some nodes write for all of them: what one does there, the others do not see."""
    with suppress(LoadError):
        system = compile_model(model, ())
        steps = [one for one in system.actions if any(one.locals[choice.slot] == kind for choice in one.choices)]
        numbers = set[int]().union(*(written(step.body) for step in steps))
        variables = [system.variables[number] for number in sorted(numbers)]
        return [name for name, of in variables if not (isinstance(of, MapType) and of.key_type == kind)]
    return []
