"""The examination of the actions of one model class whose fingerprints differ from the baseline."""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import Enum
from typing import Any

from quorate.analyses.suite.claims.code_comparison import CodeComparison
from quorate.analyses.suite.claims.edit_findings import ActionEdit
from quorate.analyses.suite.edits.action_equivalence import StepComparison, StepRelation, compare_action
from quorate.analyses.suite.edits.function_edits import EditedFunction, SourcePair, with_helpers_attached
from quorate.analyses.suite.edits.functions import FunctionRoles, FunctionSource, ModelFunction
from quorate.analyses.suite.edits.shared_state import InstancePair, OtherTypesError
from quorate.analyses.suite.edits.statement_order import swaps_independent_statements
from quorate.compiler.compile import compile_actions
from quorate.compiler.ir_digest import StableDigester
from quorate.data.errors import LoadError, ParameterError, QuorateError
from quorate.host.deadline import Deadline, DeadlineExceeded
from quorate.language.actions import written_body
from quorate.language.model import Model
from quorate.smt.values import CannotEncode

MIN_PROOF_SIZE = 3
MAX_PROOF_SIZE = 10
"""The range of the values at which the actions of a proof for any size are compared."""
OUT_OF_TIME = "the comparison ran out of time"
EQUIVALENT = StepComparison(StepRelation.EQUIVALENT, keeps_bounds=True, keeps_detectors=True)


@dataclass(frozen=True)
class CheckedInstance:
    """The parameter `values` of a check, and a function that loads both versions at them."""

    values: Mapping[str, object]
    load: Callable[[], InstancePair]

    def settings(self, read: set[str], largest: Mapping[str, int]) -> set[tuple[str, object]]:
        """Return the features that are on, the values of the switches that are `read`, and the `largest` sizes."""
        settings: set[tuple[str, object]] = {(name, "is on") for name, value in self.values.items() if value}
        for name, value in self.values.items():
            is_switch = isinstance(value, bool | str | Enum)
            if (name in read) if is_switch else (name in largest and value == largest[name]):
                settings.add((name, value))
        return settings


