"""The report of a failed proof by its causes: each lemma that fails, after which actions, and why."""

from collections.abc import Iterator
from pathlib import Path
from typing import assert_never

from quorate.data.errors import join_names
from quorate.data.nouns import pluralize
from quorate.data.obligations import CompleteSearch, FailedObligation, Finding
from quorate.data.proof_results import ProofResult
from quorate.data.verdict import Proved
from quorate.host.files import relative_path
from quorate_reports.text.console import BOLD, DIM, WARN, TextPage
from quorate_reports.text.trace import write_trace
from quorate_reports.text.values import format_parameters, printable


def write_diagnosis(page: TextPage, result: ProofResult) -> None:
    """Write the failed obligations, and the trace of the first that has one. The others' traces are only saved."""
    obligations = result.diagnosis.obligations
    if instance_only := _proved_for_instance(result):
        page.line((f"proved at this size only: {join_names(instance_only)}", DIM), indent=2, hang=2)
    page.blank()
    page.line("With every lemma assumed, the proof fails here:")
    for obligation in obligations:
        page.blank()
        page.line((obligation_headline(obligation), WARN), indent=2, hang=2)
        for line in explain_obligation(obligation, result):
            page.line(line, indent=4, hang=0)
    if not result.diagnosis.is_complete:
        page.blank()
        page.line("Time ran out, so other obligations may fail too.", indent=2)
    if advice := guard_advice(result):
        page.blank()
        page.line(advice[0])
        page.verbatim("\n".join(advice[1:]), indent=2)
    traced = next((obligation for obligation in obligations if obligation.trace is not None), None)
    if traced is not None and traced.trace is not None:
        kind = "Counterexample" if traced.finding is Finding.FALSE else "Counterexample to induction"
        page.blank()
        page.line((f"{kind} for {printable(traced.property)}:", BOLD))
        page.blank()
        write_trace(page, traced.trace)
    if all(item.name != obligations[0].property for item in result.properties):
        page.blank()
        page.line(f"To rerun one lemma, add `--only {printable(obligations[0].property)}`.")


def guard_advice(result: ProofResult) -> list[str]:
    """Return a heading and the edited lines with which the proof passes, or nothing."""
    edits = result.diagnosis.guards
    lines = [printable(f"{relative_path(edit.path)}:{edit.line}: {edit.text.strip()}") for edit in edits]
    return ["The proof passes if you guard the false lemmas. Replace these lines:", *lines] if lines else []


def obligation_headline(obligation: FailedObligation) -> str:
    """Name a failed obligation and its finding: `votes_are_kept after restart: false in a reachable state`."""
    actions = [printable(action) for action in obligation.actions]
    where = f"after {join_names(actions)}" if actions else "initially"
    match obligation.finding:
        case Finding.FALSE:
            finding = "false in a reachable state"
        case Finding.NOT_INDUCTIVE:
            finding = "not inductive"
        case Finding.NO_SMALL_COUNTEREXAMPLE:
            finding = "no small counterexample"
        case _:
            assert_never(obligation.finding)
    return f"{printable(obligation.property)} {where}: {finding}"


def explain_obligation(obligation: FailedObligation, result: ProofResult) -> Iterator[str]:
    """Yield what the lemma claims, what its failure means, and the line to change if there is one."""
    if claim := obligation.doc.strip().partition("\n")[0]:
        yield printable(f'"{claim}"')
    raised = {
        name: value for name, value in (obligation.parameters or {}).items() if result.parameters.get(name) != value
    }
    size = f" with {format_parameters(raised)}" if raised else ""
    is_goal = any(item.name == obligation.property for item in result.properties)
    match obligation.finding:
        case Finding.FALSE:
            assert obligation.trace is not None
            yield f"An execution of {pluralize(len(obligation.trace.steps) - 1, 'step')} violates it{size}."
            if obligation.bypass is None and not is_goal and not result.diagnosis.guards:
                yield "Either the protocol has a bug, or the lemma claims more than safety needs."
        case Finding.NOT_INDUCTIVE:
            yield (
                f"A step breaks it{size}, from a state that may be unreachable. "
                "Either the protocol has a bug, or a lemma that excludes this state is missing."
            )
        case Finding.NO_SMALL_COUNTEREXAMPLE:
            yield "z3 found neither a proof nor a counterexample in small instances. The prover may be at its limit."
            if _breaks_several_lemmas(obligation, result):
                yield "If an edit fused two steps, put checkpoint(fact) between them, with the second step's guard."
        case _:
            assert_never(obligation.finding)
    if (bypass := obligation.bypass) is not None:
        place = f"{Path(bypass.span.path).name}:{bypass.span.line}"
        yield printable(
            f"{place} writes {bypass.variable} without {bypass.hook}(), which updates the history variable "
            f"{bypass.history}. Call {bypass.hook}() there, or update {bypass.history} too."
        )


def _breaks_several_lemmas(obligation: FailedObligation, result: ProofResult) -> bool:
    """Return True if z3 gives up on a lemma and on something else after one action, as it does after a fused step."""
    goals = {item.name for item in result.properties}
    stuck = [other for other in result.diagnosis.obligations if other.finding is Finding.NO_SMALL_COUNTEREXAMPLE]
    alike = [other.property for other in stuck if set(other.actions) & set(obligation.actions)]
    return len(alike) > 1 and not goals.issuperset(alike)


def describe_complete_search(search: CompleteSearch) -> str:
    names = join_names([printable(name) for name in search.properties])
    verb = "holds" if len(search.properties) == 1 else "hold"
    bounds = ", within the model's bounds" if search.is_bounded else ""
    return f"A complete search shows that {names} {verb} at this size{bounds}."


def _proved_for_instance(result: ProofResult) -> list[str]:
    proved = (item for item in result.properties if isinstance(item.verdict, Proved))
    return [printable(item.name) for item in proved if item.proof is None or not item.proof.scope.free]
