"""What a test says that fails in a schedule: the steps that the code took, the accidents, and how to see it again."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence
from pathlib import Path

from quorate.analyses.conformance.adapter import NotAsTheModel
from quorate.analyses.conformance.format_steps import MOST_DRAWN, last_steps, up_to_failure
from quorate.analyses.conformance.monitor import Judge
from quorate.analyses.conformance.simulation.pytest_context import REPLAY, RunningTest
from quorate.analyses.conformance.tracebacks import from_the_code, in_the_code
from quorate.data.errors import QuorateError, UsageError, listed

NONE = "none"
"""A schedule without accidents."""
FEW = 3
"""So many accidents are told in one sentence."""
MOST_TOLD = 10
"""And so many at all."""


def parsed(accidents: str) -> list[int]:
    """The accidents that `written` has written. Raises UsageError."""
    if accidents == NONE:
        return []
    if not re.fullmatch(r"\d{1,6}:\d{1,6}(,\d{1,6}:\d{1,6})*", accidents):
        raise UsageError(f"{REPLAY}={accidents} is no schedule", hint=f"copy it from a failure; {NONE} is a quiet day")
    chosen = {int(at): int(choice) for at, _, choice in (one.partition(":") for one in accidents.split(","))}
    return [chosen.get(at, 0) for at in range(max(chosen) + 1)]


def written(accidents: Sequence[int]) -> str:
    """Accidents as an environment variable has them: the number of each chance that was taken, and what came of it."""
    return ",".join(f"{at}:{choice}" for at, choice in enumerate(accidents) if choice) or NONE


def when(accidents: Sequence[str], found: str) -> str:
    """When a failure happens. `found` says where it was found."""
    if not accidents:
        return f"It happens without any accident ({found})."
    alike = [one if count == 1 else f"{one} ({count} times)" for one, count in Counter(accidents).items()]
    if len(alike) <= FEW:
        return f"It happens when {listed(alike)} ({found})."
    more = [f"   … {len(alike) - MOST_TOLD + 1:,} more"] if len(alike) > MOST_TOLD else []
    return "\n".join([f"It happens when ({found})", *(f"   {one}" for one in alike[: MOST_TOLD - len(more)]), *more])


def told(failure: BaseException, judge: Judge, because: str, again: str, test: RunningTest) -> BaseException:
    """The failure as the test raises it. `because` says when it happens, `again` is a command."""
    if isinstance(failure, QuorateError):
        # what the test uses or says is wrong, in whatever schedule
        return failure.with_traceback(in_the_code(failure.__traceback__))
    lines = [because, f"again: {again}", _drawn(judge, test)]
    if isinstance(failure, NotAsTheModel):
        text = "\n".join([up_to_failure(judge), "", *lines])
        return NotAsTheModel(text).with_traceback(in_the_code(failure.__traceback__))
    steps = last_steps(judge)
    before = ["Before that, the code took these steps:", *steps, ""] if steps else []
    failure.add_note("\n".join(["", *before, *lines]))
    return failure.with_traceback(from_the_code(failure.__traceback__))


def _drawn(judge: Judge, test: RunningTest) -> str:
    """Draw what the code did; where that is."""
    path = Path("quorate-out") / test.name
    try:
        path.parent.mkdir(exist_ok=True)
        trace = judge.run(MOST_DRAWN)
        for ending in (".trace.json", ".svg"):
            trace.save(path.with_name(path.name + ending))
    except OSError as error:
        return f"not drawn: {error.strerror or error}"
    return f"drawn: {path}.svg"
