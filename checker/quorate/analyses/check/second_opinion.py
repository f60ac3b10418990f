"""The connection between a finished search and its recheck in plain Python, which must not import the search."""

from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress

from quorate.analyses.check.recheck.budget import RecheckBudget
from quorate.analyses.check.recheck.recheck import AUDIT_WORK, DEFAULT_WORK, recheck
from quorate.compiler.build import ModelBuild
from quorate.data.errors import InternalError
from quorate.data.results import CheckResult
from quorate.execution.plain_python import fixed_set_order
from quorate.host.deadline import Deadline
from quorate.language.inspection.sparse_networks import fits_kernel
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.engine import SearchEngine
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
    """Attach the second opinion of plain Python. Raises InternalError if it differs from the search."""
    units = AUDIT_WORK if options.audit else DEFAULT_WORK

    def run() -> CheckResult:
        return recheck(
            build.model,
            selected,
            result,
            RecheckBudget(units, deadline),
            search=None if search is None else _KernelView(build, search),
            is_partial=is_partial,
        )

    with suppress(InternalError):
        return run()
    with fixed_set_order(build.model):
        return run()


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
