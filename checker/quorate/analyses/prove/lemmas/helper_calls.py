"""Apply a model's helpers to its state variables. A helper's parameter types are inferred from its call sites."""

import ast
import inspect
import itertools
import textwrap
from collections.abc import Iterator

from quorate.language.model import Model, user_classes
from quorate.language.types import MapType, Type

MAX_CALLS = 16
"""The maximum number of argument combinations for one helper."""


def helper_applications(model: Model) -> Iterator[tuple[ast.Call, dict[str, Type]]]:
    """Yield calls such as `m.majority(m.votes[key0])`, each with the types of its free variables."""
    for name, kinds in dict.fromkeys(_call_signatures(model)):
        for args in itertools.islice(itertools.product(*(_find_variables(model, kind) for kind in kinds)), MAX_CALLS):
            free: dict[str, Type] = {}
            arguments = []
            for variable, key_types in args:
                keys = {f"key{number}": kind for number, kind in enumerate(key_types, len(free))}
                arguments.append(f"m.{variable}" + "".join(f"[{key}]" for key in keys))
                free |= keys
            call = ast.parse(f"m.{name}({', '.join(arguments)})", mode="eval").body
            assert isinstance(call, ast.Call)
            yield call, free


def is_boolean_expression(node: ast.expr) -> bool:
    """Return True if the syntax of an expression shows that it is boolean."""
    match node:
        case ast.Compare() | ast.UnaryOp(op=ast.Not()) | ast.Call(func=ast.Name(id="any" | "all")):
            return True
        case ast.BoolOp(values=values):
            return all(map(is_boolean_expression, values))
        case _:
            return False


def _call_signatures(model: Model) -> Iterator[tuple[str, tuple[Type, ...]]]:
    """Yield the name and the argument types of each method call whose arguments are all parts of the state."""
    for owner in user_classes(type(model)):
        try:
            tree = ast.parse(textwrap.dedent(inspect.getsource(owner)))
        except OSError, TypeError, SyntaxError:
            # A generated class has no source. Skipping it only loses candidate atoms.
            continue
        for node in ast.walk(tree):
            match node:
                case ast.Call(func=ast.Attribute(value=ast.Name(), attr=name), args=[_, *_] as arguments, keywords=[]):
                    kinds = [kind for argument in arguments if (kind := _state_type_of(model, argument)) is not None]
                    if len(kinds) == len(arguments):
                        yield name, tuple(kinds)


def _state_type_of(model: Model, node: ast.expr) -> Type | None:
    """Return the type of `self.acks`, `self.votes[i]` or `self.acks | {i}`; None for any other expression."""
    match node:
        case ast.Attribute(value=ast.Name(), attr=name):
            return model._meta.variables.get(name)
        case ast.Subscript(value=container):
            kind = _state_type_of(model, container)
            return kind.value_type if isinstance(kind, MapType) else None
        case ast.BinOp(left=left, op=ast.BitOr() | ast.BitAnd()):
            return _state_type_of(model, left)
        case _:
            return None


def _find_variables(model: Model, wanted: Type) -> Iterator[tuple[str, tuple[Type, ...]]]:
    """Yield each state variable that has type `wanted` or is a nested map of it, with the map's key types."""
    for name, declared in model._meta.variables.items():
        kind, keys = declared, list[Type]()
        while kind != wanted and isinstance(kind, MapType):
            keys.append(kind.key_type)
            kind = kind.value_type
        if kind == wanted:
            yield name, tuple(keys)
