"""A model compared with a TLA+ specification, whose states TLC has written."""

from __future__ import annotations

import itertools
import re
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

import numpy as np

from quorate.analyses.diff.diff import LARGEST_MAPPED, took_too_long
from quorate.analyses.diff.explored_graph import ExploredModel, explored
from quorate.analyses.diff.results import Difference, difference
from quorate.analyses.diff.shared_numbering import Ids
from quorate.analyses.diff.tla.dump_parser import SpecificationGraph
from quorate.analyses.diff.tla.tlc_values import TlaFunction, Value
from quorate.analyses.diff.tla.to_tlc_values import Term, term_of, term_of_data
from quorate.analyses.diff.tla.variable_matching import Counterparts, matched
from quorate.codegen.packing.codec import decode
from quorate.codegen.packing.layout import WORD, own_bits, state_layout
from quorate.compiler.build import Build, build_of
from quorate.data.errors import UsageError
from quorate.data.trace import GIVEN, StepData, Trace
from quorate.host.deadline import OutOfPatience, Patience
from quorate.language.model import Model
from quorate.search.limits import Limits, memory_to_use


def compare_with(
    specification: SpecificationGraph | Callable[[int], SpecificationGraph],
    model: Model | type[Model] | Build,
    *,
    mapping: Callable[[Any], Mapping[str, Any]] | None = None,
    max_states: int | None = None,
    max_time: float | None = None,
    interrupted: Callable[[], bool] = lambda: False,
    cache_dir: Path | None = None,
) -> tuple[Difference, Counterparts]:
    """Explore a model, and compare its states and steps with those of a specification.

    The specification may be a function that finds it. It is called with the number of the model's states, if they are
    not too many.

    Variables and names of the model are those of the specification that are called alike. Otherwise `mapping` says, by
    a dict from the names of the specification's variables to values, what a state of the model is there.

    Raises UsageError if they cannot be compared, or the exploration does not come to an end; LoadError.
    """
    limits = Limits(max_states, None, max_time, memory_to_use())
    with explored(build_of(model, cache_dir), limits, interrupted) as run:
        new = ExploredModel(run)
        if new.count > LARGEST_MAPPED:
            what = f"{new.count:,} states are too many to be compared with a specification"
            raise UsageError(what, hint=f"the limit is {LARGEST_MAPPED:,}: choose smaller parameters")
        graph = specification if isinstance(specification, SpecificationGraph) else specification(new.count)
        old, patience = _Specified(graph), Patience(max_time, interrupted)
        try:
            states = list[dict[str, Term]]()
            found = _read(new) if mapping is None else _mapped(new, mapping)
            for state in found:
                patience.check()
                states.append(state)
            counterparts, numbers = matched(graph.states, states)
            return difference(old, new, numbers, patience), counterparts
        except OutOfPatience:
            raise took_too_long(old.count, new.count, max_time) from None


def _read(new: ExploredModel) -> Iterator[dict[str, Term]]:
    """The variables of the model in each state. Few values are in many states: each is read once."""
    variables = [one for one in new.kernel.system.variables if not one[0].startswith(GIVEN)]
    firsts = state_layout(new.kernel.system.variables).firsts
    places = [(name, kind, firsts[name], (1 << own_bits(kind)) - 1) for name, kind in variables]
    known: dict[str, dict[int, Term]] = {name: {} for name, _ in variables}
    for words in new.states().tolist():
        number = sum(word << i * WORD for i, word in enumerate(words))
        state = {}
        for name, kind, first, mask in places:
            packed = number >> first & mask
            if packed not in known[name]:
                known[name][packed] = term_of_data(new.model.variables[name].to_data(decode(kind, packed)))
            state[name] = known[name][packed]
        yield state


def _mapped(new: ExploredModel, mapping: Callable[[Any], Mapping[str, Any]]) -> Iterator[dict[str, Term]]:
    """What a mapping makes of each state of the model."""
    for number in range(new.count):
        try:
            yield {name: term_of(value) for name, value in mapping(new.view(number)).items()}
        except UsageError:
            raise
        except Exception as error:  # noqa: BLE001 - whatever the user's function raises is what is reported
            raise UsageError(f"the mapping fails: {type(error).__name__}: {error}") from None


class _Specified:
    """All states and steps of a specification: see `AllSteps`."""

    bounded: tuple[str, ...] = ()

    def __init__(self, graph: SpecificationGraph) -> None:
        self._graph, self.name = graph, graph.name
        self._actions = list(dict.fromkeys(map(_action, graph.labels)))
        numbers = {name: number for number, name in enumerate(self._actions)}
        self._numbers = np.array([numbers[_action(label)] for label in graph.labels], np.int64)

    @property
    def count(self) -> int:
        return len(self._graph.states)

    @property
    def initial(self) -> int:
        return self._graph.initial

    def steps(self) -> tuple[Ids, Ids, Ids]:
        return self._graph.sources, self._graph.targets, self._numbers

    def action(self, number: int) -> str:
        return self._actions[number]

    def path(self, state: int) -> tuple[int, ...]:
        found = [state]
        while (parent := self._graph.parents[found[-1]]) >= 0:
            found.append(parent)
        return tuple(reversed(found))

    def trace(self, path: tuple[int, ...], other: str) -> Trace:
        taken = {
            (int(source), int(target)): label
            for source, target, label in zip(self._graph.sources, self._graph.targets, self._graph.labels, strict=True)
        }
        steps = [StepData(None, {}, self._data(path[0]))]
        for source, target in itertools.pairwise(path):
            label = taken[source, target]
            steps.append(StepData(_action(label), {}, self._data(target), title=label))
        return Trace(self.name, {}, "difference", other, tuple(steps))

    def _data(self, state: int) -> dict[str, Any]:
        return {name: _data_of(value) for name, value in self._graph.states[state].items()}


def _action(label: str) -> str:
    """The name of the action in a label such as `RMPrepare(r1)`."""
    return re.split(r"\W", label, maxsplit=1)[0]


def _data_of(value: Value) -> Any:
    """A value of TLA+ in the plain form of a trace."""
    match value:
        case frozenset():
            return {"#set": sorted(map(_data_of, value), key=str)}
        case tuple():
            return [_data_of(item) for item in value]
        case TlaFunction() if all(isinstance(name, str) and name.isidentifier() for name, _ in value):
            return {str(name): _data_of(item) for name, item in sorted(value, key=str)}
        case TlaFunction():
            return {"#map": [[_data_of(key), _data_of(item)] for key, item in sorted(value, key=str)]}
    return value
