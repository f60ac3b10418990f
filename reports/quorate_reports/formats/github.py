"""GitHub Actions annotations, which show each failure at its source line in a pull request.

Annotations are workflow commands, such as `::error file=raft.py,line=3,col=5,title=…::…`, that the runner parses from a
step's output. All text from models and files is escaped so that it cannot inject commands.
"""

import contextlib
import os
import secrets
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.compiler.source import SourceCache
from quorate.data.errors import Diagnostic, LoadError, QuorateError, Span
from quorate.data.results import CheckResult
from quorate.data.verdict import Inconclusive, Vacuous, Verdict, Violated
from quorate.language.property_templates import TemplateProperty
from quorate.language.source.locations import class_span, find_declaration
from quorate_reports.text.console import TextPage
from quorate_reports.text.values import printable
from quorate_reports.text.wording import failure_label, format_model_call, trace_headline

if TYPE_CHECKING:
    from quorate.language.model import Model
    from quorate.language.properties.base import Property

MAX_ANNOTATION_CHARS = 4096
"""The runner cuts off a longer message, and with it the command that reproduces the failure."""
MAX_TITLE_CHARS = 255


def check_annotations(result: CheckResult, spans: Mapping[str, Span], reproduce: str) -> list[str]:
    """Return an error annotation for each property that does not hold, and for a failure that no property explains.

    Properties that are inconclusive for the same reason as the check share one annotation; those that a violation left
    undecided get none. `spans` is the result of `definition_spans`.
    """
    verdicts = [(item.name, item.verdict) for item in result.properties if not _is_preempted(item.verdict, result)]
    if result.exit_code and result.verdict not in [verdict for _, verdict in verdicts]:
        verdicts.append(("", result.verdict))
    subject = format_model_call(result.model, result.parameters)
    lines = []
    for name, verdict in verdicts:
        description = _describe_failure(name, verdict)
        if description is not None:
            title, details, span = description
            message = "\n".join([f"{subject}: {details}", f"reproduce: {reproduce}"])
            lines.append(annotation("error", message, title=title, span=span or spans.get(name) or spans.get("")))
    for warning in result.noted_warnings:
        lines.append(annotation("warning", warning.with_hint, title=warning.code, span=warning.span))
    return lines


def _is_preempted(verdict: Verdict, result: CheckResult) -> bool:
    """Return True if a property is inconclusive only because the whole check is inconclusive or found a violation."""
    return isinstance(verdict, Inconclusive) and (verdict == result.verdict or isinstance(result.verdict, Violated))


def _describe_failure(name: str, verdict: Verdict) -> tuple[str, str, Span | None] | None:
    """Return the title, message and fault location (if any) of a verdict's annotation, or None if it holds."""
    match verdict:
        case Violated(trace):
            subject = failure_label(trace)
            details = trace.fault.message if trace.fault is not None else "\n".join(trace.reasons)
            title = subject if trace.fault is not None or trace.property is None else f"{subject} is violated"
            return (
                title,
                "\n".join(part for part in (trace_headline(trace), details) if part),
                (None if trace.fault is None else trace.fault.span),
            )
        case Vacuous(reason) | Inconclusive(reason):
            return f"{name or 'the check'} is {verdict.name}", reason, None
        case _:
            return None


def definition_spans(model: Model) -> dict[str, Span]:
    """Return the source span of each property by name, and the span of the model class under the key ""."""
    spans = {
        prop.name: span for prop in model._meta.model_properties() if (span := _span_of(type(model), prop)) is not None
    }
    model_span = class_span(type(model))
    return spans if model_span is None else {**spans, "": model_span}


def _span_of(model: type[Model], prop: Property) -> Span | None:
    if isinstance(prop, TemplateProperty):
        return prop.span_in(model)
    is_assigned = prop.goal is not None or prop.kind == "refines"
    declared = find_declaration(model, prop.name) if is_assigned else None
    if declared is not None:
        return declared.span()
    try:
        return SourceCache().function(prop.predicate).name_span()
    except LoadError:
        return None


def diagnostic_annotations(diagnostics: Sequence[Diagnostic]) -> list[str]:
    return [
        annotation(
            "error" if diagnostic.severity == "error" else "warning",
            "\n".join(part for part in (diagnostic.message, diagnostic.hint and f"help: {diagnostic.hint}") if part),
            title=diagnostic.code or "quorate",
            span=diagnostic.span,
        )
        for diagnostic in diagnostics
    ]


def error_annotations(error: QuorateError) -> list[str]:
    """Return annotations for a fatal error: one per diagnostic, or else a single one without a location."""
    if isinstance(error, LoadError) and error.diagnostics:
        return diagnostic_annotations(error.diagnostics)
    message = "\n".join(part for part in (error.message, error.hint and f"help: {error.hint}") if part)
    return [annotation("error", message, title="quorate")]


def annotation(level: str, message: str, *, title: str, span: Span | None = None) -> str:
    """Format an annotation as a one-line workflow command, with the file path relative to the repository root."""
    fields = {"title": _shortened(title, MAX_TITLE_CHARS)}
    message = _shortened(message, MAX_ANNOTATION_CHARS)
    if span is not None and Path(span.path).is_file():
        location = {"file": _repo_relative_path(span.path), "line": str(span.line), "col": str(span.column + 1)}
        fields = {**location, **fields}
    return (
        f"::{level} {','.join(f'{name}={_escape(value)}' for name, value in fields.items())}::{_escape_text(message)}"
    )


def _shortened(text: str, limit: int) -> str:
    """Omit the middle of a text whose escaped form exceeds `limit`."""
    result = text
    kept = limit
    while len(_escape_text(result)) > limit:
        kept = kept * 9 // 10
        result = f"{text[: kept * 3 // 4]} … {text[-(kept // 4) :]}"
    return result


@contextlib.contextmanager
def suspend_workflow_commands(page: TextPage) -> Iterator[None]:
    """Stop the runner from interpreting anything that is written to `page` inside the block as a workflow command."""
    # The token is random so that text from a model cannot resume command processing.
    token = secrets.token_hex(16)
    page.verbatim(f"::stop-commands::{token}")
    try:
        yield
    finally:
        page.verbatim(f"::{token}::")


def pull_request_base() -> str | None:
    """Return the branch that the current job's pull request targets, if there is one."""
    branch = os.environ.get("GITHUB_BASE_REF")
    return f"origin/{branch}" if branch else None


def _repo_relative_path(path: str) -> str:
    """Return a path relative to its git repository, or else to `GITHUB_WORKSPACE`, or else to the working directory."""
    absolute, cwd = Path(path).resolve(), Path.cwd()
    workspace = os.environ.get("GITHUB_WORKSPACE")
    # In a submodule or a linked worktree, `.git` is a file.
    repositories = (folder for folder in absolute.parents if (folder / ".git").is_dir())
    worktree = next((folder for folder in (cwd, *cwd.parents) if (folder / ".git").exists()), cwd)
    root = Path(workspace).resolve() if workspace else worktree
    root = next((folder for folder in repositories if folder.is_relative_to(root)), root)
    return (absolute.relative_to(root) if absolute.is_relative_to(root) else absolute).as_posix()


def _escape_text(text: str) -> str:
    sanitized = "\n".join(map(printable, text.split("\n")))
    return sanitized.replace("%", "%25").replace("\r", "%0D").replace("\n", "%0A")


def _escape(text: str) -> str:
    return _escape_text(text).replace(":", "%3A").replace(",", "%2C")
