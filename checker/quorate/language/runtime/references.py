"""References: the locals through which a function writes, as in `me = self.peer[s]` followed by `me.term += 1`.

A reference follows its object as a name does in Python: each use sees all earlier writes. Using it after the object
was replaced or removed is a runtime error. Any other local is a snapshot, unless it holds a mutable dataclass.

The rule depends only on the syntax, so a line means the same in every engine. This module gives CPython that meaning,
and `compiler/lowering/references.py` gives it to compiled code.
"""

import ast
from collections.abc import Iterator, Mapping
from types import CodeType, FunctionType
from typing import Any
from weakref import WeakKeyDictionary

from quorate.language.code_analysis.call_graph import CallGraph, function_tree
from quorate.language.code_analysis.members import member_functions
from quorate.language.source.bytecode import call_hook, written_code
from quorate.language.source.writes import own_write
from quorate.language.transform.generated_functions import generated_tree

COMPREHENSIONS = (ast.GeneratorExp, ast.ListComp, ast.SetComp, ast.DictComp)
DISPLAYS = (ast.List, ast.Set, ast.Dict, *COMPREHENSIONS)
CONSTRUCTORS = ("Counter", "defaultdict", "deque", "dict", "frozenset", "list", "set", "sorted", "tuple")

_REFERENCE_NAMES: WeakKeyDictionary[FunctionType, frozenset[str]] = WeakKeyDictionary()


def reference_names(function: FunctionType, model: Any) -> frozenset[str]:
    """Return the locals and parameters through which a function, or a helper that it passes them to, writes.

    `model` is a model class that uses the function.
    """
    if function not in _REFERENCE_NAMES:
        # The placeholder ends recursion.
        _REFERENCE_NAMES[function] = frozenset()
        _REFERENCE_NAMES[function] = _find_references(function, model)
    return _REFERENCE_NAMES[function]


def _find_references(function: FunctionType, model: Any) -> frozenset[str]:
    code = written_code(function)
    owner = _defining_class(function, model)
    is_on_model = owner is not None or generated_tree(function) is not None
    local_names = {*code.co_varnames, *code.co_cellvars}.difference(code.co_varnames[:is_on_model])
    local_names |= {name for nested in _nested_functions(code) for name in (*nested.co_varnames, *nested.co_cellvars)}
    tree = function_tree(function) if local_names else None
    if tree is None:
        return frozenset()
    nodes = [node for statement in tree.body for node in ast.walk(statement)]
    # A subclass must not change the meaning of an inherited method.
    context = owner if hasattr(owner, "_declaring_classes") else model
    written = {source_name(path) for node in nodes for path in written_objects(node, function, context, local_names)}
    if written.isdisjoint(local_names):
        return frozenset()
    nested = {node.name: node.args.args for node in nodes if isinstance(node, ast.FunctionDef)}
    bindings = [binding for node in nodes for binding in (*name_bindings(node), *_passed_to(nested, node))]
    parameters = {node.arg for node in ast.walk(tree.args) if isinstance(node, ast.arg)}
    # A collection that the function creates is Python's own, and needs no help.
    candidates = local_names & (parameters | {name for name, value in bindings if not _is_new_collection(value)})
    references = [name for name in candidates if name in written]
    for reference in references:  # the list grows
        sources = {source_name(value) for name, value in bindings if name == reference}
        references += candidates.intersection(sources).difference(references)
    return frozenset(references)


def _nested_functions(code: CodeType) -> Iterator[CodeType]:
    """Yield the code of each `def` inside a function."""
    for constant in code.co_consts:
        if isinstance(constant, CodeType) and not constant.co_name.startswith("<"):
            yield constant
            yield from _nested_functions(constant)


def _passed_to(functions: Mapping[str, list[ast.arg]], node: ast.AST) -> Iterator[tuple[str, ast.expr]]:
    """Yield each parameter that a call of one of the nested `functions` binds, with its argument."""
    match node:
        case ast.Call(ast.Name(name), arguments, keywords) if name in functions:
            yield from ((parameter.arg, value) for parameter, value in zip(functions[name], arguments, strict=False))
            yield from ((keyword.arg, keyword.value) for keyword in keywords if keyword.arg)


