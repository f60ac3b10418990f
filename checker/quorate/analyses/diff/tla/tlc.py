"""Invocation of the user's installation of TLC, the TLA+ model checker, to dump a specification's state graph."""

import os
import re
import shutil
import signal
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import takewhile
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from quorate.analyses.diff.diff import MAX_NATIVE_STATES
from quorate.analyses.diff.tla.dump_parser import SpecificationGraph, read_tlc_dump
from quorate.data.errors import LoadError, UsageError
from quorate.host.deadline import Deadline, DeadlineExceeded
from quorate.host.input import read_input_text

JAR_NAME = "tla2tools.jar"
JAR_ENV_VAR = "TLA2TOOLS"
"""The environment variable that holds the path of the jar."""
JAR_SEARCH_GLOBS = (
    ".vscode*/extensions/*tlaplus*/tools",
    ".cursor*/extensions/*tlaplus*/tools",
    ".local/lib",
    ".local/share/tlaplus",
)
"""The usual locations of the jar under the home directory, including the VS Code extension's."""
STATE_LINE = re.compile(rb"^-?\d+ \[", re.MULTILINE)
"""The start of a state line, as opposed to an edge line, in a DOT dump."""
CONFIG_TOKEN = re.compile(r'"(?:[^"\\\n]|\\.)*"|\\\*[^\n]*|\(\*|\w+|.', re.DOTALL)
"""A token of a TLC configuration: a string, a line comment, the start of a block comment, a word or a character."""
COMMENT_TOKEN = re.compile(r"\(\*|\*\)|.", re.DOTALL)
KEPT_SECTIONS = ("SPECIFICATION", "INIT", "NEXT", "CONSTANTS?", "CONSTRAINTS?", "ACTION_CONSTRAINTS?")
DROPPED_SECTIONS = (
    "INVARIANTS?",
    "PROPERTY",
    "PROPERTIES",
    "SYMMETRY",
    "VIEW",
    "ALIAS",
    "POSTCONDITION",
    "CHECK_DEADLOCK",
    "_PERIODIC",
    "_RL_REWARD",
)
"""Configuration sections that do not define the transition relation, or that would make TLC omit states."""

NOISE_PATTERN = (
    r"Starting|Finished|Semantic errors:|\*+ Errors|Fatal errors|Error: Parsing or|Error: TLC threw|TLC threw|"
    r"This was probably|See the User|The exception was"
)


def dump_state_graph(
    specification: Path,
    *,
    configuration: Path | None = None,
    jar: Path | None = None,
    model_states: int | None = None,
    deadline: Deadline | None = None,
) -> SpecificationGraph:
    """Return the state graph of a `.tla` file by running TLC, or read it from a `.dot` file that TLC dumped.

    `configuration` defaults to the `.cfg` file next to the specification, and `jar` is the path of `tla2tools.jar`.
    `model_states` is the model's state count, for error messages. Raises UsageError if a tool or the configuration is
    missing or a limit is exceeded, and LoadError if the specification is missing or TLC rejects it.
    """
    if ".dot" in specification.suffixes:
        return read_tlc_dump(specification, specification.name)
    config = configuration or specification.with_suffix(".cfg")
    if not specification.exists():
        raise LoadError(f"there is no file {specification}")
    if not config.exists():
        hint = "create it to give TLC the constants, or name another file with --config"
        raise UsageError(f"the TLC configuration {config} for {specification} does not exist", hint=hint)
    command = [*_java_command(jar), "-DTLA-Library=" + str(specification.resolve().parent), "tlc2.TLC"]
    with TemporaryDirectory(prefix="quorate-") as folder:
        stripped, graph = Path(folder) / "behavior.cfg", Path(folder) / "states.dot"
        stripped.write_text(strip_config(read_input_text(config)), encoding="utf-8")
        command += ["-deadlock", "-metadir", folder, "-config", str(stripped), "-dump", "dot,actionlabels", str(graph)]
        progress = _DumpProgress(graph, specification.name, model_states)
        _run([*command, specification.name], specification.resolve().parent, deadline or Deadline(), progress)
        return read_tlc_dump(graph, specification.name)


def strip_config(configuration: str) -> str:
    """Keep only the sections of a TLC configuration that define behavior, dropping properties, symmetry and views."""
    tokens, keep, comment_depth = list[str](), False, 0
    position = 0
    while position < len(configuration):
        token = (COMMENT_TOKEN if comment_depth else CONFIG_TOKEN).match(configuration, position)
        assert token is not None
        text, position = token[0], token.end()
        if text == "(*" or comment_depth or text.startswith("\\*"):
            # Block comments nest.
            comment_depth += {"(*": 1, "*)": -1}.get(text, 0)
            text = "" if comment_depth else " "
        elif re.fullmatch("|".join((*KEPT_SECTIONS, *DROPPED_SECTIONS)), text):
            keep = re.fullmatch("|".join(KEPT_SECTIONS), text) is not None
        if keep:
            tokens.append(text)
    return "".join(tokens)


