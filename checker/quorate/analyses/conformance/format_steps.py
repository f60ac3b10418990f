"""What a failing test tells of the steps that a program took."""

from __future__ import annotations

from quorate.analyses.conformance.monitor import Judge
from quorate.data.reasons.conformance import in_words

MOST_DRAWN = 200
"""The steps of a run that is shown as a whole."""
MOST_TOLD = 20
"""The steps that are told of a program that fails by itself."""


def last_steps(judge: Judge) -> list[str]:
    """The last steps that the program has taken, a line each."""
    steps = judge.run(MOST_TOLD)[1:][-MOST_TOLD:]
    others = [f"   … {judge.events - len(steps):,} more"] if judge.events > len(steps) else []
    # they are numbered from the first that is shown
    return [*others, *(f"   {repr(step).partition('  ')[2]}" for step in steps)]


def up_to_failure(judge: Judge) -> str:
    """The run up to the step that the model forbids; of a long one the end."""
    assert judge.failure is not None
    ids = f"\n\n{judge.ids}" if str(judge.ids) else ""
    if judge.events <= MOST_DRAWN:
        return f"{judge.run()}{ids}"
    event = judge.failure.event
    arguments = ", ".join(map(str, event.arguments.values()))
    last = f"   {event.action or 'what is seen'}({arguments})  forbidden: {in_words(judge.failure.why)}"
    return (
        "\n".join([f"✗ {event.action} is forbidden after {judge.events:,} steps", "", *last_steps(judge), last]) + ids
    )
