"""The fixture `quorate` of earlier releases. Today a test calls `quorate.check` and `quorate.prove` themselves."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

import quorate
from quorate.data.results import CheckResult, ProofResult
from quorate.language.model import Model


@dataclass(frozen=True)
class EarlierCheck:
    """The result of a check, with what a test wants to say of it."""

    result: CheckResult

    def holds(self) -> EarlierCheck:
        """Every property holds, perhaps within bounds. Raises AssertionError, with the trace."""
        __tracebackhide__ = True
        self.result.assert_holds()
        return self

    def holds_without_bounds(self) -> EarlierCheck:
        """Every property holds in all states. Raises AssertionError."""
        __tracebackhide__ = True
        self.result.assert_holds(complete=True)
        return self

    def violates(self, property: str | None = None) -> EarlierCheck:
        """The property is violated, or any if none is named. Raises AssertionError."""
        __tracebackhide__ = True
        if property is not None:
            self.result.assert_violates(property)
        elif self.result.trace is None:
            raise AssertionError(f"nothing fails\n{self.result}")
        return self


@dataclass(frozen=True)
class EarlierProof:
    """The result of a proof, with what a test wants to say of it."""

    result: ProofResult

    def proved(self) -> EarlierProof:
        """Every invariant is proved. Raises AssertionError, with what is missing."""
        __tracebackhide__ = True
        self.result.assert_proved()
        return self


class EarlierFixture:
    """Checks and proofs that are asked about in a test. It has the options of `quorate.check` and `prove`."""

    def check(self, model: Model | type[Model], **options: Any) -> EarlierCheck:
        """Check a model."""
        return EarlierCheck(quorate.check(model, **options))

    def prove(self, model: Model | type[Model], **options: Any) -> EarlierProof:
        """Prove the invariants of a model."""
        return EarlierProof(quorate.prove(model, **options))
