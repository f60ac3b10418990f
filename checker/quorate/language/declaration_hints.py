"""Declarations as a Python programmer writes them first, and what to write instead."""

from __future__ import annotations

import dataclasses
import enum
import re
import traceback
import types
import typing
from typing import Any, TypeVar

from quorate.data.errors import DeclarationError, nearest

FORMS = {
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
    "Version": "Version(slots)",
}

PLAIN = (
    "invariant",
    "step_invariant",
    "reachable",
    "constraint",
    "eventually",
    "always_eventually",
    "eventually_always",
    "recoverable",
)
"""The decorators without arguments."""
T = TypeVar("T")

FORMULAS = {
    "always": "always(is_safe)",
    "until": "until(is_waiting, is_served)",
    "implies": "implies(is_paid, is_served)",
    "not_": "not_(is_served)",
    "and_": "and_(is_paid, is_served)",
    "or_": "or_(is_paid, is_served)",
    "leads_to": "leads_to(is_paid, is_served)",
}
"""The functions that make formulas about runs, each with an example."""

NAMES = (*FORMS, *PLAIN, "Model", "action", "check", "init", "leads_to", "receive", "require", "violates", "within")
"""The names that a model's file imports from Quorate, and may use in a method."""
IMPORTED = tuple(dict.fromkeys((*NAMES, *FORMULAS)))
"""All names that it imports."""


COMPLAINTS = {
    rf"({'|'.join(PLAIN)})\(\) missing": ("Q011", "@{} is written without brackets", "write @{}"),
    rf"({'|'.join(FORMULAS)})\(\) (?:missing|takes)": (
        "Q021",
        "{} has too few conditions, or too many",
        "write {form}",
    ),
    r"(receive)\(\) missing": ("Q010", "@receive is given the message that it receives", "write @receive(Vote)"),
    r"(transaction|autocommit)\(\) takes 0 positional": (
        "Q703",
        "@{} says who takes it",
        "write @{}(w=Worker), with Worker = Node(2)",
    ),
    r"'(\w+)' object is not callable": (
        "Q003",
        "a type is not called",
        "a variable of a named type is Var(T, init=...)",
    ),
    r"'[<>=]+' not supported between instances of '(\w+)' and": (
        "Q003",
        "a variable has no value in the class body",
        "compare it in a method, and give its name: def is_low(self): return self.n < 2",
    ),
    r"type '(\w+)' is not subscriptable": ("Q003", "{} is written with round brackets", "write {form}"),
    r"'(\w+)' object is not iterable": (
        "Q003",
        "the values of a type are not known yet where it is declared",
        "write init=... and assign the value in an @init method; set(self.T) there has all values of a type T",
    ),
}
"""What Python says of declarations, with the name that it says it of, and what is meant."""


def declaration_error(error: BaseException) -> DeclarationError | None:
    """The mistake that an exception of a class body means, or None if it is none in a declaration."""
    text = str(error)
    for pattern, (code, message, cure) in COMPLAINTS.items():
        found = re.match(pattern, text)
        if found and found[1] in (*FORMS, *PLAIN, *FORMULAS, "receive", "transaction", "autocommit"):
            if text.endswith("is not iterable") and "Map(" in _failing_line(error):
                cure = f"give one value for every key, Map(K, V, init=False), or {cure}"
            words = {"form": FORMS.get(found[1]) or FORMULAS.get(found[1])}
            return DeclarationError(code, message.format(found[1], **words), cure.format(found[1], **words))
    if text.startswith("EnumType.__call__() got an unexpected keyword argument 'init'"):
        return DeclarationError(
            "Q003", "an Enum class is a type, and not called", "write Var(E, init=E.A) for an Enum E"
        )
    return _wrong_arguments(error)


def _failing_line(error: BaseException) -> str:
    """Return the source line that raised an exception, or an empty string if it is unknown."""
    frames = traceback.extract_tb(error.__traceback__)
    return (frames[-1].line or "") if frames else ""


class Explained(type):
    """The class of what declares something: wrong arguments are told with those to write, in a notebook too."""

    def __call__(cls: type[T], *given: Any, **named: Any) -> T:
        try:
            # mypy knows no class of classes here
            return type.__call__(cls, *given, **named)  # type: ignore[no-any-return]
        except DeclarationError:
            raise
        except TypeError as error:
            found = declaration_error(error) or error
            if cls.__name__ == "Var" and not named and [*map(type, given)] == [enum.EnumMeta]:
                written = given[0].__name__
                cure = f"write Var({written}, init={written}.{next(iter(given[0].__members__))})"
                found = DeclarationError("Q015", "Var needs init", cure)
            raise found from None


