"""The sentences of the reports: numbers with units, and what a verdict or a trace says."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import assert_never

from quorate.data.errors import listed
from quorate.data.results import CheckResult, Symmetry, Walks
from quorate.data.trace import VIOLATED, Data, Fault, Trace
from quorate.data.verdict import (
    Cut,
    FairAction,
    Holds,
    HoldsWithinBounds,
    Inconclusive,
    Proof,
    Proved,
    Vacuous,
    Verdict,
    Violated,
)
from quorate_reports.text.console import BAD, GOOD, QUIET, WARN
from quorate_reports.text.values import printable, show_call, show_parameters

GOOD_KINDS = ("reachable", "run")
"""The kinds of traces that show nothing bad: a witness, and a run of which nothing is said."""


def count(number: int, what: str, several: str | None = None) -> str:
    """A number with its noun: `1 state`, `1,146 states`; `several` is a plural that is no mere `s`."""
    return f"{number:,} {what}" if number == 1 else f"{number:,} {several or what + 's'}"


def memory(number: int) -> str:
    """Bytes in the unit that suits: `512 kB`, `1.4 GB` (powers of 1000)."""
    for size, unit in ((10**9, "GB"), (10**6, "MB"), (10**3, "kB")):
        if number >= size:
            return f"{number / size:.3g} {unit}" if number < 1000 * size else f"{number / size:,.0f} {unit}"
    return f"{number} B"


def duration(seconds: float) -> str:
    """Seconds for a reader: `<1 ms`, `12 ms`, `3.41 s`, `75 s`, `12 min 5 s`."""
    if seconds >= 120:
        return f"{int(seconds) // 60:,} min {int(seconds) % 60} s"
    if seconds < 1:
        return f"{seconds * 1000:.0f} ms" if seconds >= 0.001 else "<1 ms"
    return f"{seconds:.2f} s" if seconds < 10 else f"{seconds:.0f} s"


def walked(walks: Walks) -> str:
    """How many random walks there were: `12,288 walks of up to 40 steps`."""
    return f"{count(walks.count, 'walk')} of up to {count(walks.longest, 'step')}"


def rate(number: float) -> str:
    """A rate without its unit: `850`, `12.3 k`, `7.1 M`, `1.3 T`."""
    for size, unit in ((10**12, " T"), (10**9, " G"), (10**6, " M"), (10**3, " k")):
        if number >= size:
            return f"{number / size:.1f}{unit}"
    return f"{number:.0f}"


def style_of(verdict: Verdict) -> str:
    """The colour of a verdict."""
    match verdict:
        case Holds() | HoldsWithinBounds() | Proved():
            return GOOD
        case Violated():
            return BAD
        case Vacuous() | Inconclusive():
            return WARN
        case _:
            assert_never(verdict)


MARKS = {GOOD: "✓", BAD: "✗", WARN: "?"}
"""The mark before a verdict of each colour."""

TONES = {GOOD: "good", BAD: "bad", WARN: "warn", QUIET: "quiet"}
"""The class on a page for a browser that each of these colours is."""


def proof_word(proof: Proof) -> str:
    """How far a proof came, in a word or two: `proved`, `2-inductive`, `not proved`."""
    if proof.status == "inductive":
        return f"{proof.k}-inductive" if proof.k > 1 else "proved"
    return "not proved" if proof.status == "not inductive" else proof.status


def assuming(proofs: Iterable[Proof | None], *, briefly: bool = False) -> str:
    """Return the words to append to "proved": ` within the bounds, assuming no step fails`."""
    known = [proof for proof in proofs if proof is not None]
    kinds = {kind for proof in known for kind in proof.possible_failures}
    bounds = (", in bounds" if briefly else " within the bounds") if any(proof.bounds for proof in known) else ""
    if kinds == {"capacity"}:
        return bounds + (", in capacity" if briefly else ", assuming no capacity is exceeded")
    return bounds + (f", {'if' if briefly else 'assuming'} no step fails" if kinds else "")


def z3_word(proof: Proof) -> str:
    """Return z3's result for a property in a few words, with the assumptions of a proof."""
    return _z3_status(proof) + assuming([proof], briefly=True)


def _z3_status(proof: Proof) -> str:
    match proof.status:
        case "inductive" | "trivial" if proof.for_any:
            return "for any number"
        case "inductive" if proof.lemmas:
            return f"{proof_word(proof)}, {count(len(proof.lemmas), 'lemma')}"
        case "trivial":
            return "trivially true"
        case "not inductive":
            beyond = proof.cti is not None and proof.cti.reachable
            return "fails beyond the bounds" if beyond else "needs a lemma"
        case _:
            return proof_word(proof)


