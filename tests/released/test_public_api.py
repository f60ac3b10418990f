"""The public API only grows: every line of `public_api.txt` still describes the code.

`python tests/released/test_public_api.py > tests/released/public_api.txt` records the current API. Its diff must
contain additions only. `test_projects.py` covers exit codes, JSON and stored files.
"""

import dataclasses
import importlib
import inspect
import pkgutil
import typing
from pathlib import Path

import pytest

import quorate
import quorate_invariants
import quorate_models
from quorate.extensions.receipt import receipt_findings
from quorate_reports.cli.command_table import COMMANDS

# Callers receive instances of these modules' classes without importing them, so their paths are not public.
RESULT_MODULES = (
    "quorate.data.errors",
    "quorate.data.proof_results",
    "quorate.data.results",
    "quorate.data.trace",
    "quorate.data.verdict",
    "quorate.extensions.probabilistic.results",
    "quorate.analyses.diff.results",
    "quorate.analyses.mutation.file_change",
    "quorate.extensions.repair.results",
    "quorate.analyses.show.results",
    "quorate.execution.explanation.explain_step",
    "quorate.execution.rerun_outcome",
)


def parameters(name, function):
    """Yield a line for each parameter, with its position if callers may rely on that."""
    for position, parameter in enumerate(inspect.signature(function).parameters.values()):
        if parameter.kind is parameter.KEYWORD_ONLY:
            yield f"{name}({parameter.name}=)"
        elif parameter.kind is parameter.POSITIONAL_OR_KEYWORD and parameter.name not in ("self", "cls"):
            yield f"{name}({position}: {parameter.name})"


def members(cls):
    """List the public attributes that a class itself declares."""
    return sorted(name for name in {*vars(cls), *inspect.get_annotations(cls)} if not name.startswith("_"))


def describe(name, value, *, constructor=True):
    yield name
    if inspect.isfunction(value):
        yield from parameters(name, value)
    elif inspect.isclass(value):
        if constructor and inspect.isfunction(value.__init__):
            yield from parameters(name, value.__init__)
        for base in value.__mro__:
            if base.__module__.startswith("quorate."):
                for member in members(base):
                    yield from describe(f"{name}.{member}", inspect.getattr_static(value, member, None))


def library_api():
    for name in dir(quorate):
        if not name.startswith("_"):
            yield from describe(f"quorate.{name}", getattr(quorate, name))
    for module in map(importlib.import_module, RESULT_MODULES):
        for name, value in vars(module).items():
            if inspect.isclass(value) and value.__module__ == module.__name__ and not name.startswith("_"):
                yield from describe(f"result {name}", value, constructor=False)


def protocol_api():
    """Yield a line for each definition in the shipped protocols, with the members that subclasses can override."""
    for package in (quorate_invariants, quorate_models):
        submodules = [found.name for found in pkgutil.walk_packages(package.__path__, f"{package.__name__}.")]
        for module in map(importlib.import_module, [package.__name__, *submodules]):
            for name, value in vars(module).items():
                origin = getattr(value, "__module__", None)
                is_defined_here = origin == module.__name__ or not callable(value)
                is_import = inspect.ismodule(value) or origin in ("__future__", "typing")
                if (
                    name.startswith("_")
                    or is_import
                    or not (is_defined_here or name in vars(module).get("__all__", ()))
                ):
                    continue
                yield f"{module.__name__}.{name}"
                if inspect.isclass(value) and origin == module.__name__:
                    yield from (f"{module.__name__}.{name}.{member}" for member in members(value))


def command_api():
    for name, command in COMMANDS.items():
        yield f"command {name}"
        for option in dataclasses.fields(command.load()[1]):
            yield from (f"command {name} {flag}" for flag in option.metadata.get("flags", ()))
    yield from (f"receipt kind {kind}" for kind in receipt_findings.STORED_KINDS.values())


def public_api():
    return {*library_api(), *protocol_api(), *command_api()}


def folded(lines):
    """Join the lines that differ only in their last component: `a.b` and `a.c` become `a.|b|c`."""
    groups = {}
    for line in sorted(lines):
        cut = line.index("(") + 1 if "(" in line else max(line.rfind("."), line.rfind(" ")) + 1
        groups.setdefault(line[:cut], []).append(line[cut:])
    return [f"{prefix}|{'|'.join(ends)}" for prefix, ends in groups.items()]


@pytest.mark.slow
def test_nothing_public_is_removed_or_renamed():
    rows = [line.split("|") for line in Path(__file__).with_name("public_api.txt").read_text("utf-8").splitlines()]
    recorded = {prefix + end for prefix, *ends in rows for end in ends}
    assert len(recorded) > 1000
    assert sorted(recorded - public_api()) == []


def test_every_receipt_finding_has_a_stored_kind():
    assert set(receipt_findings.STORED_KINDS) == set(typing.get_args(receipt_findings.ReceiptFinding))


if __name__ == "__main__":
    print(*folded(public_api()), sep="\n")  # noqa: T201
