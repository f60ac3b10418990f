"""Detection of the deadlocks that a repair introduces, as `quorate check --deadlock` would report them."""

from collections.abc import Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, replace
from typing import Literal

from quorate.codegen.kernel import kernel_for_build
from quorate.compiler.build import ModelBuild
from quorate.compiler.pick_refusal import refuse_picks
from quorate.extensions.repair.patched_model import load_patched
from quorate.extensions.repair.repair_target import RepairTarget
from quorate.extensions.repair.results import Mend
from quorate.extensions.repair.verification import MAX_STATES_AT_BOUND, Verifier
from quorate.language.transform.generated_steps import with_lock_cycle_check
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.initial_states import enumerate_initial_states
from quorate.search.limits import Limits, default_memory_limit, run_until_stopped
from quorate.search.options import SearchOptions

type DeadlockKind = Literal["no step", "lock cycle"]
"""A state in which no step is enabled, or in which transactions wait for each other's locks."""


@dataclass(frozen=True)
class _DeadlockSearch:
    kinds: frozenset[DeadlockKind]
    is_complete: bool


def rank_by_deadlocks(verifier: Verifier, repairs: Sequence[Mend]) -> tuple[Mend, ...]:
    """Mark the repairs that introduce a deadlock, and move them behind the others. The time limit ends the marking."""
    marked = list(repairs)
    with suppress(KeyboardInterrupt):
        absent = _absent_deadlocks(verifier) if repairs else set()
        for index, repair in enumerate(repairs if absent else ()):
            search = _search_deadlocks(verifier, load_patched(verifier.target, repair), max_states=None)
            marked[index] = replace(repair, introduces_deadlock=bool(search.kinds & absent))
    return tuple(sorted(marked, key=lambda repair: repair.introduces_deadlock))


def _absent_deadlocks(verifier: Verifier) -> set[DeadlockKind]:
    """Return the kinds of deadlock that count against a repair, because the original model does not have them."""
    search = _search_deadlocks(verifier, verifier.target, max_states=MAX_STATES_AT_BOUND)
    kinds: set[DeadlockKind] = {"lock cycle"} if verifier.target.cls._has_database else set()
    # A state without steps may be an intended final state, which an incomplete search could have missed.
    if search.is_complete:
        kinds.add("no step")
    return kinds - search.kinds


def _search_deadlocks(verifier: Verifier, target: RepairTarget, max_states: int | None) -> _DeadlockSearch:
    """Search a model for deadlocks, past any violations. Raise KeyboardInterrupt if the time limit has passed."""
    if verifier.limit():
        raise KeyboardInterrupt
    model = target.with_edits(())
    properties = with_lock_cycle_check(model, (), deadlock=True)
    kernel = ModelBuild(model, verifier.cache_dir).cached(kernel_for_build, properties)
    refuse_picks(kernel.system, "a repair")
    initial = enumerate_initial_states(model, kernel, Limits(), verifier.limit)
    limits = Limits(max_states=max_states, max_memory=default_memory_limit())
    options = SearchOptions(limits, verifier.limit, deadlock=True, keep_going=True, threads=1)
    search = BreadthFirstSearch(kernel, initial.states, list(initial.dropped), options)
    with closing(search):
        stopped = run_until_stopped(search.run)
    # The only invariant in the kernel is the absence of lock cycles.
    names: dict[str, DeadlockKind] = {"deadlock": "no step", "invariant": "lock cycle"}
    kinds = frozenset(names[violation.kind] for violation in search.stats.violations if violation.kind in names)
    return _DeadlockSearch(kinds, is_complete=stopped is None)
