"""Parsing of suite files (`quorate.toml`), which list checks and their expected results."""

import re
import tomllib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.analyses.suite.checks import (
    CheckOrigin,
    ProofCheck,
    ReplayCheck,
    ScenarioCheck,
    SearchCheck,
    SimulationCheck,
    SuiteCheck,
    model_file,
)
from quorate.analyses.suite.config_schema import (
    LIMITS,
    PIN_KEYS,
    as_list,
    parse_value,
    reject_conflicts_with_reduce,
    reject_ignored_keys,
    validate_simulation,
)
from quorate.analyses.suite.notes import NOTE_KEYS, parse_notes
from quorate.data.errors import UsageError, did_you_mean
from quorate.data.lenient_parsing import ascii_hint, normalize_name
from quorate.host.input import is_piped, read_input_text

SUITE_FILENAME = "quorate.toml"
TOP_LEVEL_KEYS = ("check", "include", "highlight", *NOTE_KEYS)
TRACES_FOLDER = "traces"
"""The folder next to a suite file whose saved traces are replayed as regression tests."""
DEFAULT_WALK_STEPS = 100


@dataclass(frozen=True)
class Suite:
    """A suite file and its checks. A bundled protocol's suite has `protocol` set to its name, and no baseline."""

    path: Path
    checks: tuple[SuiteCheck, ...]
    protocol: str | None = None
    unloadable: tuple[SuiteCheck, ...] = ()
    """The checks whose sweeps are unknown, because their model or parameters are invalid."""

    @property
    def name(self) -> str:
        return self.protocol or str(self.path)

    @property
    def lock(self) -> Path:
        """The baseline file next to the suite: `quorate.lock`, or `NAME.lock` for a suite named `NAME.toml`."""
        if is_piped(self.path):
            return Path("stdin.lock")
        stem = "quorate" if self.path.name in (SUITE_FILENAME, "pyproject.toml") else self.path.stem
        return self.path.with_name(f"{stem}.lock")


def find_suite(path: Path | None) -> Path:
    """Return the suite file at `path`, or else `quorate.toml` or a `pyproject.toml` with a suite in this folder.

    Raises UsageError if there is none.
    """
    if path is not None:
        return path / SUITE_FILENAME if path.is_dir() else path
    default = Path(SUITE_FILENAME)
    if default.is_file():
        return default
    project = Path("pyproject.toml")
    if project.is_file() and "quorate" in read_toml(project).get("tool", {}):
        return project
    hint = "name a shipped protocol (quorate test raft-paper), or write quorate.toml with a [[check]] for each model"
    raise UsageError("no suite found: no quorate.toml, and no [tool.quorate] in pyproject.toml", hint=hint)


def read_suite(path: Path) -> Suite:
    """Read a suite with its includes, and add a replay check for each file in the adjacent `traces` folder.

    Raises UsageError with the location of any invalid check.
    """
    checks = tuple(_read_checks(path, (), suite=path))
    model_files = frozenset(model_file(check.spec) for check in checks)
    origin = CheckOrigin(path, _base_folder(path), has_baseline=True)
    traces = [
        ReplayCheck(str(Path(TRACES_FOLDER) / file.name), origin=origin, allowed_files=model_files)
        for file in sorted((origin.folder / TRACES_FOLDER).glob("*.json"))
    ]
    return Suite(path, (*checks, *traces))


def _base_folder(path: Path) -> Path:
    """Return the base for a suite's relative paths: the suite file's folder, or the working directory for a pipe."""
    return Path() if is_piped(path) else path.parent


def read_toml(path: Path) -> dict[str, Any]:
    """Parse a TOML file. Raises UsageError if it is unreadable or malformed."""
    return parse_toml(read_input_text(path), path)


def parse_toml(source: str, path: Path) -> dict[str, Any]:
    """Parse the text of the TOML file `path`. Raises UsageError if it is malformed."""
    try:
        return tomllib.loads(source)
    except tomllib.TOMLDecodeError as error:
        raise UsageError(f"{path} is not valid TOML: {error}", hint=_non_ascii_hint(error, source)) from None
    except RecursionError:
        raise UsageError(f"{path} is nested too deeply") from None


def _non_ascii_hint(error: tomllib.TOMLDecodeError, source: str) -> str | None:
    """Return a hint if the offending line contains lookalike characters or other non-ASCII text."""
    match = re.search(r"at line ([0-9]+)", str(error))
    line = "" if match is None else source.split("\n")[int(match[1]) - 1].strip()
    lookalike = next(filter(None, map(ascii_hint, line)), None)
    if lookalike is not None:
        return f"{lookalike}: {line}"
    return None if line.isascii() else f'quote names with non-ASCII letters, as in "höhe" = 3: {line}'


