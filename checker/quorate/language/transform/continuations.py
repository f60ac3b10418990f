"""What is left to do of a method that is cut into steps, block by block."""

from __future__ import annotations

import ast
import dataclasses
from dataclasses import dataclass
from typing import Any, Literal


@dataclass(frozen=True, eq=False)
class BlockLeft:
    """The rest of a block, and then of the one `around` it. `node` is the statement that it is in."""

    body: tuple[ast.stmt, ...]
    kind: Literal["method", "branch", "transaction", "savepoint", "try", "while"]
    node: Any
    around: BlockLeft | None = None

    def after(self, number: int) -> BlockLeft:
        """The same without its first statements."""
        return dataclasses.replace(self, body=self.body[number:])

    @property
    def transaction(self) -> BlockLeft | None:
        """The transaction that is open here."""
        block: BlockLeft | None = self
        while block is not None and block.kind != "transaction":
            block = block.around
        return block

    @property
    def loops(self) -> list[ast.stmt]:
        """The loops that it is in."""
        around = [] if self.around is None else self.around.loops
        return [*around, self.node] if self.kind == "while" else around

    @property
    def savepoints(self) -> int:
        """The number of savepoints to go back to."""
        around = 0 if self.around is None else self.around.savepoints
        return around + (self.kind == "savepoint")


def names_after(block: BlockLeft | None) -> set[str]:
    """The names that may be read from here on."""
    found: set[str] = set()
    while block is not None:
        # a loop may begin again, and an error may lead to an `except`
        whole = [block.node] if block.kind in ("while", "try") else []
        found |= {one.id for part in [*block.body, *whole] for one in ast.walk(part) if isinstance(one, ast.Name)}
        block = block.around
    return found
