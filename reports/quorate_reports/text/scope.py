"""What a search covered, in a line each: its statistics, vacuous invariants, proofs, symmetry reduction and bounds."""

from __future__ import annotations

import re

from quorate.data.errors import listed
from quorate.data.results import CheckResult
from quorate.data.verdict import Cut
from quorate_reports.text.columns import columns_of
from quorate_reports.text.properties import is_proved
from quorate_reports.text.values import printable
from quorate_reports.text.wording import assuming, count, cut_place, duration, symmetry_reduction


def statistics(result: CheckResult) -> str:
    """Return TLC's counts and the time: `288 distinct states, 1,146 generated, depth 11, 52 ms`."""
    states = result.states
    queue = f", {states.left_on_queue:,} queued" if states.left_on_queue else ""
    return (
        f"{count(states.distinct, 'distinct state')}, {states.generated:,} generated{queue}, "
        f"depth {states.depth:,}, {duration(result.seconds.total)}"
    )


def scope_lines(result: CheckResult, width: int) -> list[str]:
    """Return the lines that qualify the verdicts. The bounds are shortened to fit into `width` columns."""
    if result.blocked:
        # no property is listed
        return list(filter(None, [_bounds(result, width)]))
    is_vacuous = any(prop.cannot_fail for prop in result.properties)
    is_reduced = result.symmetry is not None and result.symmetry.nodes
    lines = [
        "Cannot fail: vacuous, since every type-correct state satisfies it" if is_vacuous else "",
        _proofs(result),
        f"Symmetry reduction: {symmetry_reduction(result.symmetry)}" if result.symmetry and is_reduced else "",
        _bounds(result, width),
    ]
    return [line for line in lines if line]


def _proofs(result: CheckResult) -> str:
    proofs = [prop.proof for prop in result.properties if prop.proof and is_proved(prop)]
    if not proofs:
        return ""
    scope = "any number of nodes" if all(proof.for_any for proof in proofs) else "runs of any length"
    # a fixed-size proof has the bounds of the search, which have a line of their own
    conditions = dict.fromkeys(bound for proof in proofs if proof.for_any or not result.cuts for bound in proof.bounds)
    named = f" (bounds: {printable(listed(list(conditions)))})" if conditions else ""
    return f"Proved: by induction with z3, for {scope}{assuming(proofs)}{named}"


def _bounds(result: CheckResult, width: int) -> str:
    """Return the line on the bounds that cut the search, those that cut most steps first."""
    cuts = sorted((cut for cut in result.cuts if cut.count), key=lambda cut: -cut.count)
    if not cuts:
        return ""
    lead = f"Bounds: {count(sum(cut.count for cut in cuts), 'step')} cut by "
    conditions = [printable(" ".join(cut.condition.split())) for cut in cuts]
    names = list(dict.fromkeys(name for cut in cuts for name in _bound_names(cut, result)))
    # from the most to the least informative
    choices = [
        *([f"{conditions[0]} ({cut_place(cuts[0])})"] if len(cuts) == 1 and cuts[0].span else []),
        listed(conditions),
        listed(names),
        *(f"{', '.join(names[:kept])} and {len(names) - kept} more (see -v)" for kept in range(len(names) - 1, 0, -1)),
    ]
    fitting = (choice for choice in choices if columns_of(lead + choice) <= width)
    return lead + next(fitting, f"{count(len(cuts), 'bound')} (see -v)")


def _bound_names(cut: Cut, result: CheckResult) -> list[str]:
    """Return the parameters that a bound mentions; without any, its place or the name of the constraint."""
    mentioned = [name for name in re.findall(r"\.(\w+)", cut.condition) if name in result.parameters]
    return [printable(name) for name in mentioned or [cut_place(cut) or cut.condition]]
