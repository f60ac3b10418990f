"""The place of a transaction in its method, and its steps."""

from __future__ import annotations

import ast
from dataclasses import dataclass
from typing import Any, Literal

from quorate.language.database.query_parser import TableQuery
from quorate.language.transform.continuations import BlockLeft

IDLE = "idle"
Does = TableQuery | Literal["commit", "step", "turn"]


@dataclass(frozen=True, eq=False)
class StepPlace:
    """Where a method stands before a step: `label` is the name of the step, `block` begins with its `node`."""

    label: str
    block: BlockLeft
    does: Does
    node: Any


@dataclass(frozen=True)
class CutStep:
    """A step that a method was cut into: the arguments that it has besides the client, and its text."""

    name: str
    arguments: tuple[str, ...]
    body: list[ast.stmt]
    node: Any
