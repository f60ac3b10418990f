"""The part of the runtime monitor that all runs of a program share: the step engine and the memoized transitions."""

import contextlib
from collections.abc import Callable, Hashable, Mapping, Sequence
from functools import cached_property

from quorate.data.errors import LoadError, NothingCheckedError
from quorate.extensions.conformance.configurations import ConfigSet, Configuration, Position
from quorate.extensions.conformance.event import Event, EventInterpreter
from quorate.extensions.conformance.limits import Ambiguity
from quorate.extensions.conformance.matching_steps import WARMUP_SECONDS, CompiledEngine, PythonEngine, StepEngine
from quorate.language.model import Model
from quorate.language.state import State

MAX_CACHE_ENTRIES = 20_000
"""The limit on interned configuration sets, and separately on memoized transitions."""
MAX_CACHED_CONFIGS = 1_000_000
"""The limit on the total size of the interned sets."""
NO_CALLS: Mapping[int, Event] = {}


class MonitorAutomaton:
    """The lazily determinized automaton of a model, shared by the monitors of many runs. The `hidden` actions may
    happen at any time. Raises ParameterError for an unknown one, and NothingCheckedError without an initial state."""

    def __init__(
        self,
        model: Model,
        hidden: Sequence[str] = (),
        start: Sequence[State] = (),
        interrupted: Callable[[], bool] = lambda: False,
    ) -> None:
        """Runs begin in any of the `start` states, which default to the model's initial states. The monitors raise
        KeyboardInterrupt once `interrupted` returns True."""
        self.interrupted = interrupted
        self.model, self.interpreter = model, EventInterpreter(model, hidden)
        self.hidden = [Event(0, name) for name in hidden]
        self.initial = start or model._interpreter.initial_states()
        if not self.initial:
            raise NothingCheckedError(f"{type(model).__name__} has no initial state")
        # The first step may run under a virtual clock, which must not see the import of the compiler.
        model._interpreter.prepare_steps()
        self._python_engine = PythonEngine(model, interrupted)
        self.engine: StepEngine = self._python_engine
        self.is_engine_final = False
        """True once `compile` has been attempted."""
        self.compile_error: LoadError | None = None
        """The reason that the model still runs in Python after `compile`."""
        self.ambiguity = Ambiguity()
        self._interned_size = 0
        self._interned: dict[Hashable, ConfigSet] = {}
        self.transitions: dict[Hashable, Position | None] = {}
        self.taken_actions: set[str | None] = set()
        self.has_ids = False
        """True once any run has referred to a node by a program id."""

    def initial_position(self) -> Position:
        """Return the automaton state in which a run begins, first compiling the model if `should_compile` is true."""
        if self.should_compile:
            self.compile()
        return self.intern([Configuration(self.engine.pack(state)) for state in self.initial])

    @property
    def unused_actions(self) -> list[str]:
        hidden = [event.action for event in self.hidden]
        return [name for name in self.interpreter.actions if name not in self.taken_actions and name not in hidden]

    @property
    def should_compile(self) -> bool:
        """True if the Python engine has used enough time to justify compiling, and that has not been attempted."""
        return self._python_engine.seconds > WARMUP_SECONDS and not self.is_engine_final

    def is_read_only(self, event: Event, slot: int | None) -> bool:
        """Return True if the event only observes the state, or ends a call that cannot have changed it."""
        if event.is_cancellation:
            return True
        return event.action is None or (slot is not None and event.action in self._read_only_actions)

    @cached_property
    def _read_only_actions(self) -> frozenset[str]:
        """The actions that static analysis shows never change the state; empty if the model does not compile."""
        from quorate.compiler.compile import compile_model
        from quorate.compiler.ir_walk import write_set

        with contextlib.suppress(LoadError):
            actions = compile_model(self.model, ()).actions
            writers = {action.name for action in actions if action.receives is not None or write_set(action.body)}
            return frozenset(action.name for action in actions if action.name not in writers)
        return frozenset()

    def compile(self) -> None:
        """Switch to the compiled engine, unless the model does not compile."""
        if not self.is_engine_final:
            self.is_engine_final = True
            try:
                self.engine = CompiledEngine(self.model)
            except LoadError as error:
                self.compile_error = error
            else:
                self.clear_caches()

    def clear_caches(self) -> None:
        self._interned.clear()
        self._interned_size = 0
        self.transitions.clear()

    def intern(self, configs: Sequence[Configuration], calls: Mapping[int, Event] = NO_CALLS) -> Position:
        """Return the one shared automaton state for the given configurations and pending calls."""
        if len(configs) == 1 and not calls:
            return configs[0].state
        key = frozenset(configs), tuple((slot, event.key) for slot, event in calls.items())
        interned = self._interned.get(key)
        if interned is None:
            if len(self._interned) >= MAX_CACHE_ENTRIES or self._interned_size >= MAX_CACHED_CONFIGS:
                self.clear_caches()
            self._interned_size += len(configs)
            interned = self._interned[key] = ConfigSet(tuple(configs), calls)
        return interned
