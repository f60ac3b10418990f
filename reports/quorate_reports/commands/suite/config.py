"""The text of a suite: which checks it has, and what each must find."""

from __future__ import annotations

import os
import re
import tomllib
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Literal

from quorate.data.errors import UsageError, nearest
from quorate.data.lenient_parsing import plain_letter
from quorate.host import shell
from quorate.host.files import portable
from quorate.host.input import is_piped, text_of
from quorate.language.loading.finder import split_spec
from quorate_reports.cli.faults import Faults
from quorate_reports.commands.suite import legacy_config
from quorate_reports.commands.suite.config_schema import LIMITS, PINS, listed, refuse_unused, value_of

SUITE = "quorate.toml"
"""The name of a suite that is not named."""
SUITES = ("check", "include", "highlight")
"""What a suite may say."""
TRACES = "traces"
"""The folder beside a suite whose traces must not happen any more."""


@dataclass(frozen=True)
class SuiteEntry:
    """One check of a suite: what is asked, as on the command line, and what is expected (None: anything good).

    With the engine "sequence" nothing is explored: the verdict on the `sequence` of steps is "allowed" or "forbidden".
    With "replay" the `model` is the file of a trace, which must not happen any more.
    `violates` is the property that is to be violated, `pins` are the counts. An entry whose `size` is "big" runs on
    request only. `folder` is where the model's file is looked for. `known` are the files of models that the suite
    names: no other is run for a trace. `told_apart` is what its name has beside what is asked,
    where another check of the suite asks the same. `highlight` names the properties that get a row of their own in
    the report (all, if it is empty). `suite` is the file of the outermost suite, which owns the baseline.
    """

    model: str
    parameters: Mapping[str, str] = field(default_factory=dict)
    properties: tuple[str, ...] = ()
    engine: Literal["check", "prove", "sequence", "replay"] = "check"
    sequence: str = ""
    faults: Faults | None = None
    deadlock: bool = False
    limits: Mapping[str, float] = field(default_factory=dict)
    verdict: str | None = None
    violates: str | None = None
    pins: Mapping[str, int] = field(default_factory=dict)
    size: str = ""
    folder: Path = Path()
    known: frozenset[Path] = frozenset()
    told_apart: str = ""
    highlight: tuple[str, ...] = ()
    suite: Path = Path()
    with_digest: bool = True
    """Whether to compute the digest of the set of states, which only a baseline needs."""

    @property
    def name(self) -> str:
        """What is checked, as it would stand on the command line after `quorate check`. No two checks of a suite have
        the same, once `tell_apart` has seen them. Baselines store it, so it is the same on every system."""
        if self.engine == "sequence":
            return f"{self.verdict} in {self._words([], self.model, 'posix')}: {self.sequence}{self.told_apart}"
        return self._words(["prove"] if self.engine == "prove" else [], self.model, "posix") + self.told_apart

    @property
    def command(self) -> str:
        """The command that does it again."""
        words = self._words(
            ["quorate", {"prove": "prove", "replay": "show"}.get(self.engine, "check")], self._from_here
        )
        words += self.limit_options
        return f"{words} --along {shell.quote(self.sequence)}" if self.engine == "sequence" else words

    def compared_with(self, revision: str) -> str | None:
        """The command that says what has changed in the model since a revision; None for one that no file holds."""
        if self.engine != "check" or not split_spec(self.spec)[0].endswith(".py"):
            return None
        plain = replace(self, properties=(), deadlock=False)
        return plain._words(["quorate", "diff", f"{revision}:{self.spec}"], self.spec)

    @property
    def limit_options(self) -> str:
        """Its limits, as options of the command line."""
        return "".join(f" --{name.replace('_', '-')} {value:.15g}" for name, value in sorted(self.limits.items()))

    def _words(self, words: list[str], model: str, syntax: shell.Shell | None = None) -> str:
        words = [*words, portable(model), *(["--faults", str(self.faults)] if self.faults else [])]
        words += [part for name, value in self.parameters.items() for part in ("-p", f"{name}={value}")]
        words += [part for name in self.properties for part in ("--only", name)]
        return shell.join([*words, *(["--deadlock"] if self.deadlock else [])], syntax)

    @property
    def _from_here(self) -> str:
        """The model as one names it in the current folder."""
        place, name = split_spec(self.spec)
        path, here = Path(place), Path.cwd()
        near = str(path.relative_to(here)) if path.is_absolute() and path.is_relative_to(here) else place
        return f"{near}:{name}" if name else near

    @property
    def spec(self) -> str:
        """The model, its file found from anywhere."""
        return spec_from(self.folder, self.model)