def _read_checks(path: Path, ancestors: tuple[Path, ...], *, suite: Path) -> Iterator[SuiteCheck]:
    if path.resolve() in ancestors:
        raise UsageError(f"{path} includes itself")
    data = read_toml(path)
    if path.name == "pyproject.toml":
        # A [[check]] pasted from a suite file ends up at the top level, outside [tool.quorate].
        copied = {key: data[key] for key in ("check", "include") if key in data}
        data = copied | data.get("tool", {}).get("quorate", {})
    unknown = [key for key in data if key not in TOP_LEVEL_KEYS]
    if unknown:
        hint = did_you_mean(unknown[0], TOP_LEVEL_KEYS) or f"use one of {', '.join(TOP_LEVEL_KEYS)}"
        raise UsageError(f"{path}: unknown key {unknown[0]}", hint=hint)
    for name in require_list(path, as_list(data.get("include", [])), str, "include must be a list of file names"):
        yield from _read_checks(_base_folder(path) / name, (*ancestors, path.resolve()), suite=suite)
    checks = require_list(path, as_list(data.get("check", [])), dict, "check must be written as [[check]]")
    highlight = require_list(
        path, as_list(data.get("highlight", [])), str, "highlight must be a list of property names"
    )
    highlight = list(map(normalize_name, highlight))
    notes = parse_notes(path, data, highlight)
    origin = CheckOrigin(suite, _base_folder(path), tuple(highlight), notes, has_baseline=True)
    titles = set()
    for number, table in enumerate(checks, start=1):
        check = _parse_check(table, f"{path}, check {number}", origin)
        if check.title and check.title in titles:
            raise UsageError(
                f"{path}, check {number}: an earlier check is named {check.title!r}", hint="choose another name"
            )
        titles.add(check.title)
        yield check


def require_list(path: Path, value: Any, item_type: type, message: str) -> list[Any]:
    """Return `value` if it is a list of `item_type`. Otherwise raise UsageError with `message`."""
    if not isinstance(value, list) or not all(isinstance(item, item_type) for item in value):
        raise UsageError(f"{path}: {message}")
    return value


def _parse_check(table: Mapping[str, Any], location: str, origin: CheckOrigin) -> SuiteCheck:
    # In the first release, this key was a number of states.
    if isinstance(table.get("trace"), int):
        from quorate.analyses.suite.legacy_config import upgrade_check

        table = upgrade_check(table)
    settings = {key: parse_value(key, value, location) for key, value in table.items()}
    if not settings.get("model"):
        raise UsageError(
            f"{location}: the model key is missing", hint='write model = "raft-paper", or model = "my_raft.py:Raft"'
        )
    modes = [key for key in ("allow", "forbid", "verdict", "engine") if key in settings]
    is_sequence = "allow" in settings or "forbid" in settings
    if is_sequence and len(modes) > 1:
        raise UsageError(f"{location}: {modes[0]} and {modes[1]} cannot be combined", hint="split it into two checks")
    mode = modes[0] if is_sequence else settings.get("engine", "check")
    reject_ignored_keys(settings, mode, location)
    reject_conflicts_with_reduce(settings, location)
    validate_simulation(settings, location)
    return _build_check(mode, settings, origin)


def _build_check(mode: str, settings: Mapping[str, Any], origin: CheckOrigin) -> SuiteCheck:
    """Create a check from valid settings. `mode` is an engine, "allow" or "forbid"."""
    limits = {name: settings[name] for name in LIMITS if name in settings}
    common: dict[str, Any] = {
        "model": settings["model"],
        "parameters": settings.get("parameters", {}),
        "title": settings.get("name", ""),
        "faults": settings.get("faults"),
        "is_big": settings.get("size") == "big",
        "origin": origin,
        # A check that expects the violation of a rule keeps it.
        "waived": tuple(rule for rule in origin.notes.waived if rule != settings.get("property")),
    }
    expectation: dict[str, Any] = {
        "properties": settings.get("properties", ()),
        "verdict": settings.get("verdict"),
        "violates": settings.get("property"),
    }
    deadlock = settings.get("deadlock", False)
    match mode:
        case "check":
            counts = {name: settings[name] for name in PIN_KEYS if name in settings}
            engine = {key: settings[key] for key in ("reduce", "strategy") if key in settings}
            return SearchCheck(
                **common, **expectation, **engine, limits=limits, deadlock=deadlock, expected_counts=counts
            )
        case "prove":
            return ProofCheck(**common, **expectation, limits=limits)
        case "simulate":
            # A walk is meant to end at this depth, so it is not one of the limits that make a check inconclusive.
            depth = limits.pop("max_depth", DEFAULT_WALK_STEPS)
            seed = settings.get("seed", 0)
            return SimulationCheck(
                **common,
                **expectation,
                limits=limits,
                deadlock=deadlock,
                walks=settings["walks"],
                depth=depth,
                seed=seed,
            )
        case "allow":
            return ScenarioCheck(**common, limits=limits, sequence=settings[mode], verdict="allowed")
        case "forbid":
            return ScenarioCheck(**common, limits=limits, sequence=settings[mode], verdict="forbidden")
    raise AssertionError(f"unknown kind of check: {mode}")
