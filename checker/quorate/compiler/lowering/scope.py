"""The state of lowering one action or property: name bindings, local slots and their types, labels and sites."""

from __future__ import annotations

import ast
from dataclasses import dataclass, field
from typing import Any

from quorate.compiler import ir
from quorate.compiler.compile_error import CascadingError, CompileError
from quorate.compiler.lowering.coercion import describe_type, storage_join
from quorate.compiler.lowering.python_containers import container_tags, inherit_tags
from quorate.compiler.source import SourceCache, SourceFunction
from quorate.data.errors import Diagnostic, Span
from quorate.language.model import Model
from quorate.language.types import WIDE_INT, IntType, OptionType, SeqType, Type, VersionType

PASSES_BEFORE_WIDENING = 4
MAX_PASSES = 12


@dataclass(frozen=True)
class StaticValue:
    """A compile-time Python object that is not a state value, such as a type, a function or a string."""

    value: Any


@dataclass(frozen=True)
class ModelRef:
    """A reference to the model, in the current state (0) or, in a step invariant, the old state (1)."""

    state: int = 0


@dataclass(frozen=True)
class Method:
    """A method or function to inline. `owner` is bound to its first parameter, and is None for a plain function."""

    function: Any
    owner: ModelRef | None


Binding = int | ir.Expr | StaticValue | ModelRef | Method


@dataclass
class Scope:
    """The name bindings and jump labels of the function being lowered."""

    function: SourceFunction
    names: dict[str, Binding] = field(default_factory=dict)
    assigned: set[str] = field(default_factory=set)
    poisoned: set[str] = field(default_factory=set)
    is_result_poisoned: bool = False
    """True if a statement containing `return` failed to compile, so the result type is unknown."""
    return_label: int = -1
    result: int | None = None
    break_labels: list[int] = field(default_factory=list)
    continue_labels: list[int] = field(default_factory=list)


@dataclass
class SharedScope:
    """Compilation state shared by all actions and properties of one model."""

    model: Model
    sources: SourceCache
    sites: list[ir.Site] = field(default_factory=list)
    diagnostics: dict[Diagnostic, None] = field(default_factory=dict)

    @property
    def variables(self) -> list[str]:
        return list(self.model._meta.variables)


class Lowerer:
    """Base class of the lowering: allocates slots, labels and sites, infers local types, and collects diagnostics.

    Type inference is a fixpoint iteration: a body is lowered repeatedly until the types of its locals stop growing.
    """

    def __init__(self, shared: SharedScope, *, pure: bool) -> None:
        self.shared = shared
        self.model = shared.model
        self.pure = pure
        # True in a lemma and in a history update.
        self.sees_history = False
        # Types of the named locals from earlier passes, indexed by allocation order.
        self.inferred_types: dict[int, Type] = {}
        self.passes = 0
        self.call_stack: list[Any] = []
        self.scope: Scope
        self.start_pass()

    def start_pass(self) -> None:
        """Reset the per-pass state, so that the same source gets the same slots, labels and sites again."""
        self.slot_types: list[Type | None] = []
        self.named_slots: dict[int, int] = {}
        self.label_count = 0
        self.types_changed = False
        self.passes += 1
        self.sites: list[ir.Site] = []
        self.diagnostics: list[Diagnostic] = []
        # Union-typed locals that `isinstance` has narrowed at this point, by slot.
        self.narrowed: dict[int, Type] = {}

    def record_error(self, error: CompileError) -> None:
        """Record a compile error, unless it is a consequence of an earlier one."""
        if not isinstance(error, CascadingError):
            self.diagnostics.append(error.diagnostic)

    def commit_pass(self) -> None:
        """Add the sites and diagnostics of the final pass to the shared scope."""
        self.shared.sites += self.sites
        self.shared.diagnostics |= dict.fromkeys(self.diagnostics)

    def new_site(self, kind: str, node: ast.AST | None, *, is_written: bool = True) -> int:
        """Register a point of possible runtime failure at `node` (None: the function name), and return its index."""
        self.sites.append(ir.Site(kind, self.span(node), is_written, in_history=self.sees_history))
        return len(self.shared.sites) + len(self.sites) - 1

    def new_label(self) -> int:
        self.label_count += 1
        return self.label_count

    def new_slot(self, kind: Type) -> int:
        """Allocate a local of a fixed type."""
        self.slot_types.append(kind)
        return len(self.slot_types) - 1

    def new_named_slot(self) -> int:
        """Allocate a local whose type is inferred from the values assigned to it."""
        ordinal = len(self.named_slots)
        self.slot_types.append(self.inferred_types.get(ordinal))
        slot = len(self.slot_types) - 1
        self.named_slots[slot] = ordinal
        return slot

    def extend_slot_type(self, slot: int, new: Type, node: ast.AST | None) -> Type:
        """Extend the type of a named local to include `new`, and return the result."""
        old = self.slot_types[slot]
        joined = new if old is None else storage_join(old, new)
        if joined is None:
            raise self.error(
                "Q309",
                f"this is {describe_type(new)}, but the variable holds {describe_type(old) if old else '?'} elsewhere",
                node,
                "use a separate variable for each type",
            )
        if old is None or joined != old or container_tags(joined) != container_tags(old):
            if old is not None and joined != old and self.passes > PASSES_BEFORE_WIDENING:
                joined = inherit_tags(widen_type(joined), joined)
            self.types_changed = True
            self.slot_types[slot] = self.inferred_types[self.named_slots[slot]] = joined
            if self.passes >= MAX_PASSES:
                message = f"this value grows with every loop iteration: {joined.describe()}"
                raise self.error("Q312", message, node, "build it with a comprehension, or bound it with a slice")
        return joined

    def read_slot(self, slot: int, node: ast.AST) -> ir.Local:
        kind = self.slot_types[slot]
        if kind is None:
            raise self.error("Q202", "this variable is read before it is assigned", node)
        return ir.Local(kind, slot)

    def span(self, node: ast.AST | None) -> Span:
        function = self.scope.function
        return function.name_span() if node is None else function.span(node)

    def error(self, code: str, message: str, node: ast.AST | None, hint: str | None = None) -> CompileError:
        return CompileError(code, message, self.span(node), hint)

    def unsupported(self, node: ast.AST, construct: str, hint: str, code: str = "Q101") -> CompileError:
        """Return the compile error for a construct that the modeling language does not support."""
        return self.error(code, f"{construct} is not supported in a model", node, hint)


def widen_type(kind: Type) -> Type:
    """Widen the integer ranges in a type to `WIDE_INT`, so that type inference converges."""
    match kind:
        case VersionType():
            return kind
        case IntType():
            return WIDE_INT
        case OptionType():
            return OptionType(widen_type(kind.of))
        case SeqType():
            return SeqType(widen_type(kind.element), kind.max_len)
    return kind
