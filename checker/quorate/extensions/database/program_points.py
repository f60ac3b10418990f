"""The program points at which a transaction can be interrupted, and the steps generated for them."""

import ast
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Literal

from quorate.extensions.database.queries import TableQuery
from quorate.language.declarations import Declaration
from quorate.language.transform.continuations import Continuation

IDLE = "idle"
StepOperation = TableQuery | Literal["commit", "step", "turn"]
ServerChoice = Literal["row order", "abort", "delay", "deadlock", "locking"]
"""An event that only some query plans or timings cause."""


@dataclass(frozen=True, eq=False)
class ProgramPoint:
    """The point of a method just before a step. `label` names the step, and `block` is the code that remains."""

    label: str
    block: Continuation
    op: StepOperation
    node: Any


@dataclass(frozen=True)
class TransactionStep:
    """One atomic step of a transaction method. `arguments` lists its parameters other than the client."""

    name: str
    arguments: tuple[str, ...]
    body: list[ast.stmt]
    node: Any
    choices: Mapping[str, Declaration] = field(default_factory=dict)
    """Further parameters, which stand for choices of the server."""
    server_choice: ServerChoice | None = None
    """The event that the step stands for, if the server may or may not cause it."""
    role: Literal["start", "commit", "lost commit", "statement"] = "statement"

    @property
    def is_plan_dependent(self) -> bool:
        """True for an event that only some query plans or timings cause. Such a step is never fair."""
        return self.server_choice is not None