def _wrong_arguments(error: BaseException) -> DeclarationError | None:
    """What is wrong with the arguments of a declaration, if that is Python's complaint."""
    found = re.match(r"(\w+)\.__init__\(\) (missing|got an unexpected keyword argument|takes)(.*)", str(error))
    if not isinstance(error, TypeError) or found is None:
        return None
    name, what, rest = found.groups()
    # Bool has no arguments of its own
    name = "Bool" if name == "Declaration" else name
    if name not in FORMS:
        return None
    cure = f"write {FORMS[name]}"
    if what == "missing":
        missing = " and ".join(re.findall(r"'(\w+)'", rest))
        return DeclarationError("Q015", f"{name} needs {missing}", cure)
    if what == "takes":
        return DeclarationError("Q015", f"{name} is given too many values", cure)
    keyword = rest.strip(" '")
    if name in ("Param", "Bound"):
        cure = "write Param(default, minimum=..., maximum=..., doc=...)"
    if name == "Node" and keyword == "init":
        cure = "name the type, Worker = Node(n); a variable that holds a node is Var(Worker | None, init=None)"
    return DeclarationError("Q015", f"{name} takes no {keyword}=", cure)


def name_cure(error: NameError) -> str | None:
    """A cure for a name that is not defined where a model is declared."""
    if error.name == "self":
        return "there is no self in a class body: name the type alone, as in @action(w=Worker)"
    if error.name in IMPORTED:
        return f"write from quorate import {error.name}"
    if error.name in vars(enum) and isinstance(vars(enum)[error.name], type):
        return f"write from enum import {error.name}"
    return nearest(str(error.name), IMPORTED)


def no_type(kind: Any) -> DeclarationError:
    """Why something is no type of state, and which type it stands for."""
    name = kind.__name__ if isinstance(kind, type) else repr(kind)
    origin = typing.get_origin(kind) or kind
    if kind is int:
        return DeclarationError("Q004", "int has infinitely many values", "give it a range: Int(lo, hi)")
    if origin in (str, float, complex, bytes):
        cure = "make the values members of an Enum" if origin in (str, bytes) else "use Int(lo, hi), scaled if need be"
        return DeclarationError("Q005", f"{name} cannot be part of the state", cure)
    if isinstance(kind, str):
        cure = f"write {kind} without quotes" if kind.isidentifier() else "make the values members of an Enum"
        return DeclarationError("Q005", f"{kind!r} is a string, and no type", cure)
    if origin in (types.UnionType, typing.Union):
        cure = "write T | None; or make a Record of each, and write Ask | Vote"
        return DeclarationError("Q003", "a value is of one type, or None: only records are of several", cure)
    if isinstance(kind, enum.Enum):
        own = type(kind).__name__
        what = f"{own}.{kind.name} is a value, not a type"
        return DeclarationError("Q003", what, f"write {own}, and init= for a value")
    cure = (
        _type_instead(kind, origin) or "types are Bool, Int, Node, an Enum class, T | None, Record, Map, Set, Seq, Bag"
    )
    return DeclarationError("Q003", f"{name} is not a type of state", cure)


def _type_instead(kind: Any, origin: Any) -> str | None:
    """The type to write in place of something of Python's own."""
    collections = {
        set: "Set(T)",
        frozenset: "Set(T)",
        dict: "Map(K, V)",
        list: "Seq(T, max_len)",
        tuple: "Seq(T, max_len)",
    }
    if origin in list(collections):
        return f"write {collections[origin]}"
    if isinstance(kind, type) and kind.__name__ in FORMS and kind.__module__.startswith("quorate."):
        return f"write {FORMS[kind.__name__].replace(', init=...', '').replace('init=...', '')}"
    fields = fields_of(kind)
    if fields:
        return f"write {kind.__name__} = Record({', '.join(f'{field}=T' for field in fields)}) in the model"
    if isinstance(kind, range) and kind and kind.step == 1:
        return f"write Int({kind[0]}, {kind[-1]})"
    if origin is typing.Literal or isinstance(kind, list | tuple | set | frozenset | dict):
        return "write Int(lo, hi) for numbers, and an Enum class for names"
    return None


def fields_of(kind: Any) -> list[str]:
    """The names of the fields of a dataclass or named tuple; none of anything else."""
    return (
        [field.name for field in dataclasses.fields(kind)]
        if dataclasses.is_dataclass(kind)
        else [*getattr(kind, "_fields", ())]
    )


def variable_for(value: Any) -> str:
    """The declaration of a variable that begins with a value of Python's own."""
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
