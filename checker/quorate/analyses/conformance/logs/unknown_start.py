"""Where a model may be when a log begins: anywhere, if its older lines are in another file."""

from __future__ import annotations

from collections.abc import Callable

from quorate.compiler.build import Build
from quorate.data.errors import UsageError
from quorate.execution.state_estimation import MOST_STATES
from quorate.language.model import Model
from quorate.language.state import State
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits, memory_to_use


def reachable_states(model: Model, interrupted: Callable[[], bool]) -> list[State]:
    """All states that the model can be in. Raises LoadError if it does not compile, UsageError if they are more than
    can be followed at once."""
    limits = Limits(MOST_STATES, None, None, memory_to_use())
    with Build(model) as build, Exploration(build, (), limits, interrupted, keep_going=True) as exploration:
        stopped = exploration.run()
        if interrupted():
            raise KeyboardInterrupt
        search = exploration.search
        if stopped is not None:
            message = f"the log may begin in any state, and {type(model).__name__} has more than {MOST_STATES:,}"
            raise UsageError(message, hint="give the adapter a smaller model")
        return [search.kernel.codec.decode(search.store.state(n), model.variables) for n in range(search.store.count)]
