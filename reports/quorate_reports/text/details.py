"""The details of a check: counts, times, tables of its properties, actions, bounds and conditions."""

from __future__ import annotations

from quorate.data.reasons.advice import ProveTakesLonger, in_words
from quorate.data.results import Audit, CheckResult, PropertyResult
from quorate.data.trace import TEMPORAL
from quorate.data.verdict import Holds, Inconclusive, Vacuous, Violated
from quorate_reports.text.console import QUIET, WARN, TextPage
from quorate_reports.text.coverage import write_suspicious
from quorate_reports.text.properties import grouped, vacuity_hint, verdict_word
from quorate_reports.text.styled import Part
from quorate_reports.text.values import printable
from quorate_reports.text.wording import (
    count,
    cut_place,
    duration,
    if_fair,
    memory,
    proof_style,
    rate,
    symmetry_reduction,
    z3_word,
)

FELT = 0.1
"""Seconds that a reader may ask about."""


def write_details(page: TextPage, result: CheckResult, *, reproduce: str) -> None:
    """Write the details of a check on a page. The last line is the command that does it again."""
    write_statistics(page, result)
    _write_properties(page, result)
    _write_actions(page, result)
    _write_cuts(page, result)
    write_suspicious(page, result)
    _write_growth(page, result)
    if result.warnings:
        page.blank()
    for warning in result.warnings:
        page.line(("warning: ", WARN), printable(warning))
    page.blank()
    page.verbatim(f"reproduce: {reproduce}")


def write_statistics(page: TextPage, result: CheckResult) -> None:
    """The counts in TLC's words, time and memory."""
    states, seconds = result.states, result.seconds
    page.line(
        ("states  ", QUIET),
        f"{states.generated:,} generated, {states.distinct:,} distinct, {states.left_on_queue:,} left on queue",
    )
    page.line(("depth   ", QUIET), f"{states.depth:,}; {count(states.terminal, 'terminal state')}, {states.cut:,} cut")
    page.line(
        ("time    ", QUIET),
        f"{duration(seconds.total)}: load {duration(seconds.load)}, compile {duration(seconds.compile)}, "
        f"explore {duration(seconds.explore)}{_runs(result)}{_waiting(result)}",
    )
    speed = f"; {rate(states.distinct / seconds.explore)} distinct states/s" if seconds.explore > 0 else ""
    page.line(("memory  ", QUIET), f"{memory(result.memory_bytes)}{speed}")
    if result.symmetry is not None:
        page.line(("symmetry  ", QUIET), symmetry_reduction(result.symmetry), hang=10)
    if result.audit is not None:
        _write_audit(page, result.audit)


def _runs(result: CheckResult) -> str:
    """How long properties of runs took after the search, if there are any."""
    temporal = any(item.kind in TEMPORAL for item in result.properties)
    return f", liveness {duration(result.seconds.liveness)}" if temporal else ""


def _waiting(result: CheckResult) -> str:
    """How long z3 was waited for when the search had ended, if that can be felt."""
    seconds = result.seconds
    audited = 0.0 if result.audit is None else result.audit.seconds
    rest = seconds.total - seconds.load - seconds.compile - seconds.explore - seconds.liveness - audited
    return f", z3 {duration(rest)} more" if rest > FELT and any(item.proof for item in result.properties) else ""


def _write_audit(page: TextPage, audit: Audit) -> None:
    which = "all" if audit.all else "a sample of"
    page.line(
        ("audit   ", QUIET),
        f"{which} {count(audit.states, 'state')}: native Python agrees on {count(audit.successors, 'step')} and "
        f"{count(audit.values, 'value')} of properties, "
        f"z3 agrees on {audit.z3_states:,} in {count(audit.z3_batches, 'batch', 'batches')}; "
        f"{duration(audit.seconds)}",
    )


