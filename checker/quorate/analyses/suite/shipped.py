"""Lookup of the suites that ship with the bundled protocols."""

import re
from dataclasses import replace
from importlib.util import find_spec
from pathlib import Path

from quorate.analyses.suite.config import SUITE_FILENAME, Suite, find_suite, read_suite
from quorate.data.errors import UsageError, did_you_mean
from quorate.language.loading.finder import installed_model_location, installed_model_names, split_spec

CATALOG_FILENAME = "expected.toml"
"""The suite that covers all protocols of a package, used for those without their own `suites/NAME.toml`."""


def resolve_suite(argument: str) -> Suite:
    """Read the suite that a command-line argument names: a file, a folder with a suite, or a shipped protocol.

    Raises UsageError if it names none of these.
    """
    path = Path(argument)
    if argument in installed_model_names() and not path.is_file() and not (path / SUITE_FILENAME).is_file():
        return read_shipped_suite(argument)
    target, variant = split_spec(argument)
    if target.endswith(".py"):
        raise UsageError(f"{argument} is a model, not a suite", hint=f"quorate check {argument}")
    if not path.exists() and target in installed_model_names() and variant:
        hint = f"quorate test {target}, or quorate check {argument}"
        raise UsageError(f"{argument} is a model, not a suite", hint=hint)
    if not path.exists() and re.fullmatch(r"\w[\w-]*", argument):
        hint = did_you_mean(argument, installed_model_names()) or "`quorate examples` lists the shipped protocols"
        raise UsageError(f"there is no suite or shipped protocol named {argument}", hint=hint)
    return read_suite(find_suite(path))


def read_shipped_suite(name: str) -> Suite:
    """Read the suite of a shipped protocol. Raises UsageError if its package has none."""
    path = shipped_suite_file(name)
    checks = read_suite(path).checks
    if path.name == CATALOG_FILENAME:
        checks = tuple(check for check in checks if split_spec(check.model)[0] == name)
    if not checks:
        raise _missing_suite_error(name)
    checks = tuple(replace(check, origin=replace(check.origin, has_baseline=False)) for check in checks)
    return Suite(path, checks, protocol=name)


def shipped_suite_file(name: str) -> Path:
    """Return the file with the checks of a shipped protocol. Raises UsageError if its package has none."""
    location = installed_model_location(name)
    spec = None if location is None else find_spec(location[0].partition(".")[0])
    for folder in (spec and spec.submodule_search_locations) or ():
        for path in (Path(folder, "suites", f"{name}.toml"), Path(folder, CATALOG_FILENAME)):
            if path.is_file():
                return path
    raise _missing_suite_error(name)


def _missing_suite_error(name: str) -> UsageError:
    return UsageError(f"the protocol {name} was installed without a suite", hint=f"quorate check {name}")
