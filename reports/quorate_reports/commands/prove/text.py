"""The text report of a proof: the verdict, proof dependencies, and counterexamples for unproved properties."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from quorate.data.errors import join_names
from quorate.data.next_steps import MissingLemma
from quorate.data.nouns import pluralize
from quorate.data.obligations import Finding
from quorate.data.proof_results import ProofResult
from quorate.data.reasons.parameterized import (
    LemmasStalled,
    LemmasTimedOut,
    LemmasUnconfirmed,
    LemmaUnproved,
    OnlyInstanceProved,
    ProofGap,
    describe_failure,
    describe_proof_gap,
)
from quorate.data.reasons.vacuous import NeverReached, PremiseNeverTrue
from quorate.data.results import PropertyResult, PropertyResults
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
from quorate_reports.commands.prove.assumptions import format_skipped_count, write_assumptions
from quorate_reports.commands.prove.diagnosis import describe_complete_search, write_diagnosis
from quorate_reports.commands.prove.liveness import write_liveness
from quorate_reports.commands.prove.next_steps import write_blockers, write_false_elsewhere, write_missing_lemma
from quorate_reports.commands.prove.validation import describe_mistranslation
from quorate_reports.text.console import BAD, BOLD, DIM, WARN, TextPage
from quorate_reports.text.details import doc_first_line
from quorate_reports.text.proof_scope import format_scope, unstated_node_counts, write_limits
from quorate_reports.text.result import format_atomic_steps, write_saved_files, write_warnings
from quorate_reports.text.step_labels import with_step_labels
from quorate_reports.text.styled import Segment
from quorate_reports.text.trace import write_trace
from quorate_reports.text.values import printable
from quorate_reports.text.wording import (
    VERDICT_MARKS,
    format_assumptions,
    format_duration,
    format_setup,
    proof_label,
    proof_style,
    trace_headline,
    verdict_style,
)

SKIPPED = Proof("skipped")
MAX_FAILURES = 4
MAX_INFERRED_LEMMAS = 12
SMALLEST_NOTE = "; a search found no violation in smaller instances"


def proof_to_text(result: ProofResult, *, reproduce: str = "", files: Sequence[Path] = (), width: int = 80) -> str:
    page = TextPage.in_memory(width)
    write_proof(page, result, reproduce=reproduce, files=files)
    return page.text()


def write_proof(
    page: TextPage, result: ProofResult, *, reproduce: str = "", files: Sequence[Path] = (), verbose: bool = False
) -> None:
    """Write a full proof report, starting with the verdict and ending with the command that reproduces it."""
    result = with_step_labels(result, result.step_labels)
    write_proof_headline(page, result)
    free = result.scope.names if is_fully_parameterized(result) else ()
    if bounded := {name: value for name, value in result.parameters.items() if name not in free}:
        page.line(f"{format_setup(bounded, result.failing)}{SMALLEST_NOTE if result.is_smallest else ''}", indent=2)
    if verbose or not isinstance(result.verdict, Violated):
        write_limits(page, result.scope.limits, verbose=verbose, keeps_lengths=bool(free))
    else:
        write_limits(page, unstated_node_counts(result.scope.limits, result.parameters))
    if result.mistranslation is not None:
        page.line((printable(describe_mistranslation(result.mistranslation)), WARN), indent=2, hang=2)
    elif result.tried and not isinstance(result.verdict, Violated):
        if result.scope.free and not isinstance(result.verdict, Proved):
            page.line(
                (f"proved {format_scope(result.scope)}: {join_names(generalized_properties(result))}", DIM),
                indent=2,
                hang=2,
            )
        _write_parameterized_failure(page, result)
    elif isinstance(result.verdict, Proved) and not generalized_properties(result) and _has_size(result):
        page.line(printable(f"No other size was tried: {_why_not_tried(result)}"), indent=2, hang=2)
    is_repeated = _first_failed(result.gaps) == _first_failed(result.instance_gaps)
    is_diagnosed = result.diagnosis.obligations or result.missing_lemma is not None
    is_explained = is_repeated or isinstance(result.verdict, Violated) or is_diagnosed
    if _has_failed_lemma(result, result.instance_gaps) and not is_explained:
        _write_gaps(page, "first failure at this size", result.instance_gaps)
    if result.complete_search is not None and not isinstance(result.verdict, Violated):
        page.line(describe_complete_search(result.complete_search), indent=2, hang=2)
    write_assumptions(page, result, verbose=verbose)
    if result.false_elsewhere is not None:
        write_false_elsewhere(page, result.false_elsewhere, shows_trace=isinstance(result.verdict, Violated))
    _write_inferred_lemmas(page, result, verbose=verbose)
    _write_details(page, result if verbose else _without_many_inferred(result))
    if isinstance(result.why_no_lemmas, LemmasStalled) and not isinstance(result.verdict, Violated):
        page.blank()
        text = describe_failure(result.why_no_lemmas)
        page.line(f"{text[:1].upper()}{text[1:]}.")
    write_liveness(page, result.liveness)
    write_warnings(page, result.warnings)
    if files:
        page.blank()
        write_saved_files(page, files)
    if reproduce:
        page.blank()
        page.verbatim(f"reproduce: {reproduce}")


def _without_many_inferred(result: ProofResult) -> ProofResult:
    """Return the result without its inferred lemmas, if they are too many to list."""
    if len(result.found) <= MAX_INFERRED_LEMMAS:
        return result
    inferred = {lemma.name for lemma in result.found}

    def own(items: Iterable[PropertyResult]) -> Iterator[PropertyResult]:
        for item in items:
            if item.name not in inferred:
                names = tuple(name for name in (item.proof or SKIPPED).lemmas if name not in inferred)
                yield replace(item, proof=item.proof and replace(item.proof, lemmas=names))

    return replace(result, properties=PropertyResults(own(result.properties)), lemmas=tuple(own(result.lemmas)))


def _write_details(page: TextPage, result: ProofResult) -> None:
    """Write the proofs, and the most specific explanation of those that are missing."""
    is_open = isinstance(result.verdict, Inconclusive)
    if result.step_labels and result.refused and result.refused[0].hint and is_open:
        # No lemmas were inferred, so the counterexamples to induction are not informative.
        page.line(printable(result.refused[0].hint), indent=2)
        return
    missing = shown_missing_lemma(result)
    # Without lemma inference, the counterexamples to induction of a refused model are not informative.
    is_refused = result.refused and is_open and result.why_no_lemmas is None
    is_weak = result.weak_spots and all(item.trace is None for item in result.diagnosis.obligations)
    if missing is None and result.diagnosis.obligations and not is_weak:
        write_diagnosis(page, result)
    elif missing is None and not is_refused:
        write_proof_body(page, result)
    else:
        page.blank()
        _write_proof_table(page, result)
    if isinstance(result.verdict, Violated):
        return
    if result.refused and not result.step_labels:
        verb = "prevents" if len(result.refused) == 1 else "prevent"
        write_blockers(
            page, f"{pluralize(len(result.refused), 'construct')} {verb} a proof for any size:", result.refused
        )
    if result.weak_spots and not result.step_labels:
        write_blockers(page, "The proof for any size could not make full use of this code:", result.weak_spots)
    if result.fixed_constants:
        write_blockers(page, "To cover other values, turn these constants into parameters:", result.fixed_constants)
    if missing is not None:
        write_missing_lemma(page, missing, has_timed_out=isinstance(result.why_no_lemmas, LemmasTimedOut))


def shown_missing_lemma(result: ProofResult) -> MissingLemma | None:
    """Return the missing lemma, unless a lemma is false or the state has variables that Quorate has generated."""
    is_false = any(obligation.finding is Finding.FALSE for obligation in result.diagnosis.obligations)
    return None if is_false or result.step_labels else result.missing_lemma


def write_proof_headline(page: TextPage, result: ProofResult) -> None:
    style = verdict_style(result.verdict)
    page.line((f"{VERDICT_MARKS[style]} {proof_headline(result)}", style), hang=2)


def proof_headline(result: ProofResult) -> str:
    """Return a one-sentence summary of a proof's verdict, without the status symbol."""
    match result.verdict:
        case Violated(trace):
            return trace_headline(trace)
        case Inconclusive(reason):
            unproved = [printable(item.name) for item in result.properties if not isinstance(item.verdict, Proved)]
            if not unproved:
                return printable(f"Not proved: {reason}")
            ratio = f", {len(unproved)} of {len(result.properties)}" if len(unproved) < len(result.properties) else ""
            return f"Not proved{ratio}: {join_names(unproved)}"
        case Vacuous(reason, why=NeverReached() | PremiseNeverTrue()):
            names = [item.name for item in result.properties if item.verdict == result.verdict]
            return printable(f"{join_names(names)} {'is' if len(names) == 1 else 'are'} vacuous: {reason}")
        case Vacuous(reason):
            return printable(reason[:1].upper() + reason[1:])
        case Proved() | Holds() | HoldsWithinBounds():
            assumptions = format_assumptions(item.proof for item in result.properties)
            assumptions += format_atomic_steps(result.atomic_steps)
            return _proved_headline(result) + assumptions + format_skipped_count(result)


