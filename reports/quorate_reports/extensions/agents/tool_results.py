"""Compact tool results: a verdict, at most 40 lines of the command's output, and a suggested next step."""

from typing import TypedDict

from quorate.data.errors import Exit
from quorate_reports.extensions.agents.limited_process import CommandOutcome

MAX_LINES = 40
TAIL_LINES = 15
"""Long output loses its middle, because the verdict is at the start and the failure at the end."""
MAX_LINE_CHARS = 300
VERDICT_BY_EXIT_CODE: dict[int, str] = {
    Exit.HOLDS: "good",
    Exit.VACUOUS: "doubtful",
    Exit.DEADLOCK: "fails",
    Exit.SAFETY: "fails",
    Exit.LIVENESS: "fails",
    Exit.ASSERTION: "fails",
    Exit.MODEL_FAULT: "fails",
    Exit.INCONCLUSIVE: "not known",
}
"""Any other exit code has the verdict "error"."""


class ToolAnswer(TypedDict):
    """The result of a tool. `verdict` is "good", "doubtful", "fails", "not known" or "error"."""

    verdict: str
    exit_code: int
    says: list[str]
    next: str


def make_tool_answer(outcome: CommandOutcome, next_steps: dict[str, str]) -> ToolAnswer:
    """Build the tool result for a finished command. `next_steps` maps each verdict to the suggested next step."""
    verdict = VERDICT_BY_EXIT_CODE.get(outcome.code, "error")
    hint = "fix the reported problem and try again; language_help shows how to write a model"
    if outcome.code == Exit.INCONCLUSIVE:
        hint = "if a limit was reached, shrink the model, or run the quorate command in a shell with a higher limit"
    lines = truncate_output(outcome.output)
    return ToolAnswer(verdict=verdict, exit_code=outcome.code, says=lines, next=next_steps.get(verdict, hint))


def truncate_output(text: str) -> list[str]:
    """Split output into at most `MAX_LINES` lines, truncating long lines and omitting the middle if necessary."""
    lines = [line[:MAX_LINE_CHARS] for line in text.strip().splitlines()]
    if len(lines) <= MAX_LINES:
        return lines
    head = MAX_LINES - TAIL_LINES - 1
    omitted = len(lines) - head - TAIL_LINES
    return [*lines[:head], f"… {omitted} lines omitted …", *lines[-TAIL_LINES:]]
