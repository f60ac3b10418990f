"""Saved traces and exports have relative paths, by which the model is found wherever the project is."""

import json
import shutil
from pathlib import Path

import pytest

import quorate_models
from quorate.data.errors import Exit

pytestmark = pytest.mark.slow

MODEL = """
from quorate import Int, Model, action, invariant


class Counter(Model):
    x = Int(0, 2, init=0)

    @action()
    def up(self):
        self.x += 1

    @invariant
    def is_natural(self):
        return self.x >= 0
"""
TRACE = "traces/up-range.trace.json"


@pytest.fixture(params=["inside", "outside"])
def project(request, quorate, tmp_path, monkeypatch):
    """A project with a trace, saved by a command with absolute paths that ran inside or outside of it."""
    folder = tmp_path / "my project"
    (folder / "specs").mkdir(parents=True)
    (folder / "specs/counter.py").write_text(MODEL)
    (folder / "quorate.toml").write_text('[[check]]\nmodel = "specs/counter.py"\n')
    (tmp_path / "elsewhere").mkdir()
    monkeypatch.chdir(folder if request.param == "inside" else tmp_path / "elsewhere")
    quorate("check", folder / "specs/counter.py", "--out", folder / "traces", "--report", folder / "traces/report.html")
    monkeypatch.chdir(tmp_path)
    return folder


def test_saved_files_and_exports_have_no_absolute_path(quorate, project, tmp_path):
    for name in ("a.json", "a.itf.json", "a.html", "a.svg"):
        assert quorate("show", project / TRACE, "-o", project / "traces" / name).code == 0
    texts = {file.name: file.read_text() for file in (project / "traces").iterdir()}
    assert len(texts) == 8
    assert [name for name, text in texts.items() if str(tmp_path) in text] == []
    assert json.loads(texts["a.json"])["source"] == json.loads(texts["up-range.trace.json"])["source"]


@pytest.mark.parametrize("is_from_1_6", [False, True])
def test_model_is_found_from_another_directory_after_project_moved(quorate, project, is_from_1_6):
    if is_from_1_6:
        data = json.loads((project / TRACE).read_text())
        data["version"] = 1
        data["source"]["place"] = data["fault"]["span"]["path"] = str(project / "specs/counter.py")
        (project / TRACE).write_text(json.dumps(data))
    shutil.move(project, "moved")
    assert "self.x += 1" in quorate("show", f"moved/{TRACE}").out
    assert "--model moved/specs/counter.py" in quorate("show", f"moved/{TRACE}", "--why", "up").err
    report = json.loads(quorate("test", "moved/quorate.toml", "--format", "json").out)
    assert [check["verdict"] for check in report["checks"]] == ["violated", "still"]


def test_report_of_suite_has_no_absolute_path(quorate, project, tmp_path):
    quorate("test", project / "quorate.toml")
    [report] = tmp_path.rglob("test-report.html")
    assert str(tmp_path) not in report.read_text()


def test_trace_of_shipped_variant_names_its_file_by_package(quorate):
    assert quorate("check", "paxos:VotesBelowPromise", "--out", "out").code == Exit.SAFETY
    [file] = Path("out").glob("*.trace.json")
    assert json.loads(file.read_text())["divergence"]["span"]["path"] == "quorate_models/paxos.py"
    assert str(Path(quorate_models.__file__).parent) not in file.read_text()
