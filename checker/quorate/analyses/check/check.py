"""`check`: explore a model exhaustively and say what holds, within which bounds."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack, nullcontext
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import UsageError, listed
from quorate.data.reasons.inconclusive import Interrupted, LimitReached
from quorate.data.reasons.symmetry import AskedOfRuns, AuditsAll, TurnedOff, WhyEveryState
from quorate.data.results import CheckResult, Progress
from quorate.data.verdict import Inconclusive, Violated, worst
from quorate.host.deadline import Patience
from quorate.language.loading.property_selection import chosen_properties, of_states
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.unbounded_int import refuse_endless

if TYPE_CHECKING:
    from concurrent.futures import Executor

    from quorate.analyses.disk_search.explore import StoredExploration
    from quorate.codegen.packing.layout import LayoutReport
    from quorate.compiler.build import Build
    from quorate.language.types import Type
    from quorate.search.exploration import Exploration
    from quorate.search.results import Explored


def check(
    model: Model | type[Model] | Build,
    *,
    properties: Sequence[str] | None = None,
    deadlock: bool = False,
    max_states: int | None = None,
    max_depth: int | None = None,
    max_time: float | None = None,
    max_memory: int | None = None,
    keep_going: bool = False,
    on_progress: Callable[[Progress], None] | None = None,
    cache_dir: Path | None = None,
    interrupted: Callable[[], bool] | None = None,
    z3_time: float | None = None,
    audit: bool = False,
    with_digest: bool = False,
    threads: int | None = None,
    symmetry: bool = True,
    store: Path | str | None = None,
    resume: bool = False,
    executor: Executor | None = None,
    along: str | None = None,
) -> CheckResult:
    """Explore every reachable state of a model, breadth first, and check its properties.

        from quorate import check

        def test_nobody_pays_twice():
            check(JobQueue).assert_holds()

    A class stands for its default parameters; others are given as in `check(JobQueue(workers=3))`.

    `properties` names those to check (all by default); `deadlock` also asks whether a state without any step can be
    reached. `max_time` is in seconds, `max_memory` in bytes (by default nine tenths of what is free); a
    limit that is reached, and Ctrl-C, give an inconclusive verdict with the counts so far. `keep_going` looks for a
    violation of every property of states, not only for the first; a violated step invariant and a step that fails
    end the search in any case.
    `on_progress` is called a few times a second. `interrupted` is asked between two blocks whether to stop; by default
    Ctrl-C says so. Compiled models are kept in `cache_dir` (by default the user's cache folder).
    Where the nodes of a model are interchangeable, a search with more than 100,000 states keeps one of all states that
    differ only in which node is which, and counts them all; without `symmetry` it keeps every state.
    With `z3_time` another process tries to prove the invariants, beside a search that takes long; when that ends
    without a violation, it is waited for so many seconds at most, and invariants that every type-correct state
    satisfies get `cannot_fail`. `audit` has the states looked at again, by native Python and by z3.
    `with_digest` also makes a digest of the set of states. More `threads` (by default one a processor) search faster,
    and find the same.
    `along="time_out(s1), ..., become_leader(s1), ..."` keeps the search to runs that take these steps in this order,
    with any others where `...` stands; without it, with none.

    `store` is a folder for a search that does not fit into memory: its levels are files there, and `resume` continues
    one that was ended, in whatever way. It checks properties of states and steps only. The workers of an `executor`
    (processes, a Dask cluster) can do the work, if they reach the folder under the same name.

    Raises LoadError for a model that does not compile, ParameterError for an unknown property, UsageError for a folder
    that cannot be used, InternalError when two engines of Quorate disagree.
    """
    # models begin with `from quorate import *`, and so the engines are loaded when they are first used
    from quorate.analyses.prove.background_prover import Beside, with_proofs
    from quorate.compiler.build import build_of
    from quorate.host.interrupt import Interrupt
    from quorate.search.exploration import Exploration, Narrator
    from quorate.search.limits import Limits, memory_to_use

    build = build_of(model, cache_dir)
    model, folder = build.model, build.cache_dir
    refuse_endless(model)
    limits = Limits(max_states, max_depth, max_time, memory_to_use() if max_memory is None else max_memory)
    chosen = chosen_properties(model, properties)
    _refuse_what_cannot_be_stored(store, chosen, alone=not resume and executor is None, audit=audit)
    with Interrupt() if interrupted is None else nullcontext(interrupted) as asked, ExitStack() as closing:
        if along is not None:
            from quorate.analyses.check.scenario_check import InOrder

            def again(kept: Model, names: Sequence[str], seconds: float | None) -> CheckResult:
                # what z3 proved of these runs alone would be of no use
                return check(
                    kept, properties=names, deadlock=deadlock, max_states=max_states, max_depth=max_depth,
                    max_time=seconds, max_memory=max_memory, keep_going=keep_going, on_progress=on_progress,
                    cache_dir=folder, interrupted=asked, audit=audit, with_digest=with_digest, threads=threads,
                    symmetry=False, store=store, resume=resume, executor=executor,
                )  # fmt: skip

            in_order = InOrder(
                model, along, again, keep_going=keep_going, max_time=max_time, cache_dir=folder, interrupted=asked
            )
            result = in_order.result(properties)
            return _flag_vacuous(result, build, properties, asked) if z3_time else result
        run = Exploration(
            build,
            chosen,
            limits,
            asked,
            deadlock=deadlock,
            keep_going=keep_going,
            threads=threads,
            symmetry=True,
            why_not=_every_state(chosen, symmetry=symmetry, audit=audit),
            look=_look,
            on_progress=on_progress,
        )
        closing.enter_context(run)
        explored: Exploration | StoredExploration = run
        if store is not None:
            # it is loaded only where it is needed
            from quorate.analyses.disk_search.explore import StoredExploration

            explored = StoredExploration(
                run, Path(store), resume=resume, executor=executor, threads=threads, max_memory=max_memory
            )
            closing.enter_context(explored)
        search = explored.search
        beside = None
        if z3_time is not None:
            beside = Beside(build, chosen, run.began)
            closing.callback(beside.close)
            search.on_long = beside.start
        if on_progress is not None:
            search.on_progress = Narrator(search, on_progress)
        result, search = explored.result(), explored.search
        if beside is not None and z3_time is not None:
            waits = 0.0 if isinstance(result.verdict, Violated) else z3_time
            result = with_proofs(result, beside.proofs(waits), model, search)
        if z3_time:
            result = _flag_vacuous(result, build, properties, asked)
        if audit:
            result = _audited(result, run, max_time, asked)
        if with_digest:
            result = replace(result, digest=_digest(search, run.kernel.system.variables, folder))
        return replace(result, seconds=replace(result.seconds, total=time.perf_counter() - run.began))


def _flag_vacuous(
    result: CheckResult, build: Build, properties: Sequence[str] | None, interrupted: Callable[[], bool]
) -> CheckResult:
    """Mark the invariants that cannot fail, unless there is a counterexample to report instead."""
    if isinstance(result.verdict, Violated) or interrupted():
        return result
    from quorate.analyses.check.vacuity.vacuity import vacuous_invariants, with_vacuity

    return with_vacuity(result, vacuous_invariants(build, properties, interrupted=interrupted))


def _refuse_what_cannot_be_stored(
    store: Path | str | None, chosen: Sequence[Property], *, alone: bool, audit: bool
) -> None:
    """Raises UsageError if a folder is asked to do what it cannot, or missing; `alone`, a search needs none."""
    if store is None:
        if not alone:
            raise UsageError("a search is resumed or distributed by way of a folder", hint="name it with --store")
        return
    if audit:
        raise UsageError("an audit looks at states in memory", hint="leave out --store or --audit")
    temporal = [prop.name for prop in chosen if prop.is_temporal]
    if temporal:
        others = " ".join(f"--only {prop.name}" for prop in of_states(chosen))
        raise UsageError(
            f"{listed(temporal)}: a property of whole runs is checked in memory only",
            hint=f"with --store, use {others}" if others else "leave out --store",
        )


def _every_state(chosen: tuple[Property, ...], *, symmetry: bool, audit: bool) -> WhyEveryState | None:
    """Why a search has to look at every state, or None."""
    temporal = tuple(prop.name for prop in chosen if prop.is_temporal)
    if not symmetry:
        return TurnedOff()
    if temporal:
        return AskedOfRuns(temporal)
    return AuditsAll() if audit else None


def _look(*apart: Any) -> Any:
    """`second_look`, which is loaded only where it is needed."""
    from quorate.search.symmetry.smt_check_cache import second_look

    return second_look(*apart)


def _digest(search: Explored, variables: tuple[tuple[str, Type], ...], cache_dir: Path) -> str:
    """The digest of the set of states that a search found."""
    # what emits code is loaded only where it is needed
    from quorate.analyses.check.state_digest import digest

    total = 0
    for address, count in search.arrays():
        weights = None if search.canonical is None else search.canonical.weights(address, count)
        total += int(digest(variables, address, count, cache_dir, weights), 16)
    return f"{total % 2**64:016x}"


def _audited(
    result: CheckResult, run: Exploration, max_time: float | None, interrupted: Callable[[], bool]
) -> CheckResult:
    """The result with a second opinion on it. Where that comes to no end in time, nobody can rely on it."""
    from quorate.analyses.check.audit import audit as look_again

    holding = [prop.name for prop in result.properties if not isinstance(prop.verdict, Violated)]
    patience = Patience(None if max_time is None else run.began + max_time - time.perf_counter(), interrupted)
    opinion, has_ended = look_again(run.build, run.search, of_states(run.chosen), holding, patience)
    verdict = result.verdict
    if not has_ended:
        why = Interrupted() if max_time is None or interrupted() else LimitReached("time", max_time, "audit")
        verdict = worst((verdict, Inconclusive(why)))
    return replace(result, audit=opinion, verdict=verdict)


def layout_report(model: Model | type[Model] | Build) -> LayoutReport:
    """How a state of the model is packed. Raises LoadError as `check` does."""
    from quorate.codegen.packing.layout import report
    from quorate.compiler.build import build_of

    return report(build_of(model, None).system().variables)
