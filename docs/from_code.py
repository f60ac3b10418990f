"""Sphinx extension that generates the command-line and Python API references from the code."""

from __future__ import annotations

import ast
import inspect
import re
import textwrap
from pathlib import Path
from typing import Any

import in_browser
from sphinx.application import Sphinx

import quorate
from quorate.analyses.probabilistic.results import Answer, ChanceResult, Estimate
from quorate.data.results import CheckResult, ProofResult
from quorate.data.trace import Step, Trace
from quorate_reports.cli.command_table import COMMAND_GROUPS, COMMANDS
from quorate_reports.cli.help import write_command_help
from quorate_reports.text.console import TextPage

FUNCTIONS = {
    "Check": ("check", "with_faults"),
    "Understand": ("why", "explain_property", "rerun", "state_graph", "compare", "layout_report"),
    "Prove": ("prove", "bounded_check", "find_lemmas"),
    "Chance": ("how_likely",),
    "Test code": ("Adapter", "covers", "stateful", "schedules", "judged", "step", "during", "pause", "Machine"),
}
RESULTS = (CheckResult, ProofResult, Trace, Step, ChanceResult, Answer, Estimate)


def commands() -> str:
    """Return the help text of every command."""
    parts = []
    for name in (name for named in COMMAND_GROUPS.values() for name in named):
        page = TextPage.in_memory(88)
        write_command_help(page, name, COMMANDS[name])
        parts.append(f"\n## {name}\n\n```text\n{page.text().strip()}\n```\n")
    return "".join(parts)


def python() -> str:
    """Return the reference for the public functions and their result types."""
    parts = []
    for title, names in FUNCTIONS.items():
        parts += [f"\n## {title}\n", *(_described(getattr(quorate, name), name) for name in names)]
    parts.append("\n## Results\n")
    for kind in RESULTS:
        bodies = {name: getattr(one, "fget", one) for name, one in vars(kind).items() if name[0] != "_"}
        methods = {name: one for name, one in bodies.items() if inspect.isfunction(one)}
        parts += [_described(kind, kind.__name__), *(_described(one, name, "####") for name, one in methods.items())]
    return "".join(parts)


def _described(what: Any, name: str, level: str = "###") -> str:
    """Return the signature and docstring of a function or class."""
    source = textwrap.dedent(inspect.getsource(what))
    [node] = ast.parse(source).body
    assert isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef)
    lines = source.splitlines()[node.lineno - 1 : node.body[0].lineno - 1]
    if isinstance(node, ast.ClassDef):
        lines += [f"    {ast.unparse(one)}" for one in node.body if isinstance(one, ast.AnnAssign)]
    declared = "\n".join(lines).removesuffix(":")
    return f"\n{level} {name}\n\n```python\n{declared}\n```\n\n{inspect.getdoc(what)}\n"


SUMMARY = (
    "Quorate checks designs with more than one moving part. A model is a small Python class; `quorate check` tries "
    "every order of events, and shows the shortest way to break a promise. Begin with the page on coding agents."
)
PLAYGROUND = Path(__file__).parents[1] / "build" / "playground"
PAGES = {"reference/commands": commands, "reference/python": python}


def _complete(app: Sphinx, name: str, text: list[str]) -> None:
    if name in PAGES:
        text[0] += PAGES[name]()
    # `make site` copies the playground into the site if it has been built.
    if name in in_browser.PAGES and PLAYGROUND.exists():
        text[0] = in_browser.PAGES[name](text[0])


def _for_agents(app: Sphinx, error: Exception | None) -> None:
    """Write llms.txt, an index of the pages in the site's navigation for language models."""
    if error is not None:
        return
    lines = [f"# {app.config.project}\n", f"> {SUMMARY}\n", "## Pages\n"]
    menu = (Path(__file__).parent / "index.md").read_text(encoding="utf-8")
    for name in re.findall(
        r"^[a-zA-Z/-]+$", "".join(re.findall(r"```{toctree}\n(.*?)```", menu, re.DOTALL)), re.MULTILINE
    ):
        lines.append(f"- [{app.env.titles[name].astext()}]({app.builder.get_target_uri(name)})")
    (Path(app.outdir) / "llms.txt").write_text("\n".join([*lines, ""]), encoding="utf-8")


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension with Sphinx."""
    app.connect("source-read", _complete)
    app.connect("build-finished", _for_agents)
    return {"parallel_read_safe": True}
