"""The edits that an update of a baseline accepts, apart from the lost claims."""

from collections.abc import Iterable, Iterator

from quorate.analyses.suite.baseline.lock_file import CheckRecord
from quorate.analyses.suite.claims.code_comparison import CodeComparison
from quorate.analyses.suite.claims.comparison import claims_record
from quorate.analyses.suite.claims.edit_findings import EditFindings
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.data.errors import join_names

KINDS = ("new actions", "removed actions", "changed actions", "renamed", "new properties")


def describe_edits(checks: Iterable[tuple[CheckOutcome, CheckRecord, EditFindings]]) -> tuple[str, ...]:
    """Return a line such as "new actions: a and b" for each kind of edit."""
    edits = dict.fromkeys(edit for check in checks for edit in _edits(*check))
    by_kind = {kind: [name for other, name in edits if other == kind] for kind in KINDS}
    return tuple(f"{kind}: {join_names(names)}" for kind, names in by_kind.items() if names)


def new_properties(outcome: CheckOutcome, record: CheckRecord) -> list[str]:
    """Return the properties that have passed a check, and that its record has under no name."""
    if not record.claims:
        return []
    current = claims_record(outcome, record)
    code = CodeComparison("", record, current)
    return [
        new.property_name
        for new in current.claims or ()
        if new.evidence.is_passing and not new.subject.steps
        if not any(
            old.property_name == new.property_name or code.means_the_same(old.subject, new.subject)
            for old in record.claims
        )
    ]


def _edits(outcome: CheckOutcome, record: CheckRecord, findings: EditFindings) -> Iterator[tuple[str, str]]:
    code = CodeComparison("", record, claims_record(outcome, record), findings)
    renamed = {**code.renamed_actions, **findings.new_names}
    yield from (("renamed", f"{old} to {new}") for old, new in renamed.items())
    if findings.is_renaming:
        return
    before = {renamed.get(action.name, action.name) for action in code.old.actions}
    after = {action.name for action in code.new.actions}
    # A transaction is one action to its author, however many steps it has.
    old_labels, new_labels = (set(map(outcome.code.label, names)) for names in (before, after))
    for label in map(outcome.code.label, code.changed_actions):
        kind = "new" if label not in old_labels else "changed" if label in new_labels else "removed"
        yield f"{kind} actions", "the initial values" if label == "init=" else label
    yield from (("new properties", name) for name in new_properties(outcome, record))
