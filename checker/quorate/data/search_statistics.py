"""The statistics that the engines report during and after a search: state counts, timings, coverage and reductions."""

from dataclasses import dataclass, field
from typing import Literal

from quorate.data.errors import Span
from quorate.data.reasons import coverage_warnings, symmetry
from quorate.data.reasons.size_advice import SizeAdvice
from quorate.data.reasons.symmetry import NoSymmetryReason

MIN_NOTED_SECONDS = 2.0
MIN_NOTED_SHARE = 1 / 3
type SideMethod = Literal[
    "covering",
    "covering on the default network",
    "joins",
    "a search of a smaller size",
    "random walks",
    "the partial graph",
]


@dataclass(frozen=True)
class States:
    """State counts, named as in TLC.

    `generated` counts the initial states and all successors, `distinct` the distinct states, `left_on_queue` the
    unexpanded states, `depth` the states on the longest shortest path, `terminal` the expanded states without a
    successor, and `cut` the steps and states that bounds pruned.
    """

    generated: int
    distinct: int
    left_on_queue: int
    depth: int
    terminal: int
    cut: int


@dataclass(frozen=True)
class Seconds:
    """Wall-clock seconds per phase. `liveness` is the time spent on temporal properties after the search.
    `in_python` is the part of the search in which CPython ran code that does not compile."""

    total: float
    load: float
    compile: float
    explore: float
    liveness: float = 0.0
    in_python: float = 0.0


@dataclass(frozen=True)
class ActionCoverage:
    """The number of states in which an action is `enabled`, and of the steps that it `generated`. `is_off` means that
    the parameter values disable the action intentionally. `label` is the name in reports, which for a transaction's
    step is its source line."""

    name: str
    enabled: int
    generated: int
    is_off: bool = False
    label: str = field(default="", compare=False, repr=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "label", self.label or self.name)


@dataclass(frozen=True)
class UncaughtError:
    """An error that can end the method `transaction`. The statement at `span` raises the class `exception`, and `cause`
    is the database's reason, such as "deadlock", or "" for a `raise` statement."""

    transaction: str
    exception: str
    cause: str
    span: Span


@dataclass(frozen=True)
class Covered:
    """The coverage of one condition in the model's source: whether it was ever true and ever false.

    `kind` is "require", "within", "branch" (an `if`) or "quantifier" (in a property). For a quantifier, `was_true`
    means that its range was ever nonempty, and `was_false` that it was evaluated. Unevaluated conditions have neither.
    """

    kind: str
    condition: str
    span: Span
    was_true: bool
    was_false: bool

    @property
    def suspicion(self) -> str | None:
        """A description of the coverage gap, such as "never true", or None."""
        return coverage_warnings.describe_coverage_gap(self.kind, was_true=self.was_true, was_false=self.was_false)


@dataclass(frozen=True)
class Growth:
    """The growth of one variable with search depth. At each of the 1-based BFS `depths`, a sample of `states` states
    had `values` distinct values of the variable. `label` is its name in reports. For a network, `by_message` has the
    number of distinct contents of each message type in the deepest sample, largest first."""

    variable: str
    depths: tuple[int, ...]
    values: tuple[int, ...]
    states: tuple[int, ...]
    label: str = field(default="", compare=False, repr=False)
    by_message: tuple[tuple[str, int], ...] = ()

    def __post_init__(self) -> None:
        object.__setattr__(self, "label", self.label or self.variable)


