"""The comparison of two versions of some actions in the reachable states, by searching their `step_product`."""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import chain
from typing import Any, NamedTuple

from quorate.analyses.cover.joined_space import JoinRun
from quorate.analyses.cover.space import CoverRun
from quorate.analyses.simulate.walks import WALKS_PER_BLOCK, WalkBlock, Walker
from quorate.analyses.suite.edits.changed_actions import ChangedActions, describe_obstacle
from quorate.analyses.suite.edits.edited_statements import EditedStatement, edited_statements
from quorate.analyses.suite.edits.recorded_check import Examples, RecordedCheck
from quorate.analyses.suite.edits.shared_state import InstancePair
from quorate.analyses.suite.edits.step_product import with_old_steps
from quorate.analyses.suite.edits.walks import SEED, WALK_DEPTH, WalkComparison
from quorate.codegen.coverage import decode_coverage
from quorate.codegen.kernel import Kernel
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.compile import compile_actions
from quorate.compiler.fallback import Fallback
from quorate.data.errors import LoadError, ParameterError, UsageError
from quorate.data.search_statistics import Covered
from quorate.data.trace import Trace
from quorate.execution.divergence.lockstep import initial_states
from quorate.host.deadline import Deadline, DeadlineExceeded
from quorate.language.inspection.active_assumptions import satisfies_assumptions
from quorate.language.inspection.size_parameters import size_parameters
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.search.cover.replay import PackedState
from quorate.search.exploration import Exploration, SearchRun, search_kernel
from quorate.search.limits import Limits, default_memory_limit
from quorate.search.options import SearchOptions
from quorate.search.results import Violation
from quorate.search.verdicts import condition_coverage
from quorate.smt.values import CannotEncode

WALK_BLOCKS = 4
"""The blocks of walks at sizes that no search has. Before a search, one block finds the common differences."""
ONLY_SOME_SIZES = (
    "no search shows a difference, but a new constant or parameter may matter at a size that a proof covers"
)


class StepDifference(NamedTuple):
    """An `action` whose versions differ in a reachable state, and the runs that only the new or the old one allows.

    Both runs are None if no state shows the difference, as when a step sends a message that is already in transit.
    """

    action: str
    gained: Trace | None
    lost: Trace | None


class _ProductBuild(ModelBuild):
    """The build of the new version, whose `actions` are compared with the old ones and mark the edited `lines`."""

    def __init__(self, pair: InstancePair, actions: Collection[str], lines: Collection[EditedStatement]) -> None:
        super().__init__(pair.new)
        self.pair = pair
        self._versions = [
            compile_actions(model, actions, {line.place for line in lines if line.is_old is is_old})
            for model, is_old in ((pair.old, True), (pair.new, False))
        ]
        self.difference_site = ir.NO_SITE

    def _product(self, system: ir.System) -> ir.System:
        product, self.difference_site = with_old_steps(system, self.pair, *self._versions)
        return product

    def system(self, selected: Sequence[Property] | None = None) -> ir.System:
        return self._product(super().system(selected))

    def fallback(self, selected: Sequence[Property] | None = None) -> Fallback | None:
        fallback = super().fallback(selected)
        return fallback and replace(fallback, system=self._product(fallback.system))


@dataclass(frozen=True)
class SearchEvidence:
    """The actions that are `equal` in all states of the searches, or else some `examples` of a difference.

    The `unsettled` actions have no example, but the `remarks` say why they differ. `lines` maps the description and
    the column of each edited statement to whether it has run.
    """

    equal: tuple[str, ...] = ()
    lines: Mapping[tuple[str, int], bool] = field(default_factory=dict)
    examples: Examples = field(default_factory=dict)
    unsettled: tuple[str, ...] = ()
    remarks: tuple[str, ...] = ()


def compare_in_searches(
    checks: Sequence[RecordedCheck], changed: ChangedActions, load: Callable[..., InstancePair], deadline: Deadline
) -> SearchEvidence:
    """Compare the doubtful actions in the states of each search among the `checks`, and in walks at larger sizes.

    `load` returns both versions for a check, and optionally for other sizes.
    """
    searches = [item for item in checks if item.is_complete_search]
    if not searches:
        return SearchEvidence(remarks=("the suite has no search in whose states to compare them",))
    # The report already has evidence of a change.
    if changed.unmatched or any(item.is_counted and item.has_other_steps for item in checks):
        return SearchEvidence()
    actions = changed.doubtful
    functions = (function for action in actions for function in changed.edited[action])
    lines = list(dict.fromkeys(edited_statements(changed.sources, functions)))
    comparison = _ProductSearch(actions, lines, deadline)
    try:
        differences = ((item, comparison.search(load(item), item)) for item in searches)
        # The largest search of each combination of switches. The checks are sorted by size.
        largest = {item.switches: item for item in searches}.values()
        beyond = (
            (item, comparison.walk(load(item, sizes), item))
            for item in largest
            for sizes in _larger_sizes(load(item).new)
        )
        item, difference = next((pair for pair in chain(differences, beyond) if pair[1]), (None, None))
    except (LoadError, ParameterError, UsageError, CannotEncode, DeadlineExceeded) as error:
        return SearchEvidence(remarks=(f"not compared in the reachable states: {describe_obstacle(error)}",))
    if item is not None and difference is not None:
        if difference.gained or difference.lost:
            return SearchEvidence(examples={item: (difference.gained, difference.lost)})
        remark = f"in a reachable state, {difference.action} sends other messages or takes other arguments"
        return SearchEvidence(unsettled=(difference.action,), remarks=(remark,))
    equal = tuple(action for action in actions if not changed.may_narrow_proof(action))
    has_run = {(str(line), line.place.column): line not in comparison.unrun for line in lines}
    return SearchEvidence(equal, has_run, remarks=() if equal == actions else (ONLY_SOME_SIZES,))


