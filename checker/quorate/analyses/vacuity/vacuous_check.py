"""The rule that a check is vacuous if none of its properties can fail.

An invariant *cannot fail* if z3 shows that every type-correct state satisfies it, reachable or not.

The rule decides the exit code, so it applies with all options. It is cheap, because it ends at the first property that
may fail, and a few random states show that for most invariants.
"""

import sys
import time
from collections.abc import Callable, Sequence
from dataclasses import replace

from quorate.analyses.vacuity.compiled_invariant import invariants_of_build
from quorate.analyses.vacuity.decide import is_any_refuted, is_decidable
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.data.reasons.inconclusive import Interrupted
from quorate.data.reasons.vacuous import NothingCanFail
from quorate.data.results import CheckResult, PropertyResult, PropertyResults
from quorate.data.verdict import Inconclusive, Vacuous
from quorate.extension_table import BACK_ENDS
from quorate.host.deadline import Deadline
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import Formula

SAMPLING_SECONDS = 1.0
"""The CPU time for random states in this process. z3's process repeats them, so no answer depends on it."""
BACKSTOP_SECONDS = 30.0
"""The CPU time for one invariant. It is many times what z3 needs to reach its step limit."""
NOT_APPLICABLE = "true in every state with these parameters; choose parameters that it applies to"


def reject_vacuous_pass(result: CheckResult, build: ModelBuild, interrupted: Callable[[], bool]) -> CheckResult:
    """Return a result without violations, with the verdict `Vacuous` if it is certain that no property can fail."""
    match find_all_vacuous(build, result.properties, interrupted):
        case Inconclusive() as verdict:
            return replace(result, verdict=verdict)
        case PropertyResults() as items:
            return replace(result, properties=items, verdict=vacuous_verdict(items))
    return result


def find_all_vacuous(
    build: ModelBuild, items: Sequence[PropertyResult], interrupted: Callable[[], bool]
) -> PropertyResults | Inconclusive | None:
    """Return the results with `cannot_fail` set if none of these passed properties can fail, and None if one may."""
    names = [item.name for item in items if item.cannot_fail is None and item.is_applicable]
    selected = (_as_invariant(prop) for prop in build.model._meta.model_properties() if prop.name in names)
    invariants = [prop for prop in selected if prop.is_any_invariant]
    # The search has examined the other kinds of property.
    if not items or len(invariants) < len(names):
        return None
    if not invariants:
        return PropertyResults(items)
    try:
        conditions = invariants_of_build(build, invariants)
    except LoadError:
        # An invariant that runs in CPython has no formula.
        return None
    # A browser has neither child processes nor z3.
    if sys.platform in BACK_ENDS or not all(map(is_decidable, conditions)):
        return None
    if is_any_refuted(conditions, Deadline(SAMPLING_SECONDS, clock=time.process_time)):
        return None

    from quorate.analyses.vacuity.vacuity import with_larger_parameters
    from quorate.analyses.vacuity.validity import check_validity

    for condition in conditions:
        [is_valid] = check_validity([condition], build.cache_dir, interrupted, BACKSTOP_SECONDS)
        if not is_valid:
            return Inconclusive(Interrupted(running="the vacuity check")) if interrupted() else None
    findings = with_larger_parameters(build, names, interrupted)
    return PropertyResults(replace(item, cannot_fail=findings.get(item.name, item.cannot_fail)) for item in items)


def _as_invariant(prop: Property) -> Property:
    """Return the invariant `p` for `always(p)`, and any other property unchanged."""
    is_invariant = prop.formula == Formula("always", (Formula("is", (prop.predicate,)),))
    return Property("invariant", prop.predicate, given=prop.name) if is_invariant else prop


def vacuous_verdict(items: Sequence[PropertyResult]) -> Vacuous:
    causes = (
        (item.name, NOT_APPLICABLE if item.cannot_fail is None else item.cannot_fail.explain(item.kind))
        for item in items
    )
    return Vacuous(NothingCanFail(tuple(causes)))
