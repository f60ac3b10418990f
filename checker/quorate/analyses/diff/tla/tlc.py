"""TLC, the model checker for TLA+, as the user has installed it: it finds the states of a specification."""

from __future__ import annotations

import os
import re
import shutil
import signal
import subprocess
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from itertools import takewhile
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from quorate.analyses.diff.diff import LARGEST_MAPPED
from quorate.analyses.diff.tla.dump_parser import SpecificationGraph, read_graph
from quorate.data.errors import LoadError, UsageError
from quorate.host.deadline import OutOfPatience, Patience
from quorate.host.input import text_of

JAR = "tla2tools.jar"
VARIABLE = "TLA2TOOLS"
"""The environment variable that names the jar."""
USUAL = (
    ".vscode*/extensions/*tlaplus*/tools",
    ".cursor*/extensions/*tlaplus*/tools",
    ".local/lib",
    ".local/share/tlaplus",
)
"""The usual folders below the home folder, that of the extension for Visual Studio Code among them."""
STATE = re.compile(rb"^-?\d+ \[", re.MULTILINE)
"""The beginning of a state in a graph, not of a step."""
TOKEN = re.compile(r'"(?:[^"\\\n]|\\.)*"|\\\*[^\n]*|\(\*|\w+|.', re.DOTALL)
"""A token of a TLC configuration: a string, a line comment, the start of a block comment, a word or a character."""
IN_COMMENT = re.compile(r"\(\*|\*\)|.", re.DOTALL)
MEANT = ("SPECIFICATION", "INIT", "NEXT", "CONSTANTS?", "CONSTRAINTS?", "ACTION_CONSTRAINTS?")
LEFT = (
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
"""Parts of a configuration about more than the steps, and those that would have TLC leave out states."""

NOISE = (
    r"Starting|Finished|Semantic errors:|\*+ Errors|Fatal errors|Error: Parsing or|Error: TLC threw|TLC threw|"
    r"This was probably|See the User|The exception was"
)


def find_states(
    specification: Path,
    *,
    configuration: Path | None = None,
    jar: Path | None = None,
    max_time: float | None = None,
    model_states: int | None = None,
    interrupted: Callable[[], bool] = lambda: False,
) -> SpecificationGraph:
    """All states and steps of a specification: a `.tla` file, or a `.dot` file that TLC has written of one.

    `configuration` is the `.cfg` file that TLC reads, the one beside the specification if none is given; `jar` is
    `tla2tools.jar`. Raises UsageError for what is missing, too large, or takes too long, and LoadError for what TLC
    refuses. `model_states`, how many the model has, is for these messages.
    """
    if ".dot" in specification.suffixes:
        return read_graph(specification, specification.name)
    own = configuration or specification.with_suffix(".cfg")
    if not specification.exists():
        raise LoadError(f"there is no file {specification}")
    if not own.exists():
        hint = "TLC reads there what the constants are; --config names another file"
        raise UsageError(f"{specification} has no configuration {own.name} beside it", hint=hint)
    command = [*_java(jar), "-DTLA-Library=" + str(specification.resolve().parent), "tlc2.TLC"]
    with TemporaryDirectory(prefix="quorate-") as folder:
        kept, graph = Path(folder) / "behaviour.cfg", Path(folder) / "states.dot"
        kept.write_text(steps_of(text_of(own)), encoding="utf-8")
        command += ["-deadlock", "-metadir", folder, "-config", str(kept), "-dump", "dot,actionlabels", str(graph)]
        progress = _WrittenStates(graph, specification.name, model_states)
        _run([*command, specification.name], specification.resolve().parent, Patience(max_time, interrupted), progress)
        return read_graph(graph, specification.name)


def steps_of(configuration: str) -> str:
    """The part of a configuration that is about the steps: no properties, symmetry or views."""
    kept, is_kept, comments = list[str](), False, 0
    position = 0
    while position < len(configuration):
        token = (IN_COMMENT if comments else TOKEN).match(configuration, position)
        assert token is not None
        text, position = token[0], token.end()
        if text == "(*" or comments or text.startswith("\\*"):
            # block comments nest
            comments += {"(*": 1, "*)": -1}.get(text, 0)
            text = "" if comments else " "
        elif re.fullmatch("|".join((*MEANT, *LEFT)), text):
            is_kept = re.fullmatch("|".join(MEANT), text) is not None
        if is_kept:
            kept.append(text)
    return "".join(kept)


def _java(jar: Path | None) -> Iterator[str]:
    """The words that run something of the tools, with the community's modules if they lie beside them."""
    java = shutil.which("java")
    found = jar or _jar()
    if java is None or found is None or not found.is_file():
        missing = "Java" if java is None else f"{found or JAR}"
        raise UsageError(
            f"TLC finds the states of a specification, and there is no {missing}",
            hint=f"--tlc names {JAR}; or have TLC write a file elsewhere, with `-deadlock -dump dot,actionlabels "
            "Spec.dot`, and compare with that",
        )
    jars = [found, *sorted(found.parent.glob("CommunityModules*.jar"))]
    yield from (java, "-XX:+UseParallelGC", "-cp", os.pathsep.join(str(one.resolve()) for one in jars))


def _jar() -> Path | None:
    """The newest of those that are where they usually are."""
    if given := os.environ.get(VARIABLE):
        return Path(given)
    if Path(JAR).is_file():
        return Path(JAR)
    found = [jar for place in USUAL for jar in Path.home().glob(f"{place}/{JAR}")]
    return max(found, key=lambda jar: jar.stat().st_mtime, default=None)


class _WrittenStates:
    """Counts the states in a graph while TLC writes it, and ends TLC soon after there are too many."""

    def __init__(self, graph: Path, name: str, model_states: int | None) -> None:
        self.graph, self.name, self.model_states = graph, name, model_states
        self.count, self.end = 0, 0

    def stopped(self, why: str) -> UsageError:
        """The error that says how far TLC came."""
        model = "" if self.model_states is None else f"; the model has {self.model_states:,}"
        hint = (
            "are the constants those of the model? --config names a smaller configuration, and --max-time waits longer"
        )
        return UsageError(f"{why}: TLC has found {self.count:,} states of {self.name}{model}", hint=hint)

    def check(self) -> None:
        """Raises UsageError once there are too many to be compared."""
        if not self.graph.exists():
            return
        with self.graph.open("rb") as file:
            file.seek(self.end)
            more = file.read()
        # an unfinished line is read again
        self.end += more.rfind(b"\n") + 1
        self.count += len(STATE.findall(more[: more.rfind(b"\n") + 1]))
        if self.count > LARGEST_MAPPED:
            raise self.stopped(f"more than {LARGEST_MAPPED:,} states are not compared")


@contextmanager
def _ended_with_us() -> Iterator[None]:
    """Meanwhile a request to end, as by `timeout`, raises SystemExit, so that nothing is left running."""

    def end(number: int, _: object) -> None:
        raise SystemExit(128 + number)

    if threading.current_thread() is not threading.main_thread():
        yield
        return
    before = signal.signal(signal.SIGTERM, end)
    try:
        yield
    finally:
        signal.signal(signal.SIGTERM, before)


def _run(command: list[str], folder: Path, patience: Patience, progress: _WrittenStates) -> None:
    """Run TLC to its end. Raises LoadError with what it says if it finds none."""
    # Ctrl-C is for us, who end it then
    pipes: dict[str, Any] = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "start_new_session": True}
    with _ended_with_us(), subprocess.Popen(command, cwd=folder, **pipes) as process:
        try:
            while True:
                patience.check()
                progress.check()
                try:
                    told, _ = process.communicate(timeout=0.2)
                    break
                except subprocess.TimeoutExpired:
                    continue
        except OutOfPatience:
            process.kill()
            raise progress.stopped("TLC did not find all states in time") from None
        except BaseException:
            process.kill()
            raise
    if process.returncode != 0:
        raise LoadError(f"TLC refuses {command[-1]}: {_reason(told.decode(errors='replace'))}")


def _reason(told: str) -> str:
    """The error in TLC's output, without its remarks about itself and the way there."""
    lines = [line.strip() for line in told.splitlines() if line.strip()]
    begins = (number for number, line in enumerate(lines) if re.search(r"error|exception", line, re.IGNORECASE))
    said = takewhile(lambda line: not re.match(r"Error: The (behavior|error)", line), lines[next(begins, 0) :])
    text = " ".join(line for line in dict.fromkeys(said) if not re.match(NOISE, line))
    return text.removeprefix("Error: ").lstrip(": ")[:1000]
