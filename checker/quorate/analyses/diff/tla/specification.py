"""Comparison of a model's state graph with the graph that TLC found for a TLA+ specification."""

import itertools
import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import numpy as np

from quorate.analyses.diff.diff import MAX_NATIVE_STATES, comparison_timeout_error
from quorate.analyses.diff.explored_graph import ExploredModel, explore_model
from quorate.analyses.diff.results import Difference, diff_graphs
from quorate.analyses.diff.shared_numbering import IdArray
from quorate.analyses.diff.tla.dump_parser import SpecificationGraph
from quorate.analyses.diff.tla.tlc_values import TlaFunction, TlaValue
from quorate.analyses.diff.tla.to_tlc_values import Term, data_to_term, to_term
from quorate.analyses.diff.tla.variable_matching import SpecCorrespondence, match_states
from quorate.codegen.packing.codec import decode
from quorate.codegen.packing.layout import WORD, occupied_bits, state_layout
from quorate.compiler.build import ModelBuild, as_build
from quorate.data.errors import UsageError
from quorate.data.trace import VERSION_COUNTER_PREFIX, StepData, Trace
from quorate.host.deadline import Deadline, DeadlineExceeded
from quorate.language.model import Model
from quorate.search.limits import Limits, default_memory_limit


def compare_with(
    specification: SpecificationGraph | Callable[[int], SpecificationGraph],
    model: Model | type[Model] | ModelBuild,
    *,
    mapping: Callable[[Any], Mapping[str, Any]] | None = None,
    max_states: int | None = None,
    max_time: float | None = None,
    interrupted: Callable[[], bool] = lambda: False,
    cache_dir: Path | None = None,
) -> tuple[Difference, SpecCorrespondence]:
    """Explore a model and compare its states and transitions with a TLA+ specification's.

    `specification` is a graph, or a function that receives the model's state count and computes the graph; it is only
    called if the model is small enough to compare. Variables and symbolic values are matched by name, unless `mapping`
    converts each model state to a dict of values for the specification's variables.

    Raises UsageError if they are incomparable or the exploration is incomplete, and LoadError if either is invalid.
    """
    limits = Limits(max_states, None, max_time, default_memory_limit())
    with ExitStack() as stack:
        new = explore_model(as_build(model, cache_dir), limits, interrupted, stack)
        if new.count > MAX_NATIVE_STATES:
            message = f"{new.count:,} states are too many to compare with a specification"
            raise UsageError(message, hint=f"the limit is {MAX_NATIVE_STATES:,}: choose smaller parameters")
        graph = specification if isinstance(specification, SpecificationGraph) else specification(new.count)
        old, deadline = _SpecificationAdapter(graph), Deadline(max_time, interrupted)
        try:
            states = list[dict[str, Term]]()
            terms = _decode_states(new) if mapping is None else _map_states(new, mapping)
            for state in terms:
                deadline.check()
                states.append(state)
            counterparts, ids = match_states(graph.states, states)
            return diff_graphs(old, new, ids, deadline), counterparts
        except DeadlineExceeded:
            raise comparison_timeout_error(old.count, new.count, max_time) from None


def _decode_states(model: ExploredModel) -> Iterator[dict[str, Term]]:
    """Yield each state's variables as terms. Values repeat across states, so each is decoded only once."""
    variables = [pair for pair in model.kernel.system.variables if not pair[0].startswith(VERSION_COUNTER_PREFIX)]
    offsets = state_layout(model.kernel.system.variables).offsets
    fields = [(name, kind, offsets[name], (1 << occupied_bits(kind)) - 1) for name, kind in variables]
    cache: dict[str, dict[int, Term]] = {name: {} for name, _ in variables}
    for words in model.states().tolist():
        bits = sum(word << i * WORD for i, word in enumerate(words))
        state = {}
        for name, kind, offset, mask in fields:
            packed = bits >> offset & mask
            if packed not in cache[name]:
                cache[name][packed] = data_to_term(model.model._meta.variables[name].to_data(decode(kind, packed)))
            state[name] = cache[name][packed]
        yield state


def _map_states(model: ExploredModel, mapping: Callable[[Any], Mapping[str, Any]]) -> Iterator[dict[str, Term]]:
    """Yield the result of the mapping for each state of the model, as terms."""
    for index in range(model.count):
        try:
            yield {name: to_term(value) for name, value in mapping(model.view(index)).items()}
        except UsageError:
            raise
        except Exception as error:  # noqa: BLE001 - any error in the user's mapping is reported
            raise UsageError(f"the mapping fails: {type(error).__name__}: {error}") from None


class _SpecificationAdapter:
    """An adapter from a `SpecificationGraph` to the `AllSteps` protocol."""

    bounded: tuple[str, ...] = ()

    def __init__(self, graph: SpecificationGraph) -> None:
        self._graph, self.name = graph, graph.name
        self._actions = list(dict.fromkeys(map(_action_name, graph.labels)))
        numbers = {name: number for number, name in enumerate(self._actions)}
        self._action_ids = np.array([numbers[_action_name(label)] for label in graph.labels], np.int64)

    @property
    def count(self) -> int:
        return len(self._graph.states)

    @property
    def initial(self) -> int:
        return self._graph.initial

    def steps(self) -> tuple[IdArray, IdArray, IdArray]:
        return self._graph.sources, self._graph.targets, self._action_ids

    def action(self, number: int) -> str:
        return self._actions[number]

    def path(self, state: int) -> tuple[int, ...]:
        ancestors = [state]
        while (parent := self._graph.parents[ancestors[-1]]) >= 0:
            ancestors.append(parent)
        return tuple(reversed(ancestors))

    def trace(self, path: tuple[int, ...], other: str) -> Trace:
        labels = {
            (int(source), int(target)): label
            for source, target, label in zip(self._graph.sources, self._graph.targets, self._graph.labels, strict=True)
        }
        steps = [StepData(None, {}, self._state_data(path[0]))]
        for source, target in itertools.pairwise(path):
            label = labels[source, target]
            steps.append(StepData(_action_name(label), {}, self._state_data(target), title=label))
        return Trace(self.name, {}, "difference", other, tuple(steps))

    def _state_data(self, state: int) -> dict[str, Any]:
        return {name: _tla_to_data(value) for name, value in self._graph.states[state].items()}


def _action_name(label: str) -> str:
    return re.split(r"\W", label, maxsplit=1)[0]


def _tla_to_data(value: TlaValue) -> Any:
    match value:
        case frozenset():
            return {"#set": sorted(map(_tla_to_data, value), key=str)}
        case tuple():
            return [_tla_to_data(item) for item in value]
        case TlaFunction() if all(isinstance(name, str) and name.isidentifier() for name, _ in value):
            return {str(name): _tla_to_data(item) for name, item in sorted(value, key=str)}
        case TlaFunction():
            return {"#map": [[_tla_to_data(key), _tla_to_data(item)] for key, item in sorted(value, key=str)]}
    return value
