"""Hints that suggest replacements for the Python functions and methods that models cannot use."""

import builtins
import sys
from typing import Any

from quorate.language.types import BagType, EnumType, MapType, NodeType, OptionType, SeqType, SetType, Type

RANDOM_HINT = "make the choice an action argument: write @action(x=Int(0, 5)) and use x"
TIME_HINT = "model a timeout as an action: without a `require`, it can happen at any time"
ASYNC_HINT = "write an action for each step: Quorate explores every interleaving"
OUTPUT_HINT = "remove it: a trace shows what each step changes"
IO_HINT = "model external input as an action argument"
LOOP_HINT = "write a comprehension or nested loops"
MATH_HINT = "use integer arithmetic: +, -, *, //, %, min, max or abs"
COLLECTIONS_HINT = "declare a Map, Set, Seq or Bag in the class body"
COUNTER_HINT = "read it with [key], `in`, len() or a loop; from a helper, return the list of items instead"
RECORD_HINT = "declare E = Record(a=..., b=...) in the class body, and write self.E(a=..., b=...)"
REFLECTION_HINT = "access the attribute directly, as in self.job"

MODULE_HINTS = {
    "random": RANDOM_HINT, "secrets": RANDOM_HINT,
    "time": TIME_HINT, "datetime": TIME_HINT, "sched": TIME_HINT, "calendar": TIME_HINT, "zoneinfo": TIME_HINT,
    "uuid": "model identifiers as nodes: declare Job = Node(3) and take one as an action argument",
    "logging": OUTPUT_HINT, "pprint": OUTPUT_HINT, "warnings": OUTPUT_HINT, "traceback": OUTPUT_HINT,
    "asyncio": ASYNC_HINT, "threading": ASYNC_HINT, "concurrent": ASYNC_HINT, "multiprocessing": ASYNC_HINT,
    "queue": "declare a Seq(T, max_len, init=()) in the class body",
    "dataclasses": "construct a new record with all its fields: self.E(...)",
    "copy": "copy each collection with set(...), list(...) or dict(...), and each object field by field",
    "os": IO_HINT, "io": IO_HINT, "pathlib": IO_HINT, "socket": IO_HINT, "urllib": IO_HINT, "http": IO_HINT,
    "json": IO_HINT, "sqlite3": IO_HINT, "subprocess": IO_HINT,
    "itertools": LOOP_HINT, "functools": LOOP_HINT, "operator": LOOP_HINT,
    "math": MATH_HINT, "statistics": MATH_HINT, "decimal": MATH_HINT, "fractions": MATH_HINT,
    "collections": COLLECTIONS_HINT, "heapq": "use min(...) on a Set or Bag, then discard that element",
}  # fmt: skip
"""Hints by standard library module. Each applies to all functions of its module."""

LIBRARY_HINTS = {
    "chain": "write [*first, *second]",
    "islice": "write list(items)[:n]",
    "accumulate": "write [sum(items[: k + 1]) for k in range(len(items))]",
}
"""Hints for single functions of `collections` and `itertools`, by name."""

FUNCTION_HINTS = {
    "filter": "write a comprehension with an `if`",
    "map": "write a comprehension",
    "iter": "use iter(...) only as the first argument of next",
    "str": "use an Enum member",
    "repr": "use an Enum member",
    "format": "use an Enum member",
    "dict": f"for a Map, write {{k: ... for k in self.Worker}}; for named fields, {RECORD_HINT}",
    "range": "wrap it in list(...); to test a value, write lo <= x < hi",
    "print": OUTPUT_HINT,
    "input": IO_HINT,
    "open": IO_HINT,
    "float": MATH_HINT,
    "round": MATH_HINT,
    "pow": MATH_HINT,
    "isinstance": "use it only on records; compare other values with None or an Enum member",
    "type": "test a record with isinstance, and compare any other value with None or an Enum member",
    "getattr": REFLECTION_HINT,
    "setattr": REFLECTION_HINT,
    "hasattr": REFLECTION_HINT,
    "id": "compare with ==",
    "hash": "compare with ==",
    "exit": "end the step with `return`",
    "quit": "end the step with `return`",
    "breakpoint": "remove it to check the model; `pdb` works only when Python runs the model",
}
"""Hints for unsupported built-in functions, by name."""

