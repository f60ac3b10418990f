"""Rendering of a receipt as terminal text, Markdown and JSON."""

import dataclasses
from collections.abc import Mapping
from typing import Any

from quorate.data.proof_results import ProofResult
from quorate.extensions.receipt import receipt_caveats, receipt_findings
from quorate.extensions.receipt.file_digests import DIGEST_METHOD
from quorate.extensions.receipt.results import Receipt
from quorate.host.files import relative_path
from quorate_reports.extensions.receipt.compare import FORMAT_VERSION
from quorate_reports.extensions.receipt.rows import ReceiptRow, receipt_rows, topic_of_finding
from quorate_reports.formats.markdown import code_span, escape_markdown
from quorate_reports.formats.proof_json import assumptions_to_data
from quorate_reports.text.console import BAD, DIM, GOOD, TextPage
from quorate_reports.text.values import format_parameters, printable

CAVEATS_LABEL = "not checked"
LABEL_WIDTH = len(CAVEATS_LABEL) + 2


def write_receipt(page: TextPage, receipt: Receipt) -> None:
    """Write a receipt as text: one row per topic, followed by the caveats."""
    rows = receipt_rows(receipt)
    for row in rows:
        mark, style = ("✓", GOOD) if row.is_clean else ("✗", BAD)
        first, *others = [*filter(None, [row.summary]), *row.findings]
        page.line((f"{mark} ", style), f"{row.label:{LABEL_WIDTH}}", first, hang=LABEL_WIDTH + 2)
        for other in others:
            page.line(other, indent=LABEL_WIDTH + 2, hang=2)
        for hint in row.hints:
            page.line((f"help: {printable(hint)}", DIM), indent=LABEL_WIDTH + 2, hang=2)
    for index, caveat in enumerate(map(receipt_caveats.describe_caveat, receipt.caveats)):
        page.line(f"  {'' if index else CAVEATS_LABEL:{LABEL_WIDTH}}", printable(caveat), hang=LABEL_WIDTH + 2)


def receipt_to_markdown(receipt: Receipt, reproduce: str) -> str:
    params = escape_markdown(format_parameters(receipt.parameters))
    lines = [
        f"**{'✓' if receipt.is_clean else '✗'} {code_span(receipt.spec)}**{f' with {params}' if params else ''}",
        "",
    ]
    lines += ["| | | |", "|---|---|---|"]
    for row in receipt_rows(receipt):
        lines.append(f"| {'✓' if row.is_clean else '✗'} | {row.label} | {_format_cell(row)} |")
    caveats = "<br>".join(escape_markdown(receipt_caveats.describe_caveat(caveat)) for caveat in receipt.caveats)
    lines += [f"| | {CAVEATS_LABEL} | {caveats} |"] if caveats else []
    files = [f"`{digest[:12]}` {code_span(name)}" for name, digest in receipt.files.items()]
    return "\n".join([*lines, "", f"Valid for {', '.join(files)}. Reproduce: {code_span(reproduce)}"])


def _format_cell(row: ReceiptRow) -> str:
    findings = [f"**{escape_markdown(text)}**" for text in row.findings]
    return "<br>".join([*filter(None, [escape_markdown(row.summary)]), *findings, *map(escape_markdown, row.hints)])


def _proof_assumptions(proof: ProofResult) -> dict[str, Any]:
    """Return a proof's assumptions as this format has them, with only the first step that may fail."""
    steps = [failure for failure in proof.possible_failures if failure.variable is None]
    listed = tuple(failure for failure in proof.possible_failures if failure not in steps[1:])
    return assumptions_to_data(dataclasses.replace(proof, possible_failures=listed))


def receipt_to_data(receipt: Receipt, reproduce: str) -> Mapping[str, Any]:
    check, proof, mutation = receipt.check, receipt.proof, receipt.mutation
    return {
        "format": FORMAT_VERSION,
        "model": receipt.spec,
        "parameters": dict(receipt.parameters),
        "clean": receipt.is_clean,
        "design": {
            "verdict": check.verdict.name,
            "states": check.states.distinct,
            "proved_for_any": [] if proof is None else list(proof.unbounded),
            "proof_assumptions": None if proof is None else _proof_assumptions(proof),
        },
        "teeth": None
        if mutation is None
        else {
            "noticed": mutation.killed,
            "tried": mutation.tried,
            "missed": None if mutation.survivor is None else mutation.survivor.mutant.diff(),
        },
        "code": [
            {
                "test": record.test,
                "outcome": record.outcome,
                "runs": record.runs,
                "actions": sorted(action for action, _ in record.callers),
                "never": list(record.unseen),
                "files": sorted(map(relative_path, record.project_files())),
            }
            for record in receipt.evidence
        ],
        "rows": [{"topic": row.topic, "good": row.is_clean, "says": row.summary} for row in receipt_rows(receipt)],
        "doubts": [
            {
                "topic": topic_of_finding(finding),
                "kind": receipt_findings.STORED_KINDS[type(finding)],
                "says": receipt_findings.describe_finding(finding),
                "help": receipt_findings.finding_hint(finding),
            }
            for finding in receipt.findings
        ],
        "not_said": list(map(receipt_caveats.describe_caveat, receipt.caveats)),
        "files": dict(receipt.files),
        "digest_method": DIGEST_METHOD,
        "exit_code": int(receipt.exit_code),
        "reproduce": reproduce,
    }
