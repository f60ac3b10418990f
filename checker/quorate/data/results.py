"""What a check and a proof found: verdicts, and all that was counted on the way."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Self, SupportsIndex, overload

from quorate.data.errors import Diagnostic, Exit, Span, listed
from quorate.data.reasons import coverage_warnings, parameterized, symmetry, trace_notes
from quorate.data.reasons.coverage_warnings import Suspicion
from quorate.data.reasons.parameterized import Gap, WhyNoLemmas
from quorate.data.reasons.symmetry import WhyEveryState
from quorate.data.reasons.trace_notes import TrueInTime
from quorate.data.renderer_hook import Shown
from quorate.data.trace import Data, Trace
from quorate.data.verdict import Cut, FairAction, HoldsWithinBounds, Inconclusive, Proof, Verdict, Violated, exit_code


@dataclass(frozen=True)
class CannotFail:
    """The mark of a vacuous invariant: every type-correct state satisfies it at the checked parameter values.

    `unless` has parameters, each with its value raised by one, at which some type-correct state violates it.
    """

    unless: tuple[tuple[str, int], ...] = ()


@dataclass(frozen=True)
class PropertyResult:
    """The verdict on one property. `kind` is "invariant", "step_invariant", "reachable", a temporal kind, "deadlock"
    or "fault".

    `in_time` is there for a property of runs that holds though the search did not see everything. `witness` is a
    shortest trace to a state a `@reachable` property asks for. `proof` is what z3 said of it beside.
    `fairness` is what a temporal property that holds rests on. `cannot_fail` is set for an invariant that z3 showed to
    be vacuous; None means that it can fail, or that this was not decided.
    """

    name: str
    kind: str
    verdict: Verdict
    doc: str = ""
    in_time: TrueInTime | None = None
    witness: Trace | None = None
    proof: Proof | None = None
    fairness: tuple[FairAction, ...] = ()
    cannot_fail: CannotFail | None = None

    @property
    def explanation(self) -> str | None:
        """Why it is violated, or holds though the search did not see everything, for a reader."""
        if isinstance(self.verdict, Violated):
            return "\n".join(self.verdict.trace.reasons) or None
        return None if self.in_time is None else trace_notes.in_words(self.in_time)


class PropertyResults(tuple[PropertyResult, ...]):
    """The results of several properties, in order. Each can be had by its name, too: `results["charged_once"]`."""

    __slots__ = ()

    @overload
    def __getitem__(self, key: SupportsIndex | str) -> PropertyResult: ...

    @overload
    def __getitem__(self, key: slice) -> tuple[PropertyResult, ...]: ...

    def __getitem__(self, key: SupportsIndex | str | slice) -> PropertyResult | tuple[PropertyResult, ...]:
        if not isinstance(key, str):
            return super().__getitem__(key)
        for item in self:
            if item.name == key:
                return item
        raise KeyError(f"{key}: checked was {listed([item.name for item in self]) or 'nothing'}")


@dataclass(frozen=True)
class States:
    """Counts in TLC's words. `generated` counts every successor and the initial states; `distinct` the different
    states kept; `left_on_queue` those not expanded; `depth` the states on the longest shortest path; `terminal` the
    expanded states without any step; `cut` the steps and states that bounds dropped."""

    generated: int
    distinct: int
    left_on_queue: int
    depth: int
    terminal: int
    cut: int


@dataclass(frozen=True)
class Seconds:
    """Wall-clock seconds. `liveness` is the time that temporal properties took after the search."""

    total: float
    load: float
    compile: float
    explore: float
    liveness: float = 0.0


@dataclass(frozen=True)
class ActionCoverage:
    """How often an action could happen: states it is `enabled` in, and steps it `generated`.

    One that `is_off` cannot happen at these parameters, and that is meant.
    """

    name: str
    enabled: int
    generated: int
    is_off: bool = False


@dataclass(frozen=True)
class Covered:
    """A condition in the model's text, and whether the search ever met it true and ever false.

    `kind` is "require", "within", "branch" (an `if`) or "quantifier" (of a property; then `was_true` says that it ever
    ranged over something, `was_false` that it was evaluated). Both are false for one that was never evaluated.
    """

    kind: str
    condition: str
    span: Span
    was_true: bool
    was_false: bool

    @property
    def suspicion(self) -> str | None:
        """What is strange about it, in words, or None."""
        return coverage_warnings.met(self.kind, was_true=self.was_true, was_false=self.was_false)


@dataclass(frozen=True)
class Growth:
    """How many different values a variable takes in a sample of some levels: `depths` are the levels, from 1,
    `values` the different values there, `states` the states looked at."""

    variable: str
    depths: tuple[int, ...]
    values: tuple[int, ...]
    states: tuple[int, ...]


@dataclass(frozen=True)
class Progress:
    """A snapshot of a running search. `rate` is distinct states a second since the start; `widest` names the variable
    that takes most values, and `busiest` the action that took most steps, once the search runs long. A search in a
    folder takes `disk_bytes` there, and `disk_free` are left. While initial states are made, `choices` says how many
    ways there are to make one, and `generated` how many were tried."""

    depth: int
    generated: int
    distinct: int
    left_on_queue: int
    seconds: float
    rate: float
    memory_bytes: int
    widest: str | None = None
    busiest: str | None = None
    disk_bytes: int | None = None
    disk_free: int | None = None
    choices: int | None = None


@dataclass(frozen=True)
class Walks:
    """Random walks in place of a search: how many (`count`), the steps of the `longest` and of all together (`steps`).
    With the same `seed` they can be taken again."""

    seed: int
    count: int
    longest: int
    steps: int
    seconds: float


@dataclass(frozen=True)
class Symmetry:
    """Whether a search kept one state for all that differ only in which node is which.

    `nodes` names the types of the nodes that were interchangeable in it; then `kept` states stood for all. Otherwise
    `reason` says why the search looked at every state.
    """

    nodes: tuple[str, ...]
    kept: int
    why_not: WhyEveryState | None = None

    @property
    def reason(self) -> str | None:
        """Why the search looked at every state, for a reader; None if it did not."""
        return None if self.why_not is None else symmetry.in_words(self.why_not)


@dataclass(frozen=True)
class Audit:
    """A second opinion on a search, which agreed: how many `states` were looked at (`all` of them, or a sample), how
    many native `successors` were found among its states, how many `values` of properties native Python computed, and
    how many states, in how many batches, z3 looked at."""

    states: int
    all: bool
    successors: int
    values: int
    z3_batches: int
    z3_states: int
    seconds: float


@dataclass(frozen=True, repr=False)
class CheckResult(Shown):
    """Everything a check found. It is true if every property holds.

    `verdict` is the worst of its properties' (see `worst`). `growth` is there when the search ended before the space
    did: what made it large. `coverage` has the conditions of the model's text, `unchanged` the variables that have one
    value in all states. Of a model in which nothing is ever possible, `blocked` has the reason for each action.
    `levels` are the new states at each depth, from the initial ones on; `digest`, if it was asked for, 16 hexadecimal
    digits that stand for the set of states. `symmetry` says how many of the states were looked at. `walks` says that
    these were random walks, which count no distinct states. `along` is the sequence of steps that all runs were kept
    to; a state counts once for each place in it. `failing` is the kind of nodes that may crash or be parted."""

    model: str
    parameters: Mapping[str, Data]
    verdict: Verdict
    states: States
    seconds: Seconds
    memory_bytes: int
    actions: tuple[ActionCoverage, ...]
    properties: PropertyResults
    cuts: tuple[Cut, ...] = ()
    suspicions: tuple[Suspicion, ...] = ()
    growth: tuple[Growth, ...] = ()
    coverage: tuple[Covered, ...] = ()
    unchanged: tuple[str, ...] = ()
    blocked: tuple[tuple[str, str], ...] = ()
    audit: Audit | None = None
    levels: tuple[int, ...] = ()
    digest: str | None = None
    symmetry: Symmetry | None = None
    walks: Walks | None = None
    along: str | None = None
    failing: str | None = None

    @property
    def warnings(self) -> tuple[str, ...]:
        """What makes a success suspicious, for a reader."""
        return tuple(map(coverage_warnings.in_words, self.suspicions))

    @property
    def exit_code(self) -> Exit:
        """The exit code of the design for this verdict."""
        return exit_code(self.verdict)

    @property
    def trace(self) -> Trace | None:
        """A shortest trace to the failure, or None."""
        return self.verdict.trace if isinstance(self.verdict, Violated) else None

    def __bool__(self) -> bool:
        return self.exit_code is Exit.HOLDS

    def assert_holds(self, *, complete: bool = False) -> Self:
        """Every property holds; with `complete`, in all reachable states, without a bound. Raises AssertionError, whose
        text shows the trace; and KeyboardInterrupt if Ctrl-C ended the search, which is no failure."""
        __tracebackhide__ = True
        self._pass_interrupt_on()
        if not self or (complete and isinstance(self.verdict, HoldsWithinBounds)):
            raise AssertionError(str(self))
        return self

    def assert_violates(self, name: str, *, steps: int | None = None) -> Self:
        """The property of this name is violated, by a trace of so many `steps` if they are given. Raises what
        `assert_holds` does."""
        __tracebackhide__ = True
        self._pass_interrupt_on()
        verdict = next((item.verdict for item in self.properties if item.name == name), None)
        match verdict:
            case Violated(trace):
                # a step that fails leads to no state
                taken = len(trace) - (trace.fault is None or trace.property is not None)
                wrong = f"fails after {taken} steps, not after {steps}" if steps not in (None, taken) else None
            case Inconclusive(reason):
                wrong = f"may fail or not: {reason}; properties=[{name!r}] looks for it alone"
            case None:
                known = listed([item.name for item in self.properties]) or "nothing"
                wrong = f"was not checked, but {known}"
            case _:
                wrong = "does not fail"
        if wrong is not None:
            raise AssertionError(f"{name} {wrong}\n{self}")
        return self

    def _pass_interrupt_on(self) -> None:
        """A test that somebody stops has not failed, and the next one is not to begin."""
        __tracebackhide__ = True
        if isinstance(self.verdict, Inconclusive) and self.verdict.cause == "interrupted":
            raise KeyboardInterrupt


@dataclass(frozen=True)
class FoundLemma:
    """A lemma that was found by search: its name, and its Python text. `condition` is the short form for a reader, and
    `sentence` says it in words."""

    name: str
    source: str
    condition: str = ""
    sentence: str = ""


@dataclass(frozen=True)
class ProofBound:
    """A bound that a proof rests on. `kind` is "within" or "constraint", and `condition` its source text or its name.

    With `lifted_by` it is no restriction: it only sets limits by these parameters, and the proof holds for all their
    values.
    """

    kind: str
    condition: str
    span: Span | None = None
    lifted_by: tuple[str, ...] = ()


@dataclass(frozen=True)
class PossibleFailure:
    """A failure of an action that a proof does not exclude. `kind` is as in `Fault`, or "unknown". `variable` names a
    collection whose capacity the proof does not encode."""

    action: str
    kind: str
    span: Span | None = None
    variable: str | None = None


@dataclass(frozen=True)
class SkippedProperty:
    """A property of a kind that `prove` does not decide: liveness, refinement or reachability."""

    name: str
    kind: str


@dataclass(frozen=True, repr=False)
class ProofResult(Shown):
    """Everything that `prove` found. It is true if every property is proved.

    `properties` are those that were to be proved, `lemmas` the hypotheses that were
    proved along with them; each has its proof. `unbounded` names the parameters for whose every value the proofs marked
    `for_any` are, `sizes` those among them that say how many nodes there are. If not all could be proved so, `tried`
    names these parameters, `refused` says what has no formula then, and `missing` where z3 has no proof.
    `is_smallest` says that the parameters are the smallest at which a search finds a property false. `failing` is the
    kind of nodes that may crash or be parted. `found` are the lemmas that a search found, and `why_no_lemmas` says what
    stood in its way.

    `bounds` are the `within` conditions and constraints that the proofs rest on. `possible_failures` has examples of
    step failures that were not excluded; the proofs then assume that no step fails. `skipped` are the properties that
    only `check` decides. A failing step that a search finds is a violation, and the last of `properties`."""

    model: str
    parameters: Mapping[str, Data]
    unbounded: tuple[str, ...]
    verdict: Verdict
    properties: PropertyResults
    lemmas: tuple[PropertyResult, ...]
    seconds: float
    sizes: tuple[str, ...] = ()
    tried: tuple[str, ...] = ()
    refused: tuple[Diagnostic, ...] = ()
    gaps: tuple[Gap, ...] = ()
    is_smallest: bool = False
    failing: str | None = None
    found: tuple[FoundLemma, ...] = ()
    why_no_lemmas: WhyNoLemmas | None = None
    bounds: tuple[ProofBound, ...] = ()
    possible_failures: tuple[PossibleFailure, ...] = ()
    skipped: tuple[SkippedProperty, ...] = ()

    @property
    def missing(self) -> tuple[str, ...]:
        """Where z3 has no proof for any number, for a reader."""
        return tuple(map(parameterized.gap_in_words, self.gaps))

    @property
    def exit_code(self) -> Exit:
        """The exit code of the design for this verdict."""
        return exit_code(self.verdict)

    def __bool__(self) -> bool:
        return self.exit_code is Exit.HOLDS

    def assert_proved(self) -> Self:
        """Every property is proved. Raises AssertionError, whose text shows what is missing."""
        __tracebackhide__ = True
        if not self:
            raise AssertionError(str(self))
        return self
