"""The suites of the shipped protocols, found by protocol name."""

from __future__ import annotations

import re
from dataclasses import replace
from importlib.util import find_spec
from pathlib import Path

from quorate.data.errors import UsageError, nearest
from quorate.language.loading.finder import shipped_names, shipped_place, split_spec
from quorate_reports.commands.suite.config import SUITE, Suite, find_suite, read_suite

CATALOGUE = "expected.toml"
"""The suite that covers all protocols of a package. It serves those without a `suites/NAME.toml` of their own."""


def resolve_suite(argument: str) -> Suite:
    """Read the suite that a command-line argument names: a file, a folder with a suite, or a shipped protocol.

    Raises UsageError if it names none of these.
    """
    path = Path(argument)
    if argument in shipped_names() and not path.is_file() and not (path / SUITE).is_file():
        return shipped_suite(argument)
    place, variant = split_spec(argument)
    if place.endswith(".py"):
        raise UsageError(f"{argument} is a model, not a suite", hint=f"quorate check {argument}")
    if not path.exists() and place in shipped_names() and variant:
        raise UsageError(
            f"{argument} is a model, not a suite", hint=f"quorate test {place}, or quorate check {argument}"
        )
    if not path.exists() and re.fullmatch(r"\w[\w-]*", argument):
        hint = nearest(argument, shipped_names()) or "`quorate examples` lists the shipped protocols"
        raise UsageError(f"there is no suite or shipped protocol named {argument}", hint=hint)
    return read_suite(find_suite(path))


def shipped_suite(name: str) -> Suite:
    """Read the suite of a shipped protocol. Raises UsageError if its package has none."""
    path = shipped_suite_file(name)
    entries = read_suite(path).entries
    if path.name == CATALOGUE:
        entries = tuple(entry for entry in entries if split_spec(entry.model)[0] == name)
    if not entries:
        raise _no_suite(name)
    return Suite(path, tuple(replace(entry, with_digest=False) for entry in entries), protocol=name)


def shipped_suite_file(name: str) -> Path:
    """Return the file with the checks of a shipped protocol. Raises UsageError if its package has none."""
    place = shipped_place(name)
    spec = None if place is None else find_spec(place[0].partition(".")[0])
    for folder in (spec and spec.submodule_search_locations) or ():
        for path in (Path(folder, "suites", f"{name}.toml"), Path(folder, CATALOGUE)):
            if path.is_file():
                return path
    raise _no_suite(name)


def _no_suite(name: str) -> UsageError:
    return UsageError(f"the protocol {name} was installed without a suite", hint=f"quorate check {name}")
