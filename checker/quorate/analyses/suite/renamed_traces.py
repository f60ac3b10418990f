"""The names under which a suite replays a saved trace, after a renaming in its model.

The file keeps its names. Git shows a renaming until the baseline is updated, and then the trace's claim records it.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from quorate.analyses.suite.baseline.lock_file import CheckRecord
from quorate.analyses.suite.checks import ReplayCheck, SuiteCheck, model_file, resolve_trace_spec
from quorate.analyses.suite.claims.builder import RENAMED, replay_claim
from quorate.analyses.suite.new_names import pair_names
from quorate.analyses.suite.previous_version import PreviousVersions
from quorate.execution.trace_files.load_trace import read_trace
from quorate.host.bug_log import SuppressQuorateError
from quorate.language.loading.finder import find_model


def with_new_trace_names(
    check: SuiteCheck, checks: Sequence[SuiteCheck], records: Mapping[str, CheckRecord], recorded: PreviousVersions
) -> SuiteCheck:
    """Add the `new_names` to a check that replays a trace. `checks` and `records` are those of its suite."""
    if not isinstance(check, ReplayCheck) or not check.origin.has_baseline:
        return check
    names: dict[str, str] = {}
    # Running the check will report an error in the trace, and without git no renaming is known.
    with SuppressQuorateError():
        trace = read_trace(check.origin.folder / check.model, renames_nodes=False)
        for claim in records.get(check.name, CheckRecord()).claims or ():
            # Another trace may have been saved under the same name.
            if claim.subject == replay_claim(check, trace).subject:
                names = {key.removeprefix(RENAMED): name for key, name in claim.scope.setting.items()}
        if trace.source is not None:
            latest = _renaming_of(resolve_trace_spec(check.origin.folder, trace.source), checks, recorded)
            names = latest | {first: latest.get(name, name) for first, name in names.items()}
    return replace(check, new_names=names)


def _renaming_of(spec: str, checks: Sequence[SuiteCheck], recorded: PreviousVersions) -> dict[str, str]:
    """Return the new names of a model, if it is otherwise the same as its recorded version."""
    from quorate.analyses.suite.edits.renaming import are_equal_apart_from_names

    siblings = [check for check in checks if model_file(check.spec) == model_file(spec)]
    # Only a check of the trace's own class has all its names.
    check = min(siblings, key=lambda check: find_model(check.spec) is not find_model(spec), default=None)
    if check is None:
        return {}
    new = check.load_instance()
    old = recorded.of(check).load() if recorded.has_edits(check) else new
    names = pair_names(old, new)
    is_same = names and (recorded.has_only_renamed(check, names) or are_equal_apart_from_names(old, new, names))
    return names if is_same else {}
