"""The JSON report of `mend`."""

from typing import TYPE_CHECKING, Any

from quorate.data.errors import Exit
from quorate.host.files import relative_path
from quorate.language.source.edits import FileText
from quorate_reports.extensions.repair.code_advice import describe_code_change

if TYPE_CHECKING:
    from quorate.analyses.mutation.file_change import FileChange
    from quorate.extensions.repair.results import Mend, MendResult


def repair_result_to_data(result: MendResult, code: Exit, reproduce: str) -> dict[str, Any]:
    return {
        "model": result.model,
        "parameters": dict(result.parameters),
        "broken": result.broken,
        "tried": result.tried,
        "shared": list(result.shared),
        "rejected": dict(result.rejected),
        "stopped": result.stopped or None,
        "changes": [_repair_to_data(change) for change in result.changes],
        "exit_code": int(code),
        "reproduce": reproduce,
    }


def _repair_to_data(change: Mend) -> dict[str, Any]:
    return {
        "places": [vars(location) for location in change.places],
        "in_code": describe_code_change(change),
        "states": change.states,
        "is_whole": change.is_whole,
        "kinds_of_runs": change.runs,
        "lost": [{"action": later, "after": first} for first, later in change.lost],
        "never": [{"variable": name, "value": value} for name, value in change.never],
        "fails_at": list(change.fails_at),
        "unchecked_at": list(change.unchecked_at),
        "introduces_deadlock": change.introduces_deadlock,
        "cost": change.cost or None,
        "files": [_file_to_data(file) for file in change.files],
    }


def _file_to_data(file: FileChange) -> dict[str, Any]:
    return {
        "file": relative_path(file.path),
        "digest": FileText(file.path).digest,
        "diff": file.diff(),
        "edits": [vars(edit) for edit in file.edits],
    }
