"""Tests for OS-specific behavior that can be simulated on Linux. `tests/platforms` runs complete commands."""

import ast
import ctypes
import subprocess
from pathlib import Path

import psutil
import pytest

from quorate.host import cgroups, files, memory, shell


@pytest.mark.parametrize(
    ("word", "powershell", "cmd"),
    [
        (r"models\jobs.py:Queue", r"models\jobs.py:Queue", r"models\jobs.py:Queue"),
        ("--max-depth", "--max-depth", "--max-depth"),
        ("", "''", '""'),
        ("crash=1,loss=1", "'crash=1,loss=1'", '"crash=1,loss=1"'),
        ("it's $x & y", "'it''s $x & y'", '"it\'s $x & y"'),
        ("my folder\\", "'my folder\\'", '"my folder\\\\"'),
        ('say "a"', "'say \"a\"'", '"say ""a"""'),
        ("%PATH%", "'%PATH%'", '%"PATH"%'),
        ("-1.5", "'-1.5'", '"-1.5"'),
    ],
)
def test_quoting_for_powershell_and_cmd(word, powershell, cmd):
    assert (shell.quote(word, "powershell"), shell.quote(word, "cmd")) == (powershell, cmd)


def test_a_posix_shell_runs_the_printed_command(tmp_path):
    (folder := tmp_path / "it's here").mkdir()
    command = shell.with_env_var("SEED", "a b;$c", shell.join_command(["sh", "-c", 'echo "$SEED"; pwd']))
    output = subprocess.check_output(shell.with_working_dir(str(folder), command), shell=True, text=True)
    assert output.splitlines() == ["a b;$c", str(folder)]


@pytest.mark.parametrize(
    ("name", "expected"),
    [("powershell", "$env:N='1:2'; pytest; $env:N=$null"), ("cmd", 'set "N=1:2" & pytest & set "N="')],
)
def test_environment_variable_is_unset_after_the_command(monkeypatch, name, expected):
    """A leftover QUORATE_SCHEDULE would make every later test run a single schedule."""
    monkeypatch.setattr(shell, "detect_shell", lambda: name)
    assert shell.with_env_var("N", "1:2", "pytest") == expected


@pytest.mark.parametrize("letter", ["p", "é", "票"])
def test_long_names_are_shortened_and_stay_distinct(letter):
    names = {files.safe_file_name(letter * 300 + ending) for ending in "12"}
    assert len(names) == 2
    assert all(name.startswith(letter * 30) and len(f"{name}.trace.json".encode()) <= 143 for name in names)


def test_device_names_are_avoided_on_every_platform():
    names = ["aux", "NUL.svg", "com1", "consistent", "auxiliary"]
    assert list(map(files.safe_file_name, names)) == ["_aux", "_NUL.svg", "_com1", "consistent", "auxiliary"]


def test_replacing_an_open_file_is_retried_on_windows(tmp_path, monkeypatch):
    refusals, replace = [PermissionError()], Path.replace

    def refuse_once(source, target):
        if refusals:
            raise refusals.pop()
        replace(source, target)

    monkeypatch.setattr(files, "WINDOWS", True)
    monkeypatch.setattr(Path, "replace", refuse_once)
    (tmp_path / "part").write_bytes(b"new")
    files.replace_file(tmp_path / "part", tmp_path / "whole")
    assert (tmp_path / "whole").read_bytes() == b"new"


def test_reserved_memory_is_committed_incrementally_in_place():
    reserved = memory.ReservedMemory(5 * memory.HUGE_PAGE + 8)
    assert reserved.committed == 0
    reserved.commit(1)
    ctypes.c_uint64.from_address(reserved.address).value = 7
    assert reserved.committed == memory.HUGE_PAGE
    reserved.commit(1 << 40)
    with reserved.view("Q") as words:
        assert (reserved.committed, words[0], words[-1]) == (reserved.size, 7, 0)
    reserved.close()


def test_cgroup_memory_limit_applies_when_psutil_fails(monkeypatch):
    def without_proc():
        raise FileNotFoundError

    monkeypatch.setattr(psutil, "virtual_memory", without_proc)
    monkeypatch.setattr(cgroups, "free_memory", lambda: 1000)
    assert memory.available_memory() == 1000
    assert memory.reservable_memory() > 0


def uses_the_locale(call):
    """Return whether a call reads or writes text without naming an encoding."""
    name, keywords = ast.unparse(call.func), {keyword.arg for keyword in call.keywords}
    if "encoding" in keywords:
        return False
    if name.endswith((".read_text", ".write_text")):
        return len(call.args) == name.endswith(".write_text")
    if name == "open" or (name.endswith(".open") and name != "os.open"):
        modes = call.args[name == "open" :]
        return not modes or (isinstance(modes[0], ast.Constant) and "b" not in modes[0].value)
    return name.startswith("subprocess.") and "text" in keywords


@pytest.mark.slow
def test_source_has_explicit_encodings_and_no_unix_apis_outside_host(repository):
    violations = []
    for path in [*(repository / "checker").rglob("*.py"), *(repository / "reports").rglob("*.py")]:
        text = path.read_text("utf-8")
        if any(word in text for word in ("open(", "_text(", "subprocess.")):
            calls = [node for node in ast.walk(ast.parse(text)) if isinstance(node, ast.Call)]
            violations += [f"{path}:{call.lineno}" for call in calls if uses_the_locale(call)]
        if path.parent.name != "host":
            unix = ("import fcntl", "import resource", "import mmap", "os.sysconf", '"/proc')
            violations += [f"{path}: {word}" for word in unix if word in text]
    assert violations == []
