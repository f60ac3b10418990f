"""Searches for a run that violates a lemma. z3 is slow to give up on a false one, and cannot show that it is false."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from quorate.analyses.prove.bypassed_history import find_bypassed_update
from quorate.analyses.prove.cti import holds_natively, replay_trace
from quorate.analyses.prove.parameterized.small_instance_check import MAX_INSTANCE_STATES
from quorate.analyses.prove.reachability import ReachableSet, is_coverable
from quorate.compiler.build import ModelBuild
from quorate.compiler.losses import reads_networks
from quorate.data.errors import LoadError, ParameterError, UsageError
from quorate.data.obligations import FailedObligation, Finding
from quorate.data.trace import Trace
from quorate.data.verdict import Violated
from quorate.host.deadline import Deadline
from quorate.language.fair_loss import default_networks
from quorate.language.model import Model, user_classes
from quorate.language.properties.base import Property
from quorate.search.limits import Limits, default_memory_limit
from quorate.search.options import SearchOptions

SHIPPED_PACKAGES = ("quorate_invariants", "quorate_models")
COVERING_WORK = 12_000_000
"""The budget of one covering search, which takes about six seconds."""


def is_untried(lemma: Property, model: Model) -> bool:
    """Return False for a shipped lemma of a shipped model. Any other may have been broken by an edit."""
    modules = [lemma.predicate.__module__, *(base.__module__ for base in user_classes(type(model)))]
    return not all(module.partition(".")[0] in SHIPPED_PACKAGES for module in modules)


def find_false_lemmas(build: ModelBuild, lemmas: Sequence[Property], deadline: Deadline) -> Iterator[FailedObligation]:
    """Yield the lemmas that a search of the first reachable states violates, each with a counterexample."""
    reducible = reducible_lemmas(build, lemmas)
    # Covering goes deeper, but the exact search is quicker to find a slip in a lemma that has never been proved.
    searched = [lemma for lemma in lemmas if lemma not in reducible or lemma.uses is None]
    traces = list(search_exactly(build, searched, MAX_INSTANCE_STATES, deadline))
    remaining = {lemma.name: lemma for lemma in lemmas}
    while True:
        if not traces:
            # A covering search ends at its first violation.
            trace = find_violation_by_covering(build, [item for item in reducible if item.name in remaining], deadline)
            if trace is None:
                return
            traces.append(trace)
        found = [_false_lemma(build, remaining.pop(str(trace.property)), trace) for trace in traces]
        yield from found
        # These runs may also violate lemmas that no search has tested.
        along = (violation_along(build, lemma, run) for lemma in remaining.values() for run in found)
        traces = list({trace.property: trace for trace in along if trace is not None}.values())


def _false_lemma(build: ModelBuild, lemma: Property, trace: Trace) -> FailedObligation:
    last_action = tuple(str(step.action) for step in trace.steps[1:][-1:])
    bypass = find_bypassed_update(build.model, lemma, trace)
    parameters = build.model._meta.parameter_values
    return FailedObligation(lemma.name, last_action, Finding.FALSE, lemma.doc, trace, parameters, bypass)


def violation_along(build: ModelBuild, lemma: Property, run: FailedObligation) -> Trace | None:
    """Return the shortest prefix of the counterexample to another lemma that violates the invariant `lemma`."""
    assert run.trace is not None
    given = build.model._meta.parameter_values
    changed = {name: value for name, value in (run.parameters or {}).items() if given.get(name) != value}
    model = build.with_parameters(changed).model if changed else build.model
    states = [step.state for step in run.trace.steps]
    for length, state in enumerate(states if lemma.kind == "invariant" else (), 1):
        if not holds_natively(lemma, model._interpreter.at(model._interpreter.state_from_data(dict(state)))):
            return replay_trace(model, lemma, None, states[:length])
    return None


def search_exactly(build: ModelBuild, lemmas: Sequence[Property], states: int, deadline: Deadline) -> Iterator[Trace]:
    """Yield a counterexample to each lemma that one of the first `states` reachable states violates."""
    if not lemmas or deadline.is_over():
        return
    # z3 can handle some models whose states cannot be packed.
    with suppress(LoadError, ParameterError), ReachableSet(build, lemmas, states, deadline) as reachable:
        yield from filter(None, (reachable.violation_trace(lemma.name) for lemma in lemmas))


def reducible_lemmas(build: ModelBuild, lemmas: Sequence[Property]) -> list[Property]:
    """Return the lemmas that read no messages, if covering applies to the model with them."""
    networks = default_networks(build.model._meta.variables)
    if not lemmas or not networks:
        return []
    with suppress(LoadError):
        conditions = {lemma: replace(build.system([lemma]), actions=(), constraints=()) for lemma in lemmas}
        reducible = [lemma for lemma, system in conditions.items() if not reads_networks(system, networks)]
        return reducible if is_coverable(build, reducible) else []
    return []


def find_violation_by_covering(build: ModelBuild, lemmas: Sequence[Property], deadline: Deadline) -> Trace | None:
    """Return the first violation of one of the lemmas that a brief covering search finds."""
    if not lemmas or deadline.is_over():
        return None
    # Imported lazily, because most proofs need no covering search.
    from quorate.analyses.cover.space import CoverRun

    selected = tuple(lemmas)
    limits = Limits(max_memory=default_memory_limit())
    options = SearchOptions(limits, deadline.is_over, threads=1, symmetry=True, with_advice=False)
    with suppress(LoadError, ParameterError, UsageError):
        if is_coverable(build, selected):
            with CoverRun(build, selected, options, COVERING_WORK) as run:
                results = run.explore().verdicts.replay_safety(deadlock=False).declared
            return next((item.verdict.trace for item in results if isinstance(item.verdict, Violated)), None)
    return None
