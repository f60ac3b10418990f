"""`quorate diff` against a TLA+ specification, with a fake `java` that replays recorded TLC output."""

import json
import os
import shutil
import sys
from pathlib import Path

import pytest

from quorate.data.errors import Exit

RECORDED = Path(__file__).parents[3] / "checker/analyses/diff/tla"
JAVA = f"""#!{sys.executable}
import shutil, sys
from pathlib import Path

if "Typo" in Path(sys.argv[sys.argv.index("-config") + 1]).read_text():
    print("Parsing file\\n\\nSemantic errors:\\n\\nUnknown operator: `Typo'.\\nFinished in 01s")
    sys.exit(150)
shutil.copy({str(RECORDED / "Queue.dot")!r}, sys.argv[sys.argv.index("-dump") + 2])
"""


@pytest.fixture
def folder(tmp_path, monkeypatch):
    """A working directory with a specification and its Python port, and a fake `java` on the PATH."""
    monkeypatch.chdir(tmp_path)
    for name in ("Queue.tla", "Queue.cfg", "port.py"):
        shutil.copy(RECORDED / name, tmp_path)
    Path("bin").mkdir()
    Path("bin/java").write_text(JAVA)
    Path("bin/java").chmod(0o755)
    Path("tla2tools.jar").touch()
    monkeypatch.setenv("PATH", f"{tmp_path / 'bin'}{os.pathsep}{os.environ['PATH']}")
    return tmp_path


def test_faithful_port_matches_specification(folder, quorate):
    result = quorate("diff", "Queue.tla", "port.py", "--format", "json")
    report = json.loads(result.out)
    assert result.code == report["exit_code"] == Exit.HOLDS
    assert report["same"]
    assert report["variables"] == {"holder": "holder", "waiting": "waiting", "turns": "turns"}
    assert quorate("diff", "Queue.tla", "port.py").code == Exit.HOLDS


def test_difference_is_shown_and_saved(folder, quorate):
    text = Path("port.py").read_text()
    Path("port.py").write_text(text.replace("self.holder is None and ", ""))
    result = quorate("diff", "Queue.tla", "port.py")
    assert result.code == Exit.VACUOUS
    assert "grant" in result.out
    assert list(Path("quorate-out/diff/gained").glob("*.svg"))


@pytest.mark.parametrize(
    ("breaks", "words", "code"),
    [
        (lambda: Path("Queue.cfg").unlink(), ("Queue.tla", "port.py"), Exit.USAGE),
        (lambda: Path("tla2tools.jar").unlink(), ("Queue.tla", "port.py"), Exit.USAGE),
        (lambda: Path("Queue.cfg").write_text("INIT Typo"), ("Queue.tla", "port.py"), Exit.LOAD),
        (lambda: None, ("Other.tla", "port.py"), Exit.LOAD),
        (lambda: None, ("port.py", "Queue.tla"), Exit.USAGE),
    ],
    ids=["no configuration", "no jar", "an error in the specification", "no specification", "the other way round"],
)
def test_missing_or_invalid_tla_input_is_rejected(folder, quorate, monkeypatch, breaks, words, code):
    monkeypatch.delenv("TLA2TOOLS", raising=False)
    monkeypatch.setenv("HOME", str(folder))
    breaks()
    result = quorate("diff", *words)
    assert result.code == code
    assert not result.out


@pytest.mark.skipif("TLA2TOOLS" not in os.environ, reason="TLA2TOOLS names no tla2tools.jar")
def test_port_matches_specification_with_real_tlc(folder, quorate):
    Path("bin/java").unlink()
    assert quorate("diff", "Queue.tla", "port.py").code == Exit.HOLDS
