"""The previous version of a suite's models: that of `--base`, or else of the last commit that changed the baseline."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from functools import cache, cached_property, partial
from pathlib import Path

from quorate.analyses.check.check import check as search
from quorate.analyses.suite.baseline.lock_file import Baseline, CheckRecord, parse_baseline
from quorate.analyses.suite.checks import ProofCheck, PropertyCheck, ScenarioCheck, SearchCheck, SuiteCheck
from quorate.analyses.suite.claim import rule_of
from quorate.analyses.suite.config import Suite
from quorate.analyses.suite.new_names import is_renamed_source, pair_renamings
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.data.divergence import VersionDivergence
from quorate.data.errors import UsageError
from quorate.data.trace import Trace, violation_name
from quorate.data.verdict import Violated
from quorate.execution.divergence.compare import OLD_VIOLATION, OldVersion, with_divergence
from quorate.execution.divergence.needed_steps import is_same_fault
from quorate.host import git
from quorate.host.bug_log import SuppressQuorateError
from quorate.host.cache import CacheEntry, ResultStore
from quorate.host.input import decode_text
from quorate.host.optional_step import OptionalStep
from quorate.host.revision import GitRevision
from quorate.language.derived.waivers import without_rules
from quorate.language.loading.finder import find_model, resolve_model_file, split_spec
from quorate.language.loading.git_revisions import is_project_model, load_old_model
from quorate.language.loading.object_graph import model_entry
from quorate.language.loading.snapshot import SourceSnapshot, active_snapshot
from quorate.language.model import Model, with_history

MAX_OLD_STATES = 200_000
SHALLOW_CLONE = (
    "the history is missing from this shallow clone; run `git fetch --unshallow`, or check out with `fetch-depth: 0`"
)


class PreviousVersions:
    """A reader of old models and baselines. `current` has the files of the working version."""

    def __init__(self, base: str | None, current: SourceSnapshot) -> None:
        self.base = base
        self.current = current
        self.revision = cache(self._find_revision)
        self.base_baseline = cache(self._read_base_baseline)
        self._revisions: dict[tuple[Path, str], GitRevision] = {}
        self._classes: dict[tuple[GitRevision, str, str], type[Model]] = {}

    @cached_property
    def recorded(self) -> PreviousVersions:
        """The reader of the commit that last changed the baseline, whatever the `base`."""
        return self if self.base is None else PreviousVersions(None, self.current)

    def _named(self, name: str, folder: Path) -> GitRevision:
        revision = GitRevision.named(name, folder)
        return self._revisions.setdefault((revision.root, revision.commit), revision)

    def _find_revision(self, suite: Path) -> GitRevision:
        """Return the commit with the previous version of a suite. Raises QuorateError if there is none."""
        folder = suite.parent
        if self.base is not None and git.find_commit(folder, self.base):
            return self._named(self.base, folder)
        head = self._named("HEAD", folder) if git.find_commit(folder, "HEAD") else None
        lock = None if head is None else head.former_path(Suite(suite, ()).lock)
        if head is None or lock is None:
            raise UsageError("git does not track the suite's lock file")
        revision = self._named(git.last_change(head.root, lock.relative_to(head.root).as_posix()) or "HEAD", folder)
        if git.is_cut_off(folder, revision.commit) and self._is_current(revision):
            raise UsageError(SHALLOW_CLONE)
        return revision

    def explain_other_code(self, check: SuiteCheck) -> str:
        """Return the reason why the previous version does not have the code that the baseline records."""
        revision = self.revision(check.origin.suite)
        if git.is_cut_off(revision.root, revision.commit):
            return SHALLOW_CLONE
        return f"commit {revision.label} does not have the code that the baseline records"

    def has_edits(self, check: SuiteCheck) -> bool:
        return not self._is_current(self.revision(check.origin.suite))

    def has_only_renamed(self, check: SuiteCheck, names: Mapping[str, str]) -> bool:
        """Return True if the edits of all files only give some declarations new `names`."""
        revision = self.revision(check.origin.suite)
        # A new name may override a member of a base class, or capture a name in a file that was not edited.
        if any(hasattr(type(self.of(check).load()), name) for name in names.values()):
            return False
        edited = set(self._edited_files(revision))
        for path, source in self.current.sources.items():
            # The snapshot also has the files of other projects that this process has loaded.
            if not path.is_relative_to(revision.root):
                continue
            former = revision.former_path(path) if path in edited else path
            if former is None or not is_renamed_source(
                revision.read(former) if path in edited else source, source, names
            ):
                return False
        return edited <= self.current.sources.keys()

    def _is_current(self, revision: GitRevision) -> bool:
        return not any(self._edited_files(revision))

    def _edited_files(self, revision: GitRevision) -> Iterator[Path]:
        """Yield the files of the repository that the run has loaded, and that differ in a revision."""
        files = (path for path in (*self.current.sources, *self.current.data) if path.is_relative_to(revision.root))
        return (path for path in files if not revision.is_unchanged(path) and not git.is_ignored(path))

    def _read_base_baseline(self, lock: Path) -> Baseline:
        """Return a baseline as it is in the revision `base`. Raises QuorateError."""
        assert self.base is not None
        revision = self._named(self.base, lock.parent)
        former = revision.former_path(lock)
        if former is None:
            raise UsageError(f"it has no {lock.name} in the folder {lock.resolve().parent.name}")
        return parse_baseline(decode_text(revision.read(former), lock), lock)

    def recorded_by_base(self, suite: Suite) -> PreviousVersions:
        """Return a reader of the commit that wrote the baseline of the revision `base`. Raises QuorateError."""
        revision = self.revision(suite.path)
        lock = revision.former_path(suite.lock)
        assert lock is not None
        commit = git.last_change(revision.root, lock.relative_to(revision.root).as_posix(), revision.commit)
        return self if commit in (None, revision.commit) else PreviousVersions(commit, self.current)

    def base_records(self, suite: Suite) -> Mapping[str, CheckRecord]:
        """Return a suite's records in the revision `base`, or none. The comparison with it reports any error."""
        with SuppressQuorateError():
            return {} if self.base is None or suite.protocol else self.base_baseline(suite.lock).records
        return {}

    def of(self, check: SuiteCheck) -> OldVersion:
        revision = self.revision(check.origin.suite)
        return OldVersion(f"commit {revision.label}", "before this edit", partial(self._load, check, revision))

    def comparison_entry(self, results: ResultStore, check: SuiteCheck, kind: str, *question: object) -> CacheEntry:
        """Return the cache entry for a question about both versions of a check's model, which must be loaded."""
        loaded = active_snapshot() or self.current
        # These are the files of both versions. An answer may quote their lines, so even a comment matters.
        files = set(loaded.sources.values()), set(loaded.data.values())
        commit = self.revision(check.origin.suite).commit
        return model_entry(results, find_model(check.spec), kind, commit, files, *question)

    def is_users_model(self, check: SuiteCheck) -> bool:
        """Return True if a check's model is a file, or a module whose source is in the suite's repository."""
        if not check.origin.has_baseline:
            return False
        if resolve_model_file(split_spec(check.spec)[0]) is not None:
            return True
        with SuppressQuorateError():
            return is_project_model(self.revision(check.origin.suite), find_model(check.spec))
        return False

    def point_at_edit(self, outcome: CheckOutcome) -> CheckOutcome:
        """Compare an outcome's departures and unexpected counterexample with the previous version of its model."""
        check, trace = outcome.check, outcome.counterexample
        has_finding = outcome.departures or outcome.is_unexpected_violation or outcome.false_lemmas
        if not has_finding or not isinstance(check, PropertyCheck | ScenarioCheck) or not self.is_users_model(check):
            return outcome
        if outcome.false_lemmas:
            return self._point_at_edit_behind_lemmas(outcome)
        departures = []
        for departure in outcome.departures:
            departures.append(replace(departure, trace=self._compare(check, departure.trace)))
            check = check.without([departure.rule])
        if trace is not None and outcome.is_unexpected_violation:
            trace = self._compare(check, trace)
        return replace(outcome, counterexample=trace, departures=tuple(departures))

    def _point_at_edit_behind_lemmas(self, outcome: CheckOutcome) -> CheckOutcome:
        assert outcome.proof is not None
        diagnosis = outcome.proof.diagnosis
        obligations = tuple(
            replace(item, trace=self._compare(outcome.check, item.trace, keeps_history=True))
            if item.trace is not None and item in outcome.false_lemmas
            else item
            for item in diagnosis.obligations
        )
        return replace(outcome, result=replace(outcome.proof, diagnosis=replace(diagnosis, obligations=obligations)))

    def search_old_version(self, outcome: CheckOutcome, interrupted: Callable[[], bool]) -> CheckOutcome:
        """Note if the previous version violates a property too, although by another execution."""
        trace = outcome.counterexample
        if trace is None or trace.divergence is None or not isinstance(outcome.check, SearchCheck):
            return outcome
        with SuppressQuorateError():
            version = self.of(outcome.last_check)
            sentence = OLD_VIOLATION.format(version.name)
            if trace.divergence.kind in ("unknown", "property") or trace.divergence.summary == sentence:
                return outcome
            verdict = search(
                version.load(),
                properties=[rule_of(trace.property)] if trace.property else None,
                deadlock=outcome.check.deadlock,
                max_states=MAX_OLD_STATES,
                with_advice=False,
                interrupted=interrupted,
            ).verdict
            old = verdict.trace if isinstance(verdict, Violated) else None
            if (
                old is not None
                and violation_name(old) == violation_name(trace)
                and is_same_fault(old.fault, trace.fault)
            ):
                divergence = replace(trace.divergence, summary=f"{sentence} {trace.divergence.summary}")
                return replace(outcome, counterexample=replace(trace, divergence=divergence))
        return outcome

    def is_violated_too(self, outcome: CheckOutcome, interrupted: Callable[[], bool]) -> bool | None:
        """Return whether the previous version has the violation that a search found, or None if it cannot be run."""
        trace = self.search_old_version(self.point_at_edit(outcome), interrupted).counterexample
        if trace is None or trace.divergence is None or trace.divergence.kind == "unknown":
            return None
        return trace.divergence.summary.startswith(OLD_VIOLATION.format(self.of(outcome.check).name))

    def _compare(self, check: SuiteCheck, trace: Trace, *, keeps_history: bool = False) -> Trace:
        errors: list[str] = []
        with OptionalStep("Not compared with the previous version", errors.append):
            if isinstance(check, ProofCheck):
                # A proof may find its counterexample at any size.
                sizes = {name: str(value) for name, value in trace.parameters.items() if type(value) is int}
                check = replace(check, parameters={**check.parameters, **sizes})
            refusals = (active_snapshot() or self.current).refusals
            refusals.clear()
            model = check.load_instance()
            compared = with_divergence(trace, with_history(model) if keeps_history else model, self.of(check))
            if refusals:
                raise UsageError(refusals[0])
            return compared
        return replace(trace, divergence=VersionDivergence("unknown", f"{errors[0]}."))

    def _load(self, check: SuiteCheck, revision: GitRevision) -> Model:
        key = revision, check.spec, str(check.faults)
        if key not in self._classes:
            self._classes[key] = load_old_model(revision, check.spec, check.faults)
        parameters = (list(model._meta.parameters()) for model in (check.load_class(), self._classes[key]))
        _, points = check.with_parameter_names(pair_renamings(*parameters)).expand_parameters(self._classes[key])
        return without_rules(self._classes[key], check.waived)(**points[0])
