"""The result types of `receipt`."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from quorate.analyses.mutation.mutation_testing import MutantResult
from quorate.data.errors import Exit
from quorate.data.proof_results import ProofResult
from quorate.data.results import CheckResult
from quorate.extensions.receipt.code_evidence import ConformanceEvidence
from quorate.extensions.receipt.receipt_caveats import ReceiptCaveat
from quorate.extensions.receipt.receipt_findings import ReceiptFinding


@dataclass(frozen=True)
class MutationSummary:
    """The number of mutants `killed` out of those `tried`, and the first `survivor`, if any."""

    killed: int
    tried: int
    survivor: MutantResult | None


@dataclass(frozen=True)
class Receipt:
    """An assurance report for a model. Any of the `findings` fails it, whereas `caveats` list what was not checked.
    `proof` and `mutation` are None if an earlier stage had a finding. `files` maps each covered file to its digest."""

    spec: str
    parameters: Mapping[str, Any]
    check: CheckResult
    proof: ProofResult | None
    mutation: MutationSummary | None
    findings: tuple[ReceiptFinding, ...]
    caveats: tuple[ReceiptCaveat, ...]
    files: Mapping[str, str]
    evidence: tuple[ConformanceEvidence, ...] = ()

    @property
    def is_clean(self) -> bool:
        return not self.findings

    @property
    def exit_code(self) -> Exit:
        """The exit code of the check, or `Exit.VACUOUS` if the check passed but there are findings."""
        code = self.check.exit_code
        return Exit.VACUOUS if code is Exit.HOLDS and self.findings else code
