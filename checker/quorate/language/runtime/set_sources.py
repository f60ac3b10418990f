"""The instrumentation of the expressions through which a Python set can enter a step.

Each yields a set that picks its order instead (`objects/python_sets.py`). The hook `callee` does the same for calls.
"""

import ast
from types import FunctionType
from typing import Any

from quorate.language.source.bytecode import HOOKS, call_hook, written_code
from quorate.language.source.parse_cache import referenced_names

SET_OPERATORS = {ast.BitOr: "or_", ast.BitAnd: "and_", ast.BitXor: "xor", ast.Sub: "sub"}
"""The operators that make a set from a view of a dict, with their names in the module `operator`."""
SUBSET_TESTS = {ast.Lt: "lt", ast.LtE: "le", ast.Gt: "gt", ast.GtE: "ge"}


class SetSources(ast.NodeTransformer):
    def __init__(self, function: FunctionType) -> None:
        code = written_code(function)
        optional = code.co_varnames[: code.co_argcount][::-1][: len(function.__defaults__ or ())]
        self.constants = {*referenced_names(code), *code.co_freevars, *optional, *(function.__kwdefaults__ or ())}

    def generic_visit(self, node: Any) -> Any:
        match node:
            case ast.pattern():
                # A pattern cannot contain a call.
                return node
            case ast.Attribute(ast.Name(owner)) if owner == HOOKS:
                return node
            case ast.Call(ast.Attribute(_, "callee"), [ast.Name() | ast.Attribute() as function]):
                # This hook looks the function up by itself, and `ResolveReads` needs its name.
                super().generic_visit(function)
                return node
        super().generic_visit(node)
        match node:
            case ast.Name(name, ast.Load()) if name in self.constants:
                return call_hook("constant", node, node)
            case ast.Attribute(ctx=ast.Load()) | ast.Subscript(ctx=ast.Load()):
                return call_hook("constant", node, node)
            case ast.Set() | ast.SetComp():
                return call_hook("created", node, node)
            case ast.BinOp(left, operator, right) | ast.Compare(left, [operator], [right]):
                method = (SET_OPERATORS | SUBSET_TESTS).get(type(operator))
                return node if method is None else call_hook("operate", node, ast.Constant(method), left, right)
            case ast.AugAssign(ast.Name(name), operator) if type(operator) in SET_OPERATORS:
                result = call_hook("created", node, ast.Name(name, ast.Load()))
                return [node, ast.copy_location(ast.Assign([ast.Name(name, ast.Store())], result), node)]
        return node
