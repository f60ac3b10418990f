"""The stages of one search: compile, explore, replay, decide liveness, prove and cross-check."""

import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any

from quorate.analyses.check.after_search import (
    flag_vacuous_properties,
    mark_cut_short,
    with_audit,
    with_second_opinion,
    with_size_advice,
)
from quorate.data.errors import BUG_REPORT_HINT, InternalError, UsageError
from quorate.data.reasons.inconclusive import NeedsCapacity
from quorate.data.results import CheckResult, PropertyResult
from quorate.data.verdict import Inconclusive, Violated
from quorate.extension_table import BACK_ENDS
from quorate.host.deadline import Deadline
from quorate.language.inspection.sparse_networks import reject_sparse_networks, sparse_networks
from quorate.language.loading.property_selection import select_properties
from quorate.language.model import Model
from quorate.language.properties.base import Property

if TYPE_CHECKING:
    from quorate.analyses.disk_search.explore import DiskExploration
    from quorate.analyses.prove.background_prover import BackgroundProver
    from quorate.compiler.build import ModelBuild
    from quorate.search.exploration import Exploration, SearchRun
    from quorate.search.options import SearchOptions


def run_pipeline(build: ModelBuild, properties: Sequence[str] | None, options: SearchOptions) -> CheckResult:
    """Compile the model to machine code, enumerate its initial states, and search by the chosen strategy."""
    selected = select_properties(build.model, properties)
    if options.strategy == "auto" and sparse_networks(build.model):
        return _check_without_exact_search(build, selected, options)
    if options.strategy == "cover":
        from quorate.analyses.check.auto.policy import CoverPortfolio
        from quorate.analyses.cover.space import CoverRun

        result = CoverPortfolio(CoverRun(build, selected, options), partial(_conclude, properties)).run()
    elif options.strategy == "auto":
        from quorate.analyses.check.auto.policy import Portfolio

        result = Portfolio(_new_exploration(build, selected, options), partial(_conclude, properties)).run()
    else:
        result = _conclude(properties, _new_exploration(build, selected, options))
    if result.is_stopped_by("time", "memory") and result.states.depth and not sparse_networks(build.model):
        from quorate.analyses.check.partial_graph import with_last_look

        return with_last_look(result, build, selected, options)
    return result


def _check_without_exact_search(
    build: ModelBuild, selected: tuple[Property, ...], options: SearchOptions
) -> CheckResult:
    """Check the properties that covering supports, in a model whose network is too large for the exact search."""
    from quorate.analyses.cover.refusals import can_cover, validate_cover_model, validate_cover_options

    covered = [prop for prop in selected if can_cover(build, prop)]
    try:
        validate_cover_options(options, reduce=False, along=None)
        validate_cover_model(build, covered or selected)
    except UsageError as error:
        reject_sparse_networks(build.model, error.message)
    result = run_pipeline(build, [prop.name for prop in covered] or None, replace(options, strategy="cover"))
    undecided = Inconclusive(NeedsCapacity(min(sparse_networks(build.model))))
    others = (prop for prop in selected if prop not in covered)
    return result.with_answers(PropertyResult(prop.name, prop.kind, undecided, prop.doc) for prop in others)


