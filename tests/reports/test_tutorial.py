"""Runs the tutorial and how-to pages: writes each code block to its file, runs each command, and compares output.

QUORATE_UPDATE_GOLDEN=1 rewrites the output in the pages. A `…` line matches any number of lines.
"""

import os
import re
import shlex
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

import pytest
from reader import BLOCK, take_over

pytestmark = pytest.mark.never_sampled

PAGES = [
    "tutorial.md",
    "tutorial-consensus.md",
    "how-to/write-a-model.md",
    "how-to/model-processes.md",
    "how-to/check-convergence.md",
    "how-to/read-a-counterexample.md",
    "how-to/automatic-repair.md",
    "how-to/probabilistic-checking.md",
    "how-to/conformance-testing.md",
    "how-to/simulation-testing.md",
    "how-to/validate-logs.md",
    pytest.param("how-to/test-a-cluster.md", marks=pytest.mark.skipif(not find_spec("pysyncobj"), reason="dev extra")),
    "how-to/find-bugs-in-large-models.md",
    "how-to/coding-agents.md",
    "how-to/prove-invariants.md",
    "how-to/mutation-testing.md",
    "how-to/model-transactions.md",
    "explanation/liveness-and-fairness.md",
]
PICTURES = {
    "how-to/check-convergence.md": "lost-rumor.svg",
    "how-to/model-processes.md": "process.svg",
    "how-to/model-transactions.md": "lost-update.svg",
}
"""The file in docs/images that shows a page's first counterexample."""
TIME = re.compile(r"(?<=\w, )<?[0-9.]+ m?s$", re.MULTILINE)
"""The elapsed time at the end of a check's statistics line."""
# Make Hypothesis fast and deterministic; its defaults draw more examples, at random.
FEW_EXAMPLES = """
from hypothesis import settings

settings.register_profile("few", derandomize=True, max_examples=30, database=None, deadline=None)
settings.load_profile("few")
"""
WITHOUT_PROGRESS = """
from quorate_reports.cli import main, progress

progress.PLAIN_INTERVAL = 3_600.0
main.main()
"""


def run(command: str, quorate) -> str:
    """Run a command and return its output, with pytest's duration normalized to one second."""
    program, *words = shlex.split(command)
    if program == "quorate" and words[0] == "prove":
        # z3 numbers its own names per process, so earlier proofs would change which lemmas are inferred.
        words = [sys.executable, "-c", WITHOUT_PROGRESS, *words]
        ended = subprocess.run(words, capture_output=True, text=True, check=False)
        return ended.stdout + ended.stderr
    if program == "quorate":
        ended = quorate(*words)
        return ended.out + ended.err
    assert program == "pytest"
    Path("conftest.py").write_text(FEW_EXAMPLES)
    words = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", *words]
    ended = subprocess.run(words, capture_output=True, text=True, check=False)
    return re.sub(r" in \d+\.\d+s( \([\d:]+\))?", " in 1.00s", ended.stdout)


def as_shown(body: str, quorate) -> str:
    """Rerun a console block and return it updated, or unchanged if only timings or elided lines differ."""
    commands = re.findall(r"^\$ (.*)$", body, re.MULTILINE)
    now = "".join(f"$ {command}\n{run(command, quorate)}" for command in commands)
    pattern = re.escape(TIME.sub("", body)).replace("\n…\\\n", "\n(?:.*\n)*")
    return body if re.fullmatch(pattern, TIME.sub("", now)) else now


@pytest.mark.slow
@pytest.mark.parametrize("name", PAGES)
def test_page_shows_actual_command_output(name, quorate, repository, monkeypatch):
    # On a busy machine z3 could time out, which would change the report.
    monkeypatch.setattr("quorate_reports.commands.check.run_check.Z3_TIME", "60s")
    # pytest truncates its lines only outside CI.
    monkeypatch.delenv("CI", raising=False)
    monkeypatch.delenv("PYTEST_ADDOPTS", raising=False)
    # Suppress progress lines, which a slow search would print.
    monkeypatch.setattr("quorate_reports.cli.progress.PLAIN_INTERVAL", 3_600.0)
    page = repository / "docs" / name
    text, updated, offset, diagrams = page.read_text(), "", 0, []
    for block in BLOCK.finditer(text):
        updated += text[offset : block.start()]
        offset = block.end()
        language, body = block.groups()
        if language == "console":
            body = as_shown(body, quorate)
            diagrams += [path.read_text() for path in Path().glob("quorate-out/*/*.svg")]
        elif language == "text" and (log := re.search(r"`(\w+\.log)`:\n\n$", updated)):
            Path(log[1]).write_text(body)
        else:
            files = {path.name: path.read_text() for path in Path().glob("*.py")}
            take_over(files, language, body, updated)
            for path, content in files.items():
                Path(path).write_text(content)
        updated += f"```{language}\n{body}```"
    updated += text[offset:]
    expected = {page: updated}
    if name in PICTURES:
        expected[repository / "docs" / "images" / PICTURES[name]] = diagrams[0]
    for path, content in expected.items():
        if os.environ.get("QUORATE_UPDATE_GOLDEN"):
            path.write_text(content)
        assert content == path.read_text()
