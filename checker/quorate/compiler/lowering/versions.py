"""Lowering of versions: they are compared, and `self.Ver.new()` makes one."""

from __future__ import annotations

import ast
import copy
from collections.abc import Iterator

from quorate.compiler import ir
from quorate.compiler.lowering.coercion import BOOL
from quorate.compiler.lowering.conversion import has_type
from quorate.compiler.lowering.functions import FunctionLowerer
from quorate.compiler.lowering.scope import Self
from quorate.language.types import IntType, RecordType, SetType, UnionType, VersionType, versions_in
from quorate.language.versions import counter_name

SIMPLE = ast.Assign | ast.AnnAssign | ast.AugAssign | ast.Expr | ast.Assert | ast.Return
"""The statements in which a version may be made."""
SOMETIMES = (ast.comprehension, ast.IfExp, ast.BoolOp, ast.Lambda)
"""What may not evaluate all that is in it, or do so more than once."""


class VersionLowerer(FunctionLowerer):
    """Lowers what makes versions, and the choice of one that is in use."""

    def made_before(self, node: ast.stmt) -> tuple[list[ir.Statement], ast.stmt]:
        """The versions that a statement makes, each under a name, and the statement with these names in it."""
        before: list[ir.Statement] = []
        if isinstance(node, SIMPLE) and any(map(self.version_made, ast.walk(node))):
            node = copy.deepcopy(node)
            self._take_out(node, before)
        return before, node

    def _take_out(self, node: ast.AST, before: list[ir.Statement]) -> None:
        """Put names in the place of the versions that a piece of code makes, in the order of the text."""
        for field, part in ast.iter_fields(node):
            parts = part if isinstance(part, list) else [part]
            for position, one in enumerate(parts):
                if (kind := self.version_made(one)) is not None:
                    name = ast.copy_location(ast.Name(f"_version_{len(self.types)}", ast.Load()), one)
                    before += self.make_version(name.id, kind, one)
                    parts[position] = name
                elif isinstance(one, ast.AST) and not isinstance(one, SOMETIMES):
                    self._take_out(one, before)
            if not isinstance(part, list):
                setattr(node, field, parts[0])

    def version_made(self, node: object) -> VersionType | None:
        """The type of which `self.Ver.new()` makes a value; None if it is something else."""
        match node:
            case ast.Call(ast.Attribute(ast.Attribute(ast.Name(owner), name), "new"), [], []):
                if isinstance(self.scope.names.get(owner), Self):
                    kind = self.model.types.get(name)
                    return kind if isinstance(kind, VersionType) and kind.root == kind else None
        return None

    def make_version(self, name: str, kind: VersionType, node: ast.AST) -> list[ir.Statement]:
        """The counter gives the value, and goes up."""
        if self.pure:
            raise self.mistake("Q504", f"a new {kind.describe()} changes the state", node, "make it in an action")
        before = self.counter(kind)
        slot = self.slot(kind)
        self.scope.names[name] = ir.Local(kind, slot)
        room = kind.cardinality - kind.plus
        free = ir.Operate(BOOL, "lt", (before, ir.Const(IntType(room, room), room)))
        more = ir.Operate(IntType(1, kind.cardinality + 1), "add", (before, ir.Const(IntType(1, 1), 1)))
        site = self.site("range", node)
        return [
            ir.Guard("within", free, self.site("within", node, is_written=False)),
            ir.Assign(slot, ir.Convert(kind, before, site)),
            ir.Store(ir.Target(before.type, before.index, ()), ir.Convert(before.type, more, site)),
        ]

    def counter(self, kind: VersionType) -> ir.Variable:
        """The variable that counts the versions of a type."""
        name = counter_name(kind)
        return ir.Variable(self.model.variables[name], self.shared.variables.index(name))

    def only_in_use(self, choices: list[ir.Choice]) -> Iterator[ir.Guard]:
        """The conditions that the versions in arguments are some that are in use: when a step begins, these are the
        ranks below the counter."""
        for choice in choices:
            for wanted in versions_in(choice.domain.type) if isinstance(choice.domain, ir.AllOf) else ():
                value = ir.Local(choice.domain.type, choice.slot)
                yield ir.Guard("require", self.is_in_use(value, wanted), self.site("require", None, is_written=False))

    def is_in_use(self, value: ir.Expr, wanted: VersionType) -> ir.Expr:
        """Whether each version of a type in a value is below the counter."""
        kind = value.type
        match kind:
            case VersionType():
                return ir.Operate(BOOL, "lt", (value, self.counter(wanted)))
            case RecordType():
                fields = [(name, field) for name, field in kind.fields.items() if wanted in versions_in(field)]
                parts = [self.is_in_use(ir.Field(field, value, name), wanted) for name, field in fields]
                return parts[0] if len(parts) == 1 else ir.Lazy(BOOL, "and", tuple(parts))
            case UnionType():
                each = [one for one in kind.options if wanted in versions_in(one)]
                known = [self.is_in_use(ir.Convert(one, value, self.site("range", None)), wanted) for one in each]
                others = (ir.Operate(BOOL, "not", (has_type(value, one),)) for one in each)
                parts = [ir.Lazy(BOOL, "or", pair) for pair in zip(others, known, strict=True)]
                return parts[0] if len(parts) == 1 else ir.Lazy(BOOL, "and", tuple(parts))
            case SetType():
                slot = self.slot(kind.element)
                loop = ir.Loop(slot, ir.Elements(kind.element, value), (), ())
                inside = self.is_in_use(ir.Local(kind.element, slot), wanted)
                return ir.Fold(BOOL, "all", (loop,), inside, None, self.site("range", None))
        what = f"an argument cannot be {kind.in_words()}, with a {wanted.describe()} in it"
        raise self.mistake("Q601", what, None, f"take the {wanted.describe()} alone as an argument")