def spec_from(folder: Path, model: str) -> str:
    """A model named as on the command line, a file as seen from a folder."""
    place, name = split_spec(model)
    path = folder / place
    if "/" in portable(place) and (path / "__init__.py").is_file():
        path /= "__init__.py"
    elif not place.endswith(".py"):
        return model
    return f"{path}:{name}" if name else str(path)


def tell_apart(entries: Sequence[SuiteEntry]) -> list[SuiteEntry]:
    """The same entries, each with a name of its own.

    Where several ask the same, their names also have their limits; then the folder, as seen from the one that all are
    below; and at last a number. All others keep their names, by which a baseline knows them.
    """
    folders = {str(entry.folder.resolve()) for entry in entries}
    top = Path(os.path.commonpath(folders)) if folders else Path()
    ways: tuple[Callable[[SuiteEntry, int], str], ...] = (
        lambda entry, number: entry.limit_options,
        lambda entry, number: f" in {portable(entry.folder.resolve().relative_to(top))}",
        lambda entry, number: f" ({number})" if number > 1 else "",
    )
    found = list(entries)
    for way in ways:
        alike: dict[str, list[int]] = {}
        for place, entry in enumerate(found):
            alike.setdefault(entry.name, []).append(place)
        for places in alike.values():
            for number, place in enumerate(places if len(places) > 1 else (), start=1):
                entry = found[place]
                found[place] = replace(entry, told_apart=entry.told_apart + way(entry, number))
    return found


@dataclass(frozen=True)
class Suite:
    """The checks of a suite, and its file. `protocol` names a shipped suite, which has no baseline."""

    path: Path
    entries: tuple[SuiteEntry, ...]
    protocol: str | None = None

    @property
    def name(self) -> str:
        """The suite as the command line names it."""
        return self.protocol or str(self.path)

    @property
    def lock(self) -> Path:
        """Where its baseline is kept: `quorate.lock` beside it, or, for a suite of another name, that name's."""
        if is_piped(self.path):
            return Path("stdin.lock")
        stem = "quorate" if self.path.name in (SUITE, "pyproject.toml") else self.path.stem
        return self.path.with_name(f"{stem}.lock")


def find_suite(path: Path | None) -> Path:
    """The file of the suite: the one named, or `quorate.toml` here, or `pyproject.toml` if that has a suite.

    Raises UsageError if there is none.
    """
    if path is not None:
        return path / SUITE if path.is_dir() else path
    here = Path(SUITE)
    if here.is_file():
        return here
    project = Path("pyproject.toml")
    if project.is_file() and "quorate" in read_toml(project).get("tool", {}):
        return project
    hint = "name a shipped protocol (quorate test raft), or write quorate.toml with a [[check]] for each model"
    raise UsageError("there is no suite here: no quorate.toml, and no [tool.quorate] in pyproject.toml", hint=hint)


def read_suite(path: Path) -> Suite:
    """The suite in a file, with those that it includes, and the traces in the folder `traces` beside it.

    Raises UsageError, naming what is wrong and where.
    """
    entries = tuple(_entries(path, ()))
    known = frozenset(file_of(entry.spec) for entry in entries)
    kept = sorted((_folder(path) / TRACES).glob("*.json"))
    traces = [
        SuiteEntry(str(Path(TRACES) / one.name), engine="replay", folder=_folder(path), known=known) for one in kept
    ]
    return Suite(path, tuple(replace(entry, suite=path) for entry in (*entries, *traces)))


def _folder(path: Path) -> Path:
    """The folder that the files of a suite are looked for in; one through a pipe names them from here."""
    return Path() if is_piped(path) else path.parent


