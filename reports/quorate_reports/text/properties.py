"""The properties of a check as a report lists them: in groups, each property with a verdict that suits its group."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from quorate.data.results import CannotFail, PropertyResult
from quorate.data.trace import TEMPORAL
from quorate.data.verdict import Holds, HoldsWithinBounds, Vacuous
from quorate_reports.text.columns import columns_of
from quorate_reports.text.console import NEW, QUIET, WARN, TextPage
from quorate_reports.text.values import printable
from quorate_reports.text.wording import if_fair, style_of

REACHABILITY = ("reachable", "recoverable")
"""The kinds that ask whether a state can be reached. They promise nothing about every run."""
LIVENESS = tuple(kind for kind in TEMPORAL if kind not in ("recoverable", "refines"))
MIN_SUMMARY = 16
"""A docstring is left out where fewer columns than this remain for it."""


@dataclass(frozen=True)
class PropertyGroup:
    """Properties under one heading. `noun` and `plural` count them in a sentence; `remark` follows the heading."""

    title: str
    noun: str
    plural: str
    properties: tuple[PropertyResult, ...]
    remark: str = ""


def grouped(properties: Sequence[PropertyResult]) -> list[PropertyGroup]:
    """Return the groups that have properties. Step invariants, assertions and deadlock freedom are invariants."""

    def of(kinds: Sequence[str]) -> tuple[PropertyResult, ...]:
        return tuple(prop for prop in properties if prop.kind in kinds)

    invariants = tuple(prop for prop in properties if prop.kind not in (*TEMPORAL, *REACHABILITY))
    liveness = PropertyGroup("Liveness", "liveness property", "liveness properties", of(LIVENESS))
    if of(["temporal"]):
        # a formula of the user's own may also be a safety property
        title = "Liveness and other temporal properties"
        liveness = PropertyGroup(title, "temporal property", "temporal properties", of(LIVENESS))
    remark = "some run gets there; other runs need not"
    groups = [
        PropertyGroup("Invariants", "invariant", "invariants", invariants),
        PropertyGroup("Refinement", "refinement", "refinements", of(["refines"])),
        liveness,
        PropertyGroup("Reachability", "reachability check", "reachability checks", of(REACHABILITY), remark),
    ]
    return [group for group in groups if group.properties]


def verdict_word(prop: PropertyResult) -> tuple[str, str]:
    """Return the verdict of a property in the words of its group, and its style."""
    if prop.cannot_fail is not None:
        return "cannot fail", WARN
    match prop.kind, prop.verdict:
        case "reachable", Holds():
            word = "reached"
        case "reachable", Vacuous():
            word = "not reached"
        case "recoverable", Holds() | HoldsWithinBounds():
            word = prop.verdict.name.replace("holds", "recoverable")
        case _:
            word = prop.verdict.name
    return word, style_of(prop.verdict)


def vacuity_hint(vacuous: CannotFail) -> str:
    """Return the parameter values at which an invariant could fail, `values=2 or max_log=2`; empty if none is known."""
    return " or ".join(f"{printable(name)}={value}" for name, value in vacuous.unless)


def is_proved(prop: PropertyResult) -> bool:
    """Return True if z3 proved the property by induction, and it is not vacuous."""
    is_vacuous = prop.cannot_fail is not None or isinstance(prop.verdict, Vacuous)
    return prop.proof is not None and prop.proof.status == "inductive" and not is_vacuous


def summary_of(prop: PropertyResult) -> str:
    """Return the first paragraph of a property's docstring, on one line."""
    return printable(" ".join(prop.doc.partition("\n\n")[0].split()))


def write_groups(page: TextPage, properties: Sequence[PropertyResult], *, verbose: bool = False) -> None:
    """Write each group under its heading, a line for each property. With `verbose` the docstrings are not cut."""
    name_width = min(max(columns_of(printable(prop.name)) for prop in properties), page.width // 3)
    word_width = max(len(_short_word(prop)[0]) for prop in properties)
    for group in grouped(properties):
        page.blank()
        page.line(group.title, (f" ({group.remark})" if group.remark else "", QUIET), hang=2)
        for prop in group.properties:
            name, (word, style) = printable(prop.name), _short_word(prop)
            name += " " * (max(name_width - columns_of(name), 0) + 2)
            used = columns_of(name) + word_width + 2
            room = page.width - 2 - used
            caveat, summary = _caveat(prop), summary_of(prop)
            # a caveat is part of the verdict, so it wraps; a docstring is cut
            text = caveat or _cut(summary, room)
            if verbose and summary:
                text = f"{summary} ({caveat})" if caveat else summary
            page.line(
                (name, NEW),
                (f"{word:<{word_width}}  " if text else word, style),
                text,
                indent=2,
                hang=used if room >= MIN_SUMMARY else 2,
            )


def _short_word(prop: PropertyResult) -> tuple[str, str]:
    """Return the verdict for a list below a headline, which already says "within the bounds"."""
    word, style = verdict_word(prop)
    return "proved" if is_proved(prop) else word.removesuffix(" within bounds"), style


def _caveat(prop: PropertyResult) -> str:
    """Return what a reader must know about a verdict: the fairness that it assumes, or why it is vacuous."""
    if prop.cannot_fail is not None:
        hint = vacuity_hint(prop.cannot_fail)
        return f"here; try {hint}" if hint else "with these types and parameters"
    if isinstance(prop.verdict, Vacuous) and prop.kind != "reachable":
        return printable(prop.verdict.reason)
    return if_fair(prop.fairness)


def _cut(text: str, room: int) -> str:
    """Return the text if it fits into `room` columns, else its first words and an ellipsis."""
    if columns_of(text) <= room:
        return text
    kept = text[:room]
    while kept and (columns_of(kept) >= room or text[len(kept)] != " "):
        kept = kept.rpartition(" ")[0]
    # half a parenthesis is usually half a citation
    if kept.count("(") > kept.count(")"):
        kept = kept.rpartition("(")[0]
    return f"{kept.rstrip(' ,;:.')}…" if kept and room >= MIN_SUMMARY else ""
