"""Evidence from conformance tests of the implementation, and detection of tests that pass vacuously."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.ir_walk import read_set, walk_ir, write_set
from quorate.extensions.receipt.receipt_caveats import NoContention, OtherCodeUntested, ReceiptCaveat
from quorate.extensions.receipt.receipt_findings import (
    ActionsNotExercised,
    MonitoredByOtherModel,
    NoMonitoredTests,
    ReceiptFinding,
    SingleSchedule,
    StepsOnlyFromTest,
    TestNotPassed,
    UnreportedActions,
)
from quorate.host.files import relative_path
from quorate.language.loading.importer import SITE_DIRECTORIES


@dataclass(frozen=True)
class ConformanceEvidence:
    """The record of one conformance test of the `model` in `file`, or just its name and pytest `outcome` if it monitors
    no model. `runs` counts the schedules, and `distinct_runs` the different ones. `callers` lists the files that
    triggered each observed action. `unseen` actions were never reported, and `hidden` actions need not be.
    `scheduled_files` were on the stack at a choice point. `is_reordered` is True if the schedule changed the order
    of the steps, or the task that took one. No two tasks share a value of an action's `private_arguments`."""

    test: str
    outcome: str
    model: str = ""
    file: Path = Path()
    runs: int = 0
    distinct_runs: int = 0
    callers: tuple[tuple[str, tuple[Path, ...]], ...] = ()
    unseen: tuple[str, ...] = ()
    hidden: tuple[str, ...] = ()
    scheduled_files: tuple[Path, ...] = ()
    is_reordered: bool = False
    private_arguments: Mapping[str, Sequence[str]] = field(default_factory=dict)

    def implementation_files(self, tests: Sequence[Path]) -> set[Path]:
        """Return the files that triggered actions, excluding the tests and the model."""
        return {file for _, files in self.callers for file in files if file not in tests and file != self.file}

    def project_files(self) -> set[Path]:
        """Return the files that were on the stack at a step or a choice point, excluding installed packages."""
        files = {*self.scheduled_files, *(file for _, callers in self.callers for file in callers)}
        return {file for file in files if not set(SITE_DIRECTORIES) & set(file.parts)}


def describe_test_scope(
    build: ModelBuild, tests: Sequence[Path], evidence: Sequence[ConformanceEvidence]
) -> Iterator[ReceiptCaveat]:
    """Yield the limits of the tests in the files `tests`: the code that they ran, and any lack of contention."""
    files = {file for record in evidence for file in record.project_files() - {record.file, *tests}}
    if files:
        yield OtherCodeUntested(tuple(sorted(map(relative_path, files))))
    # A test with a single schedule already has a finding.
    uncontended = tuple(
        record.test for record in evidence if record.distinct_runs > 1 and not _has_contention(build, record)
    )
    if uncontended:
        yield NoContention(uncontended)


def _has_contention(build: ModelBuild, record: ConformanceEvidence) -> bool:
    """Return whether schedules reordered steps that may access the same state of the model."""
    if not record.is_reordered:
        return False
    actions, taken = build.system().actions, {*record.hidden, *(action for action, _ in record.callers)}
    mutable = write_set(tuple(action.body for action in actions))
    return not taken <= {action.name for action in actions} or not all(
        _accesses_only_entries(action, record.private_arguments.get(action.name, ()), mutable)
        for action in actions
        if action.name in taken
    )


def _accesses_only_entries(action: ir.ActionIR, arguments: Sequence[str], variables: set[int]) -> bool:
    """Return whether an action accesses `variables` only by indexing them with one of `arguments`."""
    slots = {choice.slot for choice in action.choices if choice.name in arguments}

    def is_argument(key: object) -> bool:
        return isinstance(key, ir.Local) and key.slot in slots

    other_accesses = 0
    for node in walk_ir((action.choices, action.body)):
        match node:
            case ir.Index(container=ir.Variable(index=index), index=key) if index in variables and is_argument(key):
                other_accesses -= 1  # The walk counts the variable next.
            case ir.Variable(index=index) if index in variables:
                other_accesses += 1
            case ir.Target(path=path) if not (path and is_argument(path[0][0])):
                other_accesses += 1
    return action.receives is None and not other_accesses


def audit_tests(
    build: ModelBuild, model_file: Path, tests: Sequence[Path], evidence: Sequence[ConformanceEvidence]
) -> Iterator[ReceiptFinding]:
    """Yield findings about the conformance tests in the files `tests`, such as failures or vacuous passes."""
    for record in evidence:
        if record.outcome != "passed":
            yield TestNotPassed(record.test, record.outcome)
    monitored = [record for record in evidence if record.runs]
    if not monitored:
        if all(record.outcome == "passed" for record in evidence):
            yield NoMonitoredTests(tuple(test.name for test in tests))
        return
    relevant = []
    for record in monitored:
        if (record.model, record.file) != (type(build.model).__name__, model_file):
            yield MonitoredByOtherModel(record.test, record.model)
            continue
        relevant.append(record)
        if record.distinct_runs < 2:
            yield SingleSchedule(record.test)
        if not record.implementation_files(tests):
            yield StepsOnlyFromTest(record.test)
    if relevant:
        yield from _find_unobserved_actions(build, relevant)


def _find_unobserved_actions(build: ModelBuild, evidence: Sequence[ConformanceEvidence]) -> Iterator[ReceiptFinding]:
    """Report actions that no test observed. Report a hidden action only if it writes state that a property reads."""
    seen = {action for test in evidence for action, _ in test.callers}
    unseen = [name for name in evidence[0].unseen if name not in seen and all(name in test.unseen for test in evidence)]
    if unseen:
        yield ActionsNotExercised(tuple(unseen))
    system = build.system()
    property_reads = read_set((system.properties, system.temporal))
    hidden = [
        action.name
        for action in system.actions
        if action.name not in seen
        and action.name not in unseen
        and write_set(action.body) & property_reads
        and any(action.name in test.hidden for test in evidence)
    ]
    if hidden:
        yield UnreportedActions(tuple(dict.fromkeys(hidden)))
