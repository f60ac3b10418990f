"""What a receipt says."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from quorate.analyses.mutation.mutation_testing import Judged
from quorate.analyses.receipt.code_evidence import TestedCode
from quorate.data.errors import Exit
from quorate.data.reasons.receipt_caveats import Unsaid
from quorate.data.reasons.receipt_findings import Doubt
from quorate.data.results import CheckResult, ProofResult


@dataclass(frozen=True)
class Teeth:
    """How many of the small mistakes that were `tried` the promises notice, and one that they do not."""

    noticed: int
    tried: int
    missed: Judged | None


@dataclass(frozen=True)
class Receipt:
    """What is known of a design. Each of the `doubts` costs it the ✓; `unsaid` is what nobody has looked at.

    `proof` and `teeth` are None where there is a doubt before them: then they are worth nothing. `files` are the texts
    that all this is true of, each with its digest.
    """

    spec: str
    parameters: Mapping[str, Any]
    check: CheckResult
    proof: ProofResult | None
    teeth: Teeth | None
    doubts: tuple[Doubt, ...]
    unsaid: tuple[Unsaid, ...]
    files: Mapping[str, str]
    code: tuple[TestedCode, ...] = ()

    @property
    def is_clean(self) -> bool:
        """True if nothing speaks against it."""
        return not self.doubts

    @property
    def exit_code(self) -> Exit:
        """That of the check, unless that is well and there are doubts."""
        code = self.check.exit_code
        return Exit.VACUOUS if code is Exit.HOLDS and self.doubts else code
