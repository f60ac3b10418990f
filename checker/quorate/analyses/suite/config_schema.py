"""The schema of a `[[check]]` table: the allowed keys and a parser for the value of each."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from quorate.data.errors import UsageError, did_you_mean
from quorate.data.lenient_parsing import normalize_name
from quorate.data.quantities import parse_bytes, parse_count, parse_seconds
from quorate.language.loading.fault_budgets import FaultBudgets, parse_faults
from quorate.language.network_options import KEYWORDS

SAMPLED = "sampled"
"""The verdict of a simulation that took all its walks without a violation."""
VERDICTS = ("holds", "holds within bounds", "proved", SAMPLED, "violated", "vacuous", "inconclusive")
PASSING_VERDICTS = (None, "holds", "holds within bounds", "proved", SAMPLED)
"""The expectations of a check that must pass. None accepts any of the others."""
SIMULATION_VERDICTS = (SAMPLED, "violated", "vacuous")
ENGINE_OF_KEY = {"walks": "simulate", "seed": "simulate", "query_time": "prove"}
"""The keys that only one engine accepts."""
MAX_SEED, MAX_WALK_STEPS = 999_999_999, 1_000_000
"""The limits of `quorate simulate`, which must be able to reproduce a check."""
SIZES = ("tiny", "small", "medium", "big")
PIN_KEYS = ("distinct", "generated", "depth", "terminal", "cut", "steps")
"""The counts for which a check can require an exact value. `steps` is the length of the counterexample."""
LIMITS = {
    "max_states": parse_count,
    "max_depth": parse_count,
    "max_time": parse_seconds,
    "max_memory": parse_bytes,
    "query_time": parse_seconds,
}
ValueParser = Callable[[Any, str], Any]
"""A function of a TOML value and its location that returns the parsed value, or None if its type is wrong."""


def parse_value(key: str, value: Any, location: str) -> Any:
    """Parse the value of one key of a check. Raises UsageError for an unknown key or an invalid value."""
    if key not in PARSERS:
        hint = did_you_mean(key, PARSERS) or f"use one of {', '.join(PARSERS)}"
        raise UsageError(f"{location}: unknown key {key}", hint=hint)
    parsed = PARSERS[key](value, f"{location}: {key}")
    if parsed is None:
        raise UsageError(f"{location}: {key} = {value!r} has the wrong type", hint=HINTS.get(key, "write a string"))
    return parsed


def reject_ignored_keys(settings: Mapping[str, Any], mode: str, location: str) -> None:
    """Raise UsageError for a key that has no effect in `mode` (an engine, "allow" or "forbid").

    Ignoring the key silently would let the user believe that it is checked.
    """
    for key in settings:
        if key in IGNORED_KEYS.get(mode, ()) or ENGINE_OF_KEY.get(key, mode) != mode:
            raise UsageError(f"{location}: {key} has no effect with {mode}", hint=f"remove {key}")
        if key in VIOLATION_KEYS and settings.get("verdict") != "violated":
            raise UsageError(
                f"{location}: {key} applies only to an expected violation", hint='add verdict = "violated"'
            )


def reject_conflicts_with_reduce(settings: Mapping[str, Any], location: str) -> None:
    """Raise UsageError if a check with `reduce` or covering asks for deadlocks or counts, which are not preserved."""
    for key in ("deadlock", "reduce", "max_depth", *PIN_KEYS) if settings.get("strategy") == "cover" else ():
        if settings.get(key, False) is not False:
            raise UsageError(
                f'{location}: {key} cannot be combined with strategy = "cover"', hint=f"remove {key} or strategy"
            )
    for key in ("deadlock", *PIN_KEYS) if settings.get("reduce") else ():
        if key != "steps" and settings.get(key, False) is not False:
            message = f"{location}: {key} cannot be combined with reduce, which does not preserve it"
            raise UsageError(message, hint=f"remove {key} or reduce")


def validate_simulation(settings: Mapping[str, Any], location: str) -> None:
    """Raise UsageError for a simulation that is not repeatable, or a verdict that the check's engine cannot give."""
    verdict = settings.get("verdict")
    if settings.get("engine") != "simulate":
        if verdict == SAMPLED:
            raise UsageError(f"{location}: only a simulation can be {SAMPLED}", hint='add engine = "simulate"')
        return
    if verdict not in (None, *SIMULATION_VERDICTS):
        hint = f"use one of {', '.join(SIMULATION_VERDICTS)}"
        raise UsageError(f"{location}: a simulation cannot have the verdict {verdict!r}", hint=hint)
    if "walks" not in settings:
        raise UsageError(f"{location}: a simulation needs a number of walks", hint="add walks = 10_000")
    for key, maximum in (("seed", MAX_SEED), ("max_depth", MAX_WALK_STEPS)):
        if settings.get(key, 0) > maximum:
            raise UsageError(f"{location}: {key} is too large", hint=f"use at most {maximum:_}")


