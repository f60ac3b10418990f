"""Start states for a log that begins in the middle of a run, for example after log rotation."""

from collections.abc import Callable

from quorate.compiler.build import ModelBuild
from quorate.data.errors import UsageError
from quorate.extensions.conformance.limits import MAX_POSSIBLE_STATES
from quorate.language.model import Model
from quorate.language.state import State
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits, default_memory_limit
from quorate.search.options import SearchOptions
from quorate.search.replay import TraceReplayer


def reachable_states(model: Model, interrupted: Callable[[], bool]) -> list[State]:
    """Return all reachable states. Raises LoadError if compilation fails, and UsageError if there are too many."""
    options = SearchOptions(
        Limits(MAX_POSSIBLE_STATES, max_memory=default_memory_limit()), interrupted, keep_going=True
    )
    with ModelBuild(model) as build, Exploration(build, (), options) as exploration:
        stopped = exploration.run()
        if interrupted():
            raise KeyboardInterrupt
        search = exploration.search
        TraceReplayer(model, exploration.kernel, search, ()).confirm_faults()
        if stopped is not None:
            message = f"{type(model).__name__} has too many states for --from-the-middle: over {MAX_POSSIBLE_STATES:,}"
            raise UsageError(message, hint="give the adapter a smaller model")
        return [
            search.kernel.codec.decode(search.store.state(i), model._meta.variables) for i in range(search.store.count)
        ]
