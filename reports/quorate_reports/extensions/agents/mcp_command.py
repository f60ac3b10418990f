"""The `mcp` command, which starts the Model Context Protocol server for coding agents."""

import contextlib
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from quorate.data.errors import Exit, UsageError
from quorate.data.quantities import parse_bytes, parse_seconds
from quorate.host.extras import missing_extra_error
from quorate_reports.cli.options import LIMITS, argument, max_time_option, option
from quorate_reports.text.console import TextPage


@dataclass(frozen=True)
class McpOptions:
    """Serve Quorate's tools to a coding agent with the Model Context Protocol, over standard input and output.

    Your agent starts this server. Its tools accept only files in the project folder. However, a model is a Python
    program and runs with all of your permissions.
    """

    project: Path | None = argument(
        "FOLDER", "The project folder.  [default: current folder]", type=Path, required=False
    )
    max_time: str | None = max_time_option("Stop a tool after TIME (90, 90s, 5m).  [default: 40s]")
    max_memory: str | None = option(
        "--max-memory", "Stop a tool that uses more than SIZE.  [default: 4GB]", metavar="SIZE", group=LIMITS
    )


def run(options: McpOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Serve until the agent disconnects. Raises UsageError if the MCP SDK is not installed."""
    from quorate_reports.extensions.agents.limited_process import ToolLimits, kill_commands_on_termination

    folder = options.project or Path()
    if not folder.is_dir():
        raise UsageError(f"{folder} is not a folder", hint="pass the project folder")
    seconds = parse_seconds(options.max_time, "--max-time") if options.max_time else ToolLimits().seconds
    memory = parse_bytes(options.max_memory, "--max-memory") if options.max_memory else ToolLimits().memory
    try:
        from quorate_reports.extensions.agents.server import server
    except ModuleNotFoundError as error:
        if (error.name or "").partition(".")[0] != "mcp":
            raise
        raise missing_extra_error("mcp", "quorate mcp") from None
    kill_commands_on_termination()
    # The CLI redirects `sys.stdout` to standard error during a command, but the protocol needs the real stream.
    with contextlib.redirect_stdout(sys.__stdout__):
        server(folder, ToolLimits(seconds, memory)).run("stdio")
    return int(Exit.HOLDS)
