"""Two versions of a model compared: the states and the steps that only one of them reaches, and the first of them."""

from __future__ import annotations

import enum
from collections.abc import Callable, Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import numpy as np

from quorate.analyses.diff.explored_graph import ExploredModel, explored
from quorate.analyses.diff.results import Difference, difference
from quorate.analyses.diff.shared_numbering import Ids, numbered
from quorate.compiler.build import Build, build_of
from quorate.data.errors import REPORT, InternalError, LoadError, UsageError, listed
from quorate.host.deadline import OutOfPatience, Patience
from quorate.language.display_hints import hidden_variables
from quorate.language.model import Model
from quorate.language.processes.declarations import Process
from quorate.language.refinement import image
from quorate.language.types import Type
from quorate.search.limits import Limits, memory_to_use
from quorate.search.liveness.mapped_states import ImageMaker, MappingFails, Words

LARGEST_MAPPED = 200_000
"""The most states that native Python maps, or compares with those of a specification."""


def compare(
    old: Model | type[Model] | Build,
    new: Model | type[Model] | Build,
    *,
    mapping: Callable[[Any], Mapping[str, Any]] | None = None,
    max_states: int | None = None,
    max_time: float | None = None,
    interrupted: Callable[[], bool] = lambda: False,
    cache_dir: Path | None = None,
) -> Difference:
    """Explore two versions of a model, and compare the states and steps that they reach; properties are left aside.

    They must be over the same variables, of the same types. Otherwise `mapping` says, by a dict from the names of the
    old one's variables to values, what a state of the new one (its view `m`, as a property sees it) is there.
    Steps are pairs of states, whatever action takes them. `max_states` and `max_time` (seconds) limit each exploration,
    and `max_time` the comparison.

    Raises UsageError for versions that cannot be compared, or whose exploration does not come to an end; LoadError.
    """
    limits = Limits(max_states, None, max_time, memory_to_use())
    with ExitStack() as closing:
        before, after = (
            ExploredModel(closing.enter_context(explored(build_of(model, cache_dir), limits, interrupted)))
            for model in (old, new)
        )
        patience = Patience(max_time, interrupted)
        try:
            return difference(before, after, _numbers(before, after, mapping, patience), patience)
        except OutOfPatience:
            raise took_too_long(before.count, after.count, max_time) from None


def took_too_long(before: int, after: int, max_time: float | None) -> UsageError:
    """The error that so many states were not compared in time."""
    return UsageError(
        f"comparing {before:,} states with {after:,} took longer than {max_time:g} s",
        hint="choose smaller parameters, or a larger --max-time",
    )


def _numbers(
    old: ExploredModel,
    new: ExploredModel,
    mapping: Callable[[Any], Mapping[str, Any]] | None,
    patience: Patience,
) -> tuple[Ids, Ids]:
    """The states of both, numbered together."""
    if mapping is None:
        _refuse_other_variables(old, new)
        images = new.states()
    else:
        images = _mapped(old, new, mapping, patience)
    numbers = numbered(np.concatenate([old.states(), images]))
    return numbers[: old.count], numbers[old.count :]


def _refuse_other_variables(old: ExploredModel, new: ExploredModel) -> None:
    before, after = ({name: _shape(kind) for name, kind in side.kernel.system.variables} for side in (old, new))
    if list(before.items()) == list(after.items()):
        return
    differing = [name for name in dict.fromkeys((*before, *after)) if before.get(name) != after.get(name)]
    own = {**old.model._declared, **new.model._declared}
    if differing and all(isinstance(own.get(name), Process) for name in differing):
        message = f"{listed(differing)} wait{'s' if len(differing) == 1 else ''} at other places in the new version"
        raise UsageError(message, hint="run `quorate check` on each version: diff compares step by step")
    hidden = {*hidden_variables(old.model), *hidden_variables(new.model)}
    if differing and hidden.issuperset(differing):
        # where a client stands in its method, and what it remembers
        message = f"the transactions of {old.name} and {new.name} have other statements"
        raise UsageError(message, hint="run `quorate check` on each version: diff compares step by step")
    message = f"{old.name} and {new.name} differ in what {', '.join(differing) or 'their order'} is"
    hint = "--map FILE.py:FUNCTION names a function from a state of the new one to the variables of the old one"
    raise UsageError(message, hint=hint)


def _mapped(
    old: ExploredModel, new: ExploredModel, mapping: Callable[[Any], Mapping[str, Any]], patience: Patience
) -> Words:
    """The images of the new one's states, packed as the old one's."""
    try:
        made = ImageMaker(new.model, new.kernel.layout, mapping, old.kernel, old.model)
        return made.of(new.states())
    except LoadError:
        # a function that Python alone can run
        return _mapped_natively(old, new, mapping, patience)
    except MappingFails as failing:
        image(mapping, new.view(failing.state), old.model)
        raise InternalError("native Python maps a state that the kernel does not", hint=REPORT) from None


def _mapped_natively(
    old: ExploredModel, new: ExploredModel, mapping: Callable[[Any], Mapping[str, Any]], patience: Patience
) -> Words:
    if new.count > LARGEST_MAPPED:
        what = f"{new.count:,} states are too many to be mapped by Python: the limit is {LARGEST_MAPPED:,}"
        raise UsageError(what, hint="write the mapping in the modelling language: then it is compiled")
    words: list[int] = []
    for number in range(new.count):
        patience.check()
        words += old.kernel.codec.encode(image(mapping, new.view(number), old.model))
    return np.array(words, np.uint64).reshape(new.count, old.search.store.words)


def _shape(part: Any) -> Any:
    """A type as something that is equal for the same declaration, though it was read from two files."""
    if isinstance(part, Type):
        return type(part).__name__, _shape(part.key())
    if isinstance(part, type) and issubclass(part, enum.Enum):
        return part.__name__, tuple(part.__members__)
    if isinstance(part, Mapping):
        return tuple((name, _shape(item)) for name, item in part.items())
    return tuple(map(_shape, part)) if isinstance(part, tuple | list) else part
