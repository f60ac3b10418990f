"""The tools of the MCP server. Each wraps a Quorate command and returns a short result with a suggested next step."""

import asyncio
import functools
import itertools
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any, Literal, get_args

from mcp.server.mcpserver import Context, MCPServer
from mcp.types import CallToolResult, InputRequiredResult, ToolAnnotations

from quorate.data.errors import QuorateError
from quorate.host.user_files import write_user_file
from quorate_reports import cli
from quorate_reports.extensions.agents.limited_process import ToolLimits, run_limited
from quorate_reports.extensions.agents.project_root import ProjectRoot
from quorate_reports.extensions.agents.tool_results import ToolAnswer, make_tool_answer
from quorate_reports.text.version import __version__

INSTRUCTIONS = """\
Quorate is a model checker. It explores every interleaving of a design, written as a small Python class, and returns a
shortest counterexample if a property is violated. Start with new_model and check, and fix any violation. Then call
receipt to rule out a vacuous pass, and include its report with your change. Every result suggests a next step."""
HelpTopic = Literal["example", "types", "messages", "rest"]
"""The sections of `language.md`, in order."""
Tool = Callable[..., Awaitable[ToolAnswer]]
REPAIR_HINT = "fix the model, by hand or from a proposal of the mend tool, then run check again"
PROGRESS_INTERVAL_SECONDS = 2
READ_ONLY = ToolAnnotations(read_only_hint=True, destructive_hint=False, open_world_hint=False)
ADDS_FILES = ToolAnnotations(read_only_hint=False, destructive_hint=False, open_world_hint=False)
"""The annotations of a tool that creates a new file, or saves its results in `quorate-out`."""
EDITS_SOURCE = ToolAnnotations(read_only_hint=False, destructive_hint=True, open_world_hint=False)


class QuorateMcpServer(MCPServer):
    """An MCP server that sends progress notifications during a call, and sets `isError` for the verdict "error"."""

    async def call_tool(
        self, name: str, arguments: dict[str, Any], context: Context[Any, Any] | None = None
    ) -> CallToolResult | InputRequiredResult:
        progress = asyncio.create_task(_report_progress(name, context))
        try:
            result = await super().call_tool(name, arguments, context)
        finally:
            progress.cancel()
        if isinstance(result, CallToolResult) and result.structured_content:
            result.is_error = result.structured_content["verdict"] == "error"
        return result


async def _report_progress(tool: str, context: Context[Any, Any] | None) -> None:
    """Report the elapsed seconds until cancelled. The SDK sends nothing unless the client asked for progress."""
    if context is None:
        return
    for seconds in itertools.count(0, PROGRESS_INTERVAL_SECONDS):
        await context.report_progress(seconds, message=f"{tool} has run for {seconds} s")
        await asyncio.sleep(PROGRESS_INTERVAL_SECONDS)


def server(root: Path, limits: ToolLimits) -> MCPServer:
    """Create the MCP server whose tools operate on the project folder `root`."""
    mcp_server = QuorateMcpServer("quorate", instructions=INSTRUCTIONS, version=__version__, log_level="ERROR")
    for tool, hints in McpTools(ProjectRoot(root.resolve()), limits).tools():
        mcp_server.add_tool(_report_errors(tool), annotations=hints, structured_output=True)
    return mcp_server


