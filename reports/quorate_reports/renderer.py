"""Rendering of results for the Python API: `repr`, `str`, notebook display and saving traces to files.

The checker loads this module through an entry point; see `quorate.data.renderer_hook`.
"""

import base64
import warnings
from collections.abc import Callable, Mapping
from functools import singledispatch
from html import escape
from pathlib import Path
from typing import Any

from quorate.analyses.show.results import StateGraph
from quorate.analyses.suite.result import SuiteResult
from quorate.data.errors import UsageError
from quorate.data.nouns import pluralize
from quorate.data.proof_results import ProofResult
from quorate.data.renderer_hook import Renderer
from quorate.data.results import CheckResult
from quorate.data.trace import Step, Trace
from quorate.data.verdict import Violated
from quorate.extension_table import load_hook
from quorate.host.user_files import write_user_file
from quorate_reports.commands.prove.text import proof_headline, proof_to_text
from quorate_reports.commands.suite.headline import format_suite_headline, headline_style
from quorate_reports.diagrams.state_graph.dot import graph_to_dot
from quorate_reports.diagrams.state_graph.graphviz import has_graphviz, render_dot
from quorate_reports.diagrams.state_graph.text import write_graph_summary
from quorate_reports.extension_table import RENDERERS
from quorate_reports.text.console import API_WIDTH, TextPage
from quorate_reports.text.result import check_to_text, format_headline
from quorate_reports.text.steps import step_to_text
from quorate_reports.text.trace import trace_to_text
from quorate_reports.text.wording import VERDICT_MARKS, trace_headline, verdict_style

MAX_IMAGE_NODES = 100
"""The largest state graph, in nodes, that a notebook shows as an image."""


@singledispatch
def line(result: Any) -> str:
    """Return a one-line repr, such as `<JobQueue: ✗ charged_once fails after 5 steps>`."""
    if extension := _extension_renderer(result):
        return extension.line(result)
    answer = format_headline(result) if isinstance(result, CheckResult) else proof_headline(result)
    return f"<{result.model}: {VERDICT_MARKS[verdict_style(result.verdict)]} {answer}>"


@line.register
def _(result: Trace) -> str:
    return f"<{result.model}: {trace_headline(result)}>"


@line.register
def _(result: Step) -> str:
    return step_to_text(result.trace, result.number)


@line.register
def _(result: StateGraph) -> str:
    return f"<{result.model}: {pluralize(result.states, 'state')}, {pluralize(result.steps, 'step')}>"


@line.register
def _(result: SuiteResult) -> str:
    return f"<{result.name}: {VERDICT_MARKS[headline_style(result)]} {format_suite_headline(result)}>"


@singledispatch
def text(result: Any) -> str:
    """Return the text report of a result, as a terminal shows it."""
    if extension := _extension_renderer(result):
        return extension.text(result)
    raise TypeError(f"{type(result).__name__} has no text report")


@text.register
def _(result: CheckResult) -> str:
    return check_to_text(result).rstrip("\n")


@text.register
def _(result: ProofResult) -> str:
    return proof_to_text(result).rstrip("\n")


@text.register
def _(result: Trace) -> str:
    return trace_to_text(result).rstrip("\n")


@text.register
def _(result: StateGraph) -> str:
    page = TextPage.in_memory(API_WIDTH)
    write_graph_summary(page, result)
    return page.text().rstrip("\n")


@text.register
def _(result: SuiteResult) -> str:
    # Imported lazily because it loads the HTML templates.
    from quorate_reports.commands.suite.renderer import suite_to_text

    return suite_to_text(result)


def html(result: Any) -> str:
    """Return HTML for a notebook: a counterexample's sequence diagram, a small state graph, or the text report."""
    if extension := _extension_renderer(result):
        return extension.html(result)
    match result:
        case Trace() as trace:
            return _img_tag(_to_svg(trace), trace_headline(trace))
        case CheckResult(verdict=Violated(trace)) | ProofResult(verdict=Violated(trace)):
            return _img_tag(_to_svg(trace), trace_headline(trace))
        case StateGraph() if len(result.nodes) <= MAX_IMAGE_NODES and has_graphviz():
            return _img_tag(render_dot(graph_to_dot(result), "svg").decode(), line(result))
    return f"<pre>{escape(text(result))}</pre>"


def _extension_renderer(result: Any) -> Renderer | None:
    """Return the renderer of the extension that defines the result's type, or None for a result of the core."""
    for cls in type(result).__mro__:
        if cls.__module__ in RENDERERS:
            renderer: Renderer = load_hook(RENDERERS[cls.__module__])
            return renderer
    return None


def _img_tag(svg: str, alt: str) -> str:
    """Embed an SVG in an `<img>` tag, which isolates its styles and keeps notebooks from stripping them."""
    encoded = base64.b64encode(svg.encode(errors="backslashreplace")).decode()
    return f'<img src="data:image/svg+xml;base64,{encoded}" alt="{escape(alt)}" style="max-width:100%">'


def save(result: Trace, path: Path) -> None:
    """Write a trace in the format that the suffix of `path` selects. Raises UsageError for an unknown suffix."""
    for suffix, serialize in SERIALIZERS.items():
        if path.name.endswith(suffix):
            content = serialize(result)
            write_user_file(path, content if isinstance(content, bytes) else content.encode(errors="backslashreplace"))
            return
    raise UsageError(f"cannot save a trace as {path.name}: unknown suffix", hint=f"use one of {', '.join(SERIALIZERS)}")


def _to_svg(trace: Trace) -> str:
    from quorate_reports.diagrams.sequence.diagram import build_diagram
    from quorate_reports.diagrams.sequence.svg import sequence_to_svg

    return sequence_to_svg(build_diagram(trace))


def _to_mermaid(trace: Trace) -> str:
    from quorate_reports.diagrams.sequence.diagram import build_diagram
    from quorate_reports.diagrams.sequence.mermaid import sequence_to_mermaid

    return sequence_to_mermaid(build_diagram(trace))


def _to_itf(trace: Trace) -> str:
    from quorate_reports.formats.itf import trace_to_itf_json, variant_warning

    if (warning := variant_warning(trace)) is not None:
        # The warning points at the caller of `Trace.save`.
        warnings.warn(warning, stacklevel=4)
    return trace_to_itf_json(trace)


def _to_json(trace: Trace) -> str:
    from quorate.execution.trace_files.trace_file import trace_to_json

    return trace_to_json(trace)


def _to_html(trace: Trace) -> str:
    from quorate_reports.html.traces import trace_to_html

    return trace_to_html(trace)


def _to_png(trace: Trace) -> bytes:
    from quorate_reports.diagrams.png import svg_to_png

    return svg_to_png(_to_svg(trace))


SERIALIZERS: Mapping[str, Callable[[Trace], str | bytes]] = {
    ".itf.json": _to_itf, ".json": _to_json, ".svg": _to_svg, ".png": _to_png, ".html": _to_html, ".mmd": _to_mermaid
}  # fmt: skip
"""The trace serializer for each file suffix. `.itf.json` must precede `.json`."""
