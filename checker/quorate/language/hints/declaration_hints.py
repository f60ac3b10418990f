"""Translation of common errors in a model's class body into diagnostics with fix-it hints."""

import dataclasses
import enum
import linecache
import re
import sys
import traceback
import types
import typing
from collections.abc import Iterable
from typing import Any

from quorate.data.errors import DeclarationError, did_you_mean
from quorate.language.source.locations import exception_span

USAGE = {
    "Bool": "Bool(init=...)",
    "Node": "Node(n)",
    "Party": "Party()",
    "Option": "Option(T, init=...)",
    "Var": "Var(T, init=...)",
    "Record": "Record(field=T, ...)",
    "Message": "Message(field=T, ...)",
    "Map": "Map(K, V, init=...)",
    "Set": "Set(T, init=...)",
    "Seq": "Seq(T, max_len, init=...)",
    "Bag": "Bag(T, capacity, init=...)",
    "Int": "Int(lo, hi, init=...)",
    "Param": "Param(default)",
    "Bound": "Bound(default)",
    "Network": "Network(M, ...)",
    "Timer": "Timer(most, init=...)",
    "Version": "Version(slots)",
    "Tuple": "Tuple(A, B, ...)",
}

DECORATORS = (
    "invariant",
    "step_invariant",
    "reachable",
    "constraint",
    "eventually",
    "always_eventually",
    "eventually_always",
    "recoverable",
)
"""The property decorators that are written without parentheses."""

LTL_USAGE = {
    "always": "always(is_safe)",
    "until": "until(is_waiting, is_served)",
    "implies": "implies(is_paid, is_served)",
    "not_": "not_(is_served)",
    "and_": "and_(is_paid, is_served)",
    "or_": "or_(is_paid, is_served)",
    "leads_to": "leads_to(is_paid, is_served)",
}
"""An example call of each LTL operator."""

DSL = (*USAGE, *DECORATORS, "Model", "action", "check", "init", "leads_to", "receive", "require", "violates", "within")
"""The names that a model file imports from Quorate and may use in a method."""
IMPORTABLE_NAMES = tuple(dict.fromkeys((*DSL, *LTL_USAGE)))
"""`DSL` and the LTL operators, without duplicates."""

STRINGS_HINT = 'list the strings, as in Literal["get", "put"]'
MISSING_KEYS_HINT = (
    "a Map has every key, so if keys can be missing, give it values of the type V | None that start as None, "
    "and make `in`, len() and loops skip None"
)

ERROR_PATTERNS = {
    rf"({'|'.join(DECORATORS)})\(\) missing": ("Q011", "@{} takes no parentheses", "write @{}"),
    r"(leads_to)\(\) missing 2": (
        "Q021",
        "leads_to takes two predicates, and is no decorator",
        "define a method for each, and write progress = leads_to(is_paid, is_served), with w=Worker if they take w",
    ),
    rf"({'|'.join(LTL_USAGE)})\(\) (?:missing|takes)": ("Q021", "{} has the wrong number of operands", "write {form}"),
    r"(receive)\(\) missing": ("Q010", "@receive needs a message type", "write @receive(Vote)"),
    r"(transaction|autocommit)\(\) takes 0 positional": (
        "Q703",
        "@{} needs a client argument",
        "write @{}(w=Worker), with Worker = Node(2)",
    ),
    r"'(\w+)' object is not callable": (
        "Q003",
        "a type cannot be called",
        "write Var(T, init=...) to declare a variable of a named type",
    ),
    r"'[<>=]+' not supported between instances of '(\w+)' and": (
        "Q003",
        "a variable has no value in the class body",
        "compare it in a method, and pass that method: def is_low(self): return self.n < 2",
    ),
    r"type '(\w+)' is not subscriptable": ("Q003", "{} takes parentheses, not square brackets", "write {form}"),
    r"'(\w+)' object is not iterable": (
        "Q003",
        "a type cannot be iterated outside a method",
        (
            "move this statement, and each constant that names a node, into the methods that use it; "
            "for an initial value, write init=... and assign it in an @init method"
        ),
    ),
}
"""The code, message and hint for each known Python error message. Group 1 captures the offending name."""


