"""AST edits of a model's methods, applied unconditionally or selected by a switch variable (mutant schemata)."""

import ast
import copy
import functools
import itertools
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from types import FunctionType
from typing import Any, Literal

from quorate.compiler.source import SourceFunction
from quorate.data.errors import LoadError, Span
from quorate.language.actions import require
from quorate.language.source.parse_cache import exec_source, parse_file

SWITCH_VARIABLE = "mend_"
"""The state variable that selects the active candidate. No step changes it, and 0 selects the unedited model."""
PATH_SUFFIX = ", mended>"
"""The suffix of the synthetic file names under which edited methods are compiled."""
DISABLE_ACTION = "require(False)"
"""The statement that disables an action."""
type EditKind = Literal["before", "after", "instead", "only if", "without", "fair", "declared", "body"]


@dataclass(frozen=True)
class Edit:
    """One change to a method or a declaration. `node_index` addresses a statement or expression in `ast.walk` order.
    Depending on `kind`, the source `code` is inserted "before" or "after" the node, used "instead" of it, or made its
    condition ("only if"); "without" deletes the node. For "fair" and "declared", `code` holds keyword arguments for the
    method's decorator (`fair="weak"`) or the variable's declaration (`durable=True`). For "body", `code` is the
    indented text that replaces all lines of the method's body, and `summary` describes the change."""

    method: str
    node_index: int
    kind: EditKind
    code: str
    summary: str = ""


type SwitchedEdits = Sequence[tuple[int | None, Edit]]
"""The edits of one method, each with the switch value that activates it, or None if it is always active."""
STANDALONE_KINDS = ("fair", "declared", "body")
"""The edit kinds that cannot be switched, so that each is compiled separately."""


@dataclass(frozen=True)
class VariableSource:
    """The file and the call expression that declare a state variable."""

    path: str
    call: ast.expr


class EditableMethod:
    """An action or helper method with its AST. `self_name` is its first parameter, and `arguments` are the rest."""

    def __init__(self, owner: type, source: SourceFunction) -> None:
        self.owner, self.source, self.name = owner, source, source.name
        self.self_name, *self.arguments = source.parameters
        self.parent = self
        """The method whose source receives the edits: this one, or the whole process for a process step."""
        # Index only statements and expressions, because operator nodes are singletons shared by all trees.
        self.nodes = source.nodes
        self._indices = {id(n): k for k, n in enumerate(self.nodes) if isinstance(n, ast.stmt | ast.expr)}

    @property
    def path(self) -> str:
        return self.source.path

    @property
    def namespace(self) -> dict[str, Any]:
        return self.source.code.__globals__

    @functools.cached_property
    def body(self) -> list[ast.stmt]:
        """The method's statements, excluding its docstring unless that is the only statement."""
        tree = self.source.tree
        return tree.body[1 if ast.get_docstring(tree, clean=False) is not None else 0 :] or tree.body

    @functools.cached_property
    def accesses(self) -> set[tuple[str, str]]:
        """The `self` attributes that the method mentions, each paired with the source of its subscript or ""."""
        return find_accesses(self.source.tree, self.self_name)

    @functools.cached_property
    def accessed_names(self) -> set[str]:
        return {name for name, _ in self.accesses}

    @functools.cached_property
    def loop_indexed_variables(self) -> set[str]:
        """The variables that the method indexes with a loop or comprehension variable."""
        bound = loop_vars(self.source.tree)
        return {name for name, key in self.accesses if bound.intersection(re.findall(r"\w+", key))}

    @functools.cached_property
    def target_ids(self) -> set[int]:
        """The ids of all AST nodes inside assignment targets, where `self.x[k]` does not count as a read of `x`."""
        written = [node.targets for node in self.nodes if isinstance(node, ast.Assign)]
        written += [[node.target] for node in self.nodes if isinstance(node, ast.AugAssign)]
        return {id(part) for targets in written for target in targets for part in ast.walk(target)}

    @functools.cached_property
    def read_names(self) -> set[str]:
        """The attribute names that the method reads. An augmented assignment does not count as a read."""
        loads = [node for node in self.nodes if isinstance(node, ast.Attribute) and id(node) not in self.target_ids]
        return {node.attr for node in loads if isinstance(node.ctx, ast.Load)}

    def node_addresses(self, node: ast.AST) -> list[tuple[str, int]]:
        """Return the (method name, node index) address of each statement and expression in `node`'s subtree."""
        return [(self.name, self._indices[id(part)]) for part in ast.walk(node) if id(part) in self._indices]

    def edit(self, node: ast.stmt | ast.expr, kind: EditKind, code: str) -> Edit:
        return Edit(self.name, self._indices[id(node)], kind, code)


