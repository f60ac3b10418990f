"""Claims: what a check has established about a property, with the whole scope of that statement."""

import ast
import hashlib
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Any, Literal

from quorate.data.proof_scope import ParameterRange, ProofScope, ScopeLimit
from quorate.language.transform.generated_steps import removed_step_label

type ParameterValue = int | bool | str
ASSERTION = "assertion"
"""The kind of a claim about an `assert` in a step."""

WEAKER = "is weaker"
"""The change of a property for which a state is known that only its old version rejects."""
REDEFINED = "was redefined"


def rule_of(subject: str) -> str:
    """Return the name by which a suite waives a claim's subject: an assertion's message, or a property's name."""
    if match := re.fullmatch(r"""the assertion (['"].*['"]) in \w+""", subject):
        return str(ast.literal_eval(match[1]))
    return subject.partition("(")[0]


class EvidenceKind(StrEnum):
    """The way in which a check decided a property, or the reason why it did not."""

    PROVED = "proved"
    SEARCHED = "searched"
    SAMPLED = "sampled"
    VIOLATED = "violated"
    ALLOWED = "allowed"
    FORBIDDEN = "forbidden"
    REPLAYED = "replayed"
    INCONCLUSIVE = "inconclusive"
    VACUOUS = "vacuous"

    @property
    def is_decided(self) -> bool:
        return self not in (EvidenceKind.INCONCLUSIVE, EvidenceKind.VACUOUS)

    @property
    def is_passing(self) -> bool:
        return self in (EvidenceKind.PROVED, EvidenceKind.SEARCHED, EvidenceKind.SAMPLED)


SCENARIO_EVIDENCE = (EvidenceKind.ALLOWED, EvidenceKind.FORBIDDEN)


@dataclass(frozen=True)
class Fingerprinted:
    """A property or an assumption. `digest` covers its meaning, apart from the names of its state `variables`."""

    name: str
    digest: str
    variables: tuple[str, ...] = ()
    steps: tuple[str, ...] = ()
    """The actions to which it applies."""

    @classmethod
    def of_text(cls, name: str, meaning: object = None) -> Fingerprinted:
        """Return the fingerprint of something that `meaning`, or else its name, describes completely."""
        return cls(name, hashlib.sha256(ascii(name if meaning is None else meaning).encode()).hexdigest()[:16])


@dataclass(frozen=True)
class StepCode:
    """The code of a model's `actions`, and its `detectors`, each with its initial value and the steps that write it.

    In a check's outcome, every variable is listed as a detector. A baseline keeps those that `detectors.py` selects.
    """

    actions: tuple[Fingerprinted, ...] = ()
    detectors: tuple[Fingerprinted, ...] = ()
    transactions: Mapping[str, str] = field(default_factory=dict, compare=False)
    """The method from which each step of a transaction was generated. A baseline does not store it."""

    def label(self, action: str) -> str:
        """Return the name that the user wrote for an action, which may no longer exist."""
        is_removed = self.transactions and all(item.name != action for item in self.actions)
        return removed_step_label(action) if is_removed else self.transactions.get(action, action)


@dataclass(frozen=True, kw_only=True)
class ClaimScope:
    """The instances and executions that a claim covers."""

    fixed: Mapping[str, ParameterValue] = field(default_factory=dict)
    """The value of every parameter that is not free, including node counts and fault budgets."""
    free: tuple[ParameterRange, ...] = ()
    conditions: tuple[str, ...] = ()
    """The relations between the free parameters."""
    faults: str = ""
    bounds: tuple[Fingerprinted, ...] = ()
    """The `within` conditions and constraints that may have pruned executions."""
    fairness: tuple[Fingerprinted, ...] = ()
    possible_failures: tuple[str, ...] = ()
    """The kinds of step failure that a proof assumes not to happen."""
    assumptions: tuple[str, ...] = ()
    """The assumptions that the suite states in words, and the actions that must stop at their bounds."""
    limits: tuple[ScopeLimit, ...] = field(default=(), compare=False)
    """The constants, sizes and ranges that stayed fixed. A baseline stores them in the `setting`."""
    setting: Mapping[str, str] = field(default_factory=dict, compare=False)
    """See `claims/setting.py`."""

    @property
    def integers(self) -> ProofScope:
        """The part that concerns integer parameters."""
        fixed = tuple((name, value) for name, value in self.fixed.items() if type(value) is int)
        return ProofScope(self.free, fixed, self.conditions, limits=self.limits)

    def to_data(self, describe: Callable[[Fingerprinted], str]) -> dict[str, Any]:
        """Convert the scope to JSON data, with each bound and fairness assumption as `describe` names it."""
        return {
            "fixed": dict(self.fixed),
            "free": {free.name: _limits(free) for free in self.free},
            "conditions": list(self.conditions),
            "faults": self.faults,
            "bounds": sorted(set(map(describe, self.bounds))),
            "fairness": sorted(map(describe, self.fairness)),
            "possible_failures": list(self.possible_failures),
            "assumptions": list(self.assumptions),
        }


def _limits(free: ParameterRange) -> dict[str, int]:
    return {key: value for key, value in (("minimum", free.minimum), ("maximum", free.maximum)) if value is not None}


@dataclass(frozen=True)
class SuiteClaim:
    """The `evidence` on one `subject` of a model: a property, an assertion, a scenario or a saved trace.

    A baseline stores neither the subject's `kind` nor whether it `can_fail`.
    """

    model: str
    subject: Fingerprinted
    evidence: EvidenceKind
    scope: ClaimScope
    kind: str = field(default="", compare=False)
    can_fail: bool = field(default=True, compare=False)

    @property
    def property_name(self) -> str:
        """The subject's name, without the arguments of an instance such as `served(c1)`."""
        return self.subject.name.partition("(")[0]


@dataclass(frozen=True)
class LostClaim:
    """A way in which a `check` claims less than its baseline. `change` describes it, after the `subject`.

    `details` are the lines of a state that shows the loss, or of the diff behind it. An `obstacle` is the reason why
    the edit was not compared with the recorded version, so that the claim may or may not be lost.
    """

    check: str
    kind: Literal["check removed", "removed", "redefined", "code changed", "weaker", "narrower", "assumption", "action"]
    subject: str
    change: str
    details: tuple[str, ...] = field(default=(), compare=False)
    obstacle: str = ""

    def __str__(self) -> str:
        return f"{self.subject} {self.change}"
