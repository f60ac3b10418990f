"""The steps that last wrote the values that decide a verdict."""

from quorate.data.trace import Data, StatePath, Trace
from quorate_reports.diagrams.sequence.tracked_variables import is_same_key, messages_in, record_fields
from quorate_reports.text.values import format_value

LAST_WRITE = "last write of a deciding value"
ABSENT = object()


def last_writes(trace: Trace) -> dict[int, list[StatePath]]:
    """Map each step to the deciding cells that it was the last to change.

    A step invariant also compares the state before the last step, so the last changes up to that state count too.
    """
    last = len(trace.steps) - 1
    writes = dict[int, list[StatePath]]()
    for path in trace.decided_by:
        if path[0] in trace.hidden or (len(path) == 1 and _is_container(trace.steps[last].state.get(path[0]))):
            # A whole map or network does not identify a cause.
            continue
        history = [cell_value(step.state, path) for step in trace.steps]
        changes = [number for number in range(1, last + 1) if history[number] != history[number - 1]]
        count = 2 if trace.kind == "step_invariant" and last in changes else 1
        for number in changes[-count:]:
            writes.setdefault(number, []).append(path)
    return writes


def _is_container(value: Data) -> bool:
    return (isinstance(value, dict) and "#map" in value) or bool(messages_in(value))


def cell_value(state: Data, path: StatePath) -> object:
    """Return the value at a path, or `ABSENT`. The value of a set's member or of a network's message is itself."""
    value = state.get(path[0], ABSENT)
    for key in path[1:]:
        value = next((child for text, child in _children(value).items() if is_same_key(key, text)), ABSENT)
    return value


def _children(value: Data) -> dict[str, Data]:
    if messages := messages_in(value):
        return {format_value(message): message for message in messages}
    match value:
        case {"#map": list(pairs)}:
            return {format_value(key): item for key, item in pairs}
        case {"#set": list(items)} | {"#bag": list(items)}:
            return {format_value(item): item for item in items}
        case list():
            return {str(index): item for index, item in enumerate(value)}
    return dict(record_fields(value))
