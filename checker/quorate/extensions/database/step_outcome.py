"""What happened in one step of a transaction, as data: a wait, a deadlock, a COMMIT or a choice of the server.

The outcome is read from the calls of `title_` that the generated code made, never from the text of the title. The first
word of such a call is a literal of the generator, so a model's names, values and own titles cannot imitate it. The
generated code has no separate calls for the outcome, because adding any would invalidate stored searches.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from quorate.extensions.database.program_points import ServerChoice
from quorate.language.display_hints import TitlePart, join_title_parts
from quorate.language.state import Transition

WAITS_FOR = "waits for"
RESULT_ARROW = "→"
CHOICE_MARKS: dict[str, ServerChoice] = {
    "(possible row order)": "row order",
    "(possible abort)": "abort",
    "(possible delay)": "delay",
    "(possible deadlock)": "deadlock",
    "(possible index choice)": "locking",
    "(possible narrower lock)": "locking",
    "(possible lock conflict)": "locking",
    "(possible purge)": "locking",
}
"""The endings of the generator's literals that mark a choice of the server."""


@dataclass(frozen=True)
class LockWait:
    """The lock on which a statement blocks: the `row` of a `table`, the advisory lock `key`, or neither if the step
    does not identify it. `detail` describes any other lock, such as "on jobs.owner (gap lock)"."""

    table: str = ""
    row: str = ""
    key: str = ""
    detail: str = ""

    @property
    def lock(self) -> str:
        """The name of the row or advisory lock, such as "accounts id=2", or "" for any other lock."""
        if self.row:
            return f"{self.table} id={self.row}"
        return f"key={self.key}" if self.key else ""


@dataclass(frozen=True)
class StepOutcome:
    """The outcome of a step. `choices` are the server's choices on which it depends, and `result` is the end of the
    title that shows the statement's result or wait."""

    wait: LockWait | None
    is_commit: bool
    is_deadlock_victim: bool
    choices: frozenset[ServerChoice]
    result: str


def step_outcome(step: Transition) -> StepOutcome:
    """Return the outcome of a step. Nothing is set for an action that is not part of a transaction."""
    parts = step.title_parts
    literals = [part.words[0] if part.is_generated and part.words else "" for part in parts]
    choices = [choice for mark, choice in CHOICE_MARKS.items() if any(text.endswith(mark) for text in literals)]
    result = ""
    for index, text in enumerate(literals):
        if text == WAITS_FOR or text.startswith(RESULT_ARROW):
            heading = join_title_parts(parts[:index])
            result = step.title[len(heading) :].lstrip().removeprefix(f"{RESULT_ARROW} ")
            break
    return StepOutcome(
        wait=_lock_wait(parts[literals.index(WAITS_FOR) :]) if WAITS_FOR in literals else None,
        is_commit=literals[:1] == ["COMMIT"],
        is_deadlock_victim=f"{RESULT_ARROW} deadlock" in literals,
        choices=frozenset(choices),
        result=result,
    )


def _lock_wait(parts: Sequence[TitlePart]) -> LockWait:
    """Read the call that `wait_for` emits, and any description of the lock in the calls after it."""
    wait, *description = parts
    detail = join_title_parts(description)
    match wait.words, wait.values:
        case (_, _, place), {"id": row}:
            return LockWait(table=place.removeprefix("on "), row=row, detail=detail)
        case _, {"key": key}:
            return LockWait(key=key, detail=detail)
    return LockWait(detail=detail)