def to_declaration_error(error: BaseException) -> DeclarationError | None:
    """Translate an exception from a class body into a DeclarationError, or return None if it is unrelated."""
    text = str(error)
    for pattern, (code, message, hint) in ERROR_PATTERNS.items():
        match = re.match(pattern, text)
        if match and match[1] in (*USAGE, *DECORATORS, *LTL_USAGE, "receive", "transaction", "autocommit"):
            if text.endswith("is not iterable") and "Map(" in _failing_line(error):
                hint = f"give one value for every key, Map(K, V, init=False), or {hint}"
            fields = {"form": USAGE.get(match[1]) or LTL_USAGE.get(match[1])}
            return DeclarationError(code, message.format(match[1], **fields), hint.format(match[1], **fields))
    if text.startswith("EnumType.__call__() got an unexpected keyword argument 'init'"):
        return DeclarationError("Q003", "an Enum class takes no init=", "write Var(E, init=E.A) for an Enum E")
    return _constructor_error(error)


def _failing_line(error: BaseException) -> str:
    """Return the line of the user's code that raised an exception, or an empty string if it is unknown."""
    span = exception_span(error)
    return "" if span is None else linecache.getline(span.path, span.line)


class UsageHintMeta(type):
    """A metaclass that reports a constructor's TypeError as a DeclarationError with a hint, even in notebooks."""

    def __call__[T](cls: type[T], *args: Any, **kwargs: Any) -> T:
        try:
            # mypy types `type.__call__` as returning Any.
            return type.__call__(cls, *args, **kwargs)  # type: ignore[no-any-return]
        except DeclarationError:
            raise
        except TypeError as error:
            translated = _keyword_error(cls, kwargs) or _size_error(error) or to_declaration_error(error)
            raise (translated or error) from None


def _size_error(error: TypeError) -> DeclarationError | None:
    """Return the error for a running constructor call that lacks only its size, or None for any other error."""
    from quorate.language.hints.size_hints import SIZE_KEYWORDS, hint_for_running_call

    for name, (keyword, _) in SIZE_KEYWORDS.items():
        if str(error) == f"{name}.__init__() missing 1 required positional argument: '{keyword}'":
            return DeclarationError("Q015", f"{name} needs {keyword}", hint_for_running_call(name))
    return None


def _keyword_error(declaration: type, keywords: Iterable[str]) -> DeclarationError | None:
    """Return the error for the keywords that a declaration's constructor does not take, or None if it takes all."""
    from quorate.language.hints.keyword_hints import CalleeKeywords

    signature = CalleeKeywords(declaration)
    unknown = signature.undeclared(keywords)
    return signature.error(unknown) if unknown and signature.collector is None else None


def _constructor_error(error: BaseException) -> DeclarationError | None:
    """Translate a TypeError about the positional arguments of a declaration's constructor, or return None."""
    match = re.match(r"(\w+)\.__init__\(\) (missing|takes)(.*)", str(error))
    if not isinstance(error, TypeError) or match is None:
        return None
    name, problem, rest = match.groups()
    # Bool inherits its constructor from Declaration.
    name = "Bool" if name == "Declaration" else name
    if name not in USAGE:
        return None
    hint = f"write {USAGE[name]}"
    if problem == "missing":
        missing = " and ".join(re.findall(r"'(\w+)'", rest))
        return DeclarationError("Q015", f"{name} needs {missing}", hint)
    return DeclarationError("Q015", f"{name} has too many positional arguments", hint)


def hint_for_name_error(error: NameError) -> str | None:
    """Suggest a fix for an undefined name in a model's class body."""
    name = str(error.name)
    if name == "self":
        return "remove self. in the class body, as in @action(w=Worker)"
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    # The class body is not always the direct caller, because `annotationlib` evaluates annotations.
    if any(name in frame.f_locals and "__qualname__" in frame.f_locals for frame in frames[:-1]):
        is_annotation = re.match(rf"\s*\w+\s*:[^=]*\b{name}\b", _failing_line(error))
        edit = "add from __future__ import annotations" if is_annotation else f"define {name}"
        return f"{edit} at the top of the file: a nested scope cannot read the names of a class body"
    if name in _exported_names():
        return f"write from quorate import {name}"
    return hint_for_foreign_name(name) or did_you_mean(name, IMPORTABLE_NAMES)


def hint_for_missing_export(name: str) -> str:
    """Suggest a replacement for a name that `quorate` does not export."""
    hint = hint_for_foreign_name(name) or did_you_mean(name, _exported_names())
    return hint or "see `quorate help language` for the names of the modeling language"


