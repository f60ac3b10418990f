"""The runs of the stubs in CPython, each with the parts of its key that it has read.

Pure code reads the same next cell after the same values. Its runs therefore form a decision tree, and a key that agrees
with an earlier run on the cells of one path has that run's result. A step that picks runs once for each candidate, and
its result has the outcomes of all these runs.
"""

import functools
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from typing import Any, NamedTuple, cast

from quorate.codegen.kernel_abi import Ending
from quorate.codegen.packing.buffers import join_words, split_words
from quorate.codegen.packing.codec import StateCodec, decode_at
from quorate.codegen.packing.layout import StateLayout, occupied_bits, state_layout
from quorate.compiler.check_declarations import declaration_span
from quorate.compiler.fallback import Fallback, InterpretedPredicate
from quorate.compiler.stubs import InterpretedAction
from quorate.data.errors import LoadError, Span
from quorate.execution.conditions import ConditionError, condition_holds
from quorate.language.actions import StepDisabled, StepPruned
from quorate.language.late_messages import guard_span
from quorate.language.model import Model
from quorate.language.runtime.picks import PickedArguments, all_tapes
from quorate.language.runtime.reruns import DEFERRING_BODIES
from quorate.language.source.locations import calling_span
from quorate.language.state import State, Transition
from quorate.language.types import NetworkType
from quorate.language.types.networks import SparseSetType
from quorate.language.types.versions import has_versions
from quorate.search.python_parts.lazy_state import LazyInterpreter
from quorate.search.python_parts.lazy_values import CACHED_VALUES
from quorate.search.python_parts.unread_network import NeedsWholeState, NetworkUpdate, in_canonical_order

MAX_RUNS = 1 << 18
"""The number of runs after which all are forgotten."""
RUN_BYTES = 600
"""The typical memory of a remembered run."""
CACHED_STATES = 4096


class Outcome(NamedTuple):
    """One way in which a step ends: it replaces the bits `written` by `bits`, and then makes the `updates`.

    A step that is not taken has its updates too, because a send before its end may overflow. `sends` has the positions
    of the stub's send sites that the step reaches.
    """

    ending: int
    written: int = 0
    bits: int = 0
    updates: tuple[NetworkUpdate, ...] = ()
    sends: frozenset[int] = frozenset()


class StubRun(NamedTuple):
    """The masks of the bits of a key that a stub has read, in order, and its `result`.

    That is the value of a condition, or the outcomes of a step, or False if it is disabled, or None if a condition
    fails. A run that has read the whole state is not worth reusing.
    """

    reads: tuple[int, ...]
    result: bool | tuple[Outcome, ...] | None
    is_reusable: bool = True


class Runs:
    """The runs of a fallback's stubs. They outlive the tables, so that a search can restart without repeating them.

    `count` is the number of runs so far, and `remembered` has the table, the key and the run of the reusable ones.
    """

    def __init__(self, model: Model, fallback: Fallback) -> None:
        self.model = model
        self.fallback = fallback
        self.parts = fallback.tables
        self.layout = state_layout(fallback.system.variables)
        self.state_bits = 64 * self.layout.words
        self.codec = StateCodec(fallback.system.variables, self.layout)
        self.lazy = LazyInterpreter(model, self.layout)
        self.decode = functools.lru_cache(CACHED_STATES)(self._decode)
        # Renumbering the versions reads and writes the whole state, so no two runs would share a path.
        self.is_lazy = not has_versions(model._meta.variables)
        self.bounded_networks = {
            index
            for index, kind in enumerate(model._meta.variables.values())
            if isinstance(kind, NetworkType)
            and not (kind.contents.has_bits or isinstance(kind.contents, SparseSetType))
        }
        self.count = 0
        self.has_picked = False
        self.seconds = 0.0
        """The CPU time of all misses."""
        self._runners: list[StepRunner | _ConditionRunner] = [
            StepRunner(self, part) if isinstance(part, InterpretedAction) else _ConditionRunner(self, part)
            for part in self.parts
        ]
        self._trees: dict[int, Any] = {}
        """An inner node is the list `[mask, children by their bits]`. The root of a table is under its number."""
        self.remembered: list[tuple[int, int, StubRun]] = []

    def name_of(self, table: int) -> str:
        return self.parts[table].name

    def span_of(self, table: int) -> Span | None:
        return declaration_span(self.model, self.name_of(table))

    def input_words(self, table: int, layout: StateLayout) -> int:
        """Return the number of words that follow a state with this `layout` in a key."""
        part = self.parts[table]
        return (
            state_layout(part.input_types).words if isinstance(part, InterpretedAction) else part.is_step * layout.words
        )

    @property
    def memory_bytes(self) -> int:
        return RUN_BYTES * len(self.remembered)

    def run(self, table: int, key: int) -> StubRun:
        node: Any = self._trees.get(table)
        while type(node) is list:
            node = node[1].get(key & node[0])
        if node is not None:
            return cast("StubRun", node)
        self.count += 1
        runner = self._runners[table]
        reads: dict[int, None] = {}
        with suppress(NeedsWholeState):
            if self.is_lazy:
                result = runner.run_lazily(key, reads)
                # Only the plain interpreter can tell a runtime error from a limit of the lazy one.
                if not _fails(result) or _fails(runner.run_plainly(key)):
                    run = StubRun(tuple(reads), result)
                    self._remember(table, key, run)
                    return run
        everything = (1 << self.state_bits + 64 * self.input_words(table, self.layout)) - 1
        return StubRun((everything,), runner.run_plainly(key), is_reusable=False)

    def _remember(self, table: int, key: int, run: StubRun) -> None:
        """Raise LoadError if an earlier run has read other cells after the same values."""
        if len(self.remembered) == MAX_RUNS:
            self._trees.clear()
            self.remembered.clear()
        self.remembered.append((table, key, run))
        children, bits = self._trees, table
        for mask in run.reads:
            node = children.setdefault(bits, [mask, {}])
            if type(node) is not list or node[0] != mask:
                raise impurity_error(self.name_of(table))
            children, bits = node[1], key & mask
        if children.setdefault(bits, run) is not run:
            raise impurity_error(self.name_of(table))

    def _decode(self, packed: int) -> State:
        return self.codec.decode(split_words(packed, self.layout.words), self.model._meta.variables)

    def split(self, key: int) -> tuple[int, int]:
        """Return the state and the inputs of a key."""
        return key & (1 << self.state_bits) - 1, key >> self.state_bits

    def inputs(self, table: int, key: int) -> dict[str, Any]:
        """Return the values of the `inputs` of an action."""
        runner = self._runners[table]
        assert isinstance(runner, StepRunner)
        return runner.decode_inputs(key >> self.state_bits)


