"""Text and JSON reports for `prove --find-lemmas`: the inferred lemmas as Python source, and search statistics."""

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import Exit
from quorate.data.nouns import pluralize
from quorate.host.files import portable_path
from quorate_reports.commands.prove.assumptions import format_skipped_count, write_assumptions
from quorate_reports.commands.prove.text import write_proof_body, write_proof_headline
from quorate_reports.formats.proof_json import lemma_to_data, proof_result_to_data
from quorate_reports.text.console import DIM, GOOD, WARN, TextPage
from quorate_reports.text.result import write_saved_files, write_warnings
from quorate_reports.text.trace import write_model_line
from quorate_reports.text.values import printable
from quorate_reports.text.wording import format_assumptions, format_duration, format_setup

if TYPE_CHECKING:
    from quorate import LemmaSearch
    from quorate.language.model import Model


def write_lemma_search(
    page: TextPage,
    instance: Model,
    search: LemmaSearch,
    *,
    reproduce: str,
    files: Sequence[Path] = (),
    quiet: bool = False,
) -> None:
    """Write the statistics, the inferred lemmas, the resulting proof and the verdict of a lemma search."""
    if not quiet:
        write_model_line(page, type(instance).__name__, instance._meta.parameter_values)
        page.line(
            ("tried   ", DIM),
            f"{pluralize(search.candidates, 'candidate')}: {search.survived:,} true in all sampled states, "
            f"{search.inductive:,} jointly inductive, in {pluralize(search.rounds, 'round')}",
        )
    for lemma in search.lemmas:
        page.blank()
        page.verbatim(lemma.source)
    if search.proof is not None and not quiet:
        write_proof_body(page, search.proof)
    if files:
        page.blank()
        write_saved_files(page, files)
    page.blank()
    if search.found and search.proof:
        caveat = format_assumptions(item.proof for item in search.proof.properties) + format_skipped_count(search.proof)
        text = f"{pluralize(len(search.lemmas), 'lemma')} with which the properties are proved{caveat}"
        page.line(("found", GOOD), f": {text}; {format_duration(search.seconds)}")
    elif search.proof is not None:
        write_proof_headline(page, search.proof)
        if search.proof.parameters:
            page.line(format_setup(search.proof.parameters, search.proof.failing), indent=2)
    else:
        page.line(("not found", WARN), f": {printable(search.reason)}; {format_duration(search.seconds)}")
    write_warnings(page, () if search.proof is None else search.proof.warnings)
    if not quiet:
        if search.proof is not None:
            write_assumptions(page, search.proof)
        page.verbatim(f"reproduce: {reproduce}")


def lemma_search_exit_code(search: LemmaSearch) -> Exit:
    """Return the proof's exit code. Without a proof, return HOLDS if lemmas were found and INCONCLUSIVE otherwise."""
    if search.proof is not None:
        return search.proof.exit_code
    return Exit.HOLDS if search.found else Exit.INCONCLUSIVE


def lemma_search_to_data(
    instance: Model, search: LemmaSearch, *, reproduce: str, files: Sequence[Path] = ()
) -> dict[str, Any]:
    proof = search.proof
    return {
        "model": type(instance).__name__,
        "parameters": dict(instance._meta.parameter_values),
        "exit_code": int(lemma_search_exit_code(search)),
        "found": search.found,
        "lemmas": [lemma_to_data(lemma) for lemma in search.lemmas],
        "candidates": search.candidates,
        "survived": search.survived,
        "inductive": search.inductive,
        "rounds": search.rounds,
        "seconds": search.seconds,
        "reason": search.reason or None,
        "proof": None if proof is None else proof_result_to_data(proof, reproduce=reproduce, files=files),
        "files": [portable_path(path) for path in files],
        "reproduce": reproduce,
    }
