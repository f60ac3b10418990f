"""What a check reports when the exact search does not finish: coverage, progress, growth and lost symmetry."""

import itertools
import re
from pathlib import Path

import pytest

from quorate import check
from quorate.analyses.check.auto import policy
from quorate.language.loading.finder import find_model
from quorate.search.symmetry import reduction
from quorate_reports.cli.progress import format_progress

pytestmark = pytest.mark.slow

SOURCE = """\
from quorate import *

class Mail(Model):
    Peer = Node(3)
    Note = Message(src=Peer, value=Int(0, 5))
    Stop = Message(src=Peer)
    Unsent = Message(src=Peer)
    net = Network(Stop, Note, Unsent)
    heard = Map(Peer, Int(0, 3), init=0)

    @action(p=Peer, value=Int(0, 5))
    def write(self, p, value):
        self.net.send(self.Note(src=p, value=value))

    @action(p=Peer)
    def stop(self, p):
        self.net.send(self.Stop(src=p))

    @receive(Note)
    def on_note(self, m):
        within(self.heard[m.src] < 2)
        if self.heard[m.src] == 3:
            return
        self.heard[m.src] += 1

    @receive(Stop)
    def on_stop(self, m):
        pass

    @receive(Unsent)
    def on_unsent(self, m):
        pass

    @action(p=Peer)
    def forget(self, p):
        require(self.heard[p] > 2)
        self.heard[p] = 0

    @invariant
    def is_bounded(self):
        return all(count < 3 for count in self.heard.values())

class Broken(Mail):
    @invariant
    def is_silent(self):
        return sum(self.heard.values()) == 0

class Ordered(Mail):
    def first(self):
        return [p for p in self.Peer if self.heard[p] < 3][0]  # breaks

    @action
    def twice(self):
        self.heard[self.Peer[0]] = 0  # breaks
        self.heard[self.Peer[1]] = 0  # breaks

    @action
    def harmless(self):
        for p in self.Peer:
            if self.heard[p] > 0 and self.heard[p] == 0:
                self.heard[p] = 0
                break

    @action
    def early(self):
        for p in self.Peer:
            if self.heard[p] > 0:  # breaks
                self.heard[p] = 0
                break

    @action
    def reset_first(self):
        self.heard[self.first()] = 0

    @action
    def set_first(self):
        self.heard[self.first()] = 1
"""
CORPUS = Path(__file__).parents[3] / "corpus" / "full"
COVER = ("--strategy", "cover", "--no-z3", "--threads", "1")
QUICK = {"z3_time": 0, "threads": 1}


@pytest.fixture(autouse=True)
def model_file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("mail.py").write_text(SOURCE)


def test_covering_reports_what_is_never_taken_and_no_counts(quorate):
    out = quorate("check", "mail.py:Mail", *COVER, "-v", "--coverage", "--report", "report.html").out
    page = Path("report.html").read_text()
    assert re.findall(r"never true +\d+ \| +(.*)", out) == ["if self.heard[m.src] == 3:", "require(self.heard[p] > 2)"]
    for report in out, page:
        assert "Actions never taken: on_unsent, forget" in report
        assert "branch: self.heard[m.src] == 3" in report
    assert 'data-name="enabled"' not in page
    assert "<td>some</td>" in page


def test_covering_that_ends_early_calls_nothing_never_taken(quorate):
    out = quorate("check", "mail.py:Broken", *COVER, "-v", "--coverage", "--report", "report.html").out
    assert "coverage: none" in out
    for report in out, Path("report.html").read_text():
        assert not re.search("never (taken|true|false|evaluated)", report)


def test_progress_shows_covering_once_it_is_deeper(monkeypatch):
    monkeypatch.setattr("quorate.search.engine.PROGRESS_SECONDS", 0)
    monkeypatch.setattr(policy, "HEAD_START", 0)
    snapshots = []
    model = find_model(f"{CORPUS}/raft_replication.py")(fixed=True)
    result = check(model, on_progress=snapshots.append, **QUICK)
    assert result.strategy == "cover"
    engines = [key for key, _ in itertools.groupby(format_progress(item).split()[0] for item in snapshots)]
    assert (engines[0], engines[-1]) == ("depth", "covering,")


def test_the_growth_of_a_network_is_split_by_message_type(quorate):
    """Two steps send at most two of the 18 notes and the 3 stops."""
    result = check(find_model("mail.py:Mail"), max_depth=3, **QUICK)
    [growth] = [row for row in result.growth if row.by_message]
    assert growth.depths[-1] == 3
    assert growth.by_message == (("Note", 1 + 18 + 153), ("Stop", 1 + 3 + 3), ("Unsent", 1))
    out = quorate("check", "mail.py:Mail", "--max-depth", "3", "--no-z3", "--threads", "1").out
    assert "Note 172, Stop 7)" in " ".join(out.split())


@pytest.mark.parametrize("has_time_limit", [False, True])
def test_one_run_names_each_line_that_breaks_symmetry(monkeypatch, has_time_limit):
    if has_time_limit:
        monkeypatch.setattr(reduction, "MIN_STATES_FOR_SMT", 0)
    expected = [number for number, line in enumerate(SOURCE.splitlines(), 1) if line.endswith("# breaks")]
    for _ in "computed", "cached":
        result = check(find_model("mail.py:Ordered"), strategy="cover", **QUICK)
        assert sorted(item.span.line for item in result.symmetry.breaks) == expected
