"""The diagnosis of a failed proof: the obligations that cause the failure, and what is known about each."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass

from quorate.data.errors import Span, join_names
from quorate.data.trace import Data, Trace


class Finding(enum.Enum):
    """Why an obligation has no proof."""

    FALSE = "false"
    """The property is false in a reachable state."""
    NOT_INDUCTIVE = "not inductive"
    """There is a counterexample to induction, but a search found no reachable state that violates the property."""
    NO_SMALL_COUNTEREXAMPLE = "no small counterexample"
    """No counterexample to induction was found at small sizes, so the prover may be at its limit."""


@dataclass(frozen=True)
class BypassedUpdate:
    """A write to `variable` at `span` that did not go through the method `hook`, which updates the history variable
    `history` along with it."""

    variable: str
    span: Span
    hook: str
    history: str


@dataclass(frozen=True)
class FailedObligation:
    """A property or lemma that the `actions` are not shown to preserve, although every lemma is assumed. Without
    `actions`, it is not shown to hold initially.

    `trace` is the counterexample or the counterexample to induction, in the model with these `parameters`.
    """

    property: str
    actions: tuple[str, ...]
    finding: Finding
    doc: str = ""
    trace: Trace | None = None
    parameters: Mapping[str, Data] | None = None
    bypass: BypassedUpdate | None = None


@dataclass(frozen=True, order=True)
class LineEdit:
    """The new `text` of a line of the file at `path`."""

    path: str
    line: int
    text: str


@dataclass(frozen=True)
class Diagnosis:
    """The obligations that cause a proof to fail. Unless `is_complete`, time ran out and there may be more."""

    obligations: tuple[FailedObligation, ...] = ()
    is_complete: bool = True
    error: str | None = None
    """The error that ended the diagnosis, which leaves the proof's verdict as it was."""
    guards: tuple[LineEdit, ...] = ()
    """The edits that add a guard to false lemmas. The proof has passed with all of them."""


@dataclass(frozen=True)
class CompleteSearch:
    """The unproved `properties` that hold in every state of a finished search at the proof's parameter values.
    `is_bounded` is true if a `within` or a constraint pruned that search."""

    properties: tuple[str, ...]
    is_bounded: bool


@dataclass(frozen=True)
class IncompleteUses:
    """A property whose proof needed the `missing` lemmas besides those that its `uses` lists."""

    property: str
    listed: tuple[str, ...]
    missing: tuple[str, ...]

    def __str__(self) -> str:
        names = ", ".join(f'"{name}"' for name in (*self.listed, *self.missing))
        return f"{self.property} also needs {join_names(self.missing)}; to save that search, write uses=[{names}]"


class EarlyCounterexample(str):
    """A progress message with the `trace` on which the written lemmas fail, sent before a long wait."""

    __slots__ = ("precedes_inference", "trace")
    trace: Trace
    precedes_inference: bool

    @classmethod
    def of(cls, text: str, trace: Trace, *, precedes_inference: bool = False) -> EarlyCounterexample:
        message = cls(text)
        message.trace, message.precedes_inference = trace, precedes_inference
        return message