def file_of(spec: str) -> Path:
    """The file that a model named by one stands in."""
    return Path(split_spec(spec)[0]).resolve()


def read_toml(path: Path) -> dict[str, Any]:
    """What a TOML file holds. Raises UsageError if it cannot be read, or is none."""
    text = text_of(path)
    try:
        return tomllib.loads(text)
    except tomllib.TOMLDecodeError as error:
        raise UsageError(f"{path} is no TOML: {error}", hint=_cure(error, text)) from None
    except RecursionError:
        raise UsageError(f"{path} is nested too deeply") from None


def _cure(error: tomllib.TOMLDecodeError, text: str) -> str | None:
    """What to do about letters in the wrong line that look right to a reader."""
    place = re.search(r"at line ([0-9]+)", str(error))
    line = "" if place is None else text.splitlines()[int(place[1]) - 1].strip()
    pasted = next(filter(None, map(plain_letter, line)), None)
    if pasted is not None:
        return f"{pasted}: {line}"
    return None if line.isascii() else f'names with other letters than a to z need quotes, as in "höhe" = 3: {line}'


def _entries(path: Path, including: tuple[Path, ...]) -> Iterator[SuiteEntry]:
    if path.resolve() in including:
        raise UsageError(f"{path} includes itself")
    data = read_toml(path)
    if path.name == "pyproject.toml":
        # a [[check]] copied from a suite stands beside [tool.quorate], not in it
        copied = {key: data[key] for key in ("check", "include") if key in data}
        data = copied | data.get("tool", {}).get("quorate", {})
    unknown = [key for key in data if key not in SUITES]
    if unknown:
        known = nearest(unknown[0], SUITES) or "a suite has `include`, `highlight` and [[check]]"
        raise UsageError(f"{path}: {unknown[0]} means nothing in a suite", hint=known)
    for name in read_list(path, listed(data.get("include", [])), str, "include is a list of file names"):
        yield from _entries(_folder(path) / name, (*including, path.resolve()))
    checks = read_list(path, listed(data.get("check", [])), dict, "check is written [[check]]")
    highlight = read_list(path, listed(data.get("highlight", [])), str, "highlight is a list of property names")
    for number, given in enumerate(checks, start=1):
        yield replace(_entry(given, f"{path}, check {number}", _folder(path)), highlight=tuple(highlight))


def read_list(path: Path, given: Any, kind: type, cure: str) -> list[Any]:
    """A value that must be a list of things of one kind. Raises UsageError with the cure if it is not."""
    if not isinstance(given, list) or not all(isinstance(item, kind) for item in given):
        raise UsageError(f"{path}: {cure}")
    return given


def _entry(given: Mapping[str, Any], where: str, folder: Path) -> SuiteEntry:
    said = {key: value_of(key, value, where) for key, value in legacy_config.with_steps(given).items()}
    if not said.get("model"):
        raise UsageError(f"{where}: it names no model", hint='write model = "raft", or model = "my_raft.py:Raft"')
    asked = [key for key in ("allow", "forbid", "verdict", "engine") if key in said]
    if asked[:1] in (["allow"], ["forbid"]) and len(asked) > 1:
        raise UsageError(f"{where}: {asked[0]} and {asked[1]} do not go together", hint="make two checks of it")
    refuse_unused(said, asked[0] if asked[:1] in (["allow"], ["forbid"]) else said.get("engine", "check"), where)
    sequence = said.get(asked[0], "") if asked[:1] in (["allow"], ["forbid"]) else None
    return SuiteEntry(
        model=said["model"],
        parameters=said.get("parameters", {}),
        properties=said.get("properties", ()),
        engine=said.get("engine", "check") if sequence is None else "sequence",
        sequence=sequence or "",
        faults=said.get("faults"),
        deadlock=said.get("deadlock", False),
        limits={name: said[name] for name in LIMITS if name in said},
        verdict=said.get("verdict") if sequence is None else {"allow": "allowed", "forbid": "forbidden"}[asked[0]],
        violates=said.get("property"),
        pins={name: said[name] for name in PINS if name in said},
        size=said.get("size", ""),
        folder=folder,
    )
