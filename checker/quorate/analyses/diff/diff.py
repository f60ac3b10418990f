"""Comparison of the state graphs of two model versions, optionally through a refinement mapping."""

from collections.abc import Callable, Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import numpy as np

from quorate.analyses.diff.explored_graph import ExploredModel, explore_model
from quorate.analyses.diff.message_alignment import aligned_states, differs_only_in_message_types
from quorate.analyses.diff.results import Difference, diff_graphs
from quorate.analyses.diff.shared_numbering import IdArray, assign_row_ids
from quorate.compiler.build import ModelBuild, as_build
from quorate.data.errors import BUG_REPORT_HINT, InternalError, LoadError, UsageError, join_names
from quorate.execution.divergence.message_types import type_key
from quorate.host.deadline import Deadline, DeadlineExceeded
from quorate.language.display_hints import hidden_variables
from quorate.language.model import Model
from quorate.language.processes.declarations import Process
from quorate.language.refinement import map_state
from quorate.search.limits import Limits, default_memory_limit
from quorate.search.liveness.mapped_states import MappingFailure, PackedStates, StateMapper

MAX_NATIVE_STATES = 200_000
"""The maximum number of states that native Python maps, or compares with a TLA+ specification."""


def compare(
    old: Model | type[Model] | ModelBuild,
    new: Model | type[Model] | ModelBuild,
    *,
    mapping: Callable[[Any], Mapping[str, Any]] | None = None,
    max_states: int | None = None,
    max_time: float | None = None,
    interrupted: Callable[[], bool] = lambda: False,
    cache_dir: Path | None = None,
) -> Difference:
    """Explore two versions of a model and compare their reachable states and transitions, ignoring properties.

    Both must have the same variables and types, unless `mapping` is given. It receives a state of `new` (the view `m`
    that a property sees) and returns a dict of values for the variables of `old`. Transitions are compared as pairs of
    states, regardless of the action. `max_states` and `max_time` (seconds) limit each exploration, and `max_time` also
    limits the comparison. `interrupted` is polled for cancellation; `cache_dir` holds compiled code.

    A message type may be added or removed without a mapping, or renamed if it keeps its fields and its position.

    Raises UsageError if the versions are incomparable or an exploration is incomplete, LoadError if one is invalid.
    """
    limits = Limits(max_states, None, max_time, default_memory_limit())
    with ExitStack() as stack:
        before, after = (explore_model(as_build(model, cache_dir), limits, interrupted, stack) for model in (old, new))
        deadline = Deadline(max_time, interrupted)
        try:
            return diff_graphs(before, after, _assign_state_ids(before, after, mapping, deadline), deadline)
        except DeadlineExceeded:
            raise comparison_timeout_error(before.count, after.count, max_time) from None


def comparison_timeout_error(old_count: int, new_count: int, max_time: float | None) -> UsageError:
    return UsageError(
        f"comparing {old_count:,} states with {new_count:,} took longer than {max_time:g} s",
        hint="choose smaller parameters, or a larger --max-time",
    )


def _assign_state_ids(
    old: ExploredModel,
    new: ExploredModel,
    mapping: Callable[[Any], Mapping[str, Any]] | None,
    deadline: Deadline,
) -> tuple[IdArray, IdArray]:
    """Return IDs for the states of each version, such that equal (mapped) states have equal IDs."""
    if mapping is not None:
        states = np.concatenate([old.states(), _map_states(old, new, mapping, deadline)])
    elif differs_only_in_message_types(old, new):
        states = aligned_states(old, new, deadline)
    else:
        _require_same_variables(old, new)
        states = np.concatenate([old.states(), new.states()])
    ids = assign_row_ids(states)
    return ids[: old.count], ids[old.count :]


def _require_same_variables(old: ExploredModel, new: ExploredModel) -> None:
    before, after = ({name: type_key(kind) for name, kind in side.kernel.system.variables} for side in (old, new))
    if list(before.items()) == list(after.items()):
        return
    differing = [name for name in dict.fromkeys((*before, *after)) if before.get(name) != after.get(name)]
    declared = {**old.model._declared, **new.model._declared}
    if differing and all(isinstance(declared.get(name), Process) for name in differing):
        message = f"the yield points of {join_names(differing)} differ between the two versions"
        raise UsageError(message, hint="run `quorate check` on each version: diff needs the same atomic steps")
    hidden = {*hidden_variables(old.model), *hidden_variables(new.model)}
    if differing and hidden.issuperset(differing):
        # Hidden variables hold each client's program counter and local variables.
        message = f"the transactions of {old.name} and {new.name} have different statements"
        raise UsageError(message, hint="run `quorate check` on each version: diff needs the same atomic steps")
    difference = f"the declaration of {join_names(differing)}" if differing else "the order of their variables"
    hint = "use --map FILE.py:FUNCTION to map each state of the new version to the variables of the old one"
    raise UsageError(f"{old.name} and {new.name} differ in {difference}", hint=hint)


def _map_states(
    old: ExploredModel, new: ExploredModel, mapping: Callable[[Any], Mapping[str, Any]], deadline: Deadline
) -> PackedStates:
    """Apply the mapping to every state of `new`, and pack the results in the layout of `old`."""
    try:
        mapper = StateMapper(new.model, new.kernel.layout, mapping, old.kernel, old.model)
        return mapper.map_states(new.states())
    except LoadError:
        # The mapping is outside the modeling language, so it cannot be compiled.
        return _map_in_python(old, new, mapping, deadline)
    except MappingFailure as failing:
        map_state(mapping, new.view(failing.state), old.model)
        raise InternalError(
            "the mapping fails in the compiled kernel, but not in Python", hint=BUG_REPORT_HINT
        ) from None


def _map_in_python(
    old: ExploredModel, new: ExploredModel, mapping: Callable[[Any], Mapping[str, Any]], deadline: Deadline
) -> PackedStates:
    if new.count > MAX_NATIVE_STATES:
        message = f"{new.count:,} states are too many to map in Python: the limit is {MAX_NATIVE_STATES:,}"
        raise UsageError(message, hint="write the mapping in the modeling language, so that it can be compiled")
    words: list[int] = []
    for index in range(new.count):
        deadline.check()
        words += old.kernel.codec.encode(map_state(mapping, new.view(index), old.model))
    return np.array(words, np.uint64).reshape(new.count, old.search.store.words)
