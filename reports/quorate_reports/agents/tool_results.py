"""Short answers: what a command said, in at most some 40 lines, and what to do next."""

from __future__ import annotations

from typing import TypedDict

from quorate.data.errors import Exit
from quorate_reports.agents.limited_process import Done

MOST_LINES = 40
LAST_LINES = 15
"""Of a longer text the middle is left out: the answer stands at its beginning, and the failure at its end."""
WIDEST = 300
VERDICTS = {
    Exit.HOLDS: "good",
    Exit.VACUOUS: "doubtful",
    Exit.DEADLOCK: "fails",
    Exit.SAFETY: "fails",
    Exit.LIVENESS: "fails",
    Exit.ASSERTION: "fails",
    Exit.MODEL_FAULT: "fails",
    Exit.INCONCLUSIVE: "not known",
}
"""All others are errors."""


class ToolAnswer(TypedDict):
    """The answer of a tool. `verdict` is "good", "doubtful", "fails", "not known" or "error"."""

    verdict: str
    exit_code: int
    says: list[str]
    next: str


def answer(done: Done, following: dict[str, str]) -> ToolAnswer:
    """The answer of a command. `following` says what to do next, by the verdict."""
    verdict = VERDICTS.get(Exit(done.code), "error") if done.code in [*Exit] else "error"
    cure = "mend what is said, and try again; language_help shows how a model is written"
    return ToolAnswer(
        verdict=verdict, exit_code=done.code, says=shortened(done.text), next=following.get(verdict, cure)
    )


def shortened(text: str) -> list[str]:
    """The lines of a text, without those in the middle if they are many."""
    lines = [line[:WIDEST] for line in text.strip().splitlines()]
    if len(lines) <= MOST_LINES:
        return lines
    first = MOST_LINES - LAST_LINES - 1
    left = len(lines) - first - LAST_LINES
    return [*lines[:first], f"… {left} lines are left out …", *lines[-LAST_LINES:]]
