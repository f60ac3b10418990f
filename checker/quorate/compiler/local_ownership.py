"""The local lists and sets that may be modified in place.

The compiler treats every local as a value, whereas Python shares a list between all its names. The two agree if the
function builds the collection itself, and nothing else refers to it while it still changes.
"""

import ast
from collections.abc import Iterator

from quorate.compiler.source import SourceFunction, assigned_names
from quorate.language.source.writes import MUTATING_METHODS

CONSTRUCTORS = ("list", "set", "sorted")
CONSUMERS = (*CONSTRUCTORS, "all", "any", "frozenset", "len", "max", "min", "sum", "tuple")
"""The built-in functions whose result does not refer to their only argument."""


def owns_collection(function: SourceFunction, name: str) -> bool:
    """Return True if assigning a new value to the local `name` is equivalent to modifying it in place."""
    values = (value for node in function.nodes for value in _assigned_values(node, name))
    creations = [value for value in values if _is_new_collection(function, value)]
    operators = [node for node in function.nodes if isinstance(node, ast.AugAssign) and _is_name(node.target, name)]
    calls = [node for node in function.nodes if isinstance(node, ast.Expr) and _mutated_local(node) == name]
    is_parameter = name in (*function.parameters, *function.keyword_only)
    if (
        is_parameter
        or not creations
        or list(assigned_names(function.nodes)).count(name) > len(creations) + len(operators)
    ):
        return False
    # An operator with an operand from the state yields a snapshot, which no method can modify.
    if calls and (operators or any(isinstance(value, ast.BinOp) for value in creations)):
        return False
    changes: list[ast.stmt] = [*operators, *calls]
    loops = [
        node for node in function.nodes if isinstance(node, ast.For) and not set(changes).isdisjoint(ast.walk(node))
    ]
    last_line = max((node.end_lineno or node.lineno for node in (*changes, *loops)), default=0)
    kept = (value for node in function.nodes for value in _kept_values(node))
    return not any(value.lineno <= last_line and _may_refer_to(function, value, name) for value in kept)


def owns_counter(function: SourceFunction, name: str) -> bool:
    """Return True if the local Counter `name` is only looked up until its last increment, so nothing else sees one."""
    targets = (node.target for node in function.nodes if isinstance(node, ast.AugAssign))
    entries = (target for target in targets if _is_name(_looked_up(target) or target, name))
    # An alias or a view does not outlive an iteration of a loop, so only the order of the lines matters.
    last_line = max(entry.lineno for entry in entries)
    looked_up = set(map(_looked_up, function.nodes))
    reads = (node for node in function.nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load))
    return all(read in looked_up for read in reads if read.id == name and read.lineno <= last_line)


def _looked_up(node: ast.AST) -> ast.expr | None:
    """Return `d` for `d[key]`, `d.get(key)` and `key in d`."""
    match node:
        case (
            ast.Subscript(mapping)
            | ast.Call(ast.Attribute(mapping, "get"))
            | ast.Compare(_, [ast.In() | ast.NotIn()], [mapping])
        ):
            return mapping
    return None


def _is_name(node: ast.AST, name: str) -> bool:
    return isinstance(node, ast.Name) and node.id == name


def _is_builtin(function: SourceFunction, name: str) -> bool:
    code = function.code.__code__
    return name not in (*function.code.__globals__, *code.co_varnames, *code.co_freevars, *code.co_cellvars)


def _assigned_values(node: ast.AST, name: str) -> list[ast.expr]:
    """Return the expressions that a statement assigns to `name`, and to nothing else."""
    match node:
        case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)) if len(targets) == len(values):
            if not any(isinstance(item, ast.Starred) for item in (*targets, *values)):
                return [value for target, value in zip(targets, values, strict=True) if _is_name(target, name)]
        case ast.Assign([target], value) | ast.AnnAssign(target, _, ast.expr() as value) if _is_name(target, name):
            return [value]
    return []


def _is_new_collection(function: SourceFunction, value: ast.expr) -> bool:
    match value:
        case ast.List() | ast.Set() | ast.ListComp() | ast.SetComp():
            return True
        case ast.BinOp(op=ast.BitOr() | ast.BitAnd() | ast.BitXor() | ast.Sub()):
            return True
        case ast.Call(ast.Name(callee)):
            return callee in CONSTRUCTORS and _is_builtin(function, callee)
        case ast.Call(
            ast.Attribute(ast.Attribute(ast.Name(root)) | ast.Subscript(ast.Attribute(ast.Name(root))), "copy")
        ):
            return [root] == function.parameters[:1]
    return False


def _mutated_local(node: ast.Expr) -> str | None:
    match node.value:
        case ast.Call(ast.Attribute(ast.Name(name), method)) if method in MUTATING_METHODS:
            return name
    return None


def _kept_values(node: ast.AST) -> Iterator[ast.expr]:
    """Yield the expressions whose value outlives their evaluation, other than in the state, which copies it."""
    match node:
        case ast.Assign([ast.Attribute() | ast.Subscript()]):
            return
        case ast.AugAssign(value=ast.Name()):
            # An operator copies the elements of its operand.
            return
        case ast.Assign() | ast.AnnAssign() | ast.AugAssign() | ast.NamedExpr() if node.value:
            yield node.value
        case ast.For(iter=value) | ast.Match(subject=value):
            yield value
        case ast.Expr(ast.Call(args=arguments)) if _mutated_local(node):
            yield from arguments


def _may_refer_to(function: SourceFunction, node: ast.AST, name: str) -> bool:
    match node:
        case ast.Subscript(ast.Name()):
            return False
        case ast.Call(ast.Name(callee), [ast.Name()], []) if callee in CONSUMERS and _is_builtin(function, callee):
            return False
        case ast.GeneratorExp():
            # It reads the collection while `extend` or `update` changes it.
            return any(_is_name(part, name) for part in ast.walk(node))
    return _is_name(node, name) or any(_may_refer_to(function, part, name) for part in ast.iter_child_nodes(node))