def _proved_headline(result: ProofResult) -> str:
    """State what is proved, starting with the weakest scope."""
    names = [printable(item.name) for item in result.properties]
    general = generalized_properties(result)
    subject = f"{names[0]} is" if len(names) == 1 else f"{len(names)} properties are"
    if not general:
        return f"{subject} proved {'at one size only, ' if _has_size(result) else ''}for runs of any length"
    scope = format_scope(result.scope)
    if result.only_at:
        scope = f"only with {join_names([f'{printable(name)}={value}' for name, value in result.only_at])}, {scope}"
    if is_fully_parameterized(result):
        return f"{subject} proved {scope}"
    fixed = [name for name in names if name not in general]
    verb = "is" if len(fixed) == 1 else "are"
    others = join_names(general) if len(general) < 3 else f"{len(general)} others"
    return f"{join_names(fixed)} {verb} proved at one size only, and {others} {scope}"


def _has_size(result: ProofResult) -> bool:
    """Return True if the model has a number of nodes or another integer parameter."""
    scopes = [item.proof.scope for item in result.properties if item.proof is not None]
    return any(scope.fixed or scope.fixed_nodes for scope in scopes)


def _why_not_tried(result: ProofResult) -> str:
    scopes = [item.proof.scope for item in result.properties if item.proof is not None]
    names = list(dict.fromkeys(name for scope in scopes for name, _ in scope.fixed))
    if names:
        return f"this run fixes {join_names(names)}; `-p {names[0]}=any` asks for all values"
    if result.fixed_constants:
        return "the sizes are constants (see below)"
    return "no parameter sets the number of nodes; declare `N = Param(...)` and write `Node(N)`"


