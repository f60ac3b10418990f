"""Sphinx extension that generates the command-line and Python API references from the code."""

from __future__ import annotations

import ast
import dataclasses
import inspect
import re
import textwrap
from annotationlib import Format, get_annotations
from pathlib import Path
from typing import TYPE_CHECKING, Any

import in_browser

import quorate
from quorate.analyses.diff.results import Difference
from quorate.analyses.show.results import StateGraph
from quorate.codegen.packing.layout import LayoutReport
from quorate.data import proof_results, results, search_statistics, trace, verdict
from quorate.execution.explanation.explain_step import Attempt
from quorate.execution.explanation.reason import Reason
from quorate.execution.rerun_outcome import Rerun
from quorate.extensions.logs.log_check import LogResult
from quorate.extensions.probabilistic.results import Answer, ChanceResult, Estimate
from quorate.extensions.repair.results import MendResult
from quorate_reports.cli.command_table import COMMAND_GROUPS
from quorate_reports.cli.help import write_command_help
from quorate_reports.text.console import TextPage

if TYPE_CHECKING:
    from types import ModuleType

    from sphinx.application import Sphinx


def _exports(names: str) -> list[Any]:
    return [getattr(quorate, name) for name in names.split()]


def _dataclasses(module: ModuleType) -> list[Any]:
    """Return the dataclasses that a module defines, in source order."""
    return [cls for cls in vars(module).values() if dataclasses.is_dataclass(cls) and cls.__module__ == module.__name__]


SECTIONS = {
    "Model checking": _exports("check run_suite simulate bounded_check with_faults linearizable"),
    "Proofs": _exports("prove find_lemmas"),
    "Debugging": _exports("why explain_property rerun state_graph compare layout_report title milestone"),
    "Exceptions": _exports("QuorateError LoadError ParameterError UsageError NothingCheckedError InternalError"),
    "Results of checks and proofs": [
        *_dataclasses(results),
        *_dataclasses(search_statistics),
        *_dataclasses(proof_results),
        quorate.LemmaSearch,
        quorate.SuiteResult,
    ],
    "Verdicts": _dataclasses(verdict),
    "Traces": _dataclasses(trace),
    "Other results": [Attempt, Reason, Rerun, StateGraph, Difference, LayoutReport],
    "Extension: testing code": [
        *_exports(
            "Adapter covers stateful judged check_log schedules step during pause Machine NotAsTheModel NeverEnds"
        ),
        LogResult,
    ],
    "Extension: databases": _exports(
        "Postgres MySQL MariaDB SQLite table transaction autocommit F "
        "DatabaseError IntegrityError OperationalError DoesNotExist MultipleObjectsReturned"
    ),
    "Extension: probabilities": [quorate.how_likely, ChanceResult, Answer, Estimate],
    "Extension: repair (experimental)": [quorate.mend, MendResult],
}
"""The functions and classes of the Python reference, by heading."""
INTERNAL_METHODS = {"Machine.restarts", "Machine.when_it_crashes"}
"""Methods with public names that only the simulator calls."""


def commands() -> str:
    """Return the help text of every command, under the headings of `quorate --help`."""
    parts = []
    for heading, group in COMMAND_GROUPS.items():
        parts.append(f"\n## {heading}\n")
        for name, command in group.items():
            page = TextPage.in_memory(88)
            write_command_help(page, name, command)
            parts.append(f"\n### {name}\n\n```text\n{page.text().strip()}\n```\n")
    return "".join(parts)


def python() -> str:
    """Return the reference for the public functions and classes, and for their result types."""
    parts = []
    for title, members in SECTIONS.items():
        parts.append(f"\n## {title}\n")
        parts += [_class_entry(member) if inspect.isclass(member) else _function_entry(member) for member in members]
    return "".join(parts)


def _entry(heading: str, declaration: str, documented: Any) -> str:
    return f"\n{heading}\n\n```python\n{declaration}\n```\n\n{inspect.getdoc(documented) or ''}\n"


def _function_entry(function: Any) -> str:
    return _entry(f"### {function.__name__}", _signature(function), function)


def _class_entry(cls: Any) -> str:
    """Return a class's fields, constructor and docstring, followed by its public methods and properties."""
    bases = ", ".join(base.__name__ for base in cls.__bases__ if issubclass(base, Exception))
    lines = [f"{name}: {annotation}" for name, annotation in _fields(cls).items() if not name.startswith("_")]
    if inspect.isfunction(cls.__init__) and not dataclasses.is_dataclass(cls):
        lines.append(_signature(cls.__init__))
    header = f"class {cls.__name__}({bases})" if bases else f"class {cls.__name__}"
    parts = [_entry(f"### {cls.__name__}", "\n".join([header, *(textwrap.indent(x, "    ") for x in lines)]), cls)]
    for name, member in vars(cls).items():
        function, qualified = getattr(member, "fget", member), f"{cls.__name__}.{name}"
        if inspect.isfunction(function) and not name.startswith("_") and qualified not in INTERNAL_METHODS:
            decorator = "@property\n" if isinstance(member, property) else ""
            parts.append(_entry(f"#### {qualified}", decorator + _signature(function), function))
    return "".join(parts)


def _fields(cls: Any) -> dict[str, Any]:
    """Map the fields of a class to their annotations, including those that a dataclass inherits."""
    bases = reversed(cls.__mro__) if dataclasses.is_dataclass(cls) else [cls]
    written = {name: text for base in bases for name, text in get_annotations(base, format=Format.STRING).items()}
    if dataclasses.is_dataclass(cls):
        return {field.name: written[field.name] for field in dataclasses.fields(cls)}
    return written


def _signature(function: Any) -> str:
    """Return a function's `def` statement as written in the source, without its body."""
    source = textwrap.dedent(inspect.getsource(function))
    [node] = ast.parse(source).body
    assert isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)
    lines = source.splitlines()[node.lineno - 1 : node.body[0].lineno - 1]
    return "\n".join(re.sub(r"\s*# .*", "", line) for line in lines).rstrip().removesuffix(":")


SUMMARY = (
    "Quorate is a model checker for distributed protocols written in Python. A model is a small class; "
    "`quorate check` explores every reachable state, and prints a shortest counterexample if a property is violated. "
    "Start with the page on coding agents."
)
PLAYGROUND = Path(__file__).parents[1] / "build" / "playground"
PAGES = {"reference/commands": commands, "reference/python": python}


def _extend_page(app: Sphinx, name: str, text: list[str]) -> None:
    if name in PAGES:
        text[0] += PAGES[name]()
    # `make site` copies the playground into the site if it has been built.
    if name in in_browser.PAGES and PLAYGROUND.exists():
        text[0] = in_browser.PAGES[name](text[0])


def _write_llms_txt(app: Sphinx, error: Exception | None) -> None:
    """Write llms.txt, an index of the pages in the site's navigation for language models."""
    if error is not None:
        return
    lines = [f"# {app.config.project}\n", f"> {SUMMARY}\n", "## Pages\n"]
    for name in app.env.collect_relations():
        lines.append(f"- [{app.env.titles[name].astext()}]({app.builder.get_target_uri(name)})")
    (Path(app.outdir) / "llms.txt").write_text("\n".join([*lines, ""]), encoding="utf-8")


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension with Sphinx."""
    app.connect("source-read", _extend_page)
    app.connect("build-finished", _write_llms_txt)
    return {"parallel_read_safe": True}