def format_parameter(value: Any) -> str:
    """Format a parameter value in command-line syntax. A list becomes a comma-separated sweep."""
    if isinstance(value, list):
        return ",".join(map(format_parameter, value))
    return str(value).lower() if isinstance(value, bool) else str(value)


def as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [value]


def _parse_string(value: Any, _: str) -> str | None:
    return value if isinstance(value, str) else None


def _parse_title(value: Any, _: str) -> str | None:
    return (" ".join(value.split()) or None) if isinstance(value, str) else None


def _choice_parser(choices: Sequence[str]) -> ValueParser:
    def parse_choice(value: Any, location: str) -> str:
        if value not in choices:
            hint = did_you_mean(str(value), choices) or f"use one of {', '.join(choices)}"
            raise UsageError(f"{location} cannot be {value!r}", hint=hint)
        return str(value)

    return parse_choice


def _parse_parameters(value: Any, _: str) -> Mapping[str, str] | None:
    if not isinstance(value, dict):
        return None
    settings: dict[str, Any] = {}
    for name, setting in value.items():
        if isinstance(setting, dict) and setting and setting.keys() <= set(KEYWORDS):
            # TOML reads `net.late = 1` as a nested table.
            settings |= {f"{normalize_name(name)}.{keyword}": option for keyword, option in setting.items()}
        else:
            settings[normalize_name(name)] = setting
    is_valid = all(isinstance(item, str | int | float) for setting in settings.values() for item in as_list(setting))
    return {name: format_parameter(setting) for name, setting in settings.items()} if is_valid else None


def _parse_names(value: Any, _: str) -> tuple[str, ...] | None:
    return tuple(map(normalize_name, as_list(value))) if all(isinstance(name, str) for name in as_list(value)) else None


def _parse_steps(value: Any, location: str) -> str | None:
    names = _parse_names(value, location)
    return None if names is None else ", ".join(names)


def _parse_fault_budgets(value: Any, _: str) -> FaultBudgets | None:
    if isinstance(value, dict) and all(isinstance(item, int) for item in value.values()):
        value = [f"{name}={budget}" for name, budget in value.items()]
    return parse_faults(",".join(as_list(value))) if all(isinstance(item, str) for item in as_list(value)) else None


def _parse_bool(value: Any, _: str) -> bool | None:
    return value if isinstance(value, bool) else None


def _parse_nonnegative_int(value: Any, _: str) -> int | None:
    return value if isinstance(value, int) and not isinstance(value, bool) and value >= 0 else None


def _limit_parser(parse: Callable[[str, str], float]) -> ValueParser:
    def parse_limit(value: Any, location: str) -> float | None:
        is_scalar = isinstance(value, str | int | float) and not isinstance(value, bool)
        return parse(str(value), location) if is_scalar else None

    return parse_limit


PARSERS: Mapping[str, ValueParser] = {
    "name": _parse_title,
    "model": _parse_string,
    "parameters": _parse_parameters,
    "properties": _parse_names,
    "engine": _choice_parser(("check", "prove", "simulate")),
    "faults": _parse_fault_budgets,
    "deadlock": _parse_bool,
    "reduce": _parse_bool,
    "strategy": _choice_parser(("exact", "cover")),
    "verdict": _choice_parser(VERDICTS),
    "property": lambda value, _: normalize_name(value) if isinstance(value, str) else None,
    "size": _choice_parser(SIZES),
    "source": _parse_string,
    "allow": _parse_steps,
    "forbid": _parse_steps,
    "walks": _limit_parser(parse_count),
    "seed": _parse_nonnegative_int,
    **dict.fromkeys(PIN_KEYS, _parse_nonnegative_int),
    **{name: _limit_parser(parse) for name, parse in LIMITS.items()},
}
IGNORED_KEYS = {
    "prove": ("deadlock", "reduce", "strategy", "max_states", "max_depth", "max_memory", *PIN_KEYS),
    "simulate": ("reduce", "strategy", "max_states", "max_memory", *PIN_KEYS),
    "allow": ("deadlock", "reduce", "strategy", "properties", "property", *PIN_KEYS),
    "forbid": ("deadlock", "reduce", "strategy", "properties", "property", *PIN_KEYS),
}
"""The keys that have no effect in each mode other than "check"."""
VIOLATION_KEYS = ("property", "steps")
HINTS = {
    "name": 'write a short phrase, such as "late replies"',
    "parameters": 'write { servers = 3 }, { servers = [3, 5] } or { servers = "3..5" }',
    "faults": "write { crash = 1 }",
    "deadlock": "write true or false",
    "reduce": "write true or false",
    "properties": 'write ["agreement"]',
    **dict.fromkeys((*LIMITS, "walks"), "write a number, or a string as on the command line"),
    **dict.fromkeys((*PIN_KEYS, "seed"), "write a non-negative integer"),
}