def generalized_properties(result: ProofResult) -> list[str]:
    """Return the names of the properties that are proved for all values in the result's scope."""
    return [printable(item.name) for item in result.properties if item.proof is not None and item.proof.scope.free]


def is_fully_parameterized(result: ProofResult) -> bool:
    """Return True if every property is proved for all values in the result's scope."""
    return bool(result.scope.free) and not result.tried


def _write_parameterized_failure(page: TextPage, result: ProofResult) -> None:
    """Explain why a proof, or part of it, holds only for the current parameter values."""
    if result.refused and result.step_labels:
        first = result.refused[0]
        location = f"{Path(first.span.path).name}:{first.span.line}: " if first.span else ""
        page.line((printable(f"no parameterized proof: {location}{first.message}"), DIM), indent=2, hang=2)
    if result.diagnosis.obligations or result.missing_lemma is not None:
        return
    if _has_failed_lemma(result, result.gaps):
        _write_gaps(page, "first failure of the parameterized proof", result.gaps)
    elif not result.refused and result.why_no_lemmas is None:
        gap = f": {printable(result.missing[0])}" if result.missing else ""
        rest = f", and {len(result.missing) - 1} more" if len(result.missing) > 1 else ""
        page.line((f"z3 found no parameterized proof{gap}{rest}", DIM), indent=2, hang=2)


def _has_failed_lemma(result: ProofResult, gaps: Sequence[ProofGap]) -> bool:
    """Return True if a lemma failed, or a property that another proof relied on."""
    goals = {item.name for item in result.properties}
    return any(gap.property not in goals or isinstance(gap, LemmaUnproved) for gap in gaps)


def _first_failed(gaps: Sequence[ProofGap]) -> str | None:
    return gaps[0].property if gaps else None


def _write_gaps(page: TextPage, title: str, gaps: Sequence[ProofGap]) -> None:
    """Write the first failed obligation, a few more failures, and the properties that failed as a consequence."""
    causes = [printable(describe_proof_gap(gap)) for gap in gaps if not isinstance(gap, LemmaUnproved)]
    page.line((f"{title}:", WARN), f" {causes[0]}", indent=2, hang=2)
    for cause in causes[1:MAX_FAILURES]:
        page.line((f"also failed: {cause}", DIM), indent=2, hang=2)
    if len(causes) > MAX_FAILURES:
        page.line((f"and {len(causes) - MAX_FAILURES} more, which `--format json` lists", DIM), indent=2)
    if dependents := [printable(gap.property) for gap in gaps if isinstance(gap, LemmaUnproved)]:
        if len(dependents) > MAX_FAILURES + 1:
            dependents[MAX_FAILURES:] = [f"{len(dependents) - MAX_FAILURES} more"]
        page.line((f"unproved as a consequence: {join_names(dependents)}", DIM), indent=2, hang=2)


