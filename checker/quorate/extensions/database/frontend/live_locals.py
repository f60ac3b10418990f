"""Promotion of a transaction's locals to per-client state variables when they are live across steps."""

import ast
import copy
from types import FunctionType
from typing import Any

from quorate.data.errors import LoadError
from quorate.extensions.database.clients import DatabaseClients
from quorate.extensions.database.declarations import Database, DatabaseTable, Transaction
from quorate.extensions.database.foreign_keys import ForeignKeys
from quorate.extensions.database.frontend.helper_inlining import QueryHelperInliner, bound_names
from quorate.extensions.database.frontend.local_aliases import find_changed_alias
from quorate.extensions.database.frontend.local_type_inference import LocalTypeInferrer
from quorate.extensions.database.frontend.method_scope import MethodScope
from quorate.extensions.database.frontend.normalize import QueryNormalizer
from quorate.extensions.database.frontend.query_parser import QueryParser
from quorate.extensions.database.queries import LiveLocal
from quorate.language.collections import Seq, Set
from quorate.language.declarations import Declaration
from quorate.language.source.parse_cache import find_function_def
from quorate.language.transform import substitution
from quorate.language.transform.templates import Template, TemplateScope
from quorate.language.transform.text_templates import Part, parse_expr, parse_statements


class LocalPromoted(Exception):  # noqa: N818 - a control-flow signal, not an error
    """A signal that another local became a state variable, so splitting must restart."""


class TransactionMethod:
    """A transaction method under translation: its normalized body, its live locals and code generation helpers."""

    def __init__(
        self,
        owner: type,
        name: str,
        method: Transaction,
        tables: dict[str, DatabaseTable],
        db: Database,
        clients: DatabaseClients,
    ) -> None:
        """Parse and normalize the method. Raises TransformError if its parameters differ from the decorator's."""
        self.name, self.method, self.tables = name, method, tables
        self.references = ForeignKeys(tables, db)
        level = db.level(method.isolation or db.isolation)
        self.isolation, self.begin_sql = db.levels[level], db.begins.replace("LEVEL", level)
        self.loses_commits = db.lost_commits != 0
        body: FunctionType = method.body
        code = body.__code__
        self.path = code.co_filename
        tree = find_function_def(body)
        if tree is None:
            hint = "write it in a .py file or a notebook"
            raise LoadError(f"the source of {name} cannot be found in {self.path}", hint=hint)
        self.tree = copy.deepcopy(tree)
        self.self_name, *parameters = [argument.arg for argument in self.tree.args.args] or ["self"]
        self.client = next(iter(method.arguments))
        self.extra_args = extra_args = tuple(name for name in parameters if name != self.client)
        self.base_parts: dict[str, Part] = {"self": ast.Name(self.self_name, ast.Load())}
        self.clients = clients
        client_source = clients.client_source(self.client, method.arguments[self.client])
        self.base_parts["W"] = parse_expr(client_source, self.tree, self.base_parts)
        self.scope = MethodScope(owner, body)
        self.scope.local_names |= bound_names(self.tree)
        self.parser = QueryParser(self.path, tables, {}, scope=self.scope, db=db)
        self._check_arguments(parameters)
        for argument in extra_args:
            self.parser.locals[argument] = LiveLocal("value", type=method.arguments[argument])
        self.captured: dict[str, str] = {}
        """The local that holds each state expression in a statement's arguments while the statement waits."""
        self.inferrer = LocalTypeInferrer(self.parser, self.scope, method.arguments)
        self.normalizer = QueryNormalizer(self.parser, QueryHelperInliner(self.parser, self.scope, body, self.tree))
        self.normalizer.atomic_depth = int(method.is_atomic)
        has_docstring = ast.get_docstring(self.tree) is not None
        self.body = self.normalizer.normalize(self.tree.body[has_docstring:])

    def _check_arguments(self, parameters: list[str]) -> None:
        """Check that the method and its decorator name the same arguments."""
        arguments = self.method.arguments
        for name in arguments:
            if name not in parameters:
                hint = f"write def {self.name}(self, {', '.join(arguments)})"
                raise self.parser.error("Q602", f"{self.name} has no parameter {name}", self.tree, hint)
        for name in parameters:
            if name not in arguments:
                message = f"the argument {name} of {self.name} has no type"
                raise self.parser.error("Q601", message, self.tree, f"write @transaction(..., {name}=T)")

    @property
    def locals(self) -> dict[str, LiveLocal]:
        """The locals that are live across steps, by name."""
        return self.parser.locals

    def clear_dead(self, live: set[str]) -> list[ast.stmt]:
        """Emit resets of the locals that are not `live`, which keeps the state space small."""
        dead = [name for name in self.locals if name not in live]
        return [
            node for name in dead for node in self.emit(f"{self.state_var(name)} = {self.default_of(name)}", self.tree)
        ]

    def default_of(self, name: str) -> str:
        """Return source code for the value that a local holds while it is dead."""
        local = self.locals[name]
        # A result set is a map from ids to optional rows.
        return f"{{r_: None for r_ in self.{local.table}_id}}" if local.kind == "rows" else repr(local.default)

    def state_var(self, name: str) -> str:
        """Return source code for the client's entry in the state variable that holds a local."""
        return f"self._{self.name}_{name}[W]"

    def promote_annotated(self, node: ast.stmt) -> None:
        """Promote a local that `node` annotates with a model type, and raise LocalPromoted if it is new."""
        if isinstance(node, ast.AnnAssign) and isinstance(node.target, ast.Name):
            kind = self.inferrer.eval_annotation(node.annotation)
            if kind is not None and node.target.id not in self.locals:
                self._reject_changed_alias(node.target.id, kind)
                self.locals[node.target.id] = LiveLocal("value", type=kind)
                raise LocalPromoted

    def promote(self, name: str) -> None:
        """Promote `name` if the method assigns it, raising LocalPromoted, or TransformError if its type is unknown."""
        assignments = [
            stmt
            for stmt in ast.walk(ast.Module(self.body, []))
            if isinstance(stmt, ast.Assign) and _assigns_to(stmt, name)
        ]
        if not assignments:
            return
        kind = self.inferrer.join([stmt.value for stmt in assignments])
        if kind is None:
            hint = f"write {name}: Int(0, 9) = ..., or another type that fits"
            if any(_is_counter_call(stmt.value) for stmt in assignments):
                hint = f"a Counter cannot outlive a step: keep a count instead, as in count: Int(0, 9) = {name}[key]"
            msg = f"cannot infer the type of {name}, which a later step uses"
            raise self.parser.error("Q706", msg, assignments[0], hint)
        self._reject_changed_alias(name, kind)
        self.locals[name] = LiveLocal("value", type=kind)
        raise LocalPromoted

    def _reject_changed_alias(self, name: str, kind: Declaration) -> None:
        if isinstance(kind, Set | Seq) and (source := find_changed_alias(self.tree, name)) is not None:
            message = f"this gives {source.id} a second name, and the collection is then changed in place"
            hint = f"for a copy, write {'set' if isinstance(kind, Set) else 'list'}({source.id}); or use a single name"
            raise self.parser.error("Q706", message, source, hint)

    def lower_locals(self, node: Any) -> Any:
        """Return a copy of the user's code in which live locals are replaced by their state variables."""
        return _LocalRewriter(self).visit(copy.deepcopy(node))

    def add_titles(self, node: ast.stmt) -> list[ast.stmt]:
        """Precede a visible Python statement with a title that quotes it, so that traces show what the step does."""

        def emit_title(quoted: ast.AST) -> list[ast.stmt]:
            text = ast.unparse(quoted).replace(f"{self.self_name}.", "").partition("\n")[0]
            return self.emit(f"title_(self, {f'{text};'!r})", node)

        if isinstance(node, ast.If):
            arms = [[stmt for inner in arm for stmt in self.add_titles(inner)] for arm in (node.body, node.orelse)]
            match node.test:
                case ast.UnaryOp(ast.Not(), negated):
                    pass
                case test:
                    negated = ast.UnaryOp(ast.Not(), test)
            otherwise = arms[1] or emit_title(negated)
            return [ast.copy_location(ast.If(node.test, arms[0], otherwise), node)]
        return [*emit_title(node), node]

    def emit(self, text: str, where: Any, **parts: Part) -> list[ast.stmt]:
        """Parse a source template into statements, with `W` bound to the client."""
        return parse_statements(text, where, self.base_parts | parts)

    def fill(self, code: Template, where: ast.AST, /, **parts: substitution.Part) -> list[ast.stmt]:
        """Instantiate a template, with `W` bound to the client."""
        return TemplateScope(where, self.base_parts).statements(code, **parts)


