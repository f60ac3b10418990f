"""The last checks of a repair: as the text that will be written, and at the next larger parameter values."""

import copy
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from quorate.analyses.check.check import check
from quorate.data.errors import LoadError, ParameterError
from quorate.extensions.repair.edits import Edit
from quorate.extensions.repair.mutant_schema import CandidateResult, MutantSchema, compile_candidates
from quorate.extensions.repair.patched_model import load_patched
from quorate.extensions.repair.repair_target import RepairTarget
from quorate.extensions.repair.results import Mend, Rejection
from quorate.extensions.repair.source_patches import UnpatchableError
from quorate.host.deadline import Deadline
from quorate.language.fair_loss import implicitly_lossy_networks
from quorate.language.inspection.size_parameters import increment_sizes, size_parameters
from quorate.language.model import Model
from quorate.search.limits import Limits

MAX_LARGER_PARAMETERS = 3
"""The number of parameters that are raised, in addition to every `Bound`."""
MAX_STATES_AT_BOUND, MAX_STATES_AT_PARAMETER = 300_000, 50_000
"""The state limits of a search at a larger `Bound`, and at a larger value of another parameter."""


@dataclass
class LargerSizes:
    """The larger parameter values, as `name=value`, at which a repair `fails`, and the `unchecked` bounds."""

    fails: list[str] = field(default_factory=list)
    unchecked: list[str] = field(default_factory=list)
    hides_behind_bound: bool = False


class Verifier:
    """The last checks for the repairs of one model. `rejected` counts the discarded candidates by reason."""

    def __init__(self, target: RepairTarget, model: Model, cache_dir: Path, limit: Deadline) -> None:
        self.target, self.cache_dir, self.limit = target, cache_dir, limit
        self.rejected = Counter[Rejection]()
        self._results: dict[tuple[RepairTarget, str, tuple[Edit, ...]], CandidateResult] = {}
        declared = model._meta.parameters()
        self.larger = increment_sizes(size_parameters(model, declared))
        self.bounds = [name for name in self.larger if declared[name].is_bound]

    def for_text(self, repair: Mend) -> Verifier:
        """Return a verifier of the model that `repair` would write. Raise UnpatchableError if it does not load."""
        verifier = copy.copy(self)
        verifier.target = load_patched(self.target, repair)
        return verifier

    def holds_as_written(self, repair: Mend) -> bool:
        """Model check the text that `repair` would write. Count it as rejected unless all properties hold."""
        try:
            if self.limit():
                raise KeyboardInterrupt
            with MutantSchema(load_patched(self.target, repair), [], self.cache_dir, self.limit) as schema:
                result = schema.check(0, Limits())
            if result.failure is None and fails_under_loss(schema.model, self.cache_dir, self.limit):
                result = CandidateResult(unknown="it needs every message to arrive")
        except UnpatchableError, LoadError, ParameterError:
            result = CandidateResult(unknown="the text does not load")
        except KeyboardInterrupt:
            if not self.limit():
                raise
            self.rejected["time"] += 1
            return False
        holds = result.failure is None and result.unknown is None
        self.rejected["text"] += not holds
        return holds

    def check_larger(
        self, changes: Sequence[tuple[Edit, ...]], limit: Deadline, *, only_bounds: bool = False
    ) -> list[LargerSizes]:
        """Check each change with one parameter at a time raised by one, the bounds first."""
        others = [] if only_bounds else [name for name in self.larger if name not in self.bounds]
        names = [*self.bounds, *others[:MAX_LARGER_PARAMETERS]]
        sizes = [LargerSizes(unchecked=[self._label(name) for name in self.bounds]) for _ in changes]
        for position, name in enumerate(names):
            pending = [index for index, size in enumerate(sizes) if not size.hides_behind_bound]
            share = limit.share(1 / (len(names) - position))
            for index, result in self._check_at(name, [changes[index] for index in pending], share):
                size, failure = sizes[pending[index]], result.failure
                # A full network or sequence shows only that the model was not sized for this value.
                if failure is not None and not (failure.site and failure.site.kind == "capacity"):
                    size.fails.append(self._label(name))
                    size.hides_behind_bound = name in self.bounds
                elif failure is not None or result.unknown is not None:
                    continue
                if name in self.bounds:
                    size.unchecked.remove(self._label(name))
        return sizes

    def _label(self, name: str) -> str:
        return f"{name}={self.larger[name]}"

    def _check_at(
        self, name: str, changes: Sequence[tuple[Edit, ...]], limit: Deadline
    ) -> Iterable[tuple[int, CandidateResult]]:
        """Return the index and the result of each change that could be checked in time with `name` raised."""
        new = [edits for edits in changes if (self.target, name, edits) not in self._results]
        larger = RepairTarget(self.target.cls, {**self.target.parameters, name: self.larger[name]}, self.target.faults)
        limits = Limits(max_states=MAX_STATES_AT_BOUND if name in self.bounds else MAX_STATES_AT_PARAMETER)
        try:
            with suppress(LoadError, ParameterError):
                for index, schema, number in compile_candidates(larger, new, self.cache_dir, limit):
                    self._results[self.target, name, new[index]] = schema.check(number, limits, partial_liveness=True)
        except KeyboardInterrupt:
            if not limit():
                raise
        results = (self._results.get((self.target, name, edits)) for edits in changes)
        return [(index, result) for index, result in enumerate(results) if result is not None]


def fails_under_loss(model: Model, cache_dir: Path | None, interrupted: Callable[[], bool]) -> bool:
    """Return True if a temporal property does not pass under an implicit loss, which a `MutantSchema` omits."""
    names = [prop.name for prop in model._meta.model_properties() if prop.is_temporal]
    if not names or not implicitly_lossy_networks(model):
        return False
    return not check(model, properties=names, cache_dir=cache_dir, interrupted=interrupted, with_advice=False)
