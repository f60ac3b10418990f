"""The tools of `quorate mcp`. Each is a command of Quorate, with an answer that an agent can use."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from importlib.metadata import version
from pathlib import Path
from typing import Literal, TypeAlias, get_args

from mcp.server.mcpserver import MCPServer

from quorate.data.errors import QuorateError
from quorate_reports import cli
from quorate_reports.agents.limited_process import ToolLimits, run
from quorate_reports.agents.project_root import Project
from quorate_reports.agents.tool_results import ToolAnswer, answer

INSTRUCTIONS = """\
Quorate tries every order of events in a design, written as a small Python class, and shows the shortest way to break a
promise. Begin with new_model and check. Mend what fails, ask with receipt whether the answer is worth something, and
show the receipt to whoever reads your change. Each answer names the next step."""
Topic: TypeAlias = Literal["example", "types", "messages", "rest"]
"""The parts of the page on the language."""
MENDED = "fix the model, by hand or with the tool mend if check suggests it, and check again"


def server(root: Path, limits: ToolLimits) -> MCPServer:
    """The server for a project folder."""
    made = MCPServer("quorate", instructions=INSTRUCTIONS, version=version("quorate-checker"), log_level="ERROR")
    for tool in Tools(Project(root.resolve()), limits).all():
        made.add_tool(tool, structured_output=True)
    return made


class Tools:
    """The tools. Their names, arguments and docstrings are what an agent sees."""

    def __init__(self, project: Project, limits: ToolLimits) -> None:
        self.project, self.limits = project, limits

    def all(self) -> list[Callable[..., Awaitable[ToolAnswer]]]:
        """All of them, in the order in which they are needed."""
        return [
            self.language_help, self.new_model, self.check, self.explain, self.mend, self.prove, self.mutate, self.diff,
            self.check_log, self.receipt,
        ]  # fmt: skip

    async def _answer(self, words: list[str], **following: str) -> ToolAnswer:
        done = await run(words, self.project.root, self.limits)
        return answer(done, {name.replace("_", " "): text for name, text in following.items()})

    async def language_help(self, topic: Topic = "example") -> ToolAnswer:
        """How a model is written: a whole example first, then the types, messages between nodes, and all the rest."""
        text = (Path(cli.__file__).parent / "language.md").read_text(encoding="utf-8")
        # a part ends with its example, and the last has none
        parts = dict(zip(get_args(Topic), text.split("\n```\n\n"), strict=True))
        lines = [*parts[topic].splitlines(), *(["```"] if topic != "rest" else [])]
        others = ", ".join(name for name in parts if name != topic)
        return ToolAnswer(verdict="good", exit_code=0, says=lines, next=f"new_model writes one; other topics: {others}")

    async def new_model(self, file: str, text: str = "", like: str = "queue") -> ToolAnswer:
        """Write a new model to a file such as jobs.py, and never over one that exists. Without a text it is a small
        example with a bug in it: like is queue, messages, cache, lock or worker."""
        with _Refusing() as refusing:
            place = self.project.file(file)
            if not text:
                return await self._answer(["new", place, f"--like={like}"], good=f"check({file!r}) finds the bug")
            path = self.project.root / place
            path.parent.mkdir(parents=True, exist_ok=True)
            with path.open("x", encoding="utf-8", newline="\n") as out:
                out.write(text)
            return await self._answer(["check", place, "--only-read"], good=f"check({file!r}) tries every order")
        return refusing.answer

    async def check(self, model: str, parameters: dict[str, str] | None = None) -> ToolAnswer:
        """Try every order of events. The answer has the shortest way to break a promise, with what changes in each
        step; or how many states keep them all. A model is a file, or file.py:Class."""
        with _Refusing() as refusing:
            limits = [f"--max-time={self.limits.seconds / 2:g}", f"--max-memory={self.limits.memory // 2}"]
            return await self._answer(
                ["check", self.project.model(model), *_given(parameters), *limits],
                good="ask receipt whether this answer is worth something",
                doubtful="nothing was checked: let the actions happen, and say what must be true",
                fails=f"{MENDED}; explain says why a step can or cannot be taken",
                not_known="make the model smaller: fewer nodes, lower bounds",
            )
        return refusing.answer

    async def explain(self, model: str, step: str = "", at: int = -1) -> ToolAnswer:
        """Explain the last failure of a model as a diagram. With a step, such as take(w1): why it can or cannot be
        taken after step number at of that failure."""
        with _Refusing() as refusing:
            asked = [f"--why={step}", *([f"--at={at}"] if at >= 0 else [])] if step else ["--as=sequence"]
            return await self._answer(
                ["show", f"--model={self.project.model(model)}", *asked],
                good=MENDED, doubtful="it no longer happens: check again", fails=MENDED,
            )  # fmt: skip
        return refusing.answer

    async def mend(self, model: str, apply: int = 0) -> ToolAnswer:
        """Look for the smallest changes of a model after which it keeps every promise. With apply, the number of one,
        it is written into the file."""
        with _Refusing() as refusing:
            made = [f"--apply={apply}"] if apply else [f"--max-time={self.limits.seconds / 2:g}"]
            return await self._answer(
                ["mend", self.project.model(model), *made],
                good="check again" if apply else "choose a change that the real system can make, and apply it",
                doubtful="mend it by hand: which step comes too early?",
                not_known="mend it by hand: which step comes too early?",
            )
        return refusing.answer

    async def prove(self, model: str) -> ToolAnswer:
        """Prove with z3 that the promises hold after any number of steps, with any number of nodes if it can be."""
        with _Refusing() as refusing:
            return await self._answer(
                ["prove", self.project.model(model), f"--max-time={self.limits.seconds / 2:g}"],
                good="receipt says what else is known",
                fails=MENDED,
                not_known="a search of all states may be enough: check",
            )
        return refusing.answer

    async def mutate(self, model: str, at_most: int = 20) -> ToolAnswer:
        """Make small mistakes in a model, and see whether its promises notice."""
        with _Refusing() as refusing:
            return await self._answer(
                ["mutate", self.project.model(model), f"--at-most={at_most}"],
                good="a mistake that survived may do no harm; if it does, say which promise it breaks",
                doubtful="say what must not happen, in words that a wrong step could break",
            )
        return refusing.answer

    async def diff(self, old: str, new: str) -> ToolAnswer:
        """What an edit changes in behaviour. Each is a model, or one as git has it, such as HEAD:jobs.py."""
        with _Refusing() as refusing:
            return await self._answer(
                ["diff", self.project.version(old), self.project.version(new)],
                good="both do the same",
                doubtful="is what is gained and lost what you meant?",
                fails=MENDED,
            )
        return refusing.answer

    async def check_log(self, adapter: str, log: str) -> ToolAnswer:
        """Compare the log of a program, in any language, with a model. The adapter is a Python file that says what a
        line of the log means."""
        with _Refusing() as refusing:
            return await self._answer(
                ["check-log", self.project.model(adapter), self.project.file(log)],
                good="the program did what the design allows",
                fails="the line that is shown is one that the design forbids: which of them is wrong?",
            )
        return refusing.answer

    async def receipt(self, model: str, tests: list[str] | None = None) -> ToolAnswer:
        """What is known of a design, and what is not: for the description of your change. tests are files whose tests
        hold the code to this model."""
        with _Refusing() as refusing:
            code = [f"--code={self.project.file(test)}" for test in tests or ()]
            return await self._answer(
                ["receipt", self.project.model(model), *code, f"--max-time={self.limits.seconds / 3:g}"],
                good="put this into the description of your change, with what is not said",
                doubtful="each ✗ is a way in which the answer is empty: do what its help says, and ask again",
                fails=MENDED,
            )
        return refusing.answer


class _Refusing:
    """Turns an error into an answer: its message, and its cure as the next step."""

    answer: ToolAnswer

    def __enter__(self) -> _Refusing:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, _: object) -> bool:
        match error:
            case QuorateError():
                said, cure = error.message, error.hint
            case FileExistsError():
                said, cure = "the file exists already", "choose another name, or edit it"
            case OSError():
                said, cure = f"the file cannot be written: {error.strerror}", None
            case _:
                return False
        self.answer = ToolAnswer(verdict="error", exit_code=2, says=[said], next=cure or "name another file")
        return True


def _given(parameters: dict[str, str] | None) -> list[str]:
    return [f"--parameter={name}={value}" for name, value in (parameters or {}).items()]