def _write_inferred_lemmas(page: TextPage, result: ProofResult, *, verbose: bool) -> None:
    """Write the inferred lemmas that the proof uses, and the reason if inference failed."""
    if result.found and result.step_labels:
        # These lemmas mention generated variables, which would mean nothing to the reader.
        page.blank()
        lemmas = pluralize(len(result.found), "inferred lemma")
        page.line(f"The proof uses {lemmas} about the database and its open transactions.", indent=2)
    elif len(result.found) > MAX_INFERRED_LEMMAS and not verbose:
        page.blank()
        page.line(f"The proof uses {len(result.found)} inferred lemmas. `-v` lists them.", indent=2)
    elif result.found:
        page.blank()
        page.line(f"The proof uses {pluralize(len(result.found), 'inferred lemma')}:", indent=2)
        for lemma in result.found:
            page.blank()
            if lemma.sentence:
                page.line(printable(lemma.sentence), indent=2, hang=2)
            page.line((printable(lemma.condition), BOLD), indent=6 if lemma.sentence else 2, hang=2)
        if not is_fully_parameterized(result) and _has_size(result):
            page.blank()
            page.line("`--save FILE` writes them as Python.", indent=2)
    # An unblocked CTI is not reported here; `_write_unproved` shows it with its trace.
    is_explained = result.refused or result.weak_spots or shown_missing_lemma(result) is not None
    if isinstance(result.why_no_lemmas, OnlyInstanceProved | LemmasTimedOut | LemmasUnconfirmed) and not is_explained:
        page.blank()
        text = printable(describe_failure(result.why_no_lemmas))
        # Do not capitalize a message that starts with a property name.
        page.line(
            f"{text if isinstance(result.why_no_lemmas, OnlyInstanceProved) else text[:1].upper() + text[1:]}.",
            indent=2,
        )
        page.line(_inference_hint(result.why_no_lemmas), indent=2)


def _inference_hint(failure: OnlyInstanceProved | LemmasTimedOut | LemmasUnconfirmed) -> str:
    """Suggest a next step after lemma inference has failed."""
    if isinstance(failure, OnlyInstanceProved):
        return (
            "No sampled size has a counterexample to induction. A lemma may hold only at these sizes: check a larger "
            "one, or add a lemma that holds at every size."
        )
    return "Raise `--max-time` to search for more lemmas, or add the main lemma of your argument to `lemmas`."


def write_proof_body(page: TextPage, result: ProofResult) -> None:
    """Write the table of proofs, followed by the details of each unproved property."""
    items = [*result.properties, *result.lemmas]
    if isinstance(result.verdict, Violated) and any(item.kind == "fault" for item in items):
        page.blank()
        write_trace(page, result.verdict.trace)
        return
    if items:
        page.blank()
        _write_proof_table(page, result)
    unproved = [item for item in items if not _has_proof(item)]
    if not isinstance(result.verdict, Violated):
        # A failed lemma comes before the properties that relied on it.
        order = {gap.property: position for position, gap in enumerate(result.instance_gaps)}
        unproved.sort(key=lambda item: order.get(item.name, len(order)))
    for item in unproved:
        if not _is_undecided(item):
            page.blank()
            _write_unproved(page, item)
    unknown = [item for item in unproved if _is_undecided(item)]
    if unknown:
        page.blank()
        page.line(("not proved", WARN), f": {_format_by_status(unknown)}")


def _write_proof_table(page: TextPage, result: ProofResult) -> None:
    """Write one row per property and lemma. Dependencies are shown as row numbers because names are long."""
    numbers = {item.name: number for number, item in enumerate((*result.properties, *result.lemmas), start=1)}
    rows: list[list[Segment]] = []
    not_general = {gap.property for gap in result.gaps}
    if result.scope.free:
        not_general.update(outcome.name for outcome in result.liveness if not outcome.proof.scope.free)
    for item in (*result.properties, *result.lemmas):
        proof = item.proof or SKIPPED
        if result.lemmas and item is result.lemmas[0]:
            rows.append([("    lemma", DIM), "", "", ""])
        name = f"{numbers[item.name]:>2}  {printable(item.name)}"
        status = (proof_label(proof), proof_style(proof))
        if item.name in not_general and _has_proof(item):
            status = ("this size only", WARN)
        if result.omits_losses and item in result.lemmas and proof.status == "inductive":
            status = (f"{status[0]} without losses", status[1])
        rows.append([name, status, format_duration(proof.seconds), _format_dependencies(proof, numbers)])
    page.table(["    property", "proof", "time", "depends on"], rows, indent=1, align="llr")


