"""Tests for restricted environments: no home directory, no executable memory, no llvmlite, and `python -O`."""

import os
import subprocess
import sys

import pytest

import quorate
from quorate import Int, Model, action, require
from quorate.data.errors import UsageError
from quorate.host import cache

ASSERTS = """
from quorate import Int, Model, action


class Counter(Model):
    n = Int(0, 5, init=0)

    @action()
    def count(self):
        assert self.n < 3, "three are enough"
        self.n += 1
"""


class Tap(Model):
    drops = Int(0, 5, init=0)

    @action
    def drip(self):
        require(self.drops < 5)
        self.drops += 1


def test_check_runs_uncached_without_a_home_directory(monkeypatch, tmp_path):
    """Regression test: the check raised an internal error or created a directory named `~`."""
    monkeypatch.delenv("XDG_CACHE_HOME", raising=False)
    monkeypatch.setattr(os.path, "expanduser", lambda path: path)
    monkeypatch.chdir(tmp_path)
    assert quorate.check(Tap, properties=[], z3_time=1.0).states.distinct == 6
    assert not cache.default_cache_dir().exists()
    assert list(tmp_path.iterdir()) == []


def test_denied_executable_memory_is_a_usage_error(monkeypatch):
    def denied():
        raise PermissionError(13, "cannot allocate executable memory")

    monkeypatch.setattr("llvmlite.binding.check_jit_execution", denied)
    with pytest.raises(UsageError, match="denies executable memory"):
        quorate.check(Tap, properties=[])


@pytest.mark.slow
@pytest.mark.parametrize("llvmlite", ["raise ImportError('not installed')", "raise OSError('no shared library')"])
def test_missing_llvmlite_prints_one_message_and_no_traceback(llvmlite, tmp_path):
    (tmp_path / "llvmlite.py").write_text(llvmlite)
    (tmp_path / "counter.py").write_text(ASSERTS)
    program = [sys.executable, "-m", "quorate", "check", "counter.py"]
    environment = os.environ | {"PYTHONPATH": str(tmp_path)}
    process = subprocess.run(program, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
    assert process.returncode == UsageError.exit_code
    assert process.stderr.count("needs llvmlite") == 1
    assert "Traceback" not in process.stderr


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("level", ["1", "2"])
def test_model_asserts_are_never_silently_stripped_by_python_o(level, tmp_path):
    """Regression test: under -O, Python skipped an assert that the compiled model failed, causing an internal error."""
    (tmp_path / "counter.py").write_text(ASSERTS)
    via_finder = "from quorate.language.loading.finder import find_model; "
    via_finder += "print(quorate.check(find_model('counter.py')).exit_code)"
    via_import = "import counter; quorate.check(counter.Counter)"
    runs = [
        subprocess.run(
            [sys.executable, *(["-O"] * int(level)), "-c", f"import quorate; {line}"],
            cwd=tmp_path, capture_output=True, text=True, check=False,
        )
        for line in (via_finder, via_import)
    ]  # fmt: skip
    assert runs[0].stdout.strip() == str(quorate.data.errors.Exit.ASSERTION), runs[0].stderr
    assert "LoadError" in runs[1].stderr.splitlines()[-2]