def _conclude(properties: Sequence[str] | None, run: SearchRun[Any]) -> CheckResult:
    """Search, replay, decide liveness and prove. Then close the search."""
    from quorate.analyses.prove.background_prover import attach_proofs
    from quorate.host.interrupt import forbid_abort
    from quorate.search.exploration import Exploration

    with ExitStack() as stack:
        stack.enter_context(run)
        build, selected, options = run.build, run.selected, run.options
        if run.is_interpreted:
            stack.enter_context(_suspecting_impure_code())

        # Search breadth-first, in memory or on disk. A long search starts the prover in another process.
        engine = _open_engine(run, stack)
        prover = _open_prover(run, engine, stack)
        verdicts, seconds = engine.explore()
        forbid_abort()

        # Replay each violation in CPython, which defines the semantics.
        safety = verdicts.replay_safety(deadlock=options.deadlock)

        # Decide liveness on the explored state graph.
        liveness = verdicts.decide_liveness()
        result = verdicts.assemble(safety, liveness, seconds)

        # Prove the invariants by induction. A violation is reported without waiting for the proofs.
        if prover is not None and options.z3_time is not None:
            timeout = 0.0 if isinstance(result.verdict, Violated) else options.z3_time
            # `z3_time` is granted in addition to `max_time`.
            proofs = prover.wait_for_proofs(timeout, Deadline(interrupted=options.interrupted))
            result = attach_proofs(result, proofs, build.model, engine.search)
            if timeout and any(proof.status == "unknown" for proof in proofs.values()) and options.interrupted():
                result = mark_cut_short(result, "the background proofs")
        result = flag_vacuous_properties(result, build, properties, options)

        if options.audit and isinstance(run, Exploration):
            result = with_audit(result, run)
        result = with_second_opinion(
            result, build, selected, options, engine.search, is_partial=verdicts.stopped is not None
        )
        # The advice needs the analysis for covering, which a browser does not load.
        if options.with_advice and sys.platform not in BACK_ENDS:
            result = with_size_advice(result, build, selected)
        if options.with_digest:
            result = replace(result, digest=verdicts.search.digest())
        return replace(result, seconds=replace(result.seconds, total=time.perf_counter() - run.start_time))


def _new_exploration(build: ModelBuild, selected: tuple[Property, ...], options: SearchOptions) -> Exploration:
    """Compile a model for the cheapest exact search that the options and properties allow."""
    from quorate.search.exploration import Exploration

    is_plain = options.store is None and not options.audit
    needs_graph = any(prop.is_temporal for prop in selected)
    # The browser's back end cannot run the code that follows chains or compacts states.
    needs_only_findings = is_plain and not needs_graph and sys.platform not in BACK_ENDS
    return Exploration(
        build,
        selected,
        options,
        skips_transient=needs_only_findings and _has_transient_states(build.model),
        may_interpret=is_plain,
        may_compact=needs_only_findings,
    )


def _has_transient_states(model: Model) -> bool:
    return model._meta.late_bound is not None


@contextmanager
def _suspecting_impure_code() -> Iterator[None]:
    """Add a hint to an InternalError: its likely cause is nondeterministic code that runs in CPython."""
    try:
        yield
    except InternalError as error:
        hint = "code that runs in CPython must depend only on the state and its arguments. If yours does, "
        raise InternalError(error.message, hint=hint + BUG_REPORT_HINT) from error


def _open_engine(run: SearchRun[Any], stack: ExitStack) -> SearchRun[Any] | DiskExploration:
    """Return the search engine that the options select, with its progress callback. `stack` closes it."""
    from quorate.search.exploration import Exploration, ProgressAnnotator

    if not isinstance(run, Exploration):
        run.search.on_progress = run.options.on_progress
        return run
    engine: Exploration | DiskExploration = run
    if run.options.store is not None:
        from quorate.analyses.disk_search.explore import DiskExploration

        engine = stack.enter_context(DiskExploration(run, run.options.store))
    if run.options.on_progress is not None:
        engine.search.on_progress = ProgressAnnotator(engine.search, run.options.on_progress, run.model)
    return engine


def _open_prover(
    run: SearchRun[Any], engine: SearchRun[Any] | DiskExploration, stack: ExitStack
) -> BackgroundProver | None:
    """Return a prover that starts once the search has run for a while, or None without `z3_time`. `stack` closes it."""
    from quorate.analyses.prove.background_prover import BackgroundProver

    if run.options.z3_time is None:
        return None
    prover = BackgroundProver(run.build, run.selected, run.start_time)
    stack.callback(prover.close)
    engine.search.on_long_search = prover.start
    return prover
