"""A search that tests the model's lemmas before any solver query, because z3 takes long to give up on a false one."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress

from quorate.analyses.prove.diagnosis.bypassed_history import find_bypassed_update
from quorate.analyses.prove.parameterized.small_instance_check import MAX_INSTANCE_STATES
from quorate.analyses.prove.reachability import ReachableSet
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.data.obligations import FailedObligation, Finding
from quorate.host.deadline import Deadline
from quorate.language.properties.base import Property
from quorate.search.limits import Limits, default_memory_limit

SHIPPED_PACKAGES = ("quorate_invariants", "quorate_models")


def is_untried(lemma: Property) -> bool:
    """Return False for a lemma of a finished proof: a shipped one, or one whose `uses` are known."""
    return lemma.uses is None and lemma.predicate.__module__.partition(".")[0] not in SHIPPED_PACKAGES


def find_false_lemmas(build: ModelBuild, lemmas: Sequence[Property], deadline: Deadline) -> Iterator[FailedObligation]:
    """Yield each lemma that a search of the first reachable states violates, with a shortest counterexample."""
    seconds = deadline.seconds_left
    if not lemmas or seconds <= 0:
        return
    limits = Limits(MAX_INSTANCE_STATES, None, seconds, default_memory_limit())
    with suppress(LoadError), ReachableSet(build, lemmas, limits, deadline.interrupted) as reachable:
        for lemma in lemmas:
            if (trace := reachable.violation_trace(lemma.name)) is not None:
                yield FailedObligation(
                    lemma.name,
                    tuple(str(step.action) for step in trace.steps[1:][-1:]),
                    Finding.FALSE,
                    lemma.doc,
                    trace,
                    build.model._meta.parameter_values,
                    find_bypassed_update(build.model, lemma, trace),
                )
