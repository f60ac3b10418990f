"""A receipt as text, as Markdown for a pull request, and as data."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from quorate.analyses.receipt.results import Receipt
from quorate.data.reasons import receipt_caveats, receipt_findings
from quorate_reports.commands.receipt.rows import Row, rows_of, topic_of
from quorate_reports.formats.proof_json import assumptions_to_data
from quorate_reports.text.console import BAD, GOOD, QUIET, TextPage
from quorate_reports.text.values import printable, show_parameters

NOT_SAID = "not said"
WIDTH = len(NOT_SAID) + 2


def write_receipt(page: TextPage, receipt: Receipt) -> None:
    """Write a receipt on a page, a row for each topic."""
    rows = rows_of(receipt)
    for row in rows:
        mark, style = ("✓", GOOD) if row.is_good else ("✗", BAD)
        first, *others = [*filter(None, [row.said]), *row.doubts]
        page.line((f"{mark} ", style), f"{row.topic:{WIDTH}}", first, hang=WIDTH + 2)
        for other in others:
            page.line(other, indent=WIDTH + 2, hang=2)
        for cure in row.cures:
            page.line((f"help: {printable(cure)}", QUIET), indent=WIDTH + 2, hang=2)
    for number, question in enumerate(map(receipt_caveats.in_words, receipt.unsaid)):
        page.line(f"  {'' if number else NOT_SAID:{WIDTH}}", printable(question), hang=WIDTH + 2)


def markdown(receipt: Receipt, reproduce: str) -> str:
    """A receipt for a pull request."""
    setting = show_parameters(receipt.parameters)
    lines = [f"**{'✓' if receipt.is_clean else '✗'} `{receipt.spec}`**{f' with {setting}' if setting else ''}", ""]
    lines += ["| | | |", "|---|---|---|"]
    for row in rows_of(receipt):
        lines.append(f"| {'✓' if row.is_good else '✗'} | {row.topic} | {_cell(row)} |")
    questions = "<br>".join(map(receipt_caveats.in_words, receipt.unsaid))
    lines += [f"| | {NOT_SAID} | {_escaped(questions)} |"] if questions else []
    files = [f"`{digest[:12]}` {name}" for name, digest in receipt.files.items()]
    return "\n".join([*lines, "", f"True of {', '.join(files)}. Again: `{reproduce}`"])


def _cell(row: Row) -> str:
    return _escaped("<br>".join([*filter(None, [row.said]), *(f"**{doubt}**" for doubt in row.doubts), *row.cures]))


def _escaped(text: str) -> str:
    return printable(text).replace("|", "\\|")


def receipt_to_data(receipt: Receipt, reproduce: str) -> Mapping[str, Any]:
    """A receipt as JSON objects."""
    check, proof, teeth = receipt.check, receipt.proof, receipt.teeth
    return {
        "model": receipt.spec,
        "parameters": dict(receipt.parameters),
        "clean": receipt.is_clean,
        "design": {
            "verdict": check.verdict.name,
            "states": check.states.distinct,
            "proved_for_any": [] if proof is None else list(proof.unbounded),
            "proof_assumptions": None if proof is None else assumptions_to_data(proof),
        },
        "teeth": None
        if teeth is None
        else {
            "noticed": teeth.noticed,
            "tried": teeth.tried,
            "missed": None if teeth.missed is None else teeth.missed.mutant.diff(),
        },
        "code": [
            {
                "test": one.test,
                "outcome": one.outcome,
                "runs": one.runs,
                "actions": sorted(action for action, _ in one.callers),
                "never": list(one.never),
            }
            for one in receipt.code
        ],
        "rows": [{"topic": row.topic, "good": row.is_good, "says": row.said} for row in rows_of(receipt)],
        "doubts": [
            {
                "topic": topic_of(doubt),
                "kind": receipt_findings.KINDS[type(doubt)],
                "says": receipt_findings.in_words(doubt),
                "help": receipt_findings.cure(doubt),
            }
            for doubt in receipt.doubts
        ],
        "not_said": list(map(receipt_caveats.in_words, receipt.unsaid)),
        "files": dict(receipt.files),
        "exit_code": int(receipt.exit_code),
        "reproduce": reproduce,
    }
