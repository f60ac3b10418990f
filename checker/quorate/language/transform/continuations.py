"""Continuations: the code that remains to run at a point of a method that is being split into steps."""

import ast
import dataclasses
from dataclasses import dataclass
from typing import Any, Literal


@dataclass(frozen=True, eq=False)
class Continuation:
    """The code that remains to run: the rest of a block of the statement `node`, then the `outer` continuation."""

    body: tuple[ast.stmt, ...]
    kind: Literal["method", "branch", "transaction", "savepoint", "try", "while"]
    node: Any
    outer: Continuation | None = None

    def skip(self, count: int) -> Continuation:
        """Return this continuation without its first `count` statements."""
        return dataclasses.replace(self, body=self.body[count:])

    @property
    def transaction(self) -> Continuation | None:
        """The enclosing transaction block, or None outside a transaction."""
        block: Continuation | None = self
        while block is not None and block.kind != "transaction":
            block = block.outer
        return block

    @property
    def loops(self) -> list[ast.stmt]:
        """The enclosing `while` statements, outermost first."""
        outer = [] if self.outer is None else self.outer.loops
        return [*outer, self.node] if self.kind == "while" else outer

    @property
    def savepoint_depth(self) -> int:
        """The number of enclosing savepoint blocks."""
        outer = 0 if self.outer is None else self.outer.savepoint_depth
        return outer + (self.kind == "savepoint")


def live_names(block: Continuation | None) -> set[str]:
    """Return an over-approximation of the names that a continuation may read."""
    names: set[str] = set()
    while block is not None:
        # A loop may repeat, and an error may reach an `except` clause.
        outer = [block.node] if block.kind in ("while", "try") else []
        names |= {node.id for part in [*block.body, *outer] for node in ast.walk(part) if isinstance(node, ast.Name)}
        block = block.outer
    return names
