"""The command that installs a missing extra, for each way to install Quorate."""

import sys
import tomllib

import pytest

from quorate.host import extras, shell


def test_requirements_match_pyproject(repository):
    declared = tomllib.loads((repository / "pyproject.toml").read_text())["project"]["optional-dependencies"]
    del declared["dev"]
    assert declared == {extra: [requirement] for extra, requirement in extras.EXTRAS.items()}


PIP = "'/my env/python' -m pip install"
UV = "uv pip install --python '/my env/python'"


@pytest.mark.parametrize(
    ("folder", "files", "available", "expected"),
    [
        ("venv", {"pyvenv.cfg": "home = /usr/bin"}, {"pip", "uv"}, PIP),
        ("usr", {}, {"pip"}, PIP),
        ("venv", {"pyvenv.cfg": "home = /usr/bin\nuv = 0.9.0"}, set(), UV),
        ("tools/quorate-checker", {"pyvenv.cfg": "uv = 0.9.0", "uv-receipt.toml": ""}, {"uv"}, UV),
        ("venv", {"pyvenv.cfg": "home = /usr/bin"}, {"uv"}, UV),
        ("venv", {"pyvenv.cfg": "home = /opt/uv/bin"}, set(), "pip --python '/my env/python' install"),
        ("venvs/quorate-checker-old", {"pipx_metadata.json": "{}"}, {"pip"}, "pipx inject quorate-checker-old"),
        ("cache/0a1b", {"pipx_metadata.json": "{}"}, {"pip"}, PIP),
    ],
)
def test_the_command_fits_the_installation(tmp_path, monkeypatch, folder, files, available, expected):
    prefix = tmp_path / folder
    prefix.mkdir(parents=True)
    for name, text in files.items():
        (prefix / name).write_text(text)
    monkeypatch.setattr(sys, "prefix", str(prefix))
    monkeypatch.setattr(sys, "executable", "/my env/python")
    monkeypatch.setattr(extras, "find_spec", lambda name: name if name in available else None)
    monkeypatch.setattr(extras.shutil, "which", lambda name: name if name in available else None)
    assert extras.missing_extra_error("chance", "this").hint == f"{expected} 'scipy>=1.18'"


def test_powershell_calls_a_quoted_interpreter(monkeypatch):
    monkeypatch.setattr(sys, "executable", r"C:\Program Files\python.exe")
    monkeypatch.setattr(extras, "find_spec", lambda name: name)
    monkeypatch.setattr(shell, "detect_shell", lambda: "powershell")
    assert extras.install_command("mcp>=2") == r"& 'C:\Program Files\python.exe' -m pip install 'mcp>=2'"
