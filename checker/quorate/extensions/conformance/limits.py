"""The limits of the monitor, and advice on what a program must report to stay within them."""

from collections import Counter

from quorate.data.errors import Exit, UsageError, join_names
from quorate.extensions.conformance.event import Event

MAX_POSSIBLE_STATES = 10_000
"""The most configurations that the monitor tracks at once. Beyond that, it backtracks."""


class TooManyConfigsError(Exception):
    """Too many configurations are possible to track them all."""


class TooManyStepsError(TooManyConfigsError):
    """Too many steps of `action` from one state match an event to list them in Python."""

    def __init__(self, action: str) -> None:
        super().__init__()
        self.action = action


class MonitorLimitError(UsageError):
    """The monitor cannot decide whether `event` is allowed, so the verdict is inconclusive. `cause` names the limit."""

    exit_code = Exit.INCONCLUSIVE

    def __init__(self, event: Event, cause: str, *, hint: str | None) -> None:
        place = f"line {event.line}" if event.text else f"step {event.line}"
        super().__init__(f"inconclusive at {place}: {cause}", hint=hint)
        self.event = event
        self.cause = cause


class Ambiguity:
    """The sources of the monitor's uncertainty about the model's state. Each counter weighs actions by name."""

    def __init__(self) -> None:
        self.hidden = Counter[str]()
        """The number of configurations that each hidden action has produced."""
        self.partial = Counter[str]()
        """The number of events that did not determine their step."""
        self.overlapping = Counter[str]()
        """The number of events during which a call of each action was pending, together with another call."""

    @property
    def actions(self) -> tuple[str, ...]:
        """The actions about which the program should report more, the most useful first."""
        return tuple(dict.fromkeys([*_ranked(self.hidden), *_ranked(self.overlapping), *_ranked(self.partial)]))

    @property
    def hint(self) -> str | None:
        """Advice that names those actions, or None if every event determined its step."""
        advice = []
        if self.hidden:
            advice.append(f"report the steps of {join_names(_ranked(self.hidden))} instead of hiding them")
        if self.overlapping:
            names = join_names(_ranked(self.overlapping))
            advice.append(f"report the results of {names}, cancel failed operations, or check keys separately with per")
        if partial := [name for name in _ranked(self.partial) if name not in self.overlapping]:
            advice.append(f"report more arguments or state for {join_names(partial)}")
        return "; ".join(advice) or None


def _ranked(weights: Counter[str]) -> list[str]:
    return [name for name, _ in weights.most_common()]
