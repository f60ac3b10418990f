"""The typed intermediate representation (IR) of a model: the interface between the language and the engines.

Nodes are frozen dataclasses without behavior, typed with the concrete types of `quorate.language`. Spans and site
numbers locate a node in the model's source; spans are ignored in comparisons.

A *local* is a numbered slot of an action or property. A *site* is an index into `System.sites`: the source location of
a partial operation that may fail, or of a `require`, `within` or `assert`.
"""

from dataclasses import dataclass, field

from quorate.data.errors import Span
from quorate.data.property_kinds import KindPredicates, PropertyKind
from quorate.language.params import Expression
from quorate.language.source.locations import is_generated_path
from quorate.language.types import BoolType, Type

NO_SITE = -1
"""The site of a compiler-generated operation that cannot fail."""
MAX_SEQ_LENGTH = 4096
"""The maximum length of a sequence that an expression builds."""


@dataclass(frozen=True)
class Const:
    """A scalar constant: an int, a bool, the rank of an enum member or node, or None for an absent option.

    A constant computed from parameters keeps its `source` expression for parameterized proofs, and its type covers
    every value that the expression can take.
    """

    type: Type
    value: int | bool | None
    source: Expression | None = field(default=None, compare=False, repr=False)


@dataclass(frozen=True)
class Local:
    type: Type
    slot: int


@dataclass(frozen=True)
class Variable:
    """A read of a state variable. `state` is 0 for the current state, or 1 for the old state in a step invariant."""

    type: Type
    index: int
    state: int = 0


@dataclass(frozen=True)
class Field:
    type: Type
    record: Expr
    name: str


@dataclass(frozen=True)
class Index:
    """A map lookup by key, or a sequence lookup by position (negative positions count from the end)."""

    type: Type
    container: Expr
    index: Expr
    site: int


@dataclass(frozen=True)
class Operate:
    """An application of an operator from `quorate.compiler.ops` to `arguments` of the operator's register types.

    Invalid operands are reported at `site`, and a result outside the integer range at `overflow`.

    A model with free parameters has six more operators on one list, in place of code that reads the list by position:
    "ascending" and "descending" (`sorted`), "least" and "greatest" (`min` and `max` of tuples), and "combinations" and
    "permutations" (of two items).
    """

    type: Type
    operator: str
    arguments: tuple[Expr, ...]
    site: int | None = None
    overflow: int | None = None


@dataclass(frozen=True)
class Lazy:
    """A short-circuiting `and` or `or` over booleans, evaluated from left to right."""

    type: Type
    operator: str
    arguments: tuple[Expr, ...]


@dataclass(frozen=True)
class Choose:
    """A conditional expression. Both branches have the type of the expression."""

    type: Type
    condition: Expr
    then: Expr
    otherwise: Expr


@dataclass(frozen=True)
class Convert:
    """A type conversion: between integer ranges, into or out of an Option, or from a message to a message union."""

    type: Type
    value: Expr
    site: int


@dataclass(frozen=True)
class Make:
    """A record or message constructor, with the fields in declaration order."""

    type: Type
    fields: tuple[Expr, ...]


@dataclass(frozen=True)
class Display:
    """A set or sequence literal."""

    type: Type
    elements: tuple[Expr, ...]
    site: int


@dataclass(frozen=True)
class Slice:
    """A slice `sequence[start:stop]`. As in Python, out-of-range bounds are clamped. `site` is as in `For`."""

    type: Type
    sequence: Expr
    start: Expr | None
    stop: Expr | None
    site: int | None = None


@dataclass(frozen=True)
class AllOf:
    """An iteration domain that consists of all values of a type, in order."""

    type: Type


@dataclass(frozen=True)
class Range:
    """The domain of the integers from `start` up to but excluding `stop`."""

    type: Type
    start: Expr
    stop: Expr


@dataclass(frozen=True)
class Elements:
    """The domain of a collection's elements, in order. For a network, `option` selects one variant of its messages."""

    type: Type
    container: Expr
    option: int | None = None


type Domain = AllOf | Range | Elements


@dataclass(frozen=True)
class Loop:
    """One `for` clause of a comprehension: the loop variable, its domain, derived locals (`lets`) and filters."""

    slot: int
    domain: Domain
    lets: tuple[Assign, ...]
    conditions: tuple[Expr, ...]


@dataclass(frozen=True)
class Fold:
    """A comprehension whose `kind` is "all", "any", "sum", "min", "max", "set", "seq" or "map" (one loop, over the
    keys). `element` is its body, and `default` is the result of an empty `min` or `max`."""

    type: Type
    kind: str
    loops: tuple[Loop, ...]
    element: Expr
    default: Expr | None
    site: int


@dataclass(frozen=True)
class Do:
    """A block expression for an inlined helper or a pick: statements that write no state, followed by a result."""

    type: Type
    body: tuple[Statement, ...]
    result: Expr


Expr = Const | Local | Variable | Field | Index | Operate | Lazy | Choose | Convert | Make | Display | Slice | Fold | Do


@dataclass(frozen=True)
class Target:
    """An lvalue in the state: a variable and a path into it. Each path element is a field name or (key, site)."""

    type: Type
    variable: int
    path: tuple[str | tuple[Expr, int], ...]


@dataclass(frozen=True)
class Assign:
    """An assignment to a local. `is_multiset` marks a list to sort or scan whose order cannot affect the result.
    The mark only saves an analysis from recognizing the sort, so comparisons and digests ignore it."""

    slot: int
    value: Expr
    is_multiset: bool = field(default=False, compare=False, repr=False)