def find_accesses(tree: ast.AST, self_name: str) -> set[tuple[str, str]]:
    """Return the `self` attributes that a tree mentions, each with the source of its subscript or ""."""
    accesses, subscripted = set(), set()
    for node in ast.walk(tree):
        match node:
            case ast.Subscript(value=ast.Attribute(value=ast.Name(id=name)) as base, slice=key) if name == self_name:
                accesses.add((base.attr, ast.unparse(key)))
                subscripted.add(id(base))
            case ast.Attribute(value=ast.Name(id=name), attr=attribute) if (
                name == self_name and id(node) not in subscripted
            ):
                accesses.add((attribute, ""))
    return accesses


def loop_vars(tree: ast.AST) -> set[str]:
    targets = [node.target for node in ast.walk(tree) if isinstance(node, ast.comprehension | ast.For)]
    return {name.id for target in targets for name in ast.walk(target) if isinstance(name, ast.Name)}


def is_require(node: ast.AST) -> bool:
    match node:
        case ast.Expr(value=ast.Call(func=ast.Name(id="require"))):
            return True
    return False


_serial = itertools.count()


def build_edited_function(method: EditableMethod, edits: SwitchedEdits) -> FunctionType:
    """Compile a method with edits applied, and register its source so that Quorate's compiler can find it."""
    tree = _rewrite_copy(method, edits)
    tree.decorator_list, tree.returns = [], None
    for argument in tree.args.args:
        argument.annotation = None
    lines = ast.unparse(ast.fix_missing_locations(tree)).splitlines()
    # Zero-argument `super()` needs `__class__` in an enclosing scope.
    text = "\n".join(["def make(__class__):", *(f"    {line}" for line in lines), f"    return {method.name}", ""])
    scope = {"require": require} | method.namespace
    func: FunctionType = exec_source(text, f"<{method.name} {next(_serial)}{PATH_SUFFIX}", scope)["make"](method.owner)
    return func


def apply_edits(method: EditableMethod, edits: Sequence[Edit]) -> ast.FunctionDef:
    """Return a copy of the method's AST with all edits applied unconditionally."""
    return _rewrite_copy(method, [(None, edit) for edit in edits])


def _rewrite_copy(method: EditableMethod, edits: SwitchedEdits) -> ast.FunctionDef:
    tree = copy.deepcopy(method.source.tree)
    rewritten: ast.FunctionDef = _EditApplier(tree, edits, method.self_name).visit(tree)
    for _, edit in edits:
        if edit.kind == "body":
            rewritten.body = ast.parse(f"def _():\n{edit.code}").body[0].body  # type: ignore[attr-defined]
    return rewritten