METHOD_HINTS: dict[type[Type], dict[str, str]] = {
    SetType: {
        "append": "write {s}.add({x})",
        "pop": "take the element as an action argument x: write require(x in {s}) and {s}.discard(x)",
        "copy": "write set({s})",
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
        "copy": "write list({s})",
    },
    MapType: {
        "get": "a Map contains every key, so a default never applies: write {s}[{x}], and test it if it can be None",
        "setdefault": "a Map contains every key: write {s}[{x}], after assigning the default if that entry is None",
        "pop": "a Map contains every key: write {s}[{x}] = None, with the value type T | None",
        "clear": "write {s} = dict.fromkeys({s}, ...)",
        "update": "write {s}[key] = value for each key",
        "append": "write {s}[key] = value",
        "add": "write {s}[key] = value",
        "copy": "write dict({s})",
    },
    BagType: {
        "append": "write {s}.add({x})",
        "pop": "take the element as an action argument x: write require(x in {s}) and {s}.discard(x)",
    },
}
"""Hint templates for unsupported collection methods. `{s}` is the collection and `{x}` the first argument."""

MUTATION_RESULTS: dict[type[Type], dict[str, str]] = {
    SetType: {"add": "{s} | {{{x}}}", "discard": "{s} - {{{x}}}", "remove": "{s} - {{{x}}}", "clear": "set()"},
    SeqType: {
        "append": "{s} + [{x}]",
        "extend": "[*{s}, *{x}]",
        "sort": "sorted({s}, {x})",
        "reverse": "{s}[::-1]",
        "clear": "[]",
    },
}
"""Templates for the value of a local collection `{s}` after a mutating method with the arguments `{x}`."""


def hint_for_function(function: Any) -> str | None:
    """Return the hint for a built-in or standard library function, or None if there is none."""
    name = str(getattr(function, "__name__", None) or getattr(function, "name", ""))
    if getattr(builtins, name, None) is function:
        return FUNCTION_HINTS.get(name)
    module = _top_level_module(function).lstrip("_")
    if module in ("collections", "itertools") and name in LIBRARY_HINTS:
        return LIBRARY_HINTS[name]
    return MODULE_HINTS.get(module)


def hint_for_method(kind: Type, name: str, receiver: str, argument: str) -> str | None:
    """Return the hint for a method that state collections do not support, or None if there is none."""
    kind = kind.of if isinstance(kind, OptionType) else kind
    template = METHOD_HINTS.get(type(kind), {}).get(name)
    return None if template is None else template.format(s=receiver, x=argument)


def hint_for_string(text: str, kind: Type | None) -> str:
    """Return the hint for a string that is used where a value of type `kind` (None if unknown) is expected."""
    kind = kind.of if isinstance(kind, OptionType) else kind
    if isinstance(kind, NodeType):
        return f"{text!r} is only a display name: take the node as an action argument"
    if isinstance(kind, EnumType):
        enum_name = kind.enum.__name__
        matches = [m.name for m in kind.members if text.lower() in (m.name.lower(), str(m.value).lower())]
        return f"write {enum_name}.{matches[0] if matches else kind.members[0].name}"
    return "use an Enum member"


def is_stdlib_function(function: Any) -> bool:
    """Return True if `function` belongs to the standard library, whose source is never compiled into a model."""
    return _top_level_module(function) in sys.stdlib_module_names


def _top_level_module(function: Any) -> str:
    """Return the top-level module of a function, falling back to the receiver's class for a built-in method."""
    owner, module = getattr(function, "__self__", None), getattr(function, "__module__", None)
    if module is None:
        module = getattr(owner if isinstance(owner, type) else type(owner), "__module__", None)
    return str(module).partition(".")[0]


def missing_init_hint(kind: object, name: str) -> str | None:
    """Return the hint for a collection type that is used like a collection, or None for anything else."""
    is_collection = isinstance(kind, MapType | SeqType | SetType | BagType)
    return f"give it init=... to make {name} a state variable" if is_collection else None