@dataclass
class _ProductSearch:
    """A comparison of the `actions`. `unrun` has those of their edited lines that no search or walk has run so far.

    The methods raise LoadError, UsageError, CannotEncode or DeadlineExceeded if they cannot compare the versions.
    """

    actions: Collection[str]
    unrun: list[EditedStatement]
    deadline: Deadline

    def search(self, pair: InstancePair, item: RecordedCheck) -> StepDifference | None:
        """Repeat a search with the engine that has finished it."""
        build, selected = self._compile(pair, item, self.unrun)
        if difference := self._walk(build, selected, min(1, WALK_BLOCKS)):
            return difference
        options = SearchOptions(Limits(max_memory=default_memory_limit()), self.deadline, threads=1, symmetry=True)
        if not item.is_reduced:
            return self._run(Exploration(build, selected, options, may_interpret=True, may_compact=True))
        if any(result.method == "joins" for result in item.outcome.properties):
            # Joins also take steps that no run takes. So an alarm shows nothing, and neither does their coverage.
            with suppress(UsageError), CoverRun(build, selected, options) as leader:
                with JoinRun(leader, leader.kernel.system, options) as run:
                    self._finish(run)
                return None
        return self._run(CoverRun(build, selected, options))

    def walk(self, pair: InstancePair, item: RecordedCheck) -> StepDifference | None:
        """Compare the versions in random walks, at sizes that no search of the suite has."""
        return self._walk(*self._compile(pair, item, ()), WALK_BLOCKS)

    def _compile(
        self, pair: InstancePair, item: RecordedCheck, lines: Collection[EditedStatement]
    ) -> tuple[_ProductBuild, tuple[Property, ...]]:
        self.deadline.check()
        # The properties keep the plan of a covering search close to the one that is known to finish.
        checked = {result.name for result in item.outcome.properties}

        def invariants(model: Model) -> tuple[Property, ...]:
            declared = model._meta.model_properties()
            return tuple(prop for prop in declared if prop.is_any_invariant and prop.name in checked)

        # As in the search itself, history variables would only multiply the states.
        old, new = (ModelBuild(model).without_history().model for model in (pair.old, pair.new))
        new = ModelBuild(new).for_safety(invariants(new)).model
        return _ProductBuild(InstancePair(old, new, pair.renamed), self.actions, lines), invariants(new)

    def _walk(self, build: _ProductBuild, selected: tuple[Property, ...], blocks: int) -> StepDifference | None:
        kernel = search_kernel(build, selected)
        starts = list(map(kernel.codec.encode, initial_states(build.model)))
        walker = Walker(kernel, SEED, WALK_DEPTH)
        for number in range(blocks if starts else 0):
            block = WalkBlock(number * WALKS_PER_BLOCK, WALKS_PER_BLOCK, starts)
            results = walker.run_block(block, self.deadline)
            self.deadline.check()
            self._note_lines(kernel, _conditions(kernel, results.coverage))
            # Any other failure is the concern of the hunt.
            if (event := results.failure) and event.violation.site == build.difference_site:
                # A walker that has failed takes no more steps.
                path = Walker(kernel, SEED, WALK_DEPTH).replay_walk(block, event.walk, event.steps)
                return _describe(build, kernel, path, event.violation)
        return None

    def _finish(self, run: SearchRun[Any]) -> None:
        stopped = run.run()
        self.deadline.check()
        if stopped is not None:
            raise UsageError(stopped.reason)

    def _run(self, run: SearchRun[Any]) -> StepDifference | None:
        assert isinstance(run.build, _ProductBuild)
        with run:
            self._finish(run)
            for violation in run.search.stats.violations:
                if violation.action is None:
                    raise UsageError("its search has failed")
                # The new version's own steps have passed, so an error is one of the old version.
                return _describe(run.build, run.kernel, run.search.path_to(violation.state), violation)
            words = run.search.coverage
            self._note_lines(
                run.kernel, _conditions(run.kernel, words) if words else chain(*run.search.bounded_coverage())
            )
        return None

    def _note_lines(self, kernel: Kernel, conditions: Iterable[Covered]) -> None:
        markers = {site.span for site in kernel.system.sites if site.kind == ir.LINE}
        ran = markers.intersection(item.span for item in conditions if item.was_true)
        self.unrun = [line for line in self.unrun if line.place not in ran]


def _conditions(kernel: Kernel, words: Sequence[int]) -> Iterable[Covered]:
    return condition_coverage(kernel.system, decode_coverage(kernel.coverage_plans, list(words)))


def _describe(build: _ProductBuild, kernel: Kernel, path: Sequence[PackedState], failure: Violation) -> StepDifference:
    assert failure.action is not None
    action = kernel.system.actions[failure.action].name
    states = [kernel.codec.decode(state, build.model._meta.variables) for state in path]
    return StepDifference(action, *WalkComparison(build.pair.old, build.model).examples_after(states, action))


def _larger_sizes(model: Model) -> Iterator[tuple[tuple[str, int], ...]]:
    """Yield all integer parameters raised by one, or else each alone if the model's assumptions forbid that."""
    raised = {name: size.value + 1 for name, size in size_parameters(model).items() if size.can_exceed(size.value)}
    choices = [raised] if satisfies_assumptions(model, raised) else [{name: value} for name, value in raised.items()]
    return (tuple(values.items()) for values in choices if values and satisfies_assumptions(model, values))