def proof_style(proof: Proof) -> str:
    """The colour of a proof."""
    return {"inductive": GOOD, "violated": BAD, "skipped": QUIET}.get(proof.status, WARN)


def worth(result: CheckResult) -> str:
    """What the verdict of a check is worth, as one line without the verdict's name."""
    distinct = count(result.states.distinct, "distinct state")
    match result.verdict:
        case Holds():
            return f"{distinct}, all that are reachable; no bound was hit"
        case HoldsWithinBounds(cuts):
            cut = sum(item.count for item in cuts)
            lead, were = ("leads", "was") if cut == 1 else ("lead", "were")
            return f"no violation in {distinct}; {count(cut, 'step')} {lead} outside the bounds and {were} not explored"
        case Proved(lemmas):
            beside = f", with the lemmas {', '.join(lemmas)}" if lemmas else ""
            return f"inductive, so true at every depth{beside}"
        case Violated(trace):
            return f"{failing(trace)} ({_length(trace)})"
        case Vacuous(reason, is_nothing):
            names = [item.name for item in result.properties if item.verdict == result.verdict]
            # where nothing at all was checked, that is so of all of them
            return printable(f"{', '.join(names)}: {reason}" if names and not is_nothing else reason)
        case Inconclusive(reason):
            where = "" if result.walks else f" in {distinct} so far"
            return f"{printable(reason)}; no violation{where}"
        case _:
            assert_never(result.verdict)


def _length(trace: Trace) -> str:
    """How long a trace is, in words."""
    if trace.loop is None:
        return f"a shortest trace: {count(len(trace.steps), 'state')}"
    if trace.returns():
        return f"a lasso: {count(trace.loop, 'step')} to a loop of {len(trace.steps) - 1 - trace.loop}"
    return f"a run that stops after {count(trace.loop, 'step')}" if trace.loop else "a run that stops at once"


def if_fair(fairness: Sequence[FairAction]) -> str:
    """What a verdict on runs rests on: `if play is weakly fair for each i`."""
    alike: dict[tuple[str, tuple[str, ...]], list[str]] = {}
    for one in fairness:
        alike.setdefault((one.strength, one.per), []).append(printable(one.action))
    parts = [
        f"{listed(names)} {'is' if len(names) == 1 else 'are'} {strength}ly fair"
        + (f" for each {listed([printable(name) for name in per])}" if per else "")
        for (strength, per), names in alike.items()
    ]
    return f"if {', and '.join(parts)}" if parts else ""


def claim(trace: Trace) -> str:
    """What a trace shows, as a sentence: `charged_once fails after 5 steps`. Steps count from 1."""
    steps = len(trace.steps) - 1
    after = f"after {count(steps, 'step')}" if steps else "at the start"
    name = printable(trace.property or trace.kind)
    if trace.fault is not None:
        if trace.property is not None:
            return f"{name} cannot be evaluated {after}"
        if trace.fault.kind == "forbidden":
            return f"{printable(trace.fault.action)} is forbidden at step {steps + 1}"
        what = "an assertion in " if trace.fault.kind == "assert" else ""
        return f"{what}{printable(trace.fault.action)} fails at step {steps + 1}"
    if trace.loop is not None:
        missed = {
            "always_eventually": "may stop coming true",
            "eventually_always": "may never stay true",
            "leads_to": "may never be kept",
            "temporal": "can be false",
            "refines": "may never be kept",
        }.get(trace.kind, "may never come true")
        if trace.kind == "run":
            return "a run that goes on for ever" if trace.returns() else f"a run that ends {after}"
        if trace.returns():
            return f"{name} {missed}: these steps can repeat for ever"
        what = "nothing can happen" if trace.is_stuck else "nothing more has to happen"
        return f"{name} {missed}: {after} {what}"
    match trace.kind:
        case "deadlock":
            return f"nothing can happen any more {after}"
        case "reachable":
            return f"{name} is reached {after}"
        case "recoverable":
            return f"{name} is out of reach for ever {after}"
        case "induction":
            return f"a step breaks {name}, from a state that may not be reachable"
        case "difference":
            return f"{name} does not do this"
        case "run":
            return f"a run of {count(steps, 'step')}"
        case _:
            return f"{name} fails {after}"


