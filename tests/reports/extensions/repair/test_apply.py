"""`mend --apply` writes the listed repair to the contents it was computed for, or writes nothing."""

import signal
from pathlib import Path

import pytest

from quorate.analyses.mutation.file_change import FileChange
from quorate.data.errors import Exit
from quorate.extensions.repair import repair
from quorate.extensions.repair.results import Mend, MendPlace, MendResult
from quorate.language.source.edits import TextEdit
from quorate_reports.extensions.repair import listing

MODEL = b"""\
from limits import LIMIT
from quorate import Int, Model, Param, action, invariant


class Counter(Model):
    step = Param(1)
    count = Int(0, 3, init=0)

    @action
    def add(self):
        self.count += self.step

    @invariant
    def small(self):
        return self.count < LIMIT
"""
LIMITS = b"LIMIT = 2\n"


class ScriptedSearch:
    """A replacement for the search, whose repairs prepend a comment that identifies the search and the repair."""

    def __init__(self):
        self.count, self.meanwhile, self.files = 0, [], ["counter.py"]

    def __call__(self, *_, **__):
        self.count += 1
        edits = [(TextEdit(0, 0, f"# search {self.count}, repair {number}\n"),) for number in (1, 2)]
        files = [tuple(FileChange(Path(name), edit) for name in self.files) for edit in edits]
        if self.meanwhile:
            self.meanwhile.pop()()
        changes = tuple(Mend((MendPlace("add", 1, "pass"),), change, 1) for change in files)
        return MendResult("Counter", {}, "small", changes, 2)


@pytest.fixture
def search(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("counter.py").write_bytes(MODEL)
    Path("limits.py").write_bytes(LIMITS)
    monkeypatch.setattr(repair, "mend", scripted := ScriptedSearch())
    return scripted


def sources():
    return Path("counter.py").read_bytes(), Path("limits.py").read_bytes()


def press_ctrl_c():
    signal.raise_signal(signal.SIGINT)


@pytest.mark.parametrize("words", [["counter.py"], ["counter.py:Counter", "--max-time=9", "-p", "step=1"]])
def test_listed_repair_is_applied_once_without_a_new_search(search, quorate, words):
    quorate("mend", *words)
    assert quorate("mend", "counter.py", "--apply", 2).code == Exit.HOLDS
    assert quorate("mend", "counter.py", "--apply", 1).code == Exit.USAGE
    assert sources() == (b"# search 1, repair 2\n" + MODEL, LIMITS)


def test_apply_without_a_list_searches_each_time(search, quorate):
    for _ in range(2):
        assert quorate("mend", "counter.py", "--apply", 1).code == Exit.HOLDS
    assert sources()[0] == b"# search 2, repair 1\n# search 1, repair 1\n" + MODEL


def test_suggested_command_finds_the_list_in_another_folder(search, quorate):
    command = quorate("mend", "counter.py", "--out", "elsewhere").out.partition("Apply repair 1:")[2].strip()
    assert quorate(*command.split()[1:]).code == Exit.HOLDS
    assert search.count == 1


@pytest.mark.parametrize("name", ["counter.py", "limits.py"])
@pytest.mark.parametrize("is_listed", [True, False])
def test_edit_after_the_list_or_during_the_search_is_kept(search, quorate, name, is_listed):
    edited = b"# mine\n" + Path(name).read_bytes()
    if is_listed:
        quorate("mend", "counter.py")
        Path(name).write_bytes(edited)
    else:
        search.meanwhile.append(lambda: Path(name).write_bytes(edited))
    result = quorate("mend", "counter.py", "--apply", 1)
    assert result.code == Exit.USAGE
    assert f"{name} has changed" in result.err
    assert sources() in ((edited, LIMITS), (MODEL, edited))


@pytest.mark.parametrize("words", [["-p", "step=2"], ["--faults", "crash=1"]])
def test_list_for_other_options_is_refused(search, quorate, words):
    quorate("mend", "counter.py", *words)
    assert "other parameters or faults" in quorate("mend", "counter.py", "--apply", 1).err
    assert sources() == (MODEL, LIMITS)


def test_damaged_list_is_refused(search, quorate):
    quorate("mend", "counter.py")
    next(Path("quorate-out").glob("repairs-*.json")).write_text("{")
    assert quorate("mend", "counter.py", "--apply", 1).code == Exit.USAGE
    assert sources() == (MODEL, LIMITS)


def test_of_two_overlapping_runs_the_first_to_write_wins(search, quorate):
    search.meanwhile.append(lambda: quorate("mend", "counter.py", "--apply", 2))
    assert quorate("mend", "counter.py", "--apply", 1).code == Exit.USAGE
    assert sources()[0] == b"# search 2, repair 2\n" + MODEL


def test_ctrl_c_during_the_search_writes_nothing(search, quorate):
    search.meanwhile.append(press_ctrl_c)
    result = quorate("mend", "counter.py", "--apply", 1)
    assert (result.code, result.err.strip()) == (Exit.INCONCLUSIVE, "interrupted")
    assert sources() == (MODEL, LIMITS)


@pytest.mark.parametrize(
    ("event", "code"), [(press_ctrl_c, Exit.INCONCLUSIVE), (lambda: Path("limits.py").chmod(0o444), Exit.USAGE)]
)
def test_failure_between_two_files_restores_the_first(search, quorate, monkeypatch, event, code):
    search.files.append("limits.py")
    write = listing.write_user_file

    def write_after_event(path, *arguments, **keywords):
        if path.name == "limits.py":
            event()
        return write(path, *arguments, **keywords)

    monkeypatch.setattr(listing, "write_user_file", write_after_event)
    assert quorate("mend", "counter.py", "--apply", 1).code == code
    assert sources() == (MODEL, LIMITS)


@pytest.mark.parametrize("command", ["mend", "check", "chance"])
@pytest.mark.parametrize("name", ["counter.py", "limits.py", "notes.md", "notes.md/page.html", "."])
def test_report_replaces_only_a_report(search, quorate, command, name):
    Path("notes.md").write_text("mine")
    result = quorate(command, "counter.py", "--report", name)
    assert result.code == Exit.USAGE
    assert "--report" in result.err
    assert (*sources(), Path("notes.md").read_text()) == (MODEL, LIMITS, "mine")


def test_report_creates_its_folder_and_replaces_an_earlier_report(search, quorate):
    for _ in range(2):
        assert quorate("mend", "counter.py", "--report", "new/page").code == Exit.HOLDS
    assert "search 2" in Path("new/page").read_text("utf-8")