def _write_properties(page: TextPage, result: CheckResult) -> None:
    if not result.properties:
        return
    page.blank()
    rows: list[list[Part]] = [
        [
            printable(item.name),
            item.kind.replace("_", " "),
            full_verdict(item),
            "" if item.proof is None else (z3_word(item.proof), proof_style(item.proof)),
        ]
        for group in grouped(result.properties)
        for item in group.properties
    ]
    page.table(
        ["property", "kind", "verdict", "z3" if any(item.proof for item in result.properties) else ""], rows, indent=2
    )
    for item in result.properties:
        said = remark(item)
        if said:
            page.line((f"{printable(item.name)}: ", QUIET), said, indent=2)
    _write_unknown(page, result)
    # why nothing is known is the same for all of them, and may be the verdict of the whole check
    verdicts = dict.fromkeys(item.verdict for item in result.properties if isinstance(item.verdict, Inconclusive))
    for verdict in verdicts:
        if verdict != result.verdict:
            page.line(("inconclusive", WARN), f": {printable(verdict.reason)}", indent=2)


def full_verdict(item: PropertyResult) -> tuple[str, str]:
    """Return the verdict of a property and its style; of a state that was reached, with the number of steps."""
    word, style = verdict_word(item)
    if item.witness is None or not isinstance(item.verdict, Holds):
        return word, style
    return f"{word} after {count(len(item.witness.steps) - 1, 'step')}", style


def remark(item: PropertyResult) -> str:
    """Why a property has its verdict, where that is not plain, and what z3 has against it.

    Why it is violated stands below its trace.
    """
    if item.cannot_fail is not None:
        hint = vacuity_hint(item.cannot_fail)
        return "true in every type-correct state" + (f"; it can fail with {hint}" if hint else "")
    if isinstance(item.verdict, Vacuous):
        return printable(item.verdict.reason)
    if item.explanation and not isinstance(item.verdict, Violated):
        return printable(item.explanation) + (f"; {if_fair(item.fairness)}" if item.fairness else "")
    if item.fairness:
        return f"holds {if_fair(item.fairness)}"
    if item.witness is not None and not isinstance(item.verdict, Holds):
        return f"reached at depth {len(item.witness.steps)}"
    if item.proof is not None and item.proof.status == "trivial":
        return "vacuous for z3: no values of the types violate it"
    if item.proof is not None and item.proof.cti is not None and not isinstance(item.verdict, Violated):
        return printable(f"not proved: {item.proof.cti.action} breaks it. {item.proof.cti.finding}")
    return ""


def _write_unknown(page: TextPage, result: CheckResult) -> None:
    """Why z3 has no answer, which is mostly the same for all."""
    if isinstance(result.verdict, Violated):
        # then it was not waited for
        return
    proofs = [item.proof for item in result.properties if item.proof is not None]
    for reason in dict.fromkeys(proof.reason for proof in proofs if proof.status == "unknown" and proof.reason):
        page.line(("z3 has no answer", WARN), f": {printable(reason)} ({in_words(ProveTakesLonger())})", indent=2)


def first_line(item: PropertyResult) -> str:
    """The first line of a property's docstring."""
    return printable(item.doc.strip().partition("\n")[0])


def _write_actions(page: TextPage, result: CheckResult) -> None:
    if not result.actions:
        return
    page.blank()
    rows: list[list[Part]] = [
        [printable(action.name), f"{action.enabled:,}", f"{action.generated:,}"] for action in result.actions
    ]
    page.table(["action", "enabled", "generated"], rows, indent=2, right="lrr")


def _write_cuts(page: TextPage, result: CheckResult) -> None:
    if not result.cuts:
        return
    page.blank()
    rows: list[list[Part]] = [
        [f"{cut.count:,}", (cut_place(cut), QUIET), printable(cut.condition)] for cut in result.cuts
    ]
    page.table(["cut", "at", "by the bound"], rows, indent=2, right="r")


def _write_growth(page: TextPage, result: CheckResult) -> None:
    """What made a search large that did not come to its end: values of each variable, level by level."""
    if not result.growth:
        return
    page.blank()
    levels = result.growth[0]
    header = ["values at depth", *(f"{depth:,}" for depth in levels.depths)]
    rows: list[list[Part]] = [[printable(g.variable), *(f"{n:,}" for n in g.values)] for g in result.growth]
    rows.append([("states looked at", QUIET), *((f"{n:,}", QUIET) for n in levels.states)])
    page.table(header, rows, indent=2, right="l" + "r" * len(levels.depths))
    busiest = max(result.actions, key=lambda action: action.generated, default=None)
    if busiest is not None and busiest.generated:
        share = busiest.generated / sum(action.generated for action in result.actions)
        page.line(f"most steps by {printable(busiest.name)}: {busiest.generated:,} ({share:.0%})", indent=2)
