"""The property list of a check report, grouped into invariants, refinement, liveness and reachability."""

from collections.abc import Sequence
from dataclasses import dataclass

from quorate.data.property_kinds import PropertyKind, is_ltl
from quorate.data.results import CannotFail, PropertyResult
from quorate.data.trace import TEMPORAL_KINDS
from quorate.data.verdict import Holds, HoldsWithinBounds, Vacuous
from quorate_reports.text.columns import text_width
from quorate_reports.text.console import BOLD, DIM, WARN, TextPage
from quorate_reports.text.values import printable
from quorate_reports.text.wording import first_paragraph, format_fairness, verdict_style

REACHABILITY_KINDS: tuple[PropertyKind, ...] = ("reachable", "recoverable")
"""The property kinds that test whether a state can be reached. They guarantee nothing about all executions."""
LIVENESS_KINDS = tuple(kind for kind in TEMPORAL_KINDS if is_ltl(kind))
NOT_APPLICABLE_REASON = "trivially true with these parameters"
DELIVERY_NOTE = "This assumes that the network loses no message, and that old messages arrive again"
MIN_SUMMARY_WIDTH = 16
"""A property's docstring is omitted if fewer columns than this remain for it."""


@dataclass(frozen=True)
class PropertyGroup:
    """The properties under one report heading, with the `noun` and `plural` for their kind and a `remark` to show."""

    title: str
    noun: str
    plural: str
    properties: tuple[PropertyResult, ...]
    remark: str = ""


def group_properties(properties: Sequence[PropertyResult]) -> list[PropertyGroup]:
    """Return the non-empty groups. Step invariants, assertions and deadlock freedom count as invariants."""

    def select(kinds: Sequence[PropertyKind]) -> tuple[PropertyResult, ...]:
        return tuple(prop for prop in properties if prop.kind in kinds)

    invariants = tuple(prop for prop in properties if prop.kind not in (*TEMPORAL_KINDS, *REACHABILITY_KINDS))
    liveness = PropertyGroup("Liveness", "liveness property", "liveness properties", select(LIVENESS_KINDS))
    if select(["temporal"]):
        # A user-written LTL formula may also be a safety property.
        title = "Liveness and other temporal properties"
        liveness = PropertyGroup(title, "temporal property", "temporal properties", select(LIVENESS_KINDS))
    remark = "satisfied by some run, not necessarily by all"
    groups = [
        PropertyGroup("Invariants", "invariant", "invariants", invariants),
        PropertyGroup("Refinement", "refinement", "refinements", select(["refines"])),
        liveness,
        PropertyGroup("Reachability", "reachability check", "reachability checks", select(REACHABILITY_KINDS), remark),
    ]
    return [group for group in groups if group.properties]


def verdict_label(prop: PropertyResult) -> tuple[str, str]:
    """Return a property's verdict, worded for its kind (such as `reached`), and the style to print it in."""
    if prop.cannot_fail is not None:
        return "cannot fail", WARN
    if not prop.is_applicable:
        return "not applicable", DIM
    match prop.kind, prop.verdict:
        case "reachable", Holds():
            label = "reached"
        case "reachable", Vacuous():
            label = "not reached"
        case "recoverable", Holds() | HoldsWithinBounds():
            label = prop.verdict.name.replace("holds", "recoverable")
        case _:
            label = prop.verdict.name
    return label, verdict_style(prop.verdict)


def vacuity_hint(vacuous: CannotFail) -> str:
    """Return parameter values at which a vacuous invariant could fail (`values=2 or max_log=2`), or ""."""
    return " or ".join(f"{printable(name)}={value}" for name, value in vacuous.unless)


def is_proved(prop: PropertyResult) -> bool:
    """Return True if z3 proved the property by induction and the property is not vacuous."""
    is_vacuous = prop.cannot_fail is not None or isinstance(prop.verdict, Vacuous)
    return prop.proof is not None and prop.proof.status == "inductive" and not is_vacuous


def doc_summary(prop: PropertyResult) -> str:
    return first_paragraph(prop.doc)


def write_property_groups(page: TextPage, properties: Sequence[PropertyResult], *, verbose: bool = False) -> None:
    """Write each group under its heading, one line per property. `verbose` disables docstring truncation."""
    name_width = min(max(text_width(printable(prop.name)) for prop in properties), page.width // 3)
    label_width = max(len(_short_verdict_label(prop)[0]) for prop in properties)
    for group in group_properties(properties):
        page.blank()
        page.line(group.title, (f" ({group.remark})" if group.remark else "", DIM), hang=2)
        for prop in group.properties:
            name, (label, style) = printable(prop.name), _short_verdict_label(prop)
            name += " " * (max(name_width - text_width(name), 0) + 2)
            used = text_width(name) + label_width + 2
            available = page.width - 2 - used
            caveat, summary = _verdict_caveat(prop), doc_summary(prop)
            # A caveat is part of the verdict, so it wraps, whereas a docstring is truncated.
            text = caveat or _truncate_summary(summary, available)
            if verbose and summary:
                text = f"{summary} ({caveat})" if caveat else summary
            page.line(
                (name, BOLD),
                (f"{label:<{label_width}}  " if text else label, style),
                text,
                indent=2,
                hang=used if available >= MIN_SUMMARY_WIDTH else 2,
            )
        if any(prop.assumes_delivery for prop in group.properties):
            page.line((DELIVERY_NOTE, DIM), indent=2, hang=2)


def _short_verdict_label(prop: PropertyResult) -> tuple[str, str]:
    """Return the verdict label and style without "within bounds", which the headline already states."""
    label, style = verdict_label(prop)
    return "proved" if is_proved(prop) else label.removesuffix(" within bounds"), style


def _verdict_caveat(prop: PropertyResult) -> str:
    """Return the qualification of a verdict: its fairness assumptions, or the reason why it is vacuous."""
    if prop.cannot_fail is not None and prop.cannot_fail.cause != "types":
        return prop.cannot_fail.explain(prop.kind)
    if prop.cannot_fail is not None:
        hint = vacuity_hint(prop.cannot_fail)
        return f"with these parameters; try {hint}" if hint else "with these types and parameters"
    if not prop.is_applicable:
        return NOT_APPLICABLE_REASON
    if isinstance(prop.verdict, Vacuous) and prop.kind != "reachable":
        return printable(prop.verdict.reason)
    return format_fairness(prop.fairness)


def _truncate_summary(text: str, width: int) -> str:
    """Truncate `text` at a word boundary to fit `width` columns. Return "" if too little would remain."""
    if text_width(text) <= width:
        return text
    prefix = text[:width]
    while prefix and (text_width(prefix) >= width or text[len(prefix)] != " "):
        prefix = prefix.rpartition(" ")[0]
    # Drop an unclosed parenthesis, which is usually half of a citation.
    if prefix.count("(") > prefix.count(")"):
        prefix = prefix.rpartition("(")[0]
    return f"{prefix.rstrip(' ,;:.')}…" if prefix and width >= MIN_SUMMARY_WIDTH else ""
