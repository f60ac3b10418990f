"""What to write in a model in place of Python's own functions and methods."""

from __future__ import annotations

import builtins
import sys
from typing import Any

from quorate.language.types import BagType, EnumType, MapType, NodeType, OptionType, SeqType, SetType, Type

CHOICE = "a choice is an argument of the action: write @action(x=Int(0, 5)), and use x"
TIME = "time passing is an action: one without a `require` may happen at any moment"
EACH_STEP = "write an action for each step: Quorate tries them in every order"
SHOWN = "take it out: a trace shows what each step changes"
OUTSIDE = "what comes from outside is an argument of the action, with all the values that it may have"
LOOPS = "write a comprehension, or a loop inside a loop"
WHOLE = "numbers are integers: write +, -, *, // and %, min, max or abs"
DECLARED = "collections are declared in the class body, as Map, Set, Seq or Bag"
BY_NAME = "write the name out, as in self.job"

MODULES = {
    "random": CHOICE, "secrets": CHOICE,
    "time": TIME, "datetime": TIME, "sched": TIME, "calendar": TIME, "zoneinfo": TIME,
    "uuid": "what only has to differ is a node: declare Job = Node(3), and take one as an argument of the action",
    "logging": SHOWN, "pprint": SHOWN, "warnings": SHOWN, "traceback": SHOWN,
    "asyncio": EACH_STEP, "threading": EACH_STEP, "concurrent": EACH_STEP, "multiprocessing": EACH_STEP,
    "queue": "a queue is a variable: write Seq(T, max_len, init=()) in the class body",
    "dataclasses": "write the whole value: self.E(...), with all its fields",
    "copy": "values are snapshots already: assign them",
    "os": OUTSIDE, "io": OUTSIDE, "pathlib": OUTSIDE, "socket": OUTSIDE, "urllib": OUTSIDE, "http": OUTSIDE,
    "json": OUTSIDE, "sqlite3": OUTSIDE, "subprocess": OUTSIDE,
    "itertools": LOOPS, "functools": LOOPS, "operator": LOOPS,
    "math": WHOLE, "statistics": WHOLE, "decimal": WHOLE, "fractions": WHOLE,
    "collections": DECLARED, "heapq": "write min(...), and take the element out of a Set or Bag",
}  # fmt: skip
"""The cure for every function of a module of Python's own."""

FUNCTIONS = {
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
    "print": SHOWN,
    "input": OUTSIDE,
    "open": OUTSIDE,
    "float": WHOLE,
    "round": WHOLE,
    "pow": WHOLE,
    "divmod": WHOLE,
    "isinstance": "it only tells records apart, such as Ask from Vote; compare others with None, or with a member",
    "type": "a value has the type that it was declared with: compare it with None, or with a member",
    "getattr": BY_NAME,
    "setattr": BY_NAME,
    "hasattr": BY_NAME,
    "id": "compare with ==",
    "hash": "compare with ==",
    "exit": "a step ends with `return`",
    "quit": "a step ends with `return`",
    "breakpoint": "take it out to check the model; `pdb` stops in one that Python runs",
}
"""The cures for built-in functions."""

METHODS: dict[type[Type], dict[str, str]] = {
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
"""The cures for methods that Python's collections have: `{s}` is the collection, `{x}` the first argument."""


def of_function(function: Any) -> str | None:
    """The cure for a function of Python's own; None for one that is somebody's, or that has none."""
    name = str(getattr(function, "__name__", None) or getattr(function, "name", ""))
    if getattr(builtins, name, None) is function:
        return FUNCTIONS.get(name)
    return MODULES.get(_home(function).lstrip("_"))


def of_method(kind: Type, name: str, place: str, argument: str) -> str | None:
    """The cure for a method that a collection of the state does not have."""
    kind = kind.of if isinstance(kind, OptionType) else kind
    cure = METHODS.get(type(kind), {}).get(name)
    return None if cure is None else cure.format(s=place, x=argument)


def of_text(text: str, kind: Type | None) -> str:
    """The cure for a string where a value of some type is wanted, as far as that is known."""
    kind = kind.of if isinstance(kind, OptionType) else kind
    if isinstance(kind, NodeType):
        return f"{text!r} is only how a node is printed: take the node as an argument of the action"
    if isinstance(kind, EnumType):
        own = kind.enum.__name__
        near = [one.name for one in kind.members if text.lower() in (one.name.lower(), str(one.value).lower())]
        return f"write {own}.{near[0] if near else kind.members[0].name}"
    return "make it a member of an Enum"


def is_pythons(function: Any) -> bool:
    """True if a function comes with Python: its text is no part of a model."""
    return _home(function) in sys.stdlib_module_names


def _home(function: Any) -> str:
    """The top-level module that a function is from: of a method without one, the module of what it belongs to."""
    owner, module = getattr(function, "__self__", None), getattr(function, "__module__", None)
    if module is None:
        module = getattr(owner if isinstance(owner, type) else type(owner), "__module__", None)
    return str(module).partition(".")[0]