class ChangedActions:
    """The changed actions of a class that has the checked `instances`, the smallest first.

    `proof_instances` returns the instance of each proof for any size, with its free parameters raised to a value.
    `find_detectors` selects among those that the baseline lists. Without `at_every_size`, the counts of the searches
    are left to show a difference that only some sizes have.
    """

    def __init__(
        self,
        code: CodeComparison,
        instances: Sequence[CheckedInstance],
        proof_instances: Callable[[int, Collection[str]], Sequence[CheckedInstance]],
        find_detectors: Callable[[Model, Collection[str]], set[str]],
        deadline: Deadline,
        *,
        at_every_size: bool,
    ) -> None:
        self.code = code
        self.deadline = deadline
        self.pair = instances[0].load()
        old, new = self.pair.old, self.pair.new
        self.sources = SourcePair(FunctionSource(old), FunctionSource(new), code.renamed_variables)
        self.old_bodies = _action_bodies(old)
        self.new_bodies = _action_bodies(new)
        listed = {detector.name for detector in code.old.detectors}
        try:
            detectors = find_detectors(old, listed)
        except LoadError:
            detectors = listed.intersection(old._meta.variables)
        self.detectors = {name: code.renamed_variables.get(name, name) for name in detectors}
        """The new name of each detector."""
        self.old_roles = FunctionRoles(self.sources.old, detectors)
        self.new_roles = FunctionRoles(self.sources.new, new._meta.variables.keys() & self.detectors.values())
        old_checks = self.old_roles.checks()
        keys = {function.key for function in old_checks}
        # An assertion in a function that had no check is a new claim.
        self.checks = old_checks | self.new_roles.checks(lambda function: function.key in keys)
        self.bounds = self.old_roles.bounds() | self.new_roles.bounds()
        before, after = self.old_bodies, self.new_bodies
        self.gone = [name for name in before if name not in after and name not in code.renamed_actions]
        self.added = [name for name in after if name not in before and name not in code.unchanged]
        candidates = dict(zip(self.gone, self.added, strict=True)) if len(self.gone) == len(self.added) else {}
        names = {name: name for name in before if name in after and name not in code.unchanged} | candidates
        self.edited = {old: self.sources.edited_functions(before[old], after[new]) for old, new in names.items()}
        self._suspects: list[Mapping[str, object]] = []
        """The parameter values at which some action is not known to be equivalent."""
        functions = [item for edited in self.edited.values() for item in edited]
        numbers = [number for item in functions for number in item.numbers]
        self.general = [*proof_instances(_size_above(numbers), ())]
        # A parameter can be a threshold too, which the other parameters must exceed.
        for name in sorted({name for item in functions for name in item.new_parameters}):
            self.general += proof_instances(_size_above([*numbers, int(new._meta.parameter_values[name])]), [name])
        self.instances = [*instances, *self.general]
        chosen = instances if at_every_size else self._instances_for(instances)
        self.comparisons = self._compare(names, [*chosen, *self.general])
        self.renamed = {old: new for old, new in candidates.items() if self._has(old, StepRelation.EQUIVALENT)}
        self.kept = {old: new for old, new in names.items() if old == new or old in self.renamed}
        self._equal: Collection[str] = ()
        self._unsettled: Collection[str] = ()

    @property
    def doubtful(self) -> tuple[str, ...]:
        """The actions that only their steps in the reachable states can show to be harmless."""
        return tuple(name for name in (*self.differing, *self.undecided) if self.kept.get(name) == name)

    @property
    def are_all_equivalent(self) -> bool:
        """True if z3 has found every edited action equivalent, and no action is new or gone."""
        return not self.unmatched and all(self._has(name, StepRelation.EQUIVALENT) for name in self.comparisons)

    def may_differ_at(self, values: Mapping[str, object]) -> bool:
        return bool(self.unmatched or (self.doubtful and values in self._suspects))

    def may_narrow_proof(self, action: str) -> bool:
        """Return True if an edit adds a threshold, beyond which a proof for any size may hold only vacuously."""
        edits = self.edited[action] if self.general else ()
        return any(item.new_parameters or max(item.new_numbers, default=0) > 1 for item in edits)

    def settle(self, equal: Collection[str], unsettled: Collection[str]) -> None:
        """Treat the actions that the searches found `equal` as such. The `unsettled` ones count as different."""
        self._equal, self._unsettled = equal, unsettled

    def _obstacle(self, action: str) -> str:
        """Return the reason why it is unknown whether an action takes the same steps, or ""."""
        if action in self._equal:
            return ""
        if self._has(action, StepRelation.UNDECIDED, StepRelation.OTHER_TYPES):
            return self.comparisons[action].obstacle
        largest = max((number for item in self.edited[action] for number in item.new_numbers), default=0)
        if self.general and largest + 2 > MAX_PROOF_SIZE and self._has(action, StepRelation.EQUIVALENT):
            return f"a proof covers every size, but z3 compared only sizes below the new constant {largest}"
        return ""

    def _has(self, action: str, *relations: StepRelation) -> bool:
        return self.comparisons[action].relation in relations

    @property
    def differing(self) -> tuple[str, ...]:
        known = (name for name in self.kept if self._has(name, StepRelation.DIFFERENT, StepRelation.EVADES_CHECK))
        return tuple(name for name in dict.fromkeys((*known, *self._unsettled)) if name not in self._equal)

    @property
    def undecided(self) -> tuple[str, ...]:
        return tuple(new for old, new in self.kept.items() if self._obstacle(old))

    @property
    def unmatched(self) -> tuple[str, ...]:
        """The actions that only one version has."""
        return tuple(name for name in (*self.gone, *self.added) if name not in {*self.renamed, *self.renamed.values()})

    def describe_edits(self, *, is_known_to_differ: bool) -> dict[str, ActionEdit]:
        """Return the edit of each action. `is_known_to_differ` means that the report shows a change of behavior."""
        # A new action adds steps, which the existing checks then cover. If no other action changed, every old run
        # remains, so it may even write a detector.
        only_adds = not self.gone and not self.kept
        # Every action ends in the `@after_step` methods. An edit of one shows in the other actions.
        written = {name: written_body(self.new_bodies[name]) for name in self.added}
        harmless = [name for name, body in written.items() if only_adds or not self.new_roles.uses_detector(body)]
        actions = dict.fromkeys(harmless, ActionEdit(keeps_claims=True))
        for old, new in self.kept.items():
            comparison = self.comparisons[old]
            edit = self._describe(old, self.edited[old], comparison, is_known_to_differ=is_known_to_differ)
            if edit.is_reordering:
                edit = replace(edit, keeps_checks=True)
            elif edit.checks and comparison.keeps_detectors and not self.old_roles.has_assertion(self.old_bodies[old]):
                everywhere = self._compare({old: new}, self.instances)[old]
                edit = replace(edit, keeps_checks=everywhere.keeps_detectors)
            actions[new] = edit
        return actions

    def _runs_any(self, action: str, functions: set[ModelFunction]) -> bool:
        return not functions.isdisjoint(self.sources.old.reachable(self.old_bodies[action]))

    def _describe(
        self, action: str, edited: Sequence[EditedFunction], comparison: StepComparison, *, is_known_to_differ: bool
    ) -> ActionEdit:
        if action in self._equal:
            # A check may still detect less, which only matters in the states that a later bug makes reachable.
            keeps_claims = comparison.relation is not StepRelation.EVADES_CHECK
        elif comparison.relation is StepRelation.OTHER_TYPES:
            # z3 has not tested for an evaded check, and only runs can show that the behavior changed.
            keeps_claims = is_known_to_differ and not self._runs_any(action, self.checks)
        else:
            keeps_claims = comparison.relation in (StepRelation.EQUIVALENT, StepRelation.DIFFERENT)
        checks = with_helpers_attached([item for item in edited if self.checks.intersection(item.versions)])
        has_threshold = any(number > 1 for item in edited for number in item.new_numbers)
        return ActionEdit(
            checks=tuple(item.as_finding(self.detectors, self.checks) for item in checks),
            others=tuple(item.as_finding(self.detectors) for item in edited if self.checks.isdisjoint(item.versions)),
            # Without an edited function, the difference is in the declaration of the action.
            keeps_claims=keeps_claims and (bool(edited) or comparison.relation is StepRelation.EQUIVALENT),
            keeps_bounds=comparison.keeps_bounds or action in self._equal,
            may_depend_on_size=has_threshold and self._runs_any(action, self.checks | self.bounds),
            is_reordering=comparison.relation is StepRelation.EQUIVALENT and self._only_swap_statements(edited),
            evades_check=comparison.relation is StepRelation.EVADES_CHECK,
            obstacle=self._obstacle(action),
        )

    def _only_swap_statements(self, edited: Sequence[EditedFunction]) -> bool:
        pairs = [item.versions for item in edited if len(item.old) == len(item.new) == 1]
        is_paired = 0 < len(pairs) == len(edited)
        return is_paired and all(swaps_independent_statements(self.sources.old, old, new) for old, new in pairs)

    def _instances_for(self, instances: Sequence[CheckedInstance]) -> list[CheckedInstance]:
        """Return few instances that together have every feature, and each value of the switches that matter.

        An edit may evade a check only at some sizes, so an action with a check also needs the largest of each.
        """
        read = {name for functions in self.edited.values() for function in functions for name in function.names}
        largest: dict[str, int] = {}
        if protected := [action for action in self.edited if self._runs_any(action, self.checks | self.bounds)]:
            functions = (item for name in protected for item in self.sources.old.reachable(self.old_bodies[name]))
            read.update(*(function.names for function in functions))
            for name, value in (pair for instance in instances for pair in instance.values.items()):
                if type(value) is int:
                    largest[name] = max(value, largest.get(name, value))
        settings = [(instance, instance.settings(read, largest)) for instance in instances]
        wanted = set().union(*(covered for _, covered in settings))
        chosen: list[CheckedInstance] = []
        while wanted or not chosen:
            instance, covered = max(settings, key=lambda item: len(item[1] & wanted))
            chosen.append(instance)
            wanted -= covered
        return chosen

    def _compare(self, names: Mapping[str, str], chosen: Sequence[CheckedInstance]) -> dict[str, StepComparison]:
        """Compare actions in the `chosen` instances, and then in others until one has their edited code."""
        results: dict[str, StepComparison] = {}
        tried = []
        for instance in (*chosen, *(other for other in self.instances if other not in chosen)):
            pending = {old: new for old, new in names.items() if instance in chosen or old not in results}
            features = instance.settings(set(instance.values), {})
            # Other sizes alone rarely bring code to life.
            if pending and (instance in chosen or features not in tried):
                tried.append(features)
                for name, comparison in self._compare_at(instance, pending):
                    results[name] = comparison.combined(results.get(name, EQUIVALENT))
                    if comparison.relation is not StepRelation.EQUIVALENT:
                        self._suspects.append(instance.values)
        return {name: results.get(name, EQUIVALENT) for name in names}

    def _compare_at(self, instance: CheckedInstance, names: Mapping[str, str]) -> Iterator[tuple[str, StepComparison]]:
        """Yield the comparison of each action whose compiled code differs in an instance."""
        try:
            self.deadline.check()
            pair = instance.load()
            systems = compile_actions(pair.old, names.keys()), compile_actions(pair.new, list(names.values()))
        except (LoadError, ParameterError, DeadlineExceeded) as error:
            yield from ((name, _undecided(error)) for name in names)
            return
        old_digests = StableDigester(systems[0], pair.old._meta.variables)
        new_digests = StableDigester(systems[1], pair.new._meta.variables)
        for old, new in names.items():
            # A handler has a part for each network that carries its message.
            before = [replace(part, name=new) for part in systems[0].actions if part.name == old]
            after = [part for part in systems[1].actions if part.name == new]
            if len(before) != len(after):
                yield old, _undecided(OtherTypesError("it receives from other networks"))
                continue
            for parts in zip(before, after, strict=True):
                if old_digests.digest(parts[0]) != new_digests.digest(parts[1]):
                    try:
                        yield old, compare_action(pair, systems, parts, self.detectors, self.deadline)
                    except (CannotEncode, DeadlineExceeded) as error:
                        yield old, _undecided(error)


def _undecided(error: Exception) -> StepComparison:
    relation = StepRelation.OTHER_TYPES if isinstance(error, OtherTypesError) else StepRelation.UNDECIDED
    return StepComparison(relation, obstacle=describe_obstacle(error))


def describe_obstacle(error: Exception) -> str:
    if isinstance(error, DeadlineExceeded):
        return OUT_OF_TIME
    if isinstance(error, LoadError) and error.diagnostics and all(item.is_limit for item in error.diagnostics):
        return "it runs in CPython, where any edit outside the model's methods may change it too"
    return error.message if isinstance(error, QuorateError) else str(error)


def _size_above(numbers: Iterable[int]) -> int:
    """Return a size at which a count can exceed each of the numbers, without the acting node."""
    return max([MIN_PROOF_SIZE, *(number + 2 for number in numbers if number + 2 <= MAX_PROOF_SIZE)])


def _action_bodies(model: Model) -> dict[str, Any]:
    return {action.name: action.body for action in model._meta.actions if action.kind != "init"}
