"""Verdicts and results: what a check found and what that is worth. A closed set of dataclasses, never a bool."""

from __future__ import annotations

import builtins
from dataclasses import dataclass
from typing import TypeAlias

from quorate.data.errors import Exit, Span
from quorate.data.reasons import inconclusive, induction, vacuous
from quorate.data.reasons.inconclusive import Cause, WhyUnknown
from quorate.data.reasons.vacuous import NothingAsked, WhyVacuous
from quorate.data.trace import TEMPORAL, Trace


@dataclass(frozen=True)
class Cut:
    """A bound that limited the search: the source of its condition and how many steps (or states) it cut."""

    condition: str
    count: int
    span: Span | None = None


@dataclass(frozen=True)
class Holds:
    """True in all reachable states; no bound was hit."""

    name = "holds"


@dataclass(frozen=True)
class HoldsWithinBounds:
    """True in every state within the bounds; `cuts` says which bounds cut how many steps."""

    cuts: tuple[Cut, ...]
    name = "holds within bounds"


@dataclass(frozen=True)
class Proved:
    """Inductive: true at every depth. `lemmas` are the names of the invariants the proof used beside it."""

    lemmas: tuple[str, ...] = ()
    name = "proved"


@dataclass(frozen=True)
class Violated:
    """False, and `trace` shows it."""

    trace: Trace
    name = "violated"


@dataclass(frozen=True)
class Vacuous:
    """Nothing at all was checked (`is_nothing`), or a state that was asked for was never reached; `reason` says why."""

    why: WhyVacuous
    name = "vacuous"
    __match_args__ = ("reason", "is_nothing")

    @property
    def reason(self) -> str:
        """Why that is so, for a reader."""
        return vacuous.in_words(self.why)

    @property
    def is_nothing(self) -> bool:
        """True if nothing at all was checked."""
        return vacuous.is_nothing(self.why)


@dataclass(frozen=True)
class Inconclusive:
    """Not known: `reason` says why, for a reader, and `cause` what ended the search: an interrupt, or which limit."""

    why: WhyUnknown
    name = "inconclusive"
    __match_args__ = ("reason", "cause")

    @property
    def reason(self) -> str:
        """Why nothing is known, for a reader."""
        return inconclusive.in_words(self.why)

    @property
    def cause(self) -> Cause:
        """What ended the search, for a program."""
        return inconclusive.cause_of(self.why)


Verdict: TypeAlias = Holds | HoldsWithinBounds | Proved | Violated | Vacuous | Inconclusive


@dataclass(frozen=True)
class Induction:
    """A counterexample to induction: states that satisfy every hypothesis, and a step by `action` after which
    `property` is false. It need not be reachable.

    `trace`, of the kind "induction", was replayed natively. `reachable` says whether a search found its first state;
    None if that is not known. `contradicts` names the invariants and lemmas, not among the hypotheses, that are false
    in the first state; `finding` says in a sentence what that means.
    """

    property: str
    action: str
    trace: Trace
    reachable: bool | None = None
    contradicts: tuple[str, ...] = ()

    @builtins.property
    def finding(self) -> str:
        """What it means, for a reader."""
        return induction.in_words(self.property, self.reachable, self.contradicts)


@dataclass(frozen=True)
class Preservation:
    """What one action does to one property. `status` is "preserved", "broken" or "unknown" (`reason` says why)."""

    action: str
    status: str
    seconds: float
    why: WhyUnknown | None = None

    @property
    def reason(self) -> str:
        """Why nothing is known, for a reader."""
        return "" if self.why is None else inconclusive.in_words(self.why)


@dataclass(frozen=True)
class Proof:
    """How far a proof of one property came.

    `status` is "inductive", "trivial" (no state of the types violates it), "violated" (by an initial state, or within
    the first `k` states), "not inductive" (`cti` shows why), "unknown" (`why` says why) or "skipped". `k` is how many
    states before a step the hypotheses speak of: 1 for plain induction. `lemmas` are the other invariants that the
    proof rests on, directly or by way of one another. `actions` has each action's part. `for_any` says that the proof
    is for any number of nodes.

    A proof covers only runs within its `bounds`: conditions of `within` and names of constraints. It assumes that no
    step fails unless `possible_failures`, the kinds of failure that were not excluded, is empty.
    """

    status: str
    k: int = 1
    seconds: float = 0.0
    lemmas: tuple[str, ...] = ()
    cti: Induction | None = None
    actions: tuple[Preservation, ...] = ()
    why: WhyUnknown | None = None
    for_any: bool = False
    bounds: tuple[str, ...] = ()
    possible_failures: tuple[str, ...] = ()

    @property
    def reason(self) -> str:
        """Why it is not proved, for a reader; empty if it is."""
        if self.why is not None:
            return inconclusive.in_words(self.why)
        return "" if self.cti is None or self.status != "not inductive" else self.cti.finding


@dataclass(frozen=True)
class FairAction:
    """Fairness of an action: `strength` is "weak" or "strong", for each value of the arguments `per` apart."""

    action: str
    strength: str
    per: tuple[str, ...] = ()


def exit_code(verdict: Verdict) -> Exit:
    """The process exit code for a verdict (design, section 4)."""
    match verdict:
        case Holds() | HoldsWithinBounds() | Proved():
            return Exit.HOLDS
        case Vacuous():
            return Exit.VACUOUS
        case Inconclusive():
            return Exit.INCONCLUSIVE
        case Violated(trace):
            if trace.fault is not None:
                return Exit.ASSERTION if trace.fault.kind == "assert" else Exit.MODEL_FAULT
            if trace.kind in TEMPORAL:
                return Exit.LIVENESS
            return Exit.DEADLOCK if trace.kind == "deadlock" else Exit.SAFETY


def worst(verdicts: tuple[Verdict, ...]) -> Verdict:
    """The verdict of several together: a violation first, then inconclusive, vacuous, bounded, full. Of none at all:
    nothing was checked."""
    order = (Violated, Inconclusive, Vacuous, HoldsWithinBounds, Holds, Proved)
    return min(verdicts, key=lambda verdict: order.index(type(verdict)), default=Vacuous(NothingAsked()))
