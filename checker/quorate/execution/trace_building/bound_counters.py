"""Detection of the counters that only bound the search, such as the number of membership changes so far."""

import ast
import functools
from collections import defaultdict
from collections.abc import Callable, Iterator
from types import FunctionType

from quorate.compiler.source import SourceCache
from quorate.data.errors import LoadError
from quorate.language.code_analysis.call_graph import tree_nodes
from quorate.language.model import Model
from quorate.language.types import IntType, MapType

GUARDS = ("require", "within", "require_", "within_")
"""The guard functions, and their names in generated code."""


def bound_counters(model: Model) -> tuple[str, ...]:
    """Return the integer variables, or maps of integers, that count in one direction and that the model's steps read
    only to compare them with a limit in a guard or constraint."""
    uses = defaultdict[str, set[str]](set)
    sources = SourceCache()
    constraints: list[Callable[..., object]] = [constraint.predicate for constraint in model._meta.constraints()]
    model_class: type = type(model)
    known = _known_uses(model_class)
    try:
        for function in [*_step_functions(model), *constraints]:
            if function not in known:
                known[function] = list(_variable_uses(model, sources.function(function).tree, function in constraints))
            for name, use in known[function]:
                uses[name].add(use)
    except LoadError:
        # A function without readable source may read any variable.
        return ()
    return tuple(
        name
        for name, kind in model._meta.variables.items()
        if isinstance(kind.value_type if isinstance(kind, MapType) else kind, IntType)
        and uses[name] in ({"limit", "Add"}, {"limit", "Sub"})
    )


@functools.lru_cache(maxsize=8)
def _known_uses(model: type) -> dict[Callable[..., object], list[tuple[str, str]]]:
    """Return the uses of variables that have been found so far in the functions of a class."""
    return {}


def _step_functions(model: Model) -> list[Callable[..., object]]:
    """Return the bodies of a model's actions, and the methods that they may call."""
    members = [member for base in model._declaring_classes() if base is not Model for member in vars(base).values()]
    members += [action.body for action in model._meta.actions]
    bodies = (getattr(member, "body", None) or getattr(member, "fget", member) for member in members)
    return list(dict.fromkeys(body for body in bodies if isinstance(body, FunctionType)))


def _variable_uses(model: Model, tree: ast.FunctionDef, is_constraint: bool) -> Iterator[tuple[str, str]]:
    """Yield the variable and the kind of each use in a function: "limit", a counting operator's name, or "other"."""
    kinds = dict[ast.AST, str]()
    for node in tree_nodes(tree):
        match node:
            case ast.AugAssign(target, operator, ast.Constant(1)):
                kinds[_container(target)] = type(operator).__name__
            case ast.Assign([target], ast.BinOp(old, operator, ast.Constant(1))):
                if ast.unparse(target) == ast.unparse(old):
                    kinds[_container(target)] = kinds[_container(old)] = type(operator).__name__
            case ast.Call(ast.Name(name), [condition]) if name in GUARDS:
                kinds |= dict.fromkeys(_limited(model, condition), "limit")
            case ast.Return(ast.expr() as condition) if is_constraint:
                kinds |= dict.fromkeys(_limited(model, condition), "limit")
    for attribute in _variables_in(model, tree):
        yield attribute.attr, kinds.get(attribute, "other")


def _limited(model: Model, condition: ast.expr) -> Iterator[ast.expr]:
    """Yield the expressions that the conjuncts of a condition compare with a value that is independent of the state."""
    match condition:
        case ast.BoolOp(ast.And(), operands):
            for operand in operands:
                yield from _limited(model, operand)
        case ast.Compare(left, [ast.Lt() | ast.LtE() | ast.Gt() | ast.GtE()], [right]):
            for side, limit in ((left, right), (right, left)):
                if _is_constant(model, limit):
                    yield _container(side)


def _is_constant(model: Model, node: ast.expr) -> bool:
    match node:
        case ast.Attribute(ast.Name(), name):
            return name in model._meta.parameter_values
        case ast.BinOp(left, _, right):
            return _is_constant(model, left) and _is_constant(model, right)
        case ast.Name(name):
            return name.isupper()
    return isinstance(node, ast.Constant)


def _container(node: ast.expr) -> ast.expr:
    return node.value if isinstance(node, ast.Subscript) else node


def _variables_in(model: Model, tree: ast.AST) -> Iterator[ast.Attribute]:
    return (node for node in tree_nodes(tree) if isinstance(node, ast.Attribute) and node.attr in model._meta.variables)