def _java_command(jar: Path | None) -> Iterator[str]:
    """Yield the `java` command and its class path, including any CommunityModules jars next to the tools jar."""
    java = shutil.which("java")
    tools = jar or _find_jar()
    if java is None or tools is None or not tools.is_file():
        missing = "Java" if java is None else f"{tools or JAR_NAME}"
        raise UsageError(
            f"TLC is needed to explore the specification, but {missing} was not found",
            hint=f"install Java and pass {JAR_NAME} with --tlc, or run TLC elsewhere with "
            "`-deadlock -dump dot,actionlabels Spec.dot` and compare with that file",
        )
    jars = [tools, *sorted(tools.parent.glob("CommunityModules*.jar"))]
    yield from (java, "-XX:+UseParallelGC", "-cp", os.pathsep.join(str(path.resolve()) for path in jars))


def _find_jar() -> Path | None:
    """Find the tools jar in the environment, the current directory, or else the newest in the usual locations."""
    if configured := os.environ.get(JAR_ENV_VAR):
        return Path(configured)
    if Path(JAR_NAME).is_file():
        return Path(JAR_NAME)
    candidates = [jar for pattern in JAR_SEARCH_GLOBS for jar in Path.home().glob(f"{pattern}/{JAR_NAME}")]
    return max(candidates, key=lambda jar: jar.stat().st_mtime, default=None)


class _DumpProgress:
    """A count of the states that TLC has dumped so far, used to stop it when there are too many to compare."""

    def __init__(self, graph: Path, name: str, model_states: int | None) -> None:
        self.graph, self.name, self.model_states = graph, name, model_states
        self.count, self.offset = 0, 0

    def limit_error(self, reason: str) -> UsageError:
        """Return an error that reports how many states TLC had found."""
        model = "" if self.model_states is None else f"; the model has {self.model_states:,}"
        hint = "check that the constants match the model; pass a smaller --config, or a larger --max-time"
        return UsageError(f"{reason}: TLC has found {self.count:,} states of {self.name}{model}", hint=hint)

    def check(self) -> None:
        """Count the newly written states, and raise UsageError if the total exceeds the limit."""
        if not self.graph.exists():
            return
        with self.graph.open("rb") as file:
            file.seek(self.offset)
            chunk = file.read()
        # An incomplete last line is read again next time.
        self.offset += chunk.rfind(b"\n") + 1
        self.count += len(STATE_LINE.findall(chunk[: chunk.rfind(b"\n") + 1]))
        if self.count > MAX_NATIVE_STATES:
            raise self.limit_error(f"diff compares at most {MAX_NATIVE_STATES:,} states")


@contextmanager
def _exit_on_sigterm() -> Iterator[None]:
    """Turn SIGTERM (as sent by `timeout`) into SystemExit within the block, so that the child process is killed."""

    def handler(signum: int, _: object) -> None:
        raise SystemExit(128 + signum)

    if threading.current_thread() is not threading.main_thread():
        yield
        return
    previous = signal.signal(signal.SIGTERM, handler)
    try:
        yield
    finally:
        signal.signal(signal.SIGTERM, previous)


def _run(command: list[str], folder: Path, deadline: Deadline, progress: _DumpProgress) -> None:
    """Run TLC to completion. Raises LoadError with TLC's message if it fails, and UsageError at a limit."""
    # In a new session TLC does not receive Ctrl-C; this process handles it and kills TLC.
    options: dict[str, Any] = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "start_new_session": True}
    with _exit_on_sigterm(), subprocess.Popen(command, cwd=folder, **options) as process:
        try:
            while True:
                deadline.check()
                progress.check()
                try:
                    output, _ = process.communicate(timeout=0.2)
                    break
                except subprocess.TimeoutExpired:
                    continue
        except DeadlineExceeded:
            process.kill()
            raise progress.limit_error("the time limit was reached") from None
        except BaseException:
            process.kill()
            raise
    if process.returncode != 0:
        raise LoadError(f"TLC rejects {command[-1]}: {_extract_error(output.decode(errors='replace'))}")


def _extract_error(output: str) -> str:
    """Extract the error message from TLC's output, without its status lines and error trace."""
    lines = [line.strip() for line in output.splitlines() if line.strip()]
    error_lines = (i for i, line in enumerate(lines) if re.search(r"error|exception", line, re.IGNORECASE))
    relevant = takewhile(lambda line: not re.match(r"Error: The (behavior|error)", line), lines[next(error_lines, 0) :])
    text = " ".join(line for line in dict.fromkeys(relevant) if not re.match(NOISE_PATTERN, line))
    return text.removeprefix("Error: ").lstrip(": ")[:1000]