class _LocalRewriter(ast.NodeTransformer):
    """A pass that replaces live locals with their state variables."""

    def __init__(self, method: TransactionMethod) -> None:
        self.method = method

    def visit_Name(self, node: ast.Name) -> ast.expr:
        if node.id not in self.method.locals:
            return node
        source = self.method.state_var(node.id)
        entry = parse_expr(source, node, self.method.base_parts)
        assert isinstance(entry, ast.Subscript)
        entry.ctx = node.ctx
        return entry

    def visit_NamedExpr(self, node: ast.NamedExpr) -> Any:
        name = node.target.id
        if name in self.method.locals:
            message = f"':=' cannot assign {name}, which keeps its value between steps"
            raise self.method.parser.error("Q706", message, node, "use a new name, or an assignment statement")
        return self.generic_visit(node)

    def visit_Compare(self, node: ast.Compare) -> Any:
        if any(isinstance(operator, ast.Lt | ast.LtE | ast.Gt | ast.GtE) for operator in node.ops):
            for table, name in filter(None, map(self._as_column, [node.left, *node.comparators])):
                table.order_ids(name)
        if (column := self._as_column(node.left)) is not None:
            node.comparators = [self.method.parser.lower_operand(*column, operand) for operand in node.comparators]
        return self.generic_visit(node)

    def visit_Assign(self, node: ast.Assign) -> Any:
        if (column := self._as_column(node.targets[0])) is not None:
            node.value = self.method.parser.lower_operand(*column, node.value)
        return self.generic_visit(node)

    def _as_column(self, node: ast.expr) -> tuple[DatabaseTable, str] | None:
        """Return (table, column) if `node` is an attribute of a row-valued local, else None."""
        match node:
            case ast.Attribute(ast.Name(name), column) if name in self.method.locals:
                table = self.method.tables.get(self.method.locals[name].table)
                return None if table is None else (table, column)
        return None

    def visit_AnnAssign(self, node: ast.AnnAssign) -> Any:
        if node.value is None:
            return ast.copy_location(ast.Pass(), node)
        return self.visit(ast.copy_location(ast.Assign([node.target], node.value), node))


def _is_counter_call(node: ast.expr) -> bool:
    return isinstance(node, ast.Call) and ast.unparse(node.func) in ("Counter", "collections.Counter")


def _assigns_to(node: ast.Assign, name: str) -> bool:
    return any(isinstance(target, ast.Name) and target.id == name for target in node.targets)
