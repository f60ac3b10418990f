"""The placeholders in an `ir.System` for the actions and conditions that CPython runs (see `fallback.py`)."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.compiler import ir


@dataclass(frozen=True)
class InterpretedAction(ir.ActionIR):
    """An action without code. Its body has a guard for each of its sites: first for any runtime error, and then for
    each of its bounds. The last site stands for any other bound."""

    written_bounds: tuple[int, ...] = ()
    """The sites of the bounds that the author wrote."""

    @property
    def sites(self) -> list[int]:
        return [guard.site for guard in self.body if isinstance(guard, ir.Guard)]


@dataclass(frozen=True)
class InterpretedCondition(ir.PropertyIR):
    """A property, a constraint or a predicate of a temporal property, without code."""
