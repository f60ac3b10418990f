"""What validation needs to know about the Python source of an action or property."""

import ast
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from quorate.analyses.prove.parameterized.validation.subjects import Subject
from quorate.compiler import ir
from quorate.compiler.fingerprint import Fingerprinter
from quorate.compiler.ir_walk import walk_ir
from quorate.data.errors import LoadError
from quorate.language.after_step import STEP_NAME

DIRECT_SYNTAX = (
    *(ast.FunctionDef, ast.arguments, ast.arg, ast.Return, ast.Assign, ast.AugAssign, ast.If, ast.For, ast.Assert),
    *(ast.Expr, ast.Pass, ast.Name, ast.Constant, ast.Attribute, ast.Subscript, ast.Slice, ast.Call, ast.keyword),
    *(ast.BoolOp, ast.BinOp, ast.UnaryOp, ast.Compare, ast.IfExp, ast.List, ast.Set),
    *(ast.GeneratorExp, ast.SetComp, ast.comprehension),
    *(ast.expr_context, ast.boolop, ast.operator, ast.unaryop, ast.cmpop),
)
"""The syntax that has a counterpart in the IR. Whatever is not listed here or below counts as lowered."""
DIRECT_BUILTINS = frozenset(
    {"all", "any", "bool", "int", "isinstance", "len", "max", "min", "range", "set", "sum", "super"}
)
GUARDS = frozenset({"checkpoint", "require", "within"})
DIRECT_METHODS = frozenset({"add", "append", "clear", "discard", "of", "send"})


@dataclass(frozen=True)
class SourceSummary:
    """The `fingerprint` of a subject's source, and the indices of the state `variables` that it may access.

    `has_shared_code` means that the compiler, or the executor that both encoders share, rewrites a part of it. The
    solver cannot notice a fault there, because both encodings would have it.
    """

    fingerprint: str
    variables: tuple[int, ...]
    has_shared_code: bool


def summarize_source(sources: Fingerprinter, subject: Subject, function: Callable[..., Any] | None) -> SourceSummary:
    """Summarize the source `function` of a subject. It is None for a step that the compiler generates."""
    variables = set(subject.variables)
    if function is None:
        return SourceSummary("", tuple(sorted(variables)), has_shared_code=False)
    closure = sources.dependencies(function)
    # A faulty lowering may drop a read, so the IR alone does not tell which variables matter.
    variables.update(index for index, name in enumerate(sources.model._meta.variables) if name in closure.attributes)
    trees = []
    for dependency in closure.functions:
        with suppress(LoadError):  # The compiler did not need this source either.
            trees.append(sources.sources.function(dependency).tree)
    helpers = {STEP_NAME, *(tree.name for tree in trees)}
    nodes = (node for tree in trees for statement in tree.body for node in ast.walk(statement))
    is_lowered = any(_is_lowered(node, helpers | set(sources.model._meta.types)) for node in nodes)
    has_shared_code = is_lowered or any(_shared_control_flow(subject.code))
    return SourceSummary(sources.fingerprint(function), tuple(sorted(variables)), has_shared_code)


def _is_lowered(node: ast.AST, own_names: set[str]) -> bool:
    """Return True unless the compiler translates a node one to one. `own_names` are the model's helpers and types."""
    match node:
        case ast.Call(ast.Name("min" | "max"), _, keywords):
            return any(keyword.arg != "default" for keyword in keywords)
        case ast.Call(ast.Name("dict"), [ast.Attribute() | ast.Subscript()], []):
            # The IR of this copy is the map itself.
            return False
        case ast.Call(ast.Name(name)):
            return name not in own_names | DIRECT_BUILTINS | GUARDS
        case ast.Call(ast.Attribute(_, name)):
            return name not in own_names | DIRECT_METHODS
        case ast.Slice(step=step):
            return step is not None
    return not isinstance(node, DIRECT_SYNTAX)


def _shared_control_flow(code: ir.ActionIR | ir.PropertyIR) -> Iterator[ir.Leave | ir.Guard]:
    """Yield the jumps and guards inside a branch. Both encoders compute their path conditions with the same code."""
    for branch in walk_ir(code):
        if isinstance(branch, ir.Branch):
            yield from (node for node in walk_ir(branch) if isinstance(node, ir.Leave | ir.Guard))
