"""What a check of a suite may say: its keys, and how the value of each is read."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from quorate.data.errors import UsageError, nearest
from quorate.data.lenient_parsing import composed
from quorate_reports.cli.faults import Faults, parse_faults
from quorate_reports.cli.quantities import parse_bytes, parse_count, parse_seconds

VERDICTS = ("holds", "holds within bounds", "proved", "violated", "vacuous", "inconclusive")
SIZES = ("tiny", "small", "medium", "big")
PINS = ("distinct", "generated", "depth", "terminal", "cut", "steps")
"""The numbers that an entry may ask for; `steps` are those of the counterexample."""
LIMITS = {"max_states": parse_count, "max_depth": parse_count, "max_time": parse_seconds, "max_memory": parse_bytes}
Reader = Callable[[Any, str], Any]
"""Gives what a value means, or None if it is of the wrong kind. It is told where the value stands."""


def value_of(key: str, value: Any, where: str) -> Any:
    """What the value of a key means. Raises UsageError for an unknown key, or a value that it cannot have."""
    if key not in READERS:
        raise UsageError(f"{where}: there is no {key}", hint=nearest(key, READERS) or f"it has {', '.join(READERS)}")
    found = READERS[key](value, f"{where}: {key}")
    if found is None:
        raise UsageError(f"{where}: {key} = {value!r} is of the wrong kind", hint=HINTS.get(key, "write a text"))
    return found


def refuse_unused(said: Mapping[str, Any], asked: str, where: str) -> None:
    """Raise UsageError for a key that would be ignored: whoever wrote it believes that it is checked. `asked` is the
    engine, or the key of a sequence."""
    for key in said:
        if key in UNUSED.get(asked, ()):
            raise UsageError(f"{where}: {key} means nothing with {asked}", hint=f"leave {key} out")
        if key in OF_VIOLATIONS and said.get("verdict") != "violated":
            raise UsageError(f"{where}: {key} is that of a violation", hint='add verdict = "violated"')


def word_of(value: Any) -> str:
    """A parameter as the command line has it; a list is a sweep."""
    if isinstance(value, list):
        return ",".join(map(word_of, value))
    return str(value).lower() if isinstance(value, bool) else str(value)


def listed(value: Any) -> list[Any]:
    """A list, or what stands alone as one."""
    return value if isinstance(value, list) else [value]


def _text(value: Any, _: str) -> str | None:
    return value if isinstance(value, str) else None


def _one_of(known: Sequence[str]) -> Reader:
    def read(value: Any, where: str) -> str:
        if value not in known:
            hint = nearest(str(value), known) or f"it is one of {', '.join(known)}"
            raise UsageError(f"{where} cannot be {value!r}", hint=hint)
        return str(value)

    return read


def _parameters(value: Any, _: str) -> Mapping[str, str] | None:
    simple = isinstance(value, dict) and all(
        isinstance(item, str | int | float) for part in value.values() for item in listed(part)
    )
    return {composed(name): word_of(part) for name, part in value.items()} if simple else None


def _names(value: Any, _: str) -> tuple[str, ...] | None:
    return tuple(map(composed, listed(value))) if all(isinstance(name, str) for name in listed(value)) else None


def _steps(value: Any, where: str) -> str | None:
    names = _names(value, where)
    return None if names is None else ", ".join(names)


def _faults(value: Any, _: str) -> Faults | None:
    if isinstance(value, dict) and all(isinstance(one, int) for one in value.values()):
        value = [f"{name}={budget}" for name, budget in value.items()]
    return parse_faults(",".join(listed(value))) if all(isinstance(one, str) for one in listed(value)) else None


def _truth(value: Any, _: str) -> bool | None:
    return value if isinstance(value, bool) else None


def _count(value: Any, _: str) -> int | None:
    return value if isinstance(value, int) and not isinstance(value, bool) and value >= 0 else None


def _limit(parse: Callable[[str, str], float]) -> Reader:
    def read(value: Any, where: str) -> float | None:
        is_one = isinstance(value, str | int | float) and not isinstance(value, bool)
        return parse(str(value), where) if is_one else None

    return read


READERS: Mapping[str, Reader] = {
    "model": _text,
    "parameters": _parameters,
    "properties": _names,
    "engine": _one_of(("check", "prove")),
    "faults": _faults,
    "deadlock": _truth,
    "verdict": _one_of(VERDICTS),
    "property": lambda value, _: composed(value) if isinstance(value, str) else None,
    "size": _one_of(SIZES),
    "source": _text,
    "allow": _steps,
    "forbid": _steps,
    **dict.fromkeys(PINS, _count),
    **{name: _limit(parse) for name, parse in LIMITS.items()},
}
UNUSED = {
    "prove": ("deadlock", "max_states", "max_depth", "max_memory", *PINS),
    "allow": ("deadlock", "properties", "property", *PINS),
    "forbid": ("deadlock", "properties", "property", *PINS),
}
"""The keys that mean nothing where something else than a check is asked for."""
OF_VIOLATIONS = ("property", "steps")
HINTS = {
    "parameters": 'write { servers = 3 }, { servers = [3, 5] } or { servers = "3..5" }',
    "faults": "write { crash = 1 }",
    "deadlock": "write true or false",
    "properties": 'write ["agreement"]',
    **dict.fromkeys(LIMITS, "write a number, or a text such as the command line takes"),
    **dict.fromkeys(PINS, "write a whole number"),
}
