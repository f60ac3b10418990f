"""Hints that suggest replacements for the Python functions and methods that models cannot use."""

from __future__ import annotations

import builtins
import sys
from typing import Any

from quorate.language.types import BagType, EnumType, MapType, NodeType, OptionType, SeqType, SetType, Type

RANDOM_HINT = "a choice is an argument of the action: write @action(x=Int(0, 5)), and use x"
TIME_HINT = "time passing is an action: one without a `require` may happen at any moment"
ASYNC_HINT = "write an action for each step: Quorate tries them in every order"
OUTPUT_HINT = "take it out: a trace shows what each step changes"
IO_HINT = "what comes from outside is an argument of the action, with all the values that it may have"
LOOP_HINT = "write a comprehension, or a loop inside a loop"
MATH_HINT = "numbers are integers: write +, -, *, // and %, min, max or abs"
COLLECTIONS_HINT = "collections are declared in the class body, as Map, Set, Seq or Bag"
REFLECTION_HINT = "write the name out, as in self.job"

MODULE_HINTS = {
    "random": RANDOM_HINT, "secrets": RANDOM_HINT,
    "time": TIME_HINT, "datetime": TIME_HINT, "sched": TIME_HINT, "calendar": TIME_HINT, "zoneinfo": TIME_HINT,
    "uuid": "what only has to differ is a node: declare Job = Node(3), and take one as an argument of the action",
    "logging": OUTPUT_HINT, "pprint": OUTPUT_HINT, "warnings": OUTPUT_HINT, "traceback": OUTPUT_HINT,
    "asyncio": ASYNC_HINT, "threading": ASYNC_HINT, "concurrent": ASYNC_HINT, "multiprocessing": ASYNC_HINT,
    "queue": "a queue is a variable: write Seq(T, max_len, init=()) in the class body",
    "dataclasses": "write the whole value: self.E(...), with all its fields",
    "copy": "values are snapshots already: assign them",
    "os": IO_HINT, "io": IO_HINT, "pathlib": IO_HINT, "socket": IO_HINT, "urllib": IO_HINT, "http": IO_HINT,
    "json": IO_HINT, "sqlite3": IO_HINT, "subprocess": IO_HINT,
    "itertools": LOOP_HINT, "functools": LOOP_HINT, "operator": LOOP_HINT,
    "math": MATH_HINT, "statistics": MATH_HINT, "decimal": MATH_HINT, "fractions": MATH_HINT,
    "collections": COLLECTIONS_HINT, "heapq": "write min(...), and take the element out of a Set or Bag",
}  # fmt: skip
"""Hints by standard library module. Each applies to all functions of its module."""

FUNCTION_HINTS = {
    "sorted": "write min(..., key=...) for the first; a loop over a type or a set goes in order already",
    "enumerate": "iterate over range(len(...))",
    "zip": "iterate over range(len(...))",
    "reversed": "iterate over range(len(s)), and read s[-1 - i]",
    "filter": "write a comprehension with an `if`",
    "map": "write a comprehension",
    "next": "the one that is meant is an argument of the action, with a `require` that says which",
    "iter": "the one that is meant is an argument of the action, with a `require` that says which",
    "str": "make it a member of an Enum",
    "repr": "make it a member of an Enum",
    "format": "make it a member of an Enum",
    "dict": "write {k: ... for k in self.Worker}",
    "range": "range(...) is only for iterating over; write lo <= x < hi",
    "print": OUTPUT_HINT,
    "input": IO_HINT,
    "open": IO_HINT,
    "float": MATH_HINT,
    "round": MATH_HINT,
    "pow": MATH_HINT,
    "divmod": MATH_HINT,
    "isinstance": "it only tells records apart, such as Ask from Vote; compare others with None, or with a member",
    "type": "a value has the type that it was declared with: compare it with None, or with a member",
    "getattr": REFLECTION_HINT,
    "setattr": REFLECTION_HINT,
    "hasattr": REFLECTION_HINT,
    "id": "compare with ==",
    "hash": "compare with ==",
    "exit": "a step ends with `return`",
    "quit": "a step ends with `return`",
    "breakpoint": "take it out to check the model; `pdb` stops in one that Python runs",
}
"""Hints for unsupported built-in functions, by name."""

