"""Why the user's code hashes a value: to store it, or to look it up."""

import ast
import inspect
import opcode
from types import FrameType

from quorate.language.source.locations import instruction_span

_BUILDING_INSTRUCTIONS = ("BUILD_SET", "SET_ADD", "BUILD_MAP", "MAP_ADD")


def only_stores_key(frame: FrameType) -> bool:
    """Return True if a frame is building a set or a dict, or calling a function under `functools.cache`."""
    if opcode.opname[frame.f_code.co_code[frame.f_lasti]] in _BUILDING_INSTRUCTIONS:
        return True
    span = instruction_span(frame.f_code, frame.f_lasti, frame.f_lineno)
    try:
        call = ast.parse(f"({span.text()})", mode="eval").body
    except SyntaxError:
        return False
    if not isinstance(call, ast.Call):
        return False
    callee = _named_object(call.func, frame)
    # A built-in function that is cached, or that a lazy argument such as `map(...)` calls, may look the value up.
    if hasattr(callee, "cache_info"):
        return inspect.isfunction(inspect.unwrap(callee))  # type: ignore[arg-type]
    is_builder = any(callee is builder for builder in (set, frozenset, dict))
    return is_builder and not any(isinstance(argument, ast.Call) for argument in call.args)


def _named_object(node: ast.expr, frame: FrameType) -> object:
    match node:
        case ast.Name(name):
            return {**frame.f_builtins, **frame.f_globals, **frame.f_locals}.get(name)
        case ast.Attribute(owner, name):
            member = inspect.getattr_static(_named_object(owner, frame), name, None)
            return member.__func__ if isinstance(member, staticmethod | classmethod) else member
    return None