@dataclass(frozen=True)
class Store:
    """An assignment to a part of the state. The value has the target's type."""

    target: Target
    value: Expr


@dataclass(frozen=True)
class Update:
    """An in-place update of a collection in the state. `operator` is "add", "discard", "append", "pop" or "clear"."""

    target: Target
    operator: str
    arguments: tuple[Expr, ...]
    site: int


@dataclass(frozen=True)
class Branch:
    """An `if` statement. `site` locates its condition, or is None for a compiler-generated branch."""

    condition: Expr
    then: tuple[Statement, ...]
    otherwise: tuple[Statement, ...]
    site: int | None = None


@dataclass(frozen=True)
class For:
    """A loop over a snapshot of its domain, taken when the loop starts. `continue` is `Leave(label)`.

    Only a model with free parameters has a `site`, at which a proof reports a loop that it cannot encode.
    `defers_guards` marks a loop whose guards have been rewritten, as by `lowering/deferred_guards.py`, and whose order
    cannot affect the step. Like `Assign.is_multiset`, it only saves an analysis.
    """

    slot: int
    domain: Domain
    body: tuple[Statement, ...]
    label: int
    site: int | None = None
    defers_guards: bool = field(default=False, compare=False, repr=False)


@dataclass(frozen=True)
class Block:
    """A labeled block that `Leave(label)` exits: an inlined helper, or the wrapper of a loop with `break`."""

    label: int
    body: tuple[Statement, ...]


@dataclass(frozen=True)
class Leave:
    """A jump to the end of the block, or to the next iteration of the loop, that has this label."""

    label: int


@dataclass(frozen=True)
class Guard:
    """A condition that a step must satisfy. `kind` is "require", "within" or "assert"."""

    kind: str
    condition: Expr
    site: int


Statement = Assign | Store | Update | Branch | For | Block | Leave | Guard


@dataclass(frozen=True)
class Choice:
    """A nondeterministic argument of an action: a local that ranges over a domain."""

    name: str
    slot: int
    domain: Domain


@dataclass(frozen=True)
class Pick(Choice):
    """A hidden argument: the element that an action picks from a set at `site`.

    Nothing reads it before its guard, `require(pick in items)`, whose list has 1 to `max_candidates` items. The
    implementation chooses it, not the scheduler. So an analysis of fairness or deadlock must either apply the rule of
    `codegen/step_outcomes.py`, or call `refuse_picks`.
    """

    max_candidates: int
    site: int


@dataclass(frozen=True)
class ActionIR:
    """An action, whose body computes the successor state for each combination of its `choices`: its `arguments`, and
    then its `picks`.

    `receives` is the index of the network variable from which the first choice is removed before the body runs, or
    None.
    """

    name: str
    choices: tuple[Choice, ...]
    receives: int | None
    body: tuple[Statement, ...]
    locals: tuple[Type, ...]

    @property
    def arguments(self) -> tuple[Choice, ...]:
        return tuple(choice for choice in self.choices if not isinstance(choice, Pick))

    @property
    def picks(self) -> tuple[Pick, ...]:
        return tuple(choice for choice in self.choices if isinstance(choice, Pick))


@dataclass(frozen=True)
class PropertyIR(KindPredicates):
    """A property as a boolean expression."""

    name: str
    kind: PropertyKind
    condition: Expr
    locals: tuple[Type, ...]
    doc: str = field(default="", compare=False, repr=False)


@dataclass(frozen=True)
class TemporalIR:
    """A temporal property with its atomic state predicates, in the order of `Property.conditions`."""

    name: str
    kind: PropertyKind
    conditions: tuple[PropertyIR, ...]


@dataclass(frozen=True)
class Site:
    """The location of a check that may fail. `kind` is "range", "index", …, "require", "within" or "assert".
    `is_written` is false for a compiler-generated condition, which coverage ignores. `in_history` is true for a check
    that the model without history variables does not make. `is_late` is true for the guards of `Network(late=N)`.
    `in_extremum` is true for the test for None in `min` or `max`, which also fails where Python compares no None.
    `is_capacity` is true for the guard that prunes a send to a full network."""

    kind: str
    span: Span = field(compare=False, repr=False)
    is_written: bool = field(default=True, compare=False, repr=False)
    in_history: bool = field(default=False, compare=False, repr=False)
    is_late: bool = field(default=False, compare=False, repr=False)
    in_extremum: bool = field(default=False, compare=False, repr=False)
    is_capacity: bool = field(default=False, compare=False, repr=False)

    @property
    def is_by_author(self) -> bool:
        """False also for the code of faults and scenarios, which coverage does report."""
        return self.is_written and not is_generated_path(self.span.path)


LINE = "line"
"""The kind of site of an empty branch that precedes a statement, so that coverage shows whether it has run."""
SEND = "send"
"""The kind of site of a `send_marker`."""


def send_marker(site: int) -> Branch:
    """Return the empty branch that marks each send of a model whose capacity prunes (see `codegen/coverage.py`)."""
    return Branch(Const(BoolType(), True), (), (), site)


@dataclass(frozen=True)
class System:
    """A compiled model instance: the transition system that the engines work on."""

    name: str
    variables: tuple[tuple[str, Type], ...]
    actions: tuple[ActionIR, ...]
    properties: tuple[PropertyIR, ...]
    constraints: tuple[PropertyIR, ...]
    sites: tuple[Site, ...]
    temporal: tuple[TemporalIR, ...] = ()
