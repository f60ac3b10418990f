"""The parts of a proof report that tell the user what to do next: rewrites, assumptions and the missing lemma."""

from collections.abc import Sequence
from pathlib import Path

from quorate.data.errors import Diagnostic
from quorate.data.next_steps import ASSUMPTION_NAME, FalseElsewhere, MissingLemma
from quorate.data.nouns import pluralize
from quorate_reports.text.console import BOLD, DIM, WARN, TextPage
from quorate_reports.text.nearest_state import describe_difference, unreachable_parts
from quorate_reports.text.trace import write_trace
from quorate_reports.text.values import format_parameters, printable

MAX_DIFFERENCES = 4


def write_blockers(page: TextPage, title: str, blockers: Sequence[Diagnostic]) -> None:
    """Write each unsupported construct with its source line and its rewrite."""
    page.blank()
    page.line(title)
    for blocker in blockers:
        page.blank()
        place = "" if blocker.span is None else f"{Path(blocker.span.path).name}:{blocker.span.line}: "
        page.line((printable(place + blocker.message), WARN), indent=2, hang=2)
        for line in () if blocker.span is None else blocker.span.excerpt():
            page.verbatim(line, indent=4)
        advice, _, example = (blocker.hint or "").partition("\n")
        if advice:
            page.line(f"help: {printable(advice)}", indent=4, hang=2)
        for line in example.splitlines():
            page.verbatim(line, indent=4)


def write_false_elsewhere(page: TextPage, finding: FalseElsewhere, *, shows_trace: bool) -> None:
    """Write the parameter values at which a property is false, and the assumption that excludes them."""
    name = printable(finding.property)
    page.blank()
    if shows_trace:
        page.line(f"A search finds no violation of {name} at the model's own values.", indent=2)
    else:
        steps = pluralize(len(finding.trace.steps) - 1, "step")
        violation = f"{name} is false with {format_parameters(finding.values)}"
        page.line((violation, WARN), f": an execution of {steps} violates it.", indent=2, hang=0)
    if finding.assumption is not None:
        page.line("If such values are not meant to be used, add this line to the model:", indent=2, hang=0)
        page.verbatim(f"{ASSUMPTION_NAME} = {finding.assumption}", indent=6, style=BOLD)
        page.line("With this line, the proof succeeds for all values that satisfy it.", indent=2, hang=0)


def write_missing_lemma(page: TextPage, missing: MissingLemma, *, has_timed_out: bool) -> None:
    """Write the counterexample to induction as its difference from a reachable state, and how to exclude it."""
    page.blank()
    page.line((missing_lemma_headline(missing), WARN), hang=2)
    size = f" with {format_parameters(missing.trace.parameters)}" if missing.trace.parameters else ""
    reach = "The state below is unreachable" if missing.is_unreachable else "A partial search missed the state below"
    page.line(f"{reach}{size}. Its other values match a reachable state.", indent=2, hang=0)
    page.blank()
    write_trace(page, missing.trace)
    page.blank()
    page.line("Complete this lemma so that it excludes the state, and add it to `lemmas`:")
    page.blank()
    _write_source(page, missing.skeleton)
    if missing.candidate is not None:
        page.blank()
        page.line("This candidate excludes the state and holds in all sampled states, but needs further lemmas:")
        page.blank()
        _write_source(page, missing.candidate.source)
    if missing.queue is not None:
        page.blank()
        page.line(
            f"The lemma may concern the order of the messages in {printable(missing.queue)}, which inference does not "
            f"try. `combinations(m.{printable(missing.queue)}.of(TYPE), 2)`, from itertools, yields the pairs of one "
            "message type in order. Such a lemma is proved at one size only. For any size, store the queues in a "
            "`Map(Receiver, Seq(...))` instead, with `append` and `pop(0)`, and index them in the lemma."
        )
    if has_timed_out and missing.candidate is not None:
        page.blank()
        page.line(("Lemma inference used up its budget. A longer `--max-time` may find those lemmas.", DIM))


def missing_lemma_headline(missing: MissingLemma) -> str:
    """Return a sentence such as "show breaks never_goes_back if sent[s2] is 3, not 2"."""
    differences = [describe_difference(change) for change in unreachable_parts(missing.trace)]
    if len(differences) > MAX_DIFFERENCES:
        differences[MAX_DIFFERENCES - 1 :] = [f"{len(differences) - MAX_DIFFERENCES + 1} more values differ"]
    condition = ", and ".join(differences)
    return printable(f"`{missing.action}` breaks `{missing.property}` if {condition}")


def _write_source(page: TextPage, source: str) -> None:
    for line in source.splitlines():
        page.verbatim(line, indent=4)