def _format_dependencies(proof: Proof, numbers: Mapping[str, int]) -> str:
    """Format the lemmas that a proof uses as table row numbers (`1, 4-7`), or by name if they have no row."""
    rows = sorted(numbers[name] for name in proof.lemmas if name in numbers)
    runs: list[list[int]] = []
    for number in rows:
        if runs and number == runs[-1][-1] + 1:
            runs[-1].append(number)
        else:
            runs.append([number])
    texts = [f"{run[0]}-{run[-1]}" if len(run) > 2 else ", ".join(map(str, run)) for run in runs]
    return ", ".join([*texts, *(printable(name) for name in proof.lemmas if name not in numbers)])


def _format_by_status(items: Sequence[PropertyResult]) -> str:
    """Group unproved properties by status, as in `a, b (not inductive); c (unknown: no time was left)`."""
    groups: dict[str, list[str]] = {}
    for item in items:
        proof = item.proof or SKIPPED
        status = "violated" if isinstance(item.verdict, Violated) else proof_label(proof)
        reason = f": {printable(proof.reason)}" if proof.status == "unknown" and proof.reason else ""
        groups.setdefault(f"{status}{reason}", []).append(printable(item.name))
    return "; ".join(f"{', '.join(names)} ({status})" for status, names in groups.items())


def _has_proof(item: PropertyResult) -> bool:
    """Return True if a property is proved, at least for the current parameter values."""
    return isinstance(item.verdict, Proved) or (item.proof or SKIPPED).status in ("inductive", "trivial")


def _is_undecided(item: PropertyResult) -> bool:
    """Return True if a property's proof was skipped, or if its result is unknown for every action."""
    proof = item.proof or SKIPPED
    return proof.status in ("unknown", "skipped") and all(action.status == "unknown" for action in proof.actions)


def _write_unproved(page: TextPage, item: PropertyResult) -> None:
    """Write why a property is unproved: the result for each action, and the counterexample or CTI."""
    proof = item.proof or SKIPPED
    doc = doc_first_line(item)
    style = BAD if isinstance(item.verdict, Violated) else WARN
    page.line((f"{printable(item.name)} is {_status_label(item, proof)}", style), f": {doc}" if doc else "")
    if proof.actions:
        _write_action_results(page, proof.actions)
    elif proof.reason:
        page.line(printable(proof.reason), indent=2)
    if isinstance(item.verdict, Violated):
        page.blank()
        write_trace(page, item.verdict.trace)
    elif proof.cti is not None:
        page.blank()
        page.line(_cti_introduction(proof.cti), indent=2, hang=0)
        page.blank()
        write_trace(page, proof.cti.trace)
        if proof.cti.reachable is not False or proof.cti.contradicts:
            page.blank()
            page.line((printable(proof.cti.finding), BOLD), indent=2, hang=0)


def _cti_introduction(cti: Induction) -> str:
    """Return the sentence that introduces a counterexample to induction; its wording depends on reachability."""
    advice = "add an invariant that excludes it to `lemmas`:"
    if cti.reachable is None:
        return f"Counterexample to induction. If its first state is unreachable, {advice}"
    if cti.reachable or cti.contradicts:
        return "Counterexample to induction:"
    return f"Counterexample to induction. Its first state is unreachable, so {advice}"


def _status_label(item: PropertyResult, proof: Proof) -> str:
    label = "violated" if isinstance(item.verdict, Violated) else proof_label(proof)
    return "not proved" if label == "unknown" else label


def _write_action_results(page: TextPage, actions: Sequence[Preservation]) -> None:
    """Write the actions grouped by result: violating, unknown (with the reason), then preserving."""
    groups: dict[tuple[str, str], list[str]] = {}
    shown: set[str] = set()
    for status in ("broken", "unknown", "preserved"):
        for result in actions:
            # Actions that receive or drop messages of different types share one name.
            if result.status == status and result.action not in shown:
                shown.add(result.action)
                groups.setdefault((status, result.reason), []).append(result.action)
    rows: list[list[Segment]] = []
    for (status, reason), names in groups.items():
        note = f" ({printable(reason)})" if reason else ""
        style = {"broken": BAD, "unknown": WARN}.get(status, DIM)
        rows.append([(status, style), ", ".join(printable(name) for name in names) + note])
    page.table(["", "by the actions"], rows, indent=2)
