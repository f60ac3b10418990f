"""The result of a proof as text: what is proved by what, and for the rest the actions and states that break it."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from pathlib import Path

from quorate.data.errors import listed
from quorate.data.reasons.parameterized import LemmasTimedOut, LemmasUnconfirmed, OnlyForValues, in_words
from quorate.data.results import ProofResult, PropertyResult
from quorate.data.verdict import (
    Holds,
    HoldsWithinBounds,
    Inconclusive,
    Induction,
    Preservation,
    Proof,
    Proved,
    Vacuous,
    Violated,
)
from quorate_reports.commands.prove.assumptions import write_assumptions
from quorate_reports.text.console import BAD, NEW, QUIET, WARN, TextPage
from quorate_reports.text.details import first_line
from quorate_reports.text.result import write_files
from quorate_reports.text.styled import Part
from quorate_reports.text.trace import write_trace
from quorate_reports.text.values import printable
from quorate_reports.text.wording import (
    MARKS,
    assuming,
    claim,
    count,
    duration,
    proof_style,
    proof_word,
    setting,
    style_of,
)

SKIPPED = Proof("skipped")
SMALLEST = "; a search finds no failure with smaller numbers"


def proof_to_text(result: ProofResult, *, reproduce: str = "", files: Sequence[Path] = (), width: int = 80) -> str:
    """The report of a proof as plain text of a given width."""
    page = TextPage.in_memory(width)
    write_proof(page, result, reproduce=reproduce, files=files)
    return page.text()


def write_proof(page: TextPage, result: ProofResult, *, reproduce: str = "", files: Sequence[Path] = ()) -> None:
    """Write the report of a proof on a page, the answer first. It ends with the command that does it again."""
    write_proof_in_short(page, result)
    if result.parameters:
        left = result.unbounded if are_all_for_any(result) else ()
        bounded = {name: value for name, value in result.parameters.items() if name not in left}
        if bounded:
            page.line(f"{setting(bounded, result.failing)}{SMALLEST if result.is_smallest else ''}", indent=2)
    if result.tried and not isinstance(result.verdict, Violated):
        if result.unbounded and not isinstance(result.verdict, Proved):
            page.line((f"proved {for_any(result)}: {listed(names_for_any(result))}", QUIET), indent=2, hang=2)
        if result.refused or result.why_no_lemmas is None:
            page.line((_not_for_any(result), QUIET), indent=2, hang=2)
    write_assumptions(page, result)
    _write_found(page, result)
    write_proof_body(page, result)
    if files:
        page.blank()
        write_files(page, files)
    if reproduce:
        page.blank()
        page.verbatim(f"reproduce: {reproduce}")


def write_proof_in_short(page: TextPage, result: ProofResult) -> None:
    """The answer in one line."""
    style = style_of(result.verdict)
    page.line((f"{MARKS[style]} {proof_headline(result)}", style), hang=2)


def proof_headline(result: ProofResult) -> str:
    """What came of a proof, in a sentence without its mark."""
    match result.verdict:
        case Violated(trace):
            return claim(trace)
        case Inconclusive(reason):
            left = [printable(item.name) for item in result.properties if not isinstance(item.verdict, Proved)]
            if not left:
                return printable(reason)
            whole = f", {len(left)} of {len(result.properties)}" if len(left) < len(result.properties) else ""
            return f"Not proved{whole}: {listed(left)}"
        case Vacuous(reason):
            return printable(reason[:1].upper() + reason[1:])
        case Proved() | Holds() | HoldsWithinBounds():
            names = [printable(item.name) for item in result.properties]
            what = f"{names[0]} is" if len(names) == 1 else f"{len(names)} properties are"
            some = names_for_any(result)
            caveat = assuming(item.proof for item in result.properties)
            if not some or are_all_for_any(result):
                return f"{what} proved {for_any(result) if some else 'for runs of any length'}{caveat}"
            which = listed(some) if len(some) < 3 else f"{len(some)} of them"
            return f"{what} proved, {which} {for_any(result)}{caveat}"


def names_for_any(result: ProofResult) -> list[str]:
    """The properties that are proved for any number."""
    known = [item for item in result.properties if item.proof is not None and item.proof.for_any]
    # a proof without any number that it could be for is one for all integers
    return [printable(item.name) for item in known if result.unbounded]


def are_all_for_any(result: ProofResult) -> bool:
    """True if every property is proved for any number."""
    return bool(result.unbounded) and not result.tried


def for_any(result: ProofResult) -> str:
    """For what a proof is beside runs of any length: `for any number of servers and any max_term`."""
    counted = [_several(printable(name)) for name in result.sizes]
    others = [f"any {printable(name)}" for name in result.unbounded if name not in result.sizes]
    return f"for {listed([*([f'any number of {listed(counted)}'] if counted else []), *others])}"


def _several(name: str) -> str:
    """A parameter that counts nodes is in the plural: `servers`. The name of a type is not: `ResourceManager`."""
    if not name[:1].isupper():
        return name
    words = re.sub(r"(?<=[a-z0-9])(?=[A-Z])|_", " ", name).lower()
    if words.endswith("y") and words[-2:-1] not in "aeiou":
        return f"{words[:-1]}ies"
    return f"{words}es" if words.endswith(("s", "x", "ch", "sh")) else f"{words}s"


def _not_for_any(result: ProofResult) -> str:
    """Why a proof, or what is left of it, is for the values in use alone."""
    if not result.refused:
        where = f": {printable(result.missing[0])}" if result.missing else ""
        more = f", and {len(result.missing) - 1} more" if len(result.missing) > 1 else ""
        return f"z3 found no proof for any number{where}{more}"
    first = result.refused[0]
    place = f"{Path(first.span.path).name}:{first.span.line}: " if first.span else ""
    return printable(f"not for any number: {place}{first.message}")


def _write_found(page: TextPage, result: ProofResult) -> None:
    """The facts that a search found and a proof rests on, or what stood in its way."""
    if result.found:
        page.blank()
        page.line(f"It rests on {count(len(result.found), 'fact')}, found by search:", indent=2)
        for lemma in result.found:
            page.blank()
            page.line(printable(lemma.sentence), indent=2, hang=2)
            page.line((printable(lemma.condition), NEW), indent=6, hang=2)
    # what nothing rules out is shown as a question, below
    if isinstance(result.why_no_lemmas, OnlyForValues | LemmasTimedOut | LemmasUnconfirmed) and not result.refused:
        page.blank()
        why = printable(in_words(result.why_no_lemmas))
        # a name keeps its first letter
        page.line(f"{why if isinstance(result.why_no_lemmas, OnlyForValues) else why[:1].upper() + why[1:]}.", indent=2)
        page.line(_advice(result.why_no_lemmas), indent=2)


def _advice(why: OnlyForValues | LemmasTimedOut | LemmasUnconfirmed) -> str:
    """What to do next."""
    if isinstance(why, OnlyForValues) and why.action:
        return f"What does {printable(why.action)} rely on? Say it as an invariant, and list it in `lemmas`."
    return "A longer `--max-time` lets it find more."


def write_proof_body(page: TextPage, result: ProofResult) -> None:
    """The table of proofs, and what stands against those that are missing."""
    items = [*result.properties, *result.lemmas]
    if isinstance(result.verdict, Violated) and any(item.kind == "fault" for item in items):
        page.blank()
        write_trace(page, result.verdict.trace)
        return
    if items:
        page.blank()
        _write_proofs(page, result)
    left = [item for item in items if not isinstance(item.verdict, Proved)]
    for item in left:
        if not _is_all_unknown(item):
            page.blank()
            _write_unproved(page, item)
    unknown = [item for item in left if _is_all_unknown(item)]
    if unknown:
        page.blank()
        page.line(("not proved", WARN), f": {_listed(unknown)}")


def _write_proofs(page: TextPage, result: ProofResult) -> None:
    """The properties, then the lemmas; what each proof rests on by its number, for the names are long."""
    numbers = {item.name: number for number, item in enumerate((*result.properties, *result.lemmas), start=1)}
    rows: list[list[Part]] = []
    for item in (*result.properties, *result.lemmas):
        proof = item.proof or SKIPPED
        if result.lemmas and item is result.lemmas[0]:
            rows.append([("    lemma", QUIET), "", "", ""])
        name = f"{numbers[item.name]:>2}  {printable(item.name)}"
        word = (proof_word(proof), proof_style(proof))
        rows.append([name, word, duration(proof.seconds), _rests_on(proof, numbers)])
    page.table(["    property", "proof", "time", "rests on"], rows, indent=1, right="llr")


def _rests_on(proof: Proof, numbers: Mapping[str, int]) -> str:
    """The lemmas of a proof: `1, 4-7`, and by name what the table does not have."""
    known = sorted(numbers[name] for name in proof.lemmas if name in numbers)
    runs: list[list[int]] = []
    for number in known:
        if runs and number == runs[-1][-1] + 1:
            runs[-1].append(number)
        else:
            runs.append([number])
    texts = [f"{run[0]}-{run[-1]}" if len(run) > 2 else ", ".join(map(str, run)) for run in runs]
    return ", ".join([*texts, *(printable(name) for name in proof.lemmas if name not in numbers)])


def _listed(items: Sequence[PropertyResult]) -> str:
    """What is not proved, by how far the proofs came: `a, b (not inductive); c (unknown: no time was left)`."""
    groups: dict[str, list[str]] = {}
    for item in items:
        proof = item.proof or SKIPPED
        word = "violated" if isinstance(item.verdict, Violated) else proof_word(proof)
        why = f": {printable(proof.reason)}" if proof.status == "unknown" and proof.reason else ""
        groups.setdefault(f"{word}{why}", []).append(printable(item.name))
    return "; ".join(f"{', '.join(names)} ({word})" for word, names in groups.items())


def _is_all_unknown(item: PropertyResult) -> bool:
    """True if nothing came of a proof, so that there is no more to tell than why."""
    proof = item.proof or SKIPPED
    return proof.status in ("unknown", "skipped") and all(one.status == "unknown" for one in proof.actions)


def _write_unproved(page: TextPage, item: PropertyResult) -> None:
    """Why a property is not proved: which actions keep it, and what breaks it."""
    proof = item.proof or SKIPPED
    doc = first_line(item)
    style = BAD if isinstance(item.verdict, Violated) else WARN
    page.line((f"{printable(item.name)} is {_state(item, proof)}", style), f": {doc}" if doc else "")
    if proof.actions:
        _write_actions(page, proof.actions)
    elif proof.reason:
        page.line(printable(proof.reason), indent=2)
    if isinstance(item.verdict, Violated):
        page.blank()
        write_trace(page, item.verdict.trace)
    elif proof.cti is not None:
        page.blank()
        page.line(_question(proof.cti), indent=2, hang=0)
        page.blank()
        write_trace(page, proof.cti.trace)
        if proof.cti.reachable is not False or proof.cti.contradicts:
            page.blank()
            page.line((printable(proof.cti.finding), NEW), indent=2, hang=0)


def _question(step: Induction) -> str:
    """What a reader is asked about a step without which there would be a proof."""
    say = "say why as an invariant, and list it in `lemmas`:"
    if step.reachable is None:
        return f"Can this happen? If not, {say}"
    if step.reachable or step.contradicts:
        return "This step stands in the way:"
    return f"This never happens, and no fact that is known rules it out. To have it proved, {say}"


def _state(item: PropertyResult, proof: Proof) -> str:
    word = "violated" if isinstance(item.verdict, Violated) else proof_word(proof)
    return "not proved" if word == "unknown" else word


def _write_actions(page: TextPage, actions: Sequence[Preservation]) -> None:
    """The actions by what they do to a property: those that break it first, and why nothing is known of some."""
    groups: dict[tuple[str, str], list[str]] = {}
    told: set[str] = set()
    for status in ("broken", "unknown", "preserved"):
        for one in actions:
            # the steps that receive messages of several types, or lose them, share one name
            if one.status == status and one.action not in told:
                told.add(one.action)
                groups.setdefault((status, one.reason), []).append(one.action)
    rows: list[list[Part]] = []
    for (status, reason), names in groups.items():
        why = f" ({printable(reason)})" if reason else ""
        style = {"broken": BAD, "unknown": WARN}.get(status, QUIET)
        rows.append([(status, style), ", ".join(printable(name) for name in names) + why])
    page.table(["", "by the actions"], rows, indent=2)
