"""The options of `show`, and what it does whatever is shown."""

from __future__ import annotations

from dataclasses import MISSING, dataclass, fields
from pathlib import Path
from typing import TypeVar

from quorate.data.errors import UsageError
from quorate.host.input import content_of, is_piped
from quorate.language.loading.finder import split_spec
from quorate_reports.cli.faults import Faults
from quorate_reports.cli.options import OUTPUT, argument, faults, number, option, parameters
from quorate_reports.cli.save_trace import write_file
from quorate_reports.text.console import OutputError

TRACE, GRAPH = "a trace", "the states of a model"
"""The groups of options that only one of the two has."""
Known = TypeVar("Known", bound=str)
"""The formats of what is shown, as a `Literal`."""
FORMATS = ("text", "json", "svg", "png", "dot", "mermaid", "itf", "apalache", "sql", "graphml", "schema")


@dataclass(frozen=True)
class ShowOptions:
    """Show the last failure, a trace that was saved, or the states of a model.

    A trace is run again first: with --model in that model, or in its own if that comes with Quorate. What no longer
    happens is said in the first line.

    Exit code: 0; with --model that of the failure if it still happens, 20 if nobody knows; 2 usage, or a graph that is
    too large; 150 the model does not load, 151 bad parameter or step.
    """

    subject: str | None = argument("TRACE or MODEL", "Without it: the last trace in quorate-out.", needed=False)
    out: Path | None = option(
        "-o --out", "Write it there, in the format that its name ends in.", metavar="FILE", kind=Path, again=False
    )
    why: str | None = option(
        "--why", "Say why a step can or cannot be taken, such as 'take(w1)' or 'take'.", metavar="STEP"
    )
    at: int | None = option(
        "--at",
        "With --why: after step N; 0 is the start.  [default: the last]",
        metavar="N",
        kind=number(0, 999_999_999),
    )
    model: str | None = option("--model", "Run it again in this model, as that is now.", metavar="MODEL", group=TRACE)
    parameters: tuple[str, ...] = parameters()
    faults: Faults | None = faults()
    format: str | None = option(
        "--format",
        f"{', '.join(FORMATS[:-1])}; or schema: that of json.",
        metavar="FORMAT",
        choices=FORMATS,
        group=OUTPUT,
        again=False,
    )
    shape: str | None = option(
        "--as", "Text as a list of steps or a sequence diagram.", choices=("list", "sequence"), group=TRACE
    )
    expressions: tuple[str, ...] = option(
        "--eval", "Show this after every step, such as 'm.term[s1]'.", default=(), metavar="EXPR", group=TRACE
    )
    only: tuple[str, ...] = option(
        "--only", "Show this variable only; repeatable.", default=(), metavar="VARIABLE", group=TRACE
    )
    hide: tuple[str, ...] = option(
        "--hide", "Do not show this variable; repeatable.", default=(), metavar="VARIABLE", group=TRACE
    )
    full: bool = option("--full", "Show all variables after every step.", default=False, group=TRACE)
    group_by: tuple[str, ...] = option(
        "--group-by", "Merge states in which this is the same, such as m.role.", default=(), metavar="EXPR", group=GRAPH
    )
    around: Path | None = option(
        "--around", "Only the states near those of a saved trace.", metavar="TRACE", kind=Path, group=GRAPH
    )
    radius: int | None = option(
        "--radius", "How many steps from the trace.  [default: 1]", metavar="N", kind=number(0, 99), group=GRAPH
    )
    max_nodes: str | None = option(
        "--max-nodes", "The most nodes of a picture.  [default: 200]", metavar="N", group=GRAPH
    )
    max_states: str | None = option(
        "--max-states", "The most states to look at.  [default: 20,000]", metavar="N", group=GRAPH
    )


def is_trace(subject: str) -> bool:
    """True if the subject of `show` is a trace, and not a model."""
    place, _ = split_spec(subject)
    if is_piped(Path(place)):
        return content_of(Path(place)).lstrip(b"\xef\xbb\xbf \r\n\t").startswith(b"{")
    return place.endswith(".json") or (not place.endswith(".py") and Path(subject).is_file())


def refuse_others(options: ShowOptions, group: str) -> None:
    """Raise UsageError for an option that is only for what is not shown."""
    for field in fields(options):
        if field.metadata.get("group") == group and getattr(options, field.name) != field.default is not MISSING:
            raise UsageError(f"{field.metadata['flags'][0]} is for {group}", hint="`quorate show --help` says more")


def format_of(options: ShowOptions, known: tuple[Known, ...]) -> Known:
    """The format that was named, or the one that the file's name ends in. Raises UsageError for none of those known."""
    out, found = options.out, options.format
    if found is None:
        suffixes = {".txt": "text", ".gv": "dot", ".mmd": "mermaid", ".itf.json": "itf"}
        suffixes |= {f".{kind}": kind for kind in known}
        name = "" if out is None else out.name.lower()
        found = next((kind for suffix, kind in suffixes.items() if name.endswith(suffix)), None if out else "text")
    if found is None:
        raise UsageError(f"the name of {out} does not say its format", hint=f"add --format: {', '.join(known)}")
    form = next((one for one in known if one == found), None)
    if form is None:
        raise UsageError(f"this cannot be shown as {found}", hint=f"there is {', '.join(known)}")
    if form == "png" and out is None:
        raise UsageError("a PNG goes into a file", hint="name it: --out picture.png")
    return form


def write_out(path: Path, content: bytes) -> None:
    """Write a file, and the folders that it needs. Raises OutputError."""
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        write_file(path, content)
    except OSError as error:
        raise OutputError(f"{path} cannot be written: {error.strerror or error}") from None
