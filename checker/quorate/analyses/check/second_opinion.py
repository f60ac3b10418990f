"""The connection between a finished search and its recheck in plain Python, which must not import the search."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import replace

from quorate.analyses.check.recheck.budget import RecheckBudget
from quorate.analyses.check.recheck.recheck import AUDIT_WORK, DEFAULT_WORK, WARNED_WORK, recheck
from quorate.compiler.build import ModelBuild
from quorate.data.errors import InternalError
from quorate.data.results import CheckResult
from quorate.data.trace import Trace
from quorate.execution.plain_python import fixed_set_order
from quorate.host.deadline import Deadline
from quorate.language.inspection.sparse_networks import fits_kernel
from quorate.language.objects.constants import Constants
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.engine import SearchEngine
from quorate.search.exploration import Exploration
from quorate.search.options import SearchOptions


def with_recheck(
    result: CheckResult,
    build: ModelBuild,
    selected: Sequence[Property],
    options: SearchOptions,
    search: SearchEngine | None,
    deadline: Deadline,
    *,
    is_partial: bool,
) -> CheckResult:
    """Attach the second opinion of plain Python. Raises InternalError if no warning explains a difference."""
    warned = build.model._object_findings.warned_actions
    units = AUDIT_WORK if options.audit else WARNED_WORK if warned else DEFAULT_WORK

    def run() -> CheckResult:
        return recheck(
            build.model,
            selected,
            result,
            RecheckBudget(units, deadline),
            search=None if search is None else _KernelView(build, search),
            is_partial=is_partial,
            warned=warned,
            find_lasso=lambda prop: _lasso_on_objects(build, prop, options),
        )

    with suppress(InternalError):
        if (rechecked := run()).verdict == result.verdict and rechecked.properties == result.properties:
            return rechecked
    with fixed_set_order(build.model):
        return run()


def _lasso_on_objects(build: ModelBuild, prop: Property, options: SearchOptions) -> Trace | None:
    """Search again with the warned actions on plain objects, since the recheck decides liveness without a trace."""
    model = type(build.model)(**build.model._meta.parameters_in_use)
    on_objects = ModelBuild(model, build.cache_dir, interpreted=build.model._object_findings.warned_actions)
    selected = tuple(item for item in model._meta.model_properties() if item.name == prop.name)
    constants = Constants(model)
    try:
        with Exploration(on_objects, selected, replace(options, on_progress=None), may_interpret=True) as run:
            trace = run.result().trace
    finally:
        constants.restore()
    return None if trace is None else replace(trace, only_in="python")


class _KernelView:
    """The states and the machine code of a search, as `recheck.sampling.SearchView` describes them."""

    def __init__(self, build: ModelBuild, search: SearchEngine) -> None:
        self._search = search
        self._model = build.model
        self._variables = build.model._meta.variables
        self._encode: Callable[[State], tuple[int, ...]] = search.kernel.codec.encode
        self._store = search.store if isinstance(search, BreadthFirstSearch) else None

    @property
    def stored_count(self) -> int:
        return 0 if self._store is None else self._store.count

    def state(self, number: int) -> State:
        assert self._store is not None
        return self._decode(self._store.state(number))

    def path_to(self, number: int) -> list[State]:
        return list(map(self._decode, self._search.path_to(number)))

    def _decode(self, words: tuple[int, ...]) -> State:
        return self._search.kernel.codec.decode(words, self._variables)

    def differing_actions(self, state: State, steps: Iterable[tuple[str, State]]) -> set[str]:
        steps = list(steps)
        if not all(fits_kernel(self._model, target) for target in (state, *(target for _, target in steps))):
            return set()
        words = self._encode(state)
        actions = self._search.kernel.system.actions
        compiled = {target: actions[index].name for index, target in self._search.expander.successors(words)}
        plain = {self._encode(target): name for name, target in steps}
        differing = (compiled.keys() ^ plain.keys()) - {words}
        return {(compiled | plain)[target] for target in differing}