class _EditApplier(ast.NodeTransformer):
    """An AST transformer that applies edits in place. A numbered edit runs only if the switch variable selects it."""

    def __init__(self, tree: ast.FunctionDef, edits: SwitchedEdits, self_name: str) -> None:
        nodes, self.self_name = list(ast.walk(tree)), self_name
        self.edits_by_node: dict[int, list[tuple[int | None, Edit]]] = {}
        for entry in edits:
            self.edits_by_node.setdefault(id(nodes[entry[1].node_index]), []).append(entry)

    def _switch_test(self, number: int, operator: str = "==") -> ast.expr:
        return parse_expr(f"{self.self_name}.{SWITCH_VARIABLE} {operator} {number}")

    def _switched_condition(self, number: int | None, condition: str) -> ast.expr:
        """Build `switch != number or condition`, or just the condition if `number` is None."""
        test = parse_expr(condition)
        return test if number is None else ast.BoolOp(ast.Or(), [self._switch_test(number, "!="), test])

    def visit(self, node: ast.AST) -> Any:
        """Return the node with its edits applied. One statement may become a list of statements."""
        edits = self.edits_by_node.get(id(node), [])
        by_kind: Mapping[EditKind, SwitchedEdits] = {
            kind: [entry for entry in edits if entry[1].kind == kind]
            for kind in ("before", "after", "instead", "only if", "without")
        }
        result: Any = self.generic_visit(node)
        if by_kind["instead"]:
            result = self._replace(by_kind["instead"], result)
        for number, _ in by_kind["without"]:
            result = ast.Pass() if number is None else ast.If(self._switch_test(number, "!="), _as_list(result), [])
        if by_kind["only if"]:
            conditions = [self._switched_condition(number, edit.code) for number, edit in by_kind["only if"]]
            result = ast.If(_conjunction(conditions), _as_list(result), [])
        if by_kind["before"] or by_kind["after"]:
            return [*self._insertions(by_kind["before"]), *_as_list(result), *self._insertions(by_kind["after"])]
        return result

    def _insertions(self, edits: SwitchedEdits) -> Iterable[ast.stmt]:
        """Yield the statements to insert. Those of a numbered edit run only if the switch variable selects it."""
        for number, edit in edits:
            statements = ast.parse(edit.code).body
            if number is None:
                yield from statements
            elif len(statements) == 1 and is_require(statements[0]):
                condition = ast.unparse(statements[0].value.args[0])  # type: ignore[attr-defined]
                call = ast.Call(ast.Name("require", ast.Load()), [self._switched_condition(number, condition)], [])
                yield ast.Expr(call)
            else:
                yield ast.If(self._switch_test(number), statements, [])

    def _replace(self, edits: SwitchedEdits, old: Any) -> Any:
        """Build a node that runs the replacement selected by the switch variable, or `old` if none is selected."""
        if edits[0][0] is None:
            return self._parse_replacement(edits[0][1], old)
        numbers = [number for number, _ in edits if number is not None]
        test = (
            self._switch_test(numbers[0])
            if len(numbers) == 1
            else parse_expr(f"{self.self_name}.{SWITCH_VARIABLE} in {tuple(numbers)}")
        )
        return self._make_if(test, self._if_tree(edits, old), old, old)

    def _if_tree(self, edits: SwitchedEdits, old: Any) -> Any:
        """Build a balanced tree of tests that selects a replacement. A linear chain would nest too deeply."""
        if len(edits) == 1:
            return self._parse_replacement(edits[0][1], old)
        half = len(edits) // 2
        middle = edits[half][0]
        assert middle is not None
        return self._make_if(
            self._switch_test(middle, "<"), self._if_tree(edits[:half], old), self._if_tree(edits[half:], old), old
        )

    @staticmethod
    def _parse_replacement(edit: Edit, old: Any) -> Any:
        return parse_expr(edit.code) if isinstance(old, ast.expr) else ast.parse(edit.code).body

    @staticmethod
    def _make_if(test: ast.expr, then: Any, otherwise: Any, old: Any) -> Any:
        if isinstance(old, ast.expr):
            return ast.IfExp(test, then, otherwise)
        return ast.If(test, _as_list(then), _as_list(otherwise))


def rejected_switch_values(error: LoadError) -> set[int]:
    """Return the numbers of the candidate edits whose code contains the location of a compile error."""
    spans = [diagnostic.span for diagnostic in error.diagnostics if diagnostic.span is not None]
    return {number for span in spans if span.path.endswith(PATH_SUFFIX) for number in _switch_values_at(span)}


def _switch_values_at(span: Span) -> set[int]:
    """Return the switch values that activate the code at `span`, or an empty set if that code is always active."""
    active = set[int]()
    # `ast.walk` visits outer nodes first, so inner tests narrow the result.
    for node in ast.walk(parse_file(span.path).tree):
        match node:
            case ast.If(test=ast.Compare(left=ast.Attribute(attr=name)) as test, body=body) if name == SWITCH_VARIABLE:
                in_body = any(_contains_span(child, span) for child in body)
            case ast.IfExp(test=ast.Compare(left=ast.Attribute(attr=name)) as test, body=body) if (
                name == SWITCH_VARIABLE
            ):
                in_body = _contains_span(body, span)
            case ast.BoolOp(values=[ast.Compare(left=ast.Attribute(attr=name)) as test, body]) if (
                name == SWITCH_VARIABLE
            ):
                in_body = _contains_span(body, span)
            case _:
                continue
        if _contains_span(node, span):
            value = ast.literal_eval(test.comparators[0])
            if isinstance(test.ops[0], ast.Lt):
                active = {number for number in active if (number < value) == in_body}
            elif in_body:
                active = set(value) if isinstance(value, tuple) else {value}
    return active


def _contains_span(node: ast.stmt | ast.expr, span: Span) -> bool:
    start, end = (node.lineno, node.col_offset), (node.end_lineno or 0, node.end_col_offset or 0)
    return start <= (span.line, span.column) and (span.end_line, span.end_column) <= end


def parse_expr(source: str) -> ast.expr:
    return ast.parse(source, mode="eval").body


def _as_list(nodes: Any) -> list[ast.stmt]:
    return nodes if isinstance(nodes, list) else [nodes]


def _conjunction(conditions: list[ast.expr]) -> ast.expr:
    """Join conditions with `and` as a balanced tree."""
    if len(conditions) == 1:
        return conditions[0]
    half = len(conditions) // 2
    return ast.BoolOp(ast.And(), [_conjunction(conditions[:half]), _conjunction(conditions[half:])])
