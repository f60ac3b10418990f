"""The mutation testing stage of a receipt, which checks that the properties can detect bugs in the model."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from quorate.analyses.mutation.checks import CheckSetup
from quorate.analyses.mutation.mutants import Mutant
from quorate.analyses.mutation.mutation_testing import MutantResult, run_mutation_tests
from quorate.compiler.build import ModelBuild
from quorate.compiler.ir_walk import read_set, write_set
from quorate.data.errors import UsageError
from quorate.data.results import CheckResult
from quorate.extensions.receipt.receipt_caveats import NoKillsInSample
from quorate.extensions.receipt.receipt_findings import KillsNoMutants, MutationTimedOut, ReceiptFinding
from quorate.extensions.receipt.results import MutationSummary
from quorate.host.deadline import Deadline

OMITTED_OPERATORS = {f"{name} skipped" for name in ("del", "insert", "new", "remove", "reverse", "sort")}
"""The operators that are newer than the receipt format. They would change the score of a saved receipt."""
FIRST_SAMPLE_SIZE = 20
"""The size of the first sample of mutants. If none violates a property, the rest are tried until one does."""
MIN_SECONDS = 1.0


@dataclass(frozen=True)
class PropertyInputs:
    """Whether a property reads variables that change and variables that never do, and the actions that write them."""

    reads_changing: bool
    reads_constant: bool
    writers: frozenset[str]

    def may_be_preempted(self, failed_actions: set[str]) -> bool:
        """Return True if a runtime error in one of these actions may have ended a search before the property failed.
        A variable that never changes is the likelier reason why a property that reads it cannot fail."""
        return not self.reads_constant and bool(self.writers & failed_actions)


def property_inputs(build: ModelBuild, result: CheckResult, name: str) -> PropertyInputs:
    system, variables = build.system(), list(build.model._meta.variables)
    properties: list[Any] = [*system.properties, *system.temporal]
    reads = read_set(tuple(prop for prop in properties if prop.name == name))
    constant = {index for index in reads if variables[index] in result.unchanged}
    writers = frozenset(action.name for action in system.actions if reads & write_set((action.body,)))
    return PropertyInputs(bool(reads - constant), bool(constant), writers)


def run_mutation_stage(
    setup: CheckSetup,
    props: Mapping[str, PropertyInputs],
    *,
    workers: int,
    deadline: Deadline,
) -> tuple[MutationSummary, list[ReceiptFinding], list[NoKillsInSample]]:
    """Check a sample of mutants, and return the summary, the findings and the caveats. `props` has the properties that
    should kill a mutant, by name."""
    results = dict[Mutant, MutantResult]()

    def record(result: MutantResult) -> None:
        # Results that arrive after the search has succeeded depend on timing, so `--verify` could not reproduce them.
        if not is_searching or len(unviolated()) == len(props):
            results[result.mutant] = result

    def unviolated() -> list[str]:
        violated = {name for result in results.values() for name in result.violated}
        return [name for name in props if name not in violated]

    def should_stop() -> bool:
        return deadline.is_over() or len(unviolated()) < len(props)

    def run_sample(max_mutants: int | None, stop: Callable[[], bool]) -> bool:
        """Check up to `max_mutants` mutants, and return True if that covered all of them."""
        try:
            score = run_mutation_tests(
                setup, workers=workers, max_mutants=max_mutants, tracked=unviolated(), min_seconds=MIN_SECONDS,
                may_mutate=lambda mutant: mutant.operator not in OMITTED_OPERATORS, on_result=record, interrupted=stop,
            )  # fmt: skip
        except KeyboardInterrupt, UsageError:
            # `stop` ended the run, possibly while the original model was being rechecked.
            if deadline.interrupted() or not stop():
                raise
            return False
        return not score.skipped

    is_searching = False
    exhausted = run_sample(FIRST_SAMPLE_SIZE, deadline.interrupted)
    if not exhausted and len(unviolated()) == len(props):
        is_searching = True
        exhausted = run_sample(None, should_stop)
    counted = [result for result in results.values() if result.status not in ("equivalent", "invalid")]
    survivors = (result for result in counted if result.status == "survived")
    missed = min(survivors, key=lambda result: result.mutant.source_order, default=None)
    summary = MutationSummary(sum(result.status == "killed" for result in counted), len(counted), missed)
    failed_actions = {result.failed_action for result in counted}
    idle = [name for name in unviolated() if not props[name].may_be_preempted(failed_actions)]
    vacuous = idle if len(idle) == len(props) else [name for name in idle if not props[name].reads_changing]
    others = tuple(name for name in unviolated() if name not in vacuous)
    findings: list[ReceiptFinding] = []
    if vacuous:
        is_certain = exhausted or len(vacuous) < len(props)
        names, tries = tuple(vacuous), len(counted)
        findings.append(KillsNoMutants(names, tries) if is_certain else MutationTimedOut(names, tries))
    return summary, findings, [NoKillsInSample(others, len(counted))] if others else []