def _defining_class(function: FunctionType, model: Any) -> type | None:
    """Return the class of a model that defines a function as a method, or None."""
    for base in model._declaring_classes():
        member = vars(base).get(function.__name__)
        is_process = getattr(member, "body", None) is function
        if (is_process or function in member_functions(member)) and not isinstance(member, staticmethod):
            return base  # type: ignore[no-any-return]
    return None


def written_objects(node: ast.AST, function: FunctionType, model: Any, local_names: set[str]) -> Iterator[ast.expr]:
    """Yield the objects that a node changes in place, or passes to a helper that does."""
    if (write := own_write(node)) is not None:
        yield write.owner
    if not isinstance(node, ast.Call):
        return
    if local_names.isdisjoint(map(source_name, [*node.args, *(keyword.value for keyword in node.keywords)])):
        return
    for helper, arguments in CallGraph(model, is_conservative=True).bound_callees(node, function):
        yield from (value for name, value in arguments.items() if name in reference_names(helper, model))


def source_name(node: ast.expr) -> str | None:
    """Return the name whose object an expression is a part of, or None. The path may pass through a view."""
    match node:
        case ast.Name(name):
            return name
        case (
            ast.Attribute(owner)
            | ast.Subscript(owner)
            | ast.Call(ast.Attribute(owner, "values" | "items" | "get"))
            | ast.Call(ast.Name("enumerate" | "reversed"), [owner, *_])
        ):
            return source_name(owner)
    return None


def name_bindings(node: ast.AST) -> Iterator[tuple[str, ast.expr]]:
    """Yield each name that a node binds, with the expression whose value, or a part of it, the name receives."""
    match node:
        case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)) if len(targets) == len(values):
            pairs: list[tuple[ast.AST, ast.expr]] = list(zip(targets, values, strict=True))
        case ast.Assign(targets, value):
            pairs = [(target, value if isinstance(target, ast.Name) else element_of(value)) for target in targets]
        case ast.AnnAssign(target, _, ast.expr() as value) | ast.NamedExpr(target, value):
            pairs = [(target, value)]
        case ast.For(target, source):
            pairs = [(target, element_of(source))]
        case ast.Match(subject, cases):
            pairs = [(case.pattern, element_of(subject)) for case in cases]
        case _:
            return
    for pattern, value in pairs:
        for part in ast.walk(pattern):
            match part:
                case ast.Name(name, ast.Store()) | ast.MatchAs(_, str(name)):
                    yield name, value


def element_of(collection: ast.expr) -> ast.expr:
    """Return an expression that stands for any element of a collection."""
    return ast.Subscript(collection, ast.Constant(...), ast.Load())


def _is_new_collection(value: ast.expr) -> bool:
    match value:
        case ast.Call(ast.Name(name)):
            return name in CONSTRUCTORS
        case ast.Call(ast.Attribute(_, name)):
            return name in ("copy", *CONSTRUCTORS)
    return isinstance(value, (*DISPLAYS, ast.BinOp))


class Dereferencer(ast.NodeTransformer):
    """A transformer that makes each use of a reference read the present value of its object."""

    def __init__(self, references: frozenset[str]) -> None:
        self.references = references

    def visit_Name(self, node: ast.Name) -> ast.expr:
        if node.id in self.references and isinstance(node.ctx, ast.Load):
            return call_hook("dereference", node, node, ast.Constant(node.id))
        return node

    def visit_MatchValue(self, node: ast.MatchValue) -> ast.AST:
        # A pattern cannot contain a call.
        return node

    def visit_MatchClass(self, node: ast.MatchClass) -> ast.AST:
        return node

    def visit_Lambda(self, node: ast.Lambda) -> ast.AST:
        parameters = {part.arg for part in ast.walk(node.args) if isinstance(part, ast.arg)}
        node.args = self.visit(node.args)
        node.body = Dereferencer(self.references - parameters).visit(node.body)
        return node

    def generic_visit(self, node: ast.AST) -> ast.AST:
        if not isinstance(node, COMPREHENSIONS):
            return super().generic_visit(node)
        # A comprehension has its own variables, but evaluates its first iterable in the enclosing scope.
        first = node.generators[0]
        iterable = self.visit(first.iter)
        first.iter = ast.Constant(None)
        targets = [part for clause in node.generators for part in ast.walk(clause.target)]
        inner = Dereferencer(self.references - {part.id for part in targets if isinstance(part, ast.Name)})
        ast.NodeTransformer.generic_visit(inner, node)
        first.iter = iterable
        return node
