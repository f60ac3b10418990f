"""Revalidation of a stored search, for wrong results of earlier releases that the resume key does not show.

Releases up to 1.3.0 accepted some asymmetric code as symmetric, so an older search proves its symmetry again.
Releases before 1.2.0 also missed some runtime errors. Only the stored states show whether such an error occurs: most
transactions contain a statement that could raise one. Releases up to 1.6.0 checked no property on a step that a
constraint drops.
"""

from quorate.analyses.disk_search.results import StoredLevels, split_level
from quorate.analyses.disk_search.state_files import StateFileReader
from quorate.analyses.disk_search.task_kernel import ArrayExpander, TaskConfig, get_engine
from quorate.analyses.disk_search.tasks import StateFinding, StateSegment, check_states, first_findings
from quorate.codegen.kernel_abi import ExpansionStop
from quorate.data.errors import UsageError
from quorate.data.property_kinds import ViolationKind
from quorate.host.deadline import Deadline
from quorate.search.symmetry.static_check import find_asymmetries

REVALIDATION_SECONDS = 60.0
"""z3's time limit for one query. It is far above that of a new search, so that a busy machine refuses no valid one."""


def revalidate_symmetry(search: StoredLevels, deadline: Deadline) -> None:
    """Raise UsageError unless the model is provably symmetric in the node types that the search has permuted."""
    if not search.config.symmetric:
        return
    system = search.kernel.system
    asymmetries = find_asymmetries(system)
    for node in search.config.symmetric:
        for part in asymmetries[node]:
            # z3 is slow to load. Its cached answers are not used, because they include timeouts.
            from quorate.search.symmetry.smt_check import prove_symmetric

            if not prove_symmetric(system, part, node, REVALIDATION_SECONDS, deadline):
                reason = f"it used symmetry reduction, but {part.name} may be asymmetric in {node.describe()}"
                raise _refusal(search, reason)


def revalidate_level(search: StoredLevels, level: int) -> None:
    """Raise UsageError if a property or a step fails on a stored level, and the search did not record it."""
    checkpoint = search.checkpoint
    blocks = split_level(checkpoint.levels[level])

    # The search stopped evaluating a property after the level that decided it.
    decisions = _recorded_decisions(search)
    undecided = [number for number, (decided_at, _) in decisions.items() if decided_at >= level]
    watched = [*checkpoint.watched, *undecided]
    results = search.runner.run_all([(_check_blocks, search.config, *block, watched) for block in blocks])
    for number, finding in first_findings(results).items():
        if decisions.get(number) != (level, finding.what.kind):
            name = search.kernel.system.properties[number].name
            raise _refusal(search, f"the earlier release evaluated {name} incorrectly at depth {level + 1}")

    is_frontier = level == len(checkpoint.levels) - 1 and checkpoint.expanded < search.state_count
    if is_frontier:
        return
    if any(search.runner.run_all([(_has_failing_step, search.config, *block, checkpoint.watched) for block in blocks])):
        raise _refusal(search, f"the earlier release missed a violating or failing step at depth {level + 1}")


def _recorded_decisions(search: StoredLevels) -> dict[int, tuple[int, ViolationKind]]:
    """Map each state property with a stored witness, violation or fault to the level and kind of that finding."""
    decisions: dict[int, tuple[int, ViolationKind]] = {}
    for number, (level, _) in search.checkpoint.witnesses.items():
        # The kernel reports a witness as a violation of the negated property.
        decisions[number] = (level, "invariant")
    for level, finding in search.checkpoint.violations:
        violated = finding.what.property
        if violated is not None and search.kernel.check[violated] is not None:
            decisions[violated] = (level, finding.what.kind)
    return decisions


def _check_blocks(
    config: TaskConfig, segment: StateSegment, begin: int, end: int, watched: list[int]
) -> list[StateFinding]:
    """Return the first violation, fault or witness of each `watched` property in each of the given blocks."""
    engine = get_engine(config)
    findings = []
    with StateFileReader(config.folder / segment.name, engine.arrays) as file:
        for number in range(begin, end):
            _, in_block = check_states(engine, file.read_block(number, segment.blocks), watched)
            findings += in_block
    return findings


def _has_failing_step(config: TaskConfig, segment: StateSegment, begin: int, end: int, watched: list[int]) -> bool:
    """Return True if a step from a state in the given blocks fails, violates a step invariant, or leads to a dropped
    state that violates a `watched` invariant."""
    engine = get_engine(config)
    expander = ArrayExpander(engine, watched)
    with StateFileReader(config.folder / segment.name, engine.arrays) as file:
        for number in range(begin, end):
            batches = expander.successor_batches(file.read_block(number, segment.blocks), reset_filter=False)
            if any(batch.finding != ExpansionStop.NONE for batch in batches):
                return True
    return False


def _refusal(search: StoredLevels, reason: str) -> UsageError:
    return UsageError(
        f"--store {search.folder.path}: this search began before an upgrade and cannot continue: {reason}",
        hint="name a new folder",
    )
