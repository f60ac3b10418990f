"""The bytecode of a model's functions: whether it matches the source, and its replacement by an instrumented copy.

Only bytecode is replaced, so fingerprints, diagnostics and the compiler still read the source as it was written.
"""

import ast
import copy
import sys
from collections.abc import Sequence
from importlib.machinery import SourceFileLoader
from types import CodeType, FunctionType
from typing import Any

from quorate.language.source.parse_cache import SOURCES_KEY, compile_source, parse_file

HOOKS = "__quorate_hooks__"
"""The global through which instrumented code reaches `quorate.language.runtime.runtime_hooks`."""
_WRITTEN = "the code as written"
"""The tag of the constant that holds the original in an instrumented code object. It survives copying and pickling."""


def written_code(function: FunctionType) -> CodeType:
    """Return the code of a function as it was before `instrument`."""
    match function.__code__.co_consts:
        case (*_, (str(tag), CodeType() as code)) if tag == _WRITTEN:
            return code
    return function.__code__


def instrument(function: FunctionType, tree: ast.FunctionDef, transformers: Sequence[ast.NodeTransformer]) -> None:
    """Make a function run its syntax `tree` as the transformers change it. Its globals must have the `HOOKS`."""
    written = written_code(function)
    tree = _copy_tree(tree)
    for transformer in (_AnnotationRemover(), *transformers):
        tree = transformer.visit(tree)
    # Under its own name, a recursive function would take itself from the wrapper's closure.
    tree.name = "instrumented"
    # Type parameters would put it in a further scope. If its body reads one, that is a free variable of the wrapper.
    tree.type_params = []
    [wrapper] = ast.parse(f"def wrapper({', '.join(written.co_freevars)}): pass").body
    assert isinstance(wrapper, ast.FunctionDef)
    wrapper.body = [tree]
    code = compile_source(ast.fix_missing_locations(ast.Module([wrapper], [])), written.co_filename)
    for name in (wrapper.name, tree.name):
        code = next(item for item in code.co_consts if isinstance(item, CodeType) and item.co_name == name)
    function.__code__ = code.replace(
        co_name=written.co_name,
        co_qualname=written.co_qualname,
        co_firstlineno=written.co_firstlineno,
        co_consts=(*code.co_consts, (_WRITTEN, written)),
    )


def _copy_tree(node: Any) -> Any:
    """Copy a syntax tree. Generated code may use one node twice, and `deepcopy` would let it be transformed twice."""
    if isinstance(node, list):
        return list(map(_copy_tree, node))
    if not isinstance(node, ast.AST):
        return node
    copied = copy.copy(node)
    for name, value in ast.iter_fields(node):
        setattr(copied, name, _copy_tree(value))
    return copied


class _AnnotationRemover(ast.NodeTransformer):
    """The module may postpone the evaluation of annotations, which the instrumented code would not."""

    def visit_arg(self, node: ast.arg) -> ast.arg:
        node.annotation = None
        return node

    def visit_FunctionDef(self, node: ast.FunctionDef) -> ast.AST:
        node.returns = None
        return self.generic_visit(node)


def call_hook(name: str, origin: ast.AST, *arguments: ast.expr) -> ast.Call:
    """Build a call of a hook, with the source position of the code that it stands for."""
    hook = ast.Attribute(ast.Name(HOOKS, ast.Load()), name, ast.Load())
    return ast.copy_location(ast.Call(hook, list(arguments), []), origin)


def matches_source(function: FunctionType, optimize: int = 0) -> bool:
    """Return False if a function's bytecode is not what its file compiles to, at an optimization level."""
    if not _is_compiled_verbatim(function):
        return True
    code = written_code(function)
    source = parse_file(code.co_filename)
    compiled = source.compile_code_objects(optimize) if optimize else source.code_objects
    return _is_same_code(code, compiled[code.co_firstlineno, code.co_name])


def _is_compiled_verbatim(function: FunctionType) -> bool:
    """Return whether a function was compiled from its source unchanged. pytest, for example, rewrites test modules."""
    module = sys.modules.get(function.__module__)
    spec = getattr(module, "__spec__", None)
    return spec is None or type(spec.loader) is SourceFileLoader or SOURCES_KEY in vars(module)


def _is_same_code(x: CodeType, y: CodeType) -> bool:
    """Return whether two code objects have the same bytecode, names and constants, ignoring source positions."""
    if (x.co_code, x.co_names, x.co_varnames) != (y.co_code, y.co_names, y.co_varnames):
        return False
    pairs = list(zip(x.co_consts, y.co_consts, strict=False))
    return len(x.co_consts) == len(y.co_consts) and all(
        _is_same_code(a, b) if isinstance(a, CodeType) and isinstance(b, CodeType) else a == b for a, b in pairs
    )
