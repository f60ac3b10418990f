"""The command line as a subprocess: closed streams, broken pipes, encodings, interrupts, and lazy imports."""

import json
import os
import pstats
import pty
import shlex
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.data.errors import Exit


@pytest.mark.slow
def test_broken_pipe_keeps_exit_code_and_saved_trace(start, models):
    process = start("check", f"{models}:Unsafe", "--out", "here", "-q")
    process.stdout.close()
    process.stdout = None
    _, err = process.communicate()
    assert process.returncode == Exit.SAFETY
    assert err == ""
    assert Path("here/small.trace.json").exists()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "closed", "code"),
    [
        *((["check", "counters.py:Unsafe", "--out", "here"], c, Exit.SAFETY) for c in (">&-", "2>&-", ">&- 2>&-")),
        (["check", "counters.py:Unsafe", "--out", "here", "--format", "json"], ">&-", Exit.SAFETY),
        (["check", "counters.py:Nothing"], ">&- 2>&-", Exit.LOAD),
        (["--version"], ">&-", 0),
        (["--bogus"], "2>&-", Exit.USAGE),
    ],
)
def test_closed_stream_keeps_exit_code_and_saved_trace(models, arguments, closed, code):
    program = [sys.executable, "-c", "from quorate_reports.cli.main import main; main()", *arguments]
    process = subprocess.run(f"{shlex.join(program)} {closed}", shell=True, capture_output=True, text=True, check=False)
    assert process.returncode == code
    assert "Traceback" not in process.stdout + process.stderr
    assert "internal" not in process.stderr
    assert Path("here/small.trace.json").exists() == (code == Exit.SAFETY)


UNCLOSED = """
from counters import Unsafe

NOTES = open("global.txt", "w")
NOTES.write("loaded")

class Noting(Unsafe):
    _notes = open("attribute.txt", "w")
    _notes.write("loaded")

    def helper(self):
        return NOTES
"""


@pytest.mark.slow
def test_file_left_open_by_model_is_flushed(start, models):
    Path("noting.py").write_text(UNCLOSED)
    process = start("check", "noting.py")
    process.communicate()
    assert process.returncode == Exit.SAFETY
    assert Path("global.txt").read_text() == Path("attribute.txt").read_text() == "loaded"


@pytest.mark.slow
def test_command_runs_under_cprofile(tmp_path):
    profile = tmp_path / "profile"
    subprocess.run([sys.executable, "-m", "cProfile", "-o", profile, "-m", "quorate", "--version"], check=True)
    assert "run_reporting_errors" in pstats.Stats(str(profile)).get_stats_profile().func_profiles


@pytest.mark.slow
def test_unwritable_model_output_keeps_exit_code(start, models):
    Path("noisy.py").write_text('import sys\nfrom counters import Unsafe\nsys.__stdout__.write("no newline")\n')
    process = start("check", "noisy.py:Unsafe", "-q", env={**os.environ, "PYTHONUNBUFFERED": ""})
    process.stdout.close()
    process.stderr.close()
    assert process.wait() == Exit.SAFETY


@pytest.mark.slow
def test_ascii_stdout_gets_ascii_symbols(models, start):
    environment = {**os.environ, "PYTHONIOENCODING": "ascii"}
    process = start("check", f"{models}:Unsafe", env=environment)
    out, _ = process.communicate()
    assert process.returncode == Exit.SAFETY
    assert out.isascii()
    assert out.startswith("x small fails after 2 steps")


@pytest.mark.slow
def test_non_ascii_folder_works_in_c_locale(models, tmp_path):
    folder = tmp_path / "gr\u00f6\u00dfe"
    folder.mkdir()
    (folder / "own.py").write_text("from counters import Unsafe\n\nclass Own(Unsafe):\n    pass\n")
    (folder / "counters.py").write_text(Path("counters.py").read_text())
    c_locale = {**os.environ, "LC_ALL": "C", "PYTHONUTF8": "0", "PYTHONCOERCECLOCALE": "0"}
    program = [sys.executable, "-c", "from quorate_reports.cli.main import main; main()"]
    for cwd, model in ((folder, "own.py"), (tmp_path, f"{folder.name}/own.py")):
        done = subprocess.run(
            [*program, "check", model, "--no-z3", "-v"], cwd=cwd, env=c_locale, capture_output=True, check=False
        )
        assert done.returncode == Exit.SAFETY, done.stderr
        # The path is printed unescaped so that the user can copy it.
        assert f"reproduce: quorate check {model}".encode() in done.stdout.replace(b"'", b"")


ENDLESS = """
from quorate import Int, Map, Model, Node, action

class Endless(Model):
    Place = Node(12)
    x = Map(Place, Int(0, 9), init=0)

    @action(i=Place)
    def step(self, i):
        self.x[i] = self.x[i] + 1 if self.x[i] < 9 else 0
"""


@pytest.mark.slow
def test_sigint_ends_search_with_partial_counts(start, as_published):
    Path("endless.py").write_text(ENDLESS)
    terminal, end = pty.openpty()
    process = start("check", "endless.py", "--format", "json", stderr=end, env={**os.environ, "TERM": "xterm"})
    os.close(end)
    shown = b""
    # Wait until the progress line shows that the search has started.
    while b"distinct" not in shown and process.poll() is None:
        shown += os.read(terminal, 4096)
    process.send_signal(signal.SIGINT)
    out, _ = process.communicate()
    os.close(terminal)
    assert process.returncode == Exit.INCONCLUSIVE
    as_published(["check", "--format", "json"], out)
    data = json.loads(out)
    assert data["verdict"] == "inconclusive"
    assert data["states"]["distinct"] > 0
    assert b"Traceback" not in shown


def test_cli_import_does_not_load_heavy_dependencies():
    """Importing these packages takes longer than checking a small model."""
    heavy = ["graphviz", "llvmlite", "numpy", "z3", "jinja2", "hypothesis"]
    names = ("cli.app", "commands.check.command", "commands.prove.command")
    modules = ", ".join(f"quorate_reports.{name}" for name in names)
    code = f"import sys, {modules}; print(sorted({{*{heavy}}} & {{*sys.modules}}))"
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert done.stdout.strip() == "[]"


@pytest.mark.slow
@pytest.mark.parametrize("options", [["--no-z3"], []], ids=["without z3", "with z3 beside"])
def test_cached_check_does_not_load_heavy_modules(models, tmp_path, options):
    heavy = [
        "graphviz",
        "numpy",
        "z3",
        "jinja2",
        "hypothesis",
        "quorate.data.proof_results",
        "quorate.data.reasons.unproved",
        "quorate.data.reasons.liveness",
        "quorate.execution.divergence",
        "quorate.compiler.stored_ir",
        "quorate_reports.diagrams",
        "quorate.execution.rerun",
        "concurrent.futures",
        "email",
        "importlib.metadata",
        "rich.console",
        "html",
        "quorate.compiler.diagnostics",
        "quorate.extensions.database",
        "quorate.codegen.entry_points",
    ]
    code = f"""
import atexit, sys
from quorate_reports.cli.main import main
sys.argv = ["quorate", "check", "{models}:Counter", *{options}]
atexit.register(lambda: print(sorted({{*{heavy}}} & {{*sys.modules}}), file=sys.stderr))
main()
"""
    environment = {**os.environ, "XDG_CACHE_HOME": str(tmp_path / "cache")}
    for _ in range(2):
        process = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, env=environment)
        assert process.returncode == 0, process.stderr
    assert process.stderr.splitlines()[-1] == "[]"