class McpTools:
    """The MCP tools. Agents see the names, parameters and docstrings of these methods."""

    def __init__(self, project: ProjectRoot, limits: ToolLimits) -> None:
        self.project, self.limits = project, limits

    def tools(self) -> list[tuple[Tool, ToolAnnotations]]:
        """Return the tools and their annotations, in the order of a typical workflow."""
        return [
            (self.language_help, READ_ONLY),
            (self.new_model, ADDS_FILES),
            (self.check, ADDS_FILES),
            (self.explain, READ_ONLY),
            (self.mend, EDITS_SOURCE),
            (self.prove, ADDS_FILES),
            (self.mutate, READ_ONLY),
            (self.diff, ADDS_FILES),
            (self.check_log, READ_ONLY),
            (self.receipt, ADDS_FILES),
        ]

    def _max_time(self, share: float = 1 / 2) -> str:
        """Return a `--max-time` option that lets a command report its partial result before it would be killed."""
        return f"--max-time={self.limits.seconds * share:g}"

    async def _run(self, arguments: list[str], **next_steps: str) -> ToolAnswer:
        outcome = await run_limited(arguments, self.project.root, self.limits)
        return make_tool_answer(outcome, {name.replace("_", " "): text for name, text in next_steps.items()})

    async def language_help(self, topic: HelpTopic = "example") -> ToolAnswer:
        """Show how to write a model. Start with the topic example, a complete model; the other topics are types,
        messages (between nodes) and rest (everything else)."""
        text = (Path(cli.__file__).parent / "language.md").read_text(encoding="utf-8")
        # Every section except the last ends with a code block.
        sections = dict(zip(get_args(HelpTopic), text.split("\n```\n\n"), strict=True))
        lines = [*sections[topic].splitlines(), *(["```"] if topic != "rest" else [])]
        others = ", ".join(name for name in sections if name != topic)
        return ToolAnswer(
            verdict="good", exit_code=0, says=lines, next=f"create a model with new_model; other topics: {others}"
        )

    async def new_model(self, file: str, text: str = "", like: str = "queue") -> ToolAnswer:
        """Write text to a new model file such as jobs.py; an existing file is never overwritten. Without text, write a
        small example that contains a bug, chosen by like: queue, messages, cache, lock or worker."""
        relative = self.project.resolve_file(file)
        if not text:
            return await self._run(["new", relative, f"--like={like}"], good=f"run check({file!r}) to find the bug")
        path = self.project.root / relative
        path.parent.mkdir(parents=True, exist_ok=True)
        write_user_file(path, text.encode(), replaces="nothing")
        return await self._run(["check", relative, "--only-read"], good=f"run check({file!r}) to verify it")

    async def check(self, model: str, parameters: dict[str, int | bool | str] | None = None) -> ToolAnswer:
        """Model check a design by exploring every reachable state. Returns a shortest counterexample with the changes
        in each step, or the number of states in which all properties hold. model is a file, or file.py:Class.
        parameters overrides the model's parameters, as in {"workers": 3}."""
        limits = [self._max_time(), f"--max-memory={self.limits.memory // 2}"]
        return await self._run(
            ["check", self.project.resolve_model(model), *_parameter_flags(parameters), *limits],
            good="run receipt to rule out a vacuous pass",
            doubtful="the check is vacuous: make sure that actions are enabled, and add a property",
            fails=f"{REPAIR_HINT}; explain shows why a step is or is not enabled",
            not_known="shrink the state space: use fewer nodes or lower bounds",
        )

    async def explain(self, model: str, step: str = "", at: int = -1) -> ToolAnswer:
        """Show the model's last counterexample as a sequence diagram. Given a step such as take(w1), explain instead
        why that step is or is not enabled after step number `at` of the counterexample."""
        flags = [f"--why={step}", *([f"--at={at}"] if at >= 0 else [])] if step else ["--as=sequence"]
        return await self._run(
            ["show", f"--model={self.project.resolve_model(model)}", *flags],
            good=REPAIR_HINT, doubtful="the counterexample no longer applies: run check again", fails=REPAIR_HINT,
        )  # fmt: skip

    async def mend(self, model: str, apply: int = 0) -> ToolAnswer:
        """Search for the smallest repairs that make the model satisfy all its properties. Set apply to the number of a
        repair to write it into the file."""
        flags = [self._max_time(), *([f"--apply={apply}"] if apply else [])]
        return await self._run(
            ["mend", self.project.resolve_model(model), *flags],
            good="run check again" if apply else "choose a repair that the real system can implement, and apply it",
            doubtful="fix the model by hand: look for a step that is enabled too early",
            not_known="fix the model by hand: look for a step that is enabled too early",
        )

    async def prove(self, model: str) -> ToolAnswer:
        """Prove with z3 that the properties hold after any number of steps and, if possible, any number of nodes."""
        return await self._run(
            ["prove", self.project.resolve_model(model), self._max_time()],
            good="run receipt for a summary of what is verified",
            fails=REPAIR_HINT,
            not_known="run check: an exhaustive search at this size may be enough",
        )

    async def mutate(self, model: str, at_most: int = 20) -> ToolAnswer:
        """Run mutation testing: inject small bugs into the model and report whether its properties detect them."""
        return await self._run(
            ["mutate", self.project.resolve_model(model), f"--at-most={at_most}"],
            good="review any surviving mutants; add a property that kills each harmful one",
            doubtful="add a property that an incorrect step would violate",
        )

    async def diff(self, old: str, new: str) -> ToolAnswer:
        """Show how an edit changes behavior. old and new are models, optionally at a git revision: HEAD:jobs.py."""
        return await self._run(
            ["diff", *map(self.project.resolve_versioned_model, (old, new)), self._max_time()],
            good="both models have the same behavior",
            doubtful="confirm that the added and removed behaviors are intended",
            fails=REPAIR_HINT,
        )

    async def check_log(self, adapter: str, log: str | list[str], clock_skew: str | None = None) -> ToolAnswer:
        """Check that the log of a program, written in any language, conforms to a model. adapter is a Python file that
        translates each log line into a step of the model. log is a file, or several to merge by timestamp; clock_skew,
        such as 50ms, is how far their clocks may differ."""
        files = map(self.project.resolve_file, [log] if isinstance(log, str) else log)
        skew_flags = [] if clock_skew is None else [f"--clock-skew={clock_skew}"]
        return await self._run(
            ["check-log", self.project.resolve_model(adapter), *files, *skew_flags, self._max_time()],
            good="the log conforms to the model",
            fails="the model forbids the line shown: decide whether the program or the model is wrong",
            not_known="follow the hint: report more steps, read or ignore the skipped line, or lower clock_skew",
        )

    async def receipt(self, model: str, tests: list[str] | None = None) -> ToolAnswer:
        """Report what has and has not been verified about a design, for the description of your change. tests lists the
        test files that check the code against this model."""
        code_flags = [f"--code={self.project.resolve_file(test)}" for test in tests or ()]
        return await self._run(
            ["receipt", self.project.resolve_model(model), *code_flags, self._max_time(1 / 3)],
            good="add this to the description of your change, including what was not checked",
            doubtful="each ✗ marks a gap in the verification: follow its hint, then run receipt again",
            fails=REPAIR_HINT,
        )


def _report_errors(tool: Tool) -> Tool:
    """Wrap a tool so that a Quorate or file error becomes its result, with the hint as the next step."""

    @functools.wraps(tool)
    async def wrapper(**arguments: Any) -> ToolAnswer:
        try:
            return await tool(**arguments)
        except QuorateError as error:
            message, hint = error.message, error.hint
        except FileExistsError:
            message, hint = "the file already exists", "choose another name, or edit the file"
        except OSError as error:
            message, hint = f"cannot write the file: {error.strerror}", None
        return ToolAnswer(verdict="error", exit_code=2, says=[message], next=hint or "choose another file")

    return wrapper


def _parameter_flags(parameters: dict[str, int | bool | str] | None) -> list[str]:
    return [f"--parameter={name}={value}" for name, value in (parameters or {}).items()]