@dataclass(frozen=True)
class Progress:
    """A snapshot of a running search.

    `rate` is the average of distinct states per second. In a long search, `widest` is the variable with the most values
    and `busiest` the action with the most steps. A disk search uses `disk_bytes` and has `disk_free` left. While
    initial states are enumerated, `generated` of `choices` candidates have been tried. A covering search sets
    `covering_round` and its `engine`, and counts stored states. `leader` is the snapshot of another engine, while that
    is ahead of this search. Under symmetry reduction, the number of queued states is an estimate.
    `symmetry_breaks` holds the code that breaks the symmetry of a node type. `advice` is set when another engine of
    `auto` has a new finding. `has_overflowed` is set once a search continues beyond a full network.
    """

    depth: int
    generated: int
    distinct: int
    left_on_queue: int
    seconds: float
    rate: float
    memory_bytes: int
    widest: str | None = None
    busiest: str | None = None
    disk_bytes: int | None = None
    disk_free: int | None = None
    choices: int | None = None
    covering_round: int | None = None
    symmetry_breaks: tuple[symmetry.SymmetryBreak, ...] = ()
    advice: SizeAdvice | None = None
    seconds_in_python: float = 0.0
    has_overflowed: bool = False
    engine: SideMethod = "covering"
    leader: Progress | None = None


def is_slowed_by_python(seconds_in_python: float, seconds: float) -> bool:
    """Return True if the code that runs in CPython takes enough of a search's time to be reported."""
    return seconds_in_python >= max(MIN_NOTED_SECONDS, MIN_NOTED_SHARE * seconds)


class ProofNotice(str):
    """A progress message that reports a finding, and so should stay on the screen."""

    __slots__ = ()


@dataclass(frozen=True)
class Walks:
    """Statistics of a random simulation: the `count` of walks, the length of the `longest`, and the total `steps`. The
    same `seed` reproduces the walks."""

    seed: int
    count: int
    longest: int
    steps: int
    seconds: float


@dataclass(frozen=True)
class Symmetry:
    """The outcome of symmetry reduction in a search.

    `nodes` names the node types that were treated as interchangeable, and `kept` counts the orbit representatives. If
    symmetry reduction was not used, `reason` explains why. `full_graph` lists the temporal properties that needed a
    second search without the reduction. `breaks` holds the code that breaks the symmetry of a node type, whether or
    not other types were reduced.
    """

    nodes: tuple[str, ...]
    kept: int
    why_not: NoSymmetryReason | None = None
    full_graph: tuple[symmetry.FullGraphUse, ...] = ()
    breaks: tuple[symmetry.SymmetryBreak, ...] = ()

    @property
    def reason(self) -> str | None:
        """An explanation of why symmetry reduction was not used, or None if it was."""
        return None if self.why_not is None else symmetry.describe_reason(self.why_not)


@dataclass(frozen=True)
class Removed:
    """The parts of a model's state outside a cone of influence: `variables`, types of `messages` ("Ack in network")
    and record `fields` ("Entry.value"). It is falsy if nothing was removed."""

    variables: tuple[str, ...] = ()
    messages: tuple[str, ...] = ()
    fields: tuple[str, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.variables or self.messages or self.fields)


@dataclass(frozen=True)
class ReducedSearch:
    """One search of a check with `reduce`, for the `properties` that share a cone of influence.

    `dead_cells` describes the rules that z3 proved. The search found `distinct` states, and `stored` of them after
    symmetry reduction. `is_fallback` means that the full model was searched because it did not reproduce a trace of
    the slice.
    """

    properties: tuple[str, ...]
    removed: Removed
    dead_cells: tuple[str, ...]
    distinct: int
    stored: int
    is_complete: bool
    is_fallback: bool = False


@dataclass(frozen=True)
class Audit:
    """Statistics of a successful cross-check of a search.

    For `states` states (`all`, or a sample), the interpreter confirmed `successors` successors and `values` property
    values. z3 checked `z3_states` states in `z3_batches` batches.
    """

    states: int
    all: bool
    successors: int
    values: int
    z3_batches: int
    z3_states: int
    seconds: float


@dataclass(frozen=True)
class Recheck:
    """Statistics of the recheck of a search in plain Python. It is complete if it has covered every state and claim."""

    is_complete: bool
    seconds: float = field(compare=False)
    is_cut_short: bool = field(default=False, compare=False)
    """True if Ctrl-C or the time limit ended it, rather than its work budget."""
    states: int = field(default=0, compare=False)
    """The number of states that it has checked, with their steps."""
    skipped: int = field(default=0, compare=False)
    """The number of steps and conditions that Python's own classes cannot run, and that it has thus not compared."""
