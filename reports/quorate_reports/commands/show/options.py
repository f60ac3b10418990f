"""The options of the `show` command, and helpers common to showing traces and state graphs."""

from dataclasses import dataclass, fields
from pathlib import Path

from quorate.data.errors import UsageError
from quorate.host.input import is_piped, read_input_bytes
from quorate.host.user_files import write_user_file
from quorate.language.loading.fault_budgets import FaultBudgets
from quorate.language.loading.finder import split_spec
from quorate_reports.cli.options import OUTPUT, argument, faults_option, int_range, option, parameters_option
from quorate_reports.text.console import OutputError

TRACE, GRAPH = "traces", "state graphs"
"""Help headings of the options that apply only to traces, or only to state graphs."""
"""A `Literal` type of supported output formats."""
SHOW_FORMATS = ("text", "json", "svg", "png", "html", "dot", "mermaid", "itf", "apalache", "sql", "graphml", "schema")


@dataclass(frozen=True)
class ShowOptions:
    """Show the latest counterexample, a saved trace, or the state graph of a model.

    A trace is replayed first: in the model given by --model, or in its own model if that ships with Quorate. If the
    trace no longer reproduces, the first line says so.

    Exit code: 0; with --model, the violation's code if it still reproduces and 20 if that is undecided; 2 usage, or a
    graph that is too large; 150 load error, 151 bad parameter or step.
    """

    subject: str | None = argument("TRACE or MODEL", "If omitted, the latest trace in quorate-out.", required=False)
    out: Path | None = option(
        "-o --out", "Write to FILE; its extension selects the format.", metavar="FILE", type=Path, rerun=False
    )
    why: str | None = option(
        "--why", "Explain why a step, such as 'take(w1)' or 'take', is enabled or disabled.", metavar="STEP"
    )
    at: int | None = option(
        "--at",
        "With --why, use the state after step N; 0 is the initial state.  [default: the last step]",
        metavar="N",
        type=int_range(0, 999_999_999),
    )
    model: str | None = option("--model", "Replay the trace against this model.", metavar="MODEL", group=TRACE)
    parameters: tuple[str, ...] = parameters_option()
    faults: FaultBudgets | None = faults_option()
    format: str | None = option(
        "--format",
        f"Output format: {', '.join(SHOW_FORMATS[:-1])}; schema prints the JSON Schema of the json output.",
        metavar="FORMAT",
        choices=SHOW_FORMATS,
        group=OUTPUT,
        rerun=False,
    )
    shape: str | None = option(
        "--as", "Print the trace as a list of steps or a sequence diagram.", choices=("list", "sequence"), group=TRACE
    )
    expressions: tuple[str, ...] = option(
        "--eval", "Evaluate EXPR in every state (e.g. 'm.term[s1]').", default=(), metavar="EXPR", group=TRACE
    )
    only: tuple[str, ...] = option(
        "--only", "Show only this variable; repeatable.", default=(), metavar="VARIABLE", group=TRACE
    )
    hide: tuple[str, ...] = option(
        "--hide", "Hide this variable; repeatable.", default=(), metavar="VARIABLE", group=TRACE
    )
    full: bool = option("--full", "Show all variables after every step.", default=False, group=TRACE)
    group_by: tuple[str, ...] = option(
        "--group-by", "Merge states with equal values of EXPR (e.g. m.role).", default=(), metavar="EXPR", group=GRAPH
    )
    around: Path | None = option(
        "--around", "Show only the states near a saved trace.", metavar="TRACE", type=Path, group=GRAPH
    )
    radius: int | None = option(
        "--radius",
        "Include states up to N steps from that trace.  [default: 0 in drawings, else 1]",
        metavar="N",
        type=int_range(0, 99),
        group=GRAPH,
    )
    max_nodes: str | None = option(
        "--max-nodes", "Maximum number of nodes to draw.  [default: 200]", metavar="N", group=GRAPH
    )
    max_states: str | None = option(
        "--max-states", "Maximum number of states to explore.  [default: 20,000]", metavar="N", group=GRAPH
    )


def is_trace_file(subject: str) -> bool:
    location, _ = split_spec(subject)
    if is_piped(Path(location)):
        return read_input_bytes(Path(location)).lstrip(b"\xef\xbb\xbf \r\n\t").startswith(b"{")
    return location.endswith(".json") or (not location.endswith(".py") and Path(subject).is_file())


def reject_option_group(options: ShowOptions, group: str) -> None:
    """Raise UsageError if any option in `group` was given."""
    for field in fields(options):
        if field.metadata.get("group") == group and getattr(options, field.name) != field.default:
            raise UsageError(f"{field.metadata['flags'][0]} applies only to {group}", hint="see `quorate show --help`")


def resolve_format[Format: str](options: ShowOptions, supported: tuple[Format, ...]) -> Format:
    """Return `--format`, or infer the format from the suffix of `--out`. Raises UsageError if it is unsupported."""
    out, requested = options.out, options.format
    if requested is None:
        suffixes = {".txt": "text", ".gv": "dot", ".mmd": "mermaid", ".itf.json": "itf"}
        suffixes |= {f".{fmt}": fmt for fmt in supported}
        name = "" if out is None else out.name.lower()
        requested = next((fmt for suffix, fmt in suffixes.items() if name.endswith(suffix)), None if out else "text")
    if requested is None:
        raise UsageError(f"cannot infer the format of {out}", hint=f"add --format: {', '.join(supported)}")
    matched = next((fmt for fmt in supported if fmt == requested), None)
    if matched is None:
        raise UsageError(f"format {requested} is not supported here", hint=f"use one of {', '.join(supported)}")
    if matched == "png" and out is None:
        raise UsageError("PNG output requires a file", hint="add --out diagram.png")
    return matched


def write_output_file(path: Path, content: bytes) -> None:
    """Write a file atomically, creating its parent folders. Raises OutputError."""
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        write_user_file(path, content)
    except OSError as error:
        raise OutputError(f"{path} cannot be written: {error.strerror or error}") from None
