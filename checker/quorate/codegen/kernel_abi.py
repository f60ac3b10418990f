"""The ABI between Python and a model's machine code: the layout of a job and the values stored in it."""

import enum

MIN_MEMOIZED_STEP_INVARIANTS = 3
STEP_MEMO_WORDS = 1 << 15
"""The size of each of the two tables of `quorate.codegen.step_memo`."""
STRIP = 128
"""The number of states in a strip. All actions expand one strip before the next strip starts."""
STRIP_CELLS = STRIP // 64
"""The number of job cells in a mask with one bit per state of a strip."""
CONSTRAINT_CACHE_BITS = 11
"""The index width, in bits, of the cache of values that satisfy a constraint."""


class Job(enum.IntEnum):
    """Indices into a job, the array of 64-bit cells that passes arguments to and results from an entry point."""

    STORE = 0  # address of the state store
    FIRST = 1  # in: the first state to expand; out: the first state not yet expanded
    END = 2  # one past the last state to expand
    BLOCK = 3  # the first state of the block, which corresponds to LIVE[0]
    LIVE = 4  # address of one `StateFlags` byte per state of the block
    BUFFER = 5  # address of the successor buffer
    ORIGINS = 6  # address of one u64 per successor: parent ID in the low 32 bits, action index in the high 32
    FILLED = 7  # in and out: number of successors in the buffer
    CAPACITY = 8  # number of successors that fit in the buffer
    ENABLED = 9  # accumulator: states in which the action is enabled
    GENERATED = 10  # accumulator: steps that the action generated
    PRUNED = 11  # address of one u64 per site: steps pruned by that `within`
    DROPPED = 12  # address of one u64 per constraint: successors that it dropped
    STOP_REASON = 13  # out: the `ExpansionStop` that occurred in state FIRST, or 0
    DETAIL = 14  # out: the site of the runtime error, or the index of the violated property
    STUTTER = 15  # address of one byte per strip state and step invariant: whether it holds when stuttering
    STRIP = 16  # in and out of `expand`: the first state of the current strip
    ACTION = 17  # in and out of `expand`: the next action to run, which resumes at state FIRST
    LIMIT = 18  # one past the last state that `expand` processes
    COUNTS = 19  # address of two u64 per action: states in which it is enabled, and steps generated
    COVERAGE = 20  # address of the coverage bits (`quorate.codegen.coverage`)
    OFFSETS = 21  # for `quorate.search.liveness.edges_codegen`: address of one u64 edge offset per state, plus one
    EDGE_BASE = 22  # for `quorate.search.liveness.edges_codegen`: number of edges output before the buffered ones
    EXTRA_WEIGHT = 23  # orbit size of the current state minus one; counters are weighted by the orbit size
    ORBIT_SIZES = 24  # for `expand_canonical`: address of one u64 orbit size per state of the block
    OBSERVED_ARGUMENTS = 25  # for `conformance.matching_steps_codegen`: address of the observed arguments
    OBSERVED_STATE = 26  # likewise, address of the observed parts of the successor
    MESSAGES = 27  # for `quorate.search.liveness.edges_codegen`: address of the `message_tables`
    IGNORED = 28  # 0, or the address of one byte per property: whether to skip it in states that a constraint drops
    RULED_OUT = 29  # one bit per strip state in which the action is ruled out, followed by a zero cell
    CONSTRAINT_CACHE = RULED_OUT + STRIP_CELLS + 1  # start of the cache of `quorate.codegen.constraints`
    CELLS = CONSTRAINT_CACHE + (1 << CONSTRAINT_CACHE_BITS)


class StateFlags(enum.IntFlag):
    """Flags that summarize the outgoing steps of a state. A state with no flag set is terminal."""

    HAS_STEP = 1
    PRUNED = 2  # a `within` bound pruned a step
    COUNTED = 4  # during expansion only: already counted for the current action, which is split by message type
    RESTRICTED = 8  # in a graph only: a step is pruned, and not by `late=` or a `within` that the author wrote
    POSTPONED = 16  # in a graph only: `late=` prunes a step
    MAY_STEP = 32  # in place of the first two: a step that only some candidates of a pick enable


class ExpansionStop(enum.IntEnum):
    """The reason why an expansion stopped at a state."""

    NONE = 0
    FAULT = 1  # runtime error at site DETAIL
    STEP_VIOLATION = 2  # a step violates property DETAIL; its successor is at index FILLED in the buffer
    DROPPED_STATE = 3  # likewise, but a constraint drops the successor, and DETAIL is the result of `check_dropped`


VIOLATING_STEPS = (ExpansionStop.STEP_VIOLATION, ExpansionStop.DROPPED_STATE)
"""The stops that have a successor."""


class StepResult(enum.IntEnum):
    """The return value of a compiled step invariant. A runtime error is encoded as `FAULT` plus its site index."""

    HOLDS = 0
    VIOLATED = 1
    FAULT = 2


STUB_LINK = "link_stubs"
"""The function by which code with stubs receives the address of an array that `StubHook` indexes."""


class StubHook(enum.IntEnum):
    FIND = 0  # address of the function (tables, table number, address of the state, address of the inputs) -> result
    TABLES = 1  # its first argument
    REFUSE = 2  # address of the function (table number) to call if the outcomes of a step do not fit the buffer
    IS_PAUSED = 3  # nonzero if an expansion should return before its next state


class StubResult(enum.IntEnum):
    """The results of a lookup that are not the address of outcomes."""

    FAILED = 0
    FALSE = 1  # also for a disabled step
    TRUE = 2


class OutcomeWord(enum.IntEnum):
    """Indices into an outcome; see `quorate.codegen.stubs`."""

    LENGTH = 0
    ENDING = 1
    KEPT = 2


class Ending(enum.IntEnum):
    """How an outcome of a stub ends. `FAILED` plus the position of one of the stub's bounds is a pruned step."""

    TAKEN = 0
    DISABLED = 1
    FAILED = 2


class TooManyPermutations(Exception):  # noqa: N818 - a resource limit, not an error
    """Raised when canonicalizing a state needs more node permutations than `quorate.search.symmetry.canonical`
    tries."""


def stutter_words(step_invariants: int) -> int:
    """Return the size of the zeroed array `Job.STUTTER` for this many step invariants."""
    tables = 2 * STEP_MEMO_WORDS if step_invariants >= MIN_MEMOIZED_STEP_INVARIANTS else 0
    return STRIP * step_invariants // 8 + tables
