"""The examination of the actions of one model class whose fingerprints differ from the baseline."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import Enum

from quorate.analyses.suite.code_comparison import CodeComparison
from quorate.analyses.suite.edits.action_equivalence import StepComparison, StepRelation, compare_action
from quorate.analyses.suite.edits.detector_variables import true_detectors
from quorate.analyses.suite.edits.findings import ActionEdit, EditFindings
from quorate.analyses.suite.edits.function_edits import EditedFunction, SourcePair
from quorate.analyses.suite.edits.functions import FunctionRoles, FunctionSource
from quorate.analyses.suite.edits.shared_state import InstancePair, OtherTypesError
from quorate.compiler.compile import compile_actions
from quorate.compiler.ir_digest import StableDigester
from quorate.data.errors import LoadError
from quorate.host.deadline import Deadline, DeadlineExceeded
from quorate.smt.values import CannotEncode

UNDECIDED = StepComparison(StepRelation.UNDECIDED)
EQUIVALENT = StepComparison(StepRelation.EQUIVALENT, keeps_bounds=True)


@dataclass(frozen=True)
class CheckedInstance:
    """The parameter `values` of a check, and a function that loads both versions at them."""

    values: Mapping[str, object]
    load: Callable[[], InstancePair]

    def settings(self, read: set[str]) -> set[tuple[str, object]]:
        """Return the features that are on, and the value of each switch among the names that edited code has `read`."""
        switches = {(name, value) for name, value in self.values.items() if isinstance(value, bool | str | Enum)}
        enabled: set[tuple[str, object]] = {(name, "is on") for name, value in self.values.items() if value}
        return enabled | {(name, value) for name, value in switches if name in read}


class ChangedActions:
    """The changed actions of a class that has the checked `instances`, the smallest first."""

    def __init__(self, code: CodeComparison, instances: Sequence[CheckedInstance], deadline: Deadline) -> None:
        self.code = code
        self.instances = instances
        self.deadline = deadline
        self.pair = instances[0].load()
        old, new = self.pair.old, self.pair.new
        self.sources = SourcePair(FunctionSource(old), FunctionSource(new), code.renamed_variables)
        self.bodies = [
            {action.name: action.body for action in model._meta.actions if action.kind != "init"}
            for model in (old, new)
        ]
        listed = {detector.name for detector in code.old.detectors}
        try:
            self.detectors = true_detectors(old, listed)
        except LoadError:
            self.detectors = listed.intersection(old._meta.variables)

    def examine(self, *, has_other_counts: bool) -> EditFindings:
        """Return the findings. `has_other_counts` means that the behavior is known to have changed."""
        before, after = self.bodies
        gone = [name for name in before if name not in after and name not in self.code.renamed_actions]
        added = [name for name in after if name not in before and name not in self.code.unchanged]
        candidates = dict(zip(gone, added, strict=True)) if len(gone) == len(added) else {}
        names = {name: name for name in before if name in after and name not in self.code.unchanged} | candidates
        edited = {old: self.sources.edited_functions(before[old], after[new]) for old, new in names.items()}
        comparisons = self._compare(names, {name for group in edited.values() for item in group for name in item.names})
        renamed = {old: new for old, new in candidates.items() if comparisons[old].relation is StepRelation.EQUIVALENT}
        kept = [old for old, new in names.items() if old == new or old in renamed]
        roles = self._roles()
        harmless = {StepRelation.EQUIVALENT, StepRelation.DIFFERENT}
        # Versions with other types take other steps, but only the counts can show whether that matters.
        harmless |= {StepRelation.OTHER_TYPES} if has_other_counts else set()
        actions = {names[old]: self._describe(edited[old], comparisons[old], harmless, roles) for old in kept}
        differing = [old for old in kept if comparisons[old].relation is StepRelation.DIFFERENT]
        # The step of an edited check differs anyway, and is reported as a lost claim.
        differing = [name for name in differing if actions[name].others and not has_other_counts]
        return EditFindings(actions=actions, renamed_actions=renamed, differing_actions=tuple(differing))

    def _roles(self) -> tuple[set[object], set[object]]:
        """Return the functions of both versions that are checks, and those that belong to a bound."""
        renamed = (self.code.renamed_variables.get(name, name) for name in self.detectors)
        old = FunctionRoles(self.sources.old, self.detectors)
        new = FunctionRoles(self.sources.new, [name for name in renamed if name in self.pair.new._meta.variables])
        old_checks = old.checks()
        keys = {function.key for function in old_checks}
        # An assertion in a function that had no check is a new claim.
        return {*old_checks, *new.checks(lambda function: function.key in keys)}, {*old.bounds(), *new.bounds()}

    def _describe(
        self,
        edited: Sequence[EditedFunction],
        comparison: StepComparison,
        harmless: set[StepRelation],
        roles: tuple[set[object], set[object]],
    ) -> ActionEdit:
        checks, bounds = roles
        return ActionEdit(
            checks=tuple(item.as_finding(self.detectors) for item in edited if checks.intersection(item.versions)),
            others=tuple(item.as_finding(self.detectors) for item in edited if checks.isdisjoint(item.versions)),
            # Without an edited function, the difference is in the declaration of the action.
            keeps_claims=comparison.relation in harmless and (bool(edited) or comparison == EQUIVALENT),
            keeps_bounds=comparison.keeps_bounds and all(bounds.isdisjoint(item.versions) for item in edited),
        )

    def _compare(self, names: Mapping[str, str], read: set[str]) -> dict[str, StepComparison]:
        """Compare actions in instances that together have every feature, and then until one has their edited code."""
        results: dict[str, StepComparison] = {}
        remaining = list(self.instances)
        wanted = {setting for instance in remaining for setting in instance.settings(read)}
        tried = []
        while remaining and (pending := names if wanted else {old: names[old] for old in names.keys() - results}):
            instance = max(remaining, key=lambda item: len(item.settings(read) & wanted))
            remaining.remove(instance)
            wanted -= instance.settings(read)
            # Larger sizes alone rarely bring code to life.
            if (settings := instance.settings(set(instance.values))) not in tried:
                tried.append(settings)
                for name, comparison in self._compare_at(instance, pending):
                    results[name] = comparison.combined(results.get(name, EQUIVALENT))
        return {name: results.get(name, EQUIVALENT) for name in names}

    def _compare_at(self, instance: CheckedInstance, names: Mapping[str, str]) -> Iterator[tuple[str, StepComparison]]:
        """Yield the comparison of each action whose compiled code differs in an instance."""
        try:
            self.deadline.check()
            pair = instance.load()
            systems = compile_actions(pair.old, names.keys()), compile_actions(pair.new, list(names.values()))
        except (LoadError, DeadlineExceeded):
            yield from ((name, UNDECIDED) for name in names)
            return
        old_digests = StableDigester(systems[0], pair.old._meta.variables)
        new_digests = StableDigester(systems[1], pair.new._meta.variables)
        for old, new in names.items():
            # A handler has a part for each network that carries its message.
            before = [replace(part, name=new) for part in systems[0].actions if part.name == old]
            after = [part for part in systems[1].actions if part.name == new]
            if len(before) != len(after):
                yield old, StepComparison(StepRelation.OTHER_TYPES)
                continue
            for parts in zip(before, after, strict=True):
                if old_digests.digest(parts[0]) != new_digests.digest(parts[1]):
                    try:
                        yield old, compare_action(pair, systems, parts, self.detectors, self.deadline)
                    except OtherTypesError:
                        yield old, StepComparison(StepRelation.OTHER_TYPES)
                    except (CannotEncode, DeadlineExceeded):
                        yield old, UNDECIDED
