"""The parts of a model that validation compares one by one, and the error for one that is mistranslated."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from quorate.compiler import ir
from quorate.compiler.ir_walk import read_set, write_set
from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.language.model import Model
from quorate.language.state import State
from quorate.smt.terms import BoolTerm


@dataclass(frozen=True, eq=False)
class ActionSubject:
    """The action at `index` in the parameterized system.

    With `is_for_liveness`, the encoding must also prune a step wherever `within` does. If the proof uses the action's
    fairness, `fair_guard` must be true where a step succeeds, and false where it is disabled.
    """

    index: int
    code: ir.ActionIR
    is_for_liveness: bool = False
    fair_guard: BoolTerm | None = None

    @property
    def name(self) -> str:
        return f"action {self.code.name}"

    @property
    def label(self) -> str:
        return action_label(self.code)

    @cached_property
    def variables(self) -> frozenset[int]:
        return accessed_variables(self.code)


@dataclass(frozen=True, eq=False)
class PropertySubject:
    """The property at `index` in the parameterized system."""

    index: int
    code: ir.PropertyIR

    @property
    def name(self) -> str:
        return f"property {self.code.name}"

    @property
    def label(self) -> str:
        return self.name

    @cached_property
    def variables(self) -> frozenset[int]:
        return accessed_variables(self.code)


type Subject = ActionSubject | PropertySubject
"""Reports use the `name` of a subject. Its `label` is unique, also among the message types of one handler."""


def action_label(action: ir.ActionIR) -> str:
    message = "" if action.receives is None else f" of {action.choices[0].domain.type.name} from {action.receives}"
    return f"action {action.name}{message}"


def accessed_variables(code: ir.ActionIR | ir.PropertyIR) -> frozenset[int]:
    """Return the indices of the state variables that an action or property reads or writes."""
    return frozenset(read_set(code) | write_set(code))


@dataclass(frozen=True)
class StepSample:
    """One choice of an action's arguments, in a state of the instance `model`."""

    model: Model
    action: ir.ActionIR
    state: State
    arguments: Mapping[str, Any]


@dataclass(frozen=True)
class PropertySample:
    """A state of the instance `model` in which to evaluate the property `index`. Only a step invariant reads `old`."""

    model: Model
    index: int
    old: State
    new: State


class EncodingMismatch(InternalError):  # noqa: N818 - names the finding
    """A difference between the parameterized encoding of `subject` and its meaning.

    `sample` is the input on which Python disagrees with the encoding, if the subject is an action or a property.
    """

    def __init__(self, subject: str, detail: str, sample: StepSample | PropertySample | None = None) -> None:
        super().__init__(f"the parameterized encoding of {subject} is wrong: {detail}", hint=BUG_REPORT_HINT)
        self.subject = subject
        self.detail = detail
        self.sample = sample
