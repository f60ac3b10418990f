"""Report lines on the scope of a check: statistics, vacuous invariants, proofs, symmetry reduction and bounds."""

import re
from collections.abc import Iterator

from quorate.data.errors import join_names
from quorate.data.nouns import pluralize
from quorate.data.proof_scope import ProofScope
from quorate.data.results import CheckResult
from quorate.data.search_statistics import ReducedSearch
from quorate.data.verdict import Cut, Violated, stopping_actions
from quorate_reports.text.columns import text_width
from quorate_reports.text.covering import covering_lines
from quorate_reports.text.proof_scope import format_full_scope
from quorate_reports.text.properties import is_proved
from quorate_reports.text.values import printable
from quorate_reports.text.wording import (
    bound_location,
    format_assumptions,
    format_duration,
    format_full_graph_uses,
    format_symmetry,
    format_symmetry_breaks,
)


def format_statistics(result: CheckResult) -> str:
    """Return TLC-style counts and the total time: `288 distinct states, 1,146 generated, depth 11, 52 ms`."""
    states = result.states
    queue = f", {states.left_on_queue:,} queued" if states.left_on_queue else ""
    if not result.has_exact_counts:
        stored = f"{pluralize(states.distinct, 'state')} stored, {states.generated:,} generated{queue}"
        return f"Covering search: {stored}, {format_duration(result.seconds.total)}"
    return (
        f"{pluralize(states.distinct, 'distinct state')}, {states.generated:,} generated{queue}, "
        f"depth {states.depth:,}, {format_duration(result.seconds.total)}"
    )


def scope_lines(result: CheckResult, width: int) -> list[str]:
    """Return the report lines on vacuity, proofs, symmetry and bounds. The bounds line is cut to `width` columns."""
    if result.blocked:
        # In this case the report lists no properties.
        return list(filter(None, [_format_bounds_line(result, width)]))
    is_vacuous = any(prop.cannot_fail and prop.cannot_fail.cause == "types" for prop in result.properties)
    is_reduced = result.symmetry is not None and result.symmetry.nodes
    stopping = stopping_actions(*(prop.verdict for prop in result.properties))
    lines = [
        "Cannot fail: vacuous, since every type-correct state satisfies it" if is_vacuous else "",
        _format_proof_line(result),
        *reduction_lines(result),
        f"Symmetry reduction: {format_symmetry(result.symmetry)}" if result.symmetry and is_reduced else "",
        *(format_symmetry_breaks(result.symmetry) if result.symmetry else ()),
        *(format_full_graph_uses(result.symmetry) if result.symmetry else ()),
        _format_bounds_line(result, width),
        f"Not checked: liveness under endless repetition of {printable(join_names(stopping))}" if stopping else "",
    ]
    return [line for line in lines if line]


def reduction_lines(result: CheckResult) -> list[str]:
    """Return the lines on what `--reduce` or covering removed from a search, and on what was therefore not checked."""
    lines = [line for search in result.reductions for line in _describe_search(search, len(result.reductions) > 1)]
    if result.covering is not None:
        lines += covering_lines(result.covering, has_trace=result.trace is not None)
    return [*map(printable, (*lines, *_method_lines(result))), *not_checked_lines(result)]


def _method_lines(result: CheckResult) -> Iterator[str]:
    """Name the engines that decided properties beside the search that the counts describe."""
    for method in dict.fromkeys(prop.method for prop in result.properties if prop.method is not None):
        decided = [prop for prop in result.properties if prop.method == method]
        source = "a search for cycles among the first states" if method == "the partial graph" else method
        if any(isinstance(prop.verdict, Violated) for prop in decided):
            yield f"Found by {source}; a shorter counterexample may exist"
        else:
            yield f"Decided by {source}: {join_names([prop.name for prop in decided])}"


def not_checked_lines(result: CheckResult) -> list[str]:
    """Return the lines on the steps that were cut short, and on the failures that `--reduce` may have hidden."""
    lines = [f"Cut short: {join_names(result.cut_short)}"] if result.cut_short else []
    if "assertions" in result.not_checked:
        return [*lines, "Not checked: assertions and runtime errors outside the cone of influence, and deadlock"]
    return [*lines, "Not checked: deadlock"] if result.not_checked else lines


def _describe_search(search: ReducedSearch, is_one_of_several: bool) -> list[str]:
    scope = f" for {join_names(search.properties)} ({pluralize(search.distinct, 'state')})" if is_one_of_several else ""
    if search.is_fallback:
        return [f"Not reduced{scope}: the full model did not reproduce a trace of the slice"]
    if not search.removed and not search.dead_cells:
        return [f"Not reduced{scope}: nothing was removed"]
    removed = search.removed
    parts = (("variable", removed.variables), ("message type", removed.messages), ("field", removed.fields))
    listed = [f"{noun}{'s' * (len(names) > 1)} {join_names(names)}" for noun, names in parts if names]
    lines = [f"Removed{scope}: {'; '.join(listed)}"] if listed else []
    if search.dead_cells:
        lines.append(f"Reset when dead{scope}, as proved by z3: {'; '.join(search.dead_cells)}")
    return lines


def _format_proof_line(result: CheckResult) -> str:
    proofs = [prop.proof for prop in result.properties if prop.proof and is_proved(prop)]
    if not proofs:
        return ""
    # Every proof covers the instance that was searched.
    scopes = {proof.scope for proof in proofs}
    scope = format_full_scope(scopes.pop() if len(scopes) == 1 else ProofScope())
    # A fixed-size proof shares the bounds of the search, which are reported on a separate line.
    conditions = dict.fromkeys(
        bound for proof in proofs if proof.scope.free or not result.cuts for bound in proof.bounds
    )
    suffix = f" (bounds: {printable(join_names(list(conditions)))})" if conditions else ""
    return f"Proved: by induction with z3, {scope}{format_assumptions(proofs)}{suffix}"


def _format_bounds_line(result: CheckResult, width: int) -> str:
    """Return a line that names the bounds that pruned the search, ordered by the number of pruned steps."""
    cuts = sorted((cut for cut in result.cuts if cut.count), key=lambda cut: -cut.count)
    if not cuts:
        return ""
    steps = pluralize(sum(cut.count for cut in cuts), "step") if result.has_exact_counts else "steps"
    prefix = f"Bounds: {steps} pruned by "
    conditions = [printable(" ".join(cut.condition.split())) for cut in cuts]
    names = list(dict.fromkeys(name for cut in cuts for name in _bound_names(cut, result)))
    # Ordered from most to least informative.
    choices = [
        *([f"{conditions[0]} ({bound_location(cuts[0])})"] if len(cuts) == 1 and cuts[0].span else []),
        join_names(conditions),
        join_names(names),
        *(
            f"{', '.join(names[:shown])} and {len(names) - shown} more (see -v)"
            for shown in range(len(names) - 1, 0, -1)
        ),
    ]
    fitting = (choice for choice in choices if text_width(prefix + choice) <= width)
    return prefix + next(fitting, f"{pluralize(len(cuts), 'bound')} (see -v)")


def _bound_names(cut: Cut, result: CheckResult) -> list[str]:
    """Return the parameters that a bound mentions or, if there are none, its location or constraint name."""
    mentioned = [name for name in re.findall(r"\.(\w+)", cut.condition) if name in result.parameters]
    return [printable(name) for name in mentioned or [bound_location(cut) or cut.condition]]