METHOD_HINTS: dict[type[Type], dict[str, str]] = {
    SetType: {
        "union": "write {s} | {x}",
        "intersection": "write {s} & {x}",
        "difference": "write {s} - {x}",
        "symmetric_difference": "write {s} ^ {x}",
        "update": "write {s} |= {x}",
        "remove": "write {s}.discard({x})",
        "append": "write {s}.add({x})",
        "pop": "which one is an argument of the action: write require(x in {s}) and {s}.discard(x)",
        "copy": "values are snapshots already: assign them",
    },
    SeqType: {
        "popleft": "write {s}.pop(0)",
        "get": "write {s}.pop(0)",
        "get_nowait": "write {s}.pop(0)",
        "put": "write {s}.append({x})",
        "put_nowait": "write {s}.append({x})",
        "push": "write {s}.append({x})",
        "add": "write {s}.append({x})",
        "appendleft": "write {s} = ({x},) + {s}",
        "sort": "put each element where it belongs, or use a Set: it is gone through in order",
        "reverse": "iterate over range(len({s})), and read {s}[-1 - i]",
        "copy": "values are snapshots already: assign them",
    },
    MapType: {
        "get": "every key is in a map: write {s}[{x}]",
        "setdefault": "every key is in a map: write {s}[{x}]",
        "pop": "every key stays in a map: write {s}[{x}] = None, with values of a type T | None",
        "clear": "write {s} = {{k: ... for k in self.Worker}}",
        "update": "write {s}[key] = value for each",
        "append": "write {s}[key] = value",
        "add": "write {s}[key] = value",
        "copy": "values are snapshots already: assign them",
    },
    BagType: {
        "remove": "write {s}.discard({x})",
        "append": "write {s}.add({x})",
        "pop": "which one is an argument of the action: write require(x in {s}) and {s}.discard(x)",
    },
}
"""Hint templates for unsupported collection methods. `{s}` is the collection and `{x}` the first argument."""


def for_function(function: Any) -> str | None:
    """Return the hint for a built-in or standard library function, or None if there is none."""
    name = str(getattr(function, "__name__", None) or getattr(function, "name", ""))
    if getattr(builtins, name, None) is function:
        return FUNCTION_HINTS.get(name)
    return MODULE_HINTS.get(_top_level_module(function).lstrip("_"))


def for_method(kind: Type, name: str, receiver: str, argument: str) -> str | None:
    """Return the hint for a method that state collections do not support, or None if there is none."""
    kind = kind.of if isinstance(kind, OptionType) else kind
    template = METHOD_HINTS.get(type(kind), {}).get(name)
    return None if template is None else template.format(s=receiver, x=argument)


def for_string(text: str, kind: Type | None) -> str:
    """Return the hint for a string that is used where a value of type `kind` (None if unknown) is expected."""
    kind = kind.of if isinstance(kind, OptionType) else kind
    if isinstance(kind, NodeType):
        return f"{text!r} is only how a node is printed: take the node as an argument of the action"
    if isinstance(kind, EnumType):
        enum_name = kind.enum.__name__
        matches = [m.name for m in kind.members if text.lower() in (m.name.lower(), str(m.value).lower())]
        return f"write {enum_name}.{matches[0] if matches else kind.members[0].name}"
    return "make it a member of an Enum"


def is_stdlib_function(function: Any) -> bool:
    """Return True if `function` belongs to the standard library, whose source is never compiled into a model."""
    return _top_level_module(function) in sys.stdlib_module_names


def _top_level_module(function: Any) -> str:
    """Return the top-level module of a function, falling back to the receiver's class for a built-in method."""
    owner, module = getattr(function, "__self__", None), getattr(function, "__module__", None)
    if module is None:
        module = getattr(owner if isinstance(owner, type) else type(owner), "__module__", None)
    return str(module).partition(".")[0]