def setting(parameters: Mapping[str, Data], failing: str | None = None) -> str:
    """The parameters of a check as a line: `with servers=3 and one crash of a Server`."""
    crashes = parameters.get("crashes") if failing else None
    if crashes is None:
        return f"with {show_parameters(parameters)}"
    others = {name: value for name, value in parameters.items() if name != "crashes"}
    times = {0: "no crash", 1: "one crash"}.get(crashes, f"{crashes} crashes")
    who = f"{times} of {'an' if failing and failing[0] in 'AEIOU' else 'a'} {printable(failing or '')}"
    return f"with {show_parameters(others)} and {who}" if others else f"with {who}"


def subject(trace: Trace) -> str:
    """What a trace is of, for a title: the model, called with its parameters."""
    parameters = show_parameters(trace.parameters)
    return f"{printable(trace.model)}({parameters})" if parameters else printable(trace.model)


def failing(trace: Trace) -> str:
    """What a trace shows, as a phrase: `agreement`, `deadlock`, `vote fails (range)`."""
    if trace.fault is not None:
        return fault_name(trace.fault)
    if trace.kind == "deadlock":
        return "deadlock"
    if trace.kind == "run" and trace.property is None:
        return "a run"
    if trace.kind == "induction":
        return f"a counterexample to induction of {printable(trace.property or trace.kind)}"
    if trace.kind == "difference":
        return f"what {printable(trace.property or trace.kind)} does not do"
    return printable(trace.property or trace.kind)


def fault_name(fault: Fault) -> str:
    """The failure of a step, as a phrase."""
    action = printable(fault.action)
    if fault.kind == "forbidden":
        return f"{action} is forbidden"
    return f"an assertion in {action} fails" if fault.kind == "assert" else f"{action} fails ({printable(fault.kind)})"


def beginning(trace: Trace) -> str:
    """What the first state of a trace is."""
    if trace.kind == "induction":
        return "a state that the hypotheses allow; it need not be reachable"
    action = trace.steps[0].action
    return f"initial state, by {show_call(action, trace.steps[0].arguments)}" if action else "initial state"


def ending(trace: Trace) -> str:
    """The sentence under the last state of a trace."""
    last = len(trace.steps)
    if trace.fault is not None:
        return f"{fault_name(trace.fault)}: {printable(trace.fault.message)}"
    if trace.kind == "deadlock":
        return f"state {last} is a deadlock: no step is possible"
    name = printable(trace.property or trace.kind)
    if trace.kind == "run":
        if trace.loop is not None and trace.returns():
            return f"back to state {trace.loop + 1}, and so on for ever"
        return f"the run ends in state {last}"
    if trace.kind == "reachable":
        return f"state {last} is what {name} asks for"
    if trace.kind == "step_invariant":
        return f"the step to state {last} violates {name}"
    if trace.kind == "induction":
        return f"the step to state {last} breaks {name}"
    if trace.kind == "difference":
        return f"no initial state of {name}" if last == 1 else f"{name} does not take the step to state {last}"
    if trace.loop is not None:
        if trace.returns():
            return f"back to state {trace.loop + 1}, and so on for ever: {name} is violated"
        return f"the run may stop in state {last}: {name} is violated"
    if trace.kind == "recoverable":
        return f"from state {last} on, {name} is out of reach"
    return f"state {last} violates {name}"


def cut_place(cut: Cut) -> str:
    """Where the condition of a bound stands: `raft.py:41`."""
    return "" if cut.span is None else f"{cut.span.path.rpartition('/')[2]}:{cut.span.line}"


def symmetry_reduction(symmetry: Symmetry) -> str:
    """Return how many representatives symmetry reduction stored, or why it was not used."""
    if not symmetry.nodes:
        return f"not used: {printable(symmetry.reason or '')}"
    nodes = listed([printable(node) for node in symmetry.nodes])
    return f"{count(symmetry.kept, 'state')} stored, up to permutations of {nodes}"


def has_false_condition(trace: Trace) -> bool:
    """Return True if the first of a trace's reasons is a false condition, which reports label with `false:`.

    Otherwise it is a true statement: a heading, or the step that a refined model does not have.
    """
    if not trace.reasons or trace.fault is not None or trace.kind in (*GOOD_KINDS, "refines"):
        return False
    return not trace.reasons[0].startswith(f"{VIOLATED} ")
