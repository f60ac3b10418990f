"""How results look in Python: their repr, what `print` shows, the picture in a notebook, and files by their ending.

The checker finds this module by its entry point, see `quorate.data.renderer_hook`.
"""

from __future__ import annotations

import base64
from collections.abc import Callable, Mapping
from functools import singledispatch
from html import escape
from pathlib import Path
from typing import Any

from quorate.analyses.probabilistic.results import ChanceResult
from quorate.analyses.repair.results import MendResult
from quorate.analyses.show.results import StateGraph
from quorate.data.errors import UsageError, listed
from quorate.data.results import CheckResult, ProofResult
from quorate.data.trace import Step, Trace
from quorate.data.verdict import Violated
from quorate_reports.commands.probabilistic.text import value, write_chance
from quorate_reports.commands.prove.text import proof_headline, proof_to_text
from quorate_reports.commands.repair.text import headline as headline_of_mend
from quorate_reports.commands.repair.text import write_mend
from quorate_reports.diagrams.state_graph.dot import graph_to_dot
from quorate_reports.diagrams.state_graph.graphviz import has_graphviz, render
from quorate_reports.diagrams.state_graph.text import write_graph
from quorate_reports.text.console import TextPage
from quorate_reports.text.result import check_to_text, headline
from quorate_reports.text.steps import step_to_text
from quorate_reports.text.trace import trace_to_text
from quorate_reports.text.wording import MARKS, claim, count, style_of

WIDTH = 80
"""The characters in a line."""
MOST_NODES = 100
"""The nodes of a state graph that is drawn."""


@singledispatch
def line(shown: Any) -> str:
    """One line, as a repr: `<JobQueue: ✗ charged_once fails after 5 steps>`."""
    answer = headline(shown) if isinstance(shown, CheckResult) else proof_headline(shown)
    return f"<{shown.model}: {MARKS[style_of(shown.verdict)]} {answer}>"


@line.register
def _(shown: Trace) -> str:
    return f"<{shown.model}: {claim(shown)}>"


@line.register
def _(shown: Step) -> str:
    return step_to_text(shown.trace, shown.number)


@line.register
def _(shown: StateGraph) -> str:
    return f"<{shown.model}: {count(shown.states, 'state')}, {count(shown.steps, 'step')}>"


@line.register
def _(shown: ChanceResult) -> str:
    return f"<{shown.model}: {'; '.join(f'{answer.name}: {value(answer)}' for answer in shown.answers)}>"


@line.register
def _(shown: MendResult) -> str:
    return f"<{shown.model}: {headline_of_mend(shown)}>"


@singledispatch
def text(shown: Any) -> str:
    """What a terminal shows."""
    raise TypeError(f"{type(shown).__name__} has no text")


@text.register
def _(shown: CheckResult) -> str:
    return check_to_text(shown).rstrip("\n")


@text.register
def _(shown: ProofResult) -> str:
    return proof_to_text(shown).rstrip("\n")


@text.register
def _(shown: Trace) -> str:
    return trace_to_text(shown).rstrip("\n")


@text.register
def _(shown: StateGraph) -> str:
    page = TextPage.in_memory(WIDTH)
    write_graph(page, shown)
    return page.text().rstrip("\n")


@text.register
def _(shown: ChanceResult) -> str:
    page = TextPage.in_memory(WIDTH)
    write_chance(page, shown)
    return page.text().rstrip("\n")


@text.register
def _(shown: MendResult) -> str:
    page = TextPage.in_memory(WIDTH)
    write_mend(page, shown)
    return page.text().rstrip("\n")


def html(shown: CheckResult | ProofResult | Trace | StateGraph | ChanceResult | MendResult) -> str:
    """What a notebook shows: the sequence diagram of a failure, a state graph that is not too large, or the text."""
    match shown:
        case MendResult():
            from quorate_reports.commands.repair.html import mend_cell

            return mend_cell(shown)
        case Trace() as trace:
            return _image(_svg(trace), claim(trace))
        case CheckResult(verdict=Violated(trace)) | ProofResult(verdict=Violated(trace)):
            return _image(_svg(trace), claim(trace))
        case StateGraph() if len(shown.nodes) <= MOST_NODES and has_graphviz():
            return _image(render(graph_to_dot(shown), "svg").decode(), line(shown))
    return f"<pre>{escape(text(shown))}</pre>"


def _image(svg: str, described: str) -> str:
    """A drawing as an image: its styles are its own, and no notebook strips them."""
    drawn = base64.b64encode(svg.encode(errors="backslashreplace")).decode()
    return f'<img src="data:image/svg+xml;base64,{drawn}" alt="{escape(described)}" style="max-width:100%">'


def save(shown: Trace, path: Path) -> None:
    """Write a trace to a file, in the format that the ending of its name says. Raises UsageError for an unknown one."""
    for ending, written in ENDINGS.items():
        if path.name.endswith(ending):
            content = written(shown)
            path.write_bytes(content if isinstance(content, bytes) else content.encode(errors="backslashreplace"))
            return
    raise UsageError(f"no trace is saved as {path.name}", hint=f"its name may end in {listed(list(ENDINGS))}")


def _svg(trace: Trace) -> str:
    from quorate_reports.diagrams.sequence.diagram import sequence
    from quorate_reports.diagrams.sequence.svg import sequence_svg

    return sequence_svg(sequence(trace))


def _mermaid(trace: Trace) -> str:
    from quorate_reports.diagrams.sequence.diagram import sequence
    from quorate_reports.diagrams.sequence.mermaid import sequence_to_mermaid

    return sequence_to_mermaid(sequence(trace))


def _itf(trace: Trace) -> str:
    from quorate_reports.formats.itf import trace_to_itf_json

    return trace_to_itf_json(trace)


def _json(trace: Trace) -> str:
    from quorate_reports.formats.trace_file import trace_to_json

    return trace_to_json(trace)


def _page(trace: Trace) -> str:
    from quorate_reports.html.traces import trace_html

    return trace_html(trace)


def _png(trace: Trace) -> bytes:
    from quorate_reports.diagrams.png import png_of

    return png_of(_svg(trace))


ENDINGS: Mapping[str, Callable[[Trace], str | bytes]] = {
    ".itf.json": _itf, ".json": _json, ".svg": _svg, ".png": _png, ".html": _page, ".mmd": _mermaid
}  # fmt: skip
"""What writes a trace, by the ending of the file's name; the longer ending first."""
