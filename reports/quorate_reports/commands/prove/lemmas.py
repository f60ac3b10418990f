"""What a search for lemmas found: the lemmas as Python to paste, and how much was tried."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import Exit
from quorate.host.files import portable
from quorate_reports.commands.prove.assumptions import write_assumptions
from quorate_reports.commands.prove.text import write_proof_body, write_proof_in_short
from quorate_reports.formats.proof_json import lemma_to_data, proof_result_to_data
from quorate_reports.text.console import GOOD, QUIET, WARN, TextPage
from quorate_reports.text.result import write_files
from quorate_reports.text.trace import write_subject
from quorate_reports.text.values import printable
from quorate_reports.text.wording import assuming, count, duration, setting

if TYPE_CHECKING:
    from quorate import LemmaSearch
    from quorate.data.results import ProofResult
    from quorate.language.model import Model


def write_search(
    page: TextPage,
    instance: Model,
    found: LemmaSearch,
    *,
    reproduce: str,
    files: Sequence[Path] = (),
    quiet: bool = False,
) -> None:
    """Write what a search for lemmas found: the counts, the lemmas, the proof with them, the verdict."""
    if not quiet:
        write_subject(page, type(instance).__name__, instance.parameter_values)
        page.line(
            ("tried   ", QUIET),
            f"{count(found.candidates, 'candidate')}: {found.survived:,} true in all states reached, "
            f"{found.inductive:,} inductive together, in {count(found.rounds, 'round')}",
        )
    for lemma in found.lemmas:
        page.blank()
        page.verbatim(lemma.source)
    if found.proof is not None and not quiet:
        write_proof_body(page, found.proof)
    if files:
        page.blank()
        write_files(page, files)
    page.blank()
    if found.found:
        caveat = assuming(item.proof for item in found.proof.properties) if found.proof is not None else ""
        text = f"{count(len(found.lemmas), 'lemma')} with which the properties are proved{caveat}"
        page.line(("found", GOOD), f": {text}; {duration(found.seconds)}")
    elif found.proof is not None:
        write_proof_in_short(page, found.proof)
        page.line(setting(found.proof.parameters, found.proof.failing), indent=2)
    else:
        page.line(("not found", WARN), f": {printable(found.reason)}; {duration(found.seconds)}")
    if not quiet:
        if found.proof is not None:
            write_assumptions(page, found.proof)
        page.verbatim(f"reproduce: {reproduce}")


def exit_code(found: LemmaSearch) -> Exit:
    """The exit code of a search for lemmas: that of the proof with them, if there is one."""
    proof: ProofResult | None = found.proof
    if proof is not None:
        return proof.exit_code
    return Exit.HOLDS if found.found else Exit.INCONCLUSIVE


def search_to_data(
    instance: Model, found: LemmaSearch, *, reproduce: str, files: Sequence[Path] = ()
) -> dict[str, Any]:
    """What a search for lemmas found, as JSON objects."""
    proof = found.proof
    return {
        "model": type(instance).__name__,
        "parameters": dict(instance.parameter_values),
        "exit_code": int(exit_code(found)),
        "found": found.found,
        "lemmas": [lemma_to_data(lemma) for lemma in found.lemmas],
        "candidates": found.candidates,
        "survived": found.survived,
        "inductive": found.inductive,
        "rounds": found.rounds,
        "seconds": found.seconds,
        "reason": found.reason or None,
        "proof": None if proof is None else proof_result_to_data(proof, reproduce=reproduce, files=files),
        "files": [portable(path) for path in files],
        "reproduce": reproduce,
    }