class _ConditionRunner:
    """The two ways to evaluate a condition. Each returns None if it fails."""

    def __init__(self, runs: Runs, part: InterpretedPredicate) -> None:
        self.runs = runs
        self.part = part

    def run_lazily(self, key: int, reads: dict[int, None]) -> bool | None:
        state, old = self.runs.split(key)
        views = [self.runs.lazy.view(state, reads, frozen=True)]
        if self.part.is_step:
            views.insert(0, self.runs.lazy.view(old, reads, frozen=True, shift=self.runs.state_bits))
        return self._holds(views)

    def run_plainly(self, key: int) -> bool | None:
        state, old = self.runs.split(key)
        states = map(self.runs.decode, (old, state) if self.part.is_step else (state,))
        return self._holds(map(self.runs.model._interpreter.at, states))

    def _holds(self, views: Iterable[Any]) -> bool | None:
        try:
            return condition_holds(self.part.predicate, *views)
        except ConditionError:
            return None


class StepRunner:
    """The two ways to run a step."""

    def __init__(self, runs: Runs, stub: InterpretedAction) -> None:
        self.runs = runs
        self.stub = stub
        self.action = next(action for action in runs.model._meta.actions if action.name == stub.name)
        self.input_layout = state_layout(stub.input_types)
        self.input_mask = sum(
            (1 << occupied_bits(kind)) - 1 << self.input_layout.offsets[name] for name, kind in stub.input_types
        )
        self.decode_inputs: Callable[[int], dict[str, Any]] = functools.lru_cache(CACHED_VALUES)(self._decode_inputs)
        self._ending_at = functools.cache(self._pruned_ending)
        self._send_spans = [runs.fallback.system.sites[site].span for site in stub.send_sites]

    def _network(self) -> tuple[str, NetworkType]:
        """Return the name and the type of the network that the action receives from."""
        assert self.stub.receives is not None
        name, kind = list(self.runs.model._meta.variables.items())[self.stub.receives]
        assert isinstance(kind, NetworkType)
        return name, kind

    def _decode_inputs(self, packed: int) -> dict[str, Any]:
        return {name: decode_at(kind, packed, self.input_layout.offsets[name]) for name, kind in self.stub.input_types}

    def _begin(self, key: int) -> tuple[int, dict[str, Any], bool]:
        """Return the state after the receipt of any message, the arguments, and whether `late=` postpones the step."""
        state, inputs = self.runs.split(key)
        arguments = dict(self.decode_inputs(inputs))
        is_transient = self.stub.is_transient is not None and arguments.popitem()[1]
        if self.stub.receives is not None:
            name, network = self._network()
            if network.form != "set":
                cell = self.runs.lazy.cells[name]
                rest = network.consume(cell.decode(state & cell.mask), arguments[self.stub.choices[0].name])
                state = state & ~cell.mask | cell.encode(rest)
        return state, arguments, is_transient

    def run_lazily(self, key: int, reads: dict[int, None]) -> tuple[Outcome, ...] | bool:
        return self._result_of(self._lazy_outcomes(key, reads))

    def _lazy_outcomes(self, key: int, reads: dict[int, None]) -> Iterator[Outcome]:
        state, arguments, is_transient = self._begin(key)
        reads[self.input_mask << self.runs.state_bits] = None
        call = self.runs.lazy.run_postponed if is_transient else self.runs.lazy.call
        for tape in all_tapes(self.action.name):
            view = self.runs.lazy.view(state, reads, frozen=False)
            try:
                call(self.action, view, PickedArguments(arguments, tape))
            except StepDisabled:
                outcome = Outcome(Ending.DISABLED)
            except StepPruned as pruned:
                outcome = Outcome(self._ending_at(guard_span(pruned)))
            except Exception:  # noqa: BLE001 - the plain interpreter classifies the error
                outcome = Outcome(Ending.FAILED)
            else:
                outcome = Outcome(Ending.TAKEN, *view._working.writes())
            updates = view._working.updates.pending
            if outcome.ending != Ending.TAKEN:
                if self.action.body in DEFERRING_BODIES and not self.runs.lazy.may_pick(self.action):
                    # Another order of a set may fail, and only the plain interpreter tries those.
                    raise NeedsWholeState
                updates = [update for update in updates if update.variable in self.runs.bounded_networks]
            yield outcome._replace(updates=in_canonical_order(updates, self.runs.bounded_networks))

    def run_plainly(self, key: int) -> tuple[Outcome, ...] | bool:
        state, arguments, _ = self._begin(key)
        results = self.runs.model._interpreter.runs(self.action, arguments, self.runs.decode(state))
        return self._result_of(self._outcome_of(step) for _, step in results)

    def _result_of(self, outcomes: Iterable[Outcome]) -> tuple[Outcome, ...] | bool:
        """Return the distinct outcomes, each with the sends of its runs. `outcomes` makes each run on demand."""
        sends: dict[Outcome, set[int]] = {}
        with self._recording_sends() as reached:
            for outcome in outcomes:
                sends.setdefault(outcome, set()).update(reached)
                reached.clear()
        self.runs.has_picked |= len(sends) > 1
        if list(sends) == [Outcome(Ending.DISABLED)]:
            return False
        return tuple(outcome._replace(sends=frozenset(positions)) for outcome, positions in sends.items())

    @contextmanager
    def _recording_sends(self) -> Iterator[set[int]]:
        """Yield the set that receives the position of each send site that a run reaches."""
        reached: set[int] = set()
        # The view of each step copies the attributes of the model.
        attributes = vars(self.runs.model)
        if self._send_spans:
            attributes["_before_send"] = lambda: reached.add(self._position_of_send(calling_span()))
        try:
            yield reached
        finally:
            attributes.pop("_before_send", None)

    def _position_of_send(self, call: Span | None) -> int:
        for position, span in enumerate(self._send_spans):
            # The instruction of a call that spans several lines may start later than its syntax.
            if call is not None and _end_of(call) == _end_of(span):
                return position
        return len(self._send_spans) - 1

    def _outcome_of(self, step: Transition | None) -> Outcome:
        if step is None:
            return Outcome(Ending.DISABLED)
        if step.state is None:
            return Outcome(self._ending_at(step.span) if step.cut else Ending.FAILED)
        successor = join_words(self.runs.codec.encode_unranked(step.state))
        return Outcome(Ending.TAKEN, (1 << self.runs.state_bits) - 1, successor)

    def _pruned_ending(self, call: Span | None) -> int:
        """Return the ending of a step that the `within` call, or the bound of a network, at a span has pruned."""
        spans = [self.runs.fallback.system.sites[site].span for site in self.stub.sites]
        bounds = range(1, len(spans))
        # The bounds of a network may share a range of source code.
        equal = [position for position in bounds if spans[position] == call]
        inside = [position for position in bounds if call is not None and _contains(call, spans[position])]
        return Ending.FAILED + (equal or inside or bounds[-1:])[0]


def _fails(result: bool | tuple[Outcome, ...] | None) -> bool:
    return result is None or (isinstance(result, tuple) and any(item.ending == Ending.FAILED for item in result))


def _end_of(span: Span) -> tuple[str, int, int]:
    return span.path, span.end_line, span.end_column


def _contains(outer: Span, inner: Span) -> bool:
    starts_inside = (outer.line, outer.column) <= (inner.line, inner.column)
    ends_inside = (inner.end_line, inner.end_column) <= (outer.end_line, outer.end_column)
    return outer.path == inner.path and starts_inside and ends_inside


def impurity_error(name: str) -> LoadError:
    hint = "make it depend only on the state and its arguments"
    return LoadError(f"{name} behaves differently in two runs from the same values", hint=hint)