def hint_for_foreign_name(name: str) -> str | None:
    """Return how a model expresses a name from another tool or from `enum`, or None for any other name."""
    from quorate.language.hints.foreign_names import advise_on_name

    if isinstance(vars(enum).get(name), type) and name[0].isupper():
        return f"write from enum import {name}"
    return advise_on_name(name)


def _exported_names() -> list[str]:
    # The package imports this module, so it is looked up instead of imported.
    return [name for name in dir(sys.modules["quorate"]) if not name.startswith("_")]


def type_error(kind: Any) -> DeclarationError:
    """Build the error for an object that is not a valid state type, with a hint naming a replacement."""
    # The representation of `list[Color]` names the module of `Color`, which may have an internal name.
    name = kind.__name__ if isinstance(kind, type) else re.sub(r"\b_quorate_\w+\.", "", repr(kind))
    origin = typing.get_origin(kind) or kind
    if kind is int:
        return DeclarationError("Q004", "int has infinitely many values", "give it a range: Int(lo, hi)")
    if origin in (str, float, complex, bytes):
        hint = STRINGS_HINT if origin in (str, bytes) else "use Int(lo, hi), scaled as needed"
        return DeclarationError("Q005", f"{name} cannot be part of the state", hint)
    if isinstance(kind, str):
        hint = f"write {kind} without quotes" if kind.isidentifier() else STRINGS_HINT
        return DeclarationError("Q005", f"{kind!r} is a string, not a type", hint)
    if origin in (types.UnionType, typing.Union):
        hint = "write T | None; or wrap each type in a Record, and write Ask | Vote"
        return DeclarationError("Q003", "a union can join only records, or one type and None", hint)
    if isinstance(kind, enum.Enum):
        enum_name = type(kind).__name__
        msg = f"{enum_name}.{kind.name} is a value, not a type"
        return DeclarationError("Q003", msg, f"write {enum_name}, and pass the value as init=")
    hint = (
        _suggest_type(kind, origin) or "types are Bool, Int, Node, an Enum class, T | None, Record, Map, Set, Seq, Bag"
    )
    return DeclarationError("Q003", f"{name} is not a valid state type", hint)


def _suggest_type(kind: Any, origin: Any) -> str | None:
    """Suggest the Quorate type that replaces a Python type or literal."""
    items = typing.get_args(kind)
    if origin is tuple and items and ... not in items:
        return "write Record(field=T, ...), with a name for each item"
    collections = {
        (set, frozenset): "Set(T)",
        (dict,): f"Map(K, V); {MISSING_KEYS_HINT}",
        (list, tuple): "Seq(T, max_len)",
    }
    for builtins, replacement in collections.items():
        if origin in builtins:
            return f"write {replacement}"
    if isinstance(kind, type) and kind.__name__ in USAGE and kind.__module__.startswith("quorate."):
        return f"write {USAGE[kind.__name__].replace(', init=...', '').replace('init=...', '')}"
    fields = field_names(kind)
    if fields:
        return f"write {kind.__name__} = Record({', '.join(f'{field}=T' for field in fields)}) in the model"
    if isinstance(kind, range) and kind and kind.step == 1:
        return f"write Int({kind[0]}, {kind[-1]})"
    if origin is typing.Literal or isinstance(kind, list | tuple | set | frozenset | dict):
        return "write Int(lo, hi) for numbers, and an Enum class for names"
    return None


def field_names(kind: Any) -> list[str]:
    """Return the field names of a dataclass or named tuple, or an empty list for anything else."""
    if dataclasses.is_dataclass(kind):
        return [field.name for field in dataclasses.fields(kind)]
    return [*getattr(kind, "_fields", ())]


def suggest_declaration(value: Any) -> str:
    """Return the source of a variable declaration that suits the Python value `value`."""
    match value:
        case bool():
            return f"Bool(init={value})"
        case int():
            return f"Int(lo, hi, init={value})"
        case enum.Enum():
            return f"Var({type(value).__name__}, init={value})"
        case str() | float():
            return "Var(E, init=E.A), with an Enum class E"
        case list() | tuple():
            return "Seq(T, max_len, init=())"
        case set() | frozenset():
            return "Set(T, init=set())"
        case dict():
            return "Map(K, V, init=...)"
        case None:
            return "Var(T | None, init=None)"
    return "... with a type and init=..."
