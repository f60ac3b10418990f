"""`quorate test NAME`: shipped suites, several suites at once, and the text report."""

import json
import re
from pathlib import Path

import pytest

from quorate.analyses.suite.shipped import read_shipped_suite
from quorate.data.errors import Exit
from quorate.language.loading.finder import installed_model_names
from quorate_reports.cli.app import run

COUNTER = """\
from quorate import Int, Model, Node, Param, action, invariant, reachable, require


class Counter(Model):
    top = Param(3, minimum=1, doc="the largest value")
    n = Int(0, 9, init=0)

    @action
    def count(self):
        require(self.n < self.top)
        self.n += 1

    @invariant
    def small(self):
        return self.n <= self.top

    @invariant
    def not_nine(self):
        return self.n < 9 or self.top >= 9

    @reachable
    def full(self):
        return self.n == self.top
"""
SUITE = """\
highlight = ["small"]

[[check]]
model = "counter.py"
parameters = { top = [5, 2] }

[[check]]
model = "counter.py"
engine = "prove"
properties = ["small"]
"""


@pytest.fixture
def project(quorate):
    Path("counter.py").write_text(COUNTER)
    Path("quorate.toml").write_text(SUITE)
    assert quorate("test", "--workers", "1", "--update").code == Exit.HOLDS


def break_the_counter():
    Path("counter.py").write_text(COUNTER.replace("self.n < self.top", "self.n <= self.top"))


@pytest.mark.slow
def test_every_shipped_protocol_has_a_suite():
    assert all(read_shipped_suite(name).checks for name in installed_model_names())


@pytest.mark.slow
def test_shipped_suites_run_anywhere_and_save_a_diagram_per_variant(quorate):
    result = quorate("test", "lock-server", "outbox", "lock-server", "--workers", "1", "-v")
    assert result.code == Exit.HOLDS
    diagrams = re.findall(r"^(\S+) .* (\S+\.svg)$", result.out, re.MULTILINE)
    assert [variant for variant, _ in diagrams] == ["lock-server:ImpatientServer", "outbox:SendsAtOnce"]
    assert all(Path(path).read_text().startswith("<svg") for _, path in diagrams)


@pytest.mark.parametrize(
    ("words", "hint"),
    [
        (["rafft"], "raft"),
        (["raft", "--update"], "--like raft"),
        (["raft:DoubleVote"], "quorate test raft"),
        (["a.py"], "check"),
    ],
)
def test_invalid_suite_argument_is_rejected_with_hint(words, hint, quorate):
    result = quorate("test", *words)
    assert result.code == Exit.USAGE
    assert hint in result.err.partition("help:")[2]


@pytest.mark.slow
def test_local_suite_takes_precedence_over_shipped_suite(project, quorate):
    Path("raft").mkdir()
    Path("raft/quorate.toml").write_text('[[check]]\nmodel = "../counter.py"\n')
    report = json.loads(quorate("test", "raft", "--format", "json").out)
    assert [check["model"] for check in report["checks"]] == ["../counter.py"]


@pytest.mark.slow
def test_each_of_several_suites_is_compared_with_its_own_baseline(project, quorate):
    Path("other").mkdir()
    Path("other/counter.py").write_text(COUNTER.replace("self.n += 1", "self.n = self.top"))
    Path("other/quorate.toml").write_text(SUITE)
    assert quorate("test", "other", "--workers", "1", "--update").code == Exit.HOLDS
    report = json.loads(quorate("test", ".", "other", "--workers", "1", "--format", "json").out)
    assert report["exit_code"] == Exit.HOLDS
    assert [check["states"]["distinct"] for check in report["checks"] if check["states"]] == [6, 3, 2, 2]


@pytest.mark.slow
def test_table_names_model_on_which_highlighted_property_is_proved(project, quorate):
    rows = [line.replace(",", "").split() for line in quorate("test", "--workers", "1", "-v").out.splitlines()]
    assert ["small", "6", "6", "holds", "proved", "on", "counter.py"] in [row[:7] for row in rows]
    assert ["full", "reached"] in rows
    assert ["not_nine", "holds"] in rows


@pytest.mark.slow
def test_misspelled_highlight_is_rejected(project, quorate):
    Path("quorate.toml").write_text(SUITE.replace('highlight = ["small"]', 'highlight = ["smal"]'))
    result = quorate("test", "--workers", "1")
    assert result.code == Exit.USAGE
    assert "did you mean small?" in result.err


@pytest.mark.slow
def test_a_proof_may_leave_a_parameter_unbounded(quorate):
    Path("quorate.toml").write_text(
        '[[check]]\nmodel = "lock-server"\nengine = "prove"\nparameters = { clients = "any" }\nverdict = "proved"\n'
    )
    result = quorate("test")
    assert result.code == Exit.HOLDS
    assert "proved for any size" in result.out


@pytest.mark.slow
def test_shortest_violation_is_first_and_partial_counts_are_ignored(project, quorate):
    """Regression: the report began with dozens of count differences from a search that stopped at the violation."""
    break_the_counter()
    result = quorate("test", "--workers", "1")
    assert result.code == Exit.SAFETY
    assert result.out.splitlines()[0] == "✗ counter.py -p top=2"
    assert "baseline" not in result.out
    report = json.loads(quorate("test", "--workers", "1", "--format", "json").out)
    assert [len(check["differences"]) for check in report["checks"]] == [1, 1, 0]


@pytest.mark.slow
def test_counts_of_a_search_stopped_by_a_limit_are_not_compared(project, quorate):
    Path("quorate.toml").write_text(SUITE.replace("[5, 2] }", "[5, 2] }\nmax_depth = 2\ndistinct = 99"))
    report = json.loads(quorate("test", "--workers", "1", "--format", "json").out)
    assert report["exit_code"] == Exit.INCONCLUSIVE
    assert report["checks"][0]["differences"] == ["the verdict changed from holds to inconclusive"]
    assert not any("distinct" in problem for problem in report["checks"][0]["problems"])


@pytest.mark.slow
@pytest.mark.parametrize("folder", [".", "elsewhere"])
@pytest.mark.parametrize("form", ["text", "json", "junit", "github", "markdown"])
def test_reproduced_trace_exits_with_violation_code(form, folder, project, quorate, monkeypatch):
    """Regression: the text report executed the trace file as Python and sought the model in the working directory."""
    break_the_counter()
    assert quorate("check", "counter.py").code == Exit.SAFETY
    Path("traces").mkdir()
    Path("quorate-out/counter/small.trace.json").rename("traces/small.trace.json")
    suite = Path.cwd()
    Path(folder).mkdir(exist_ok=True)
    monkeypatch.chdir(folder)
    assert quorate("test", str(suite), "--workers", "1", "--format", form).code == Exit.SAFETY
    assert quorate("test", str(suite), "--workers", "1", "--format", form, "--only", "traces/*").code == Exit.SAFETY


@pytest.mark.slow
@pytest.mark.never_sampled
def test_vacuous_highlighted_invariant_is_marked(project, quorate):
    Path("quorate.toml").write_text(SUITE.replace("[5, 2]", "[9, 2]"))
    rows = [line.split() for line in quorate("test", "--workers", "1", "--only", "counter*", "-v").out.splitlines()]
    assert [row[3] for row in rows if row[:1] == ["small"]] == ["cannot", "holds"]


@pytest.mark.slow
@pytest.mark.never_sampled
def test_update_does_not_overwrite_passing_baseline_with_violation(project, quorate):
    before = Path("quorate.lock").read_text()
    break_the_counter()
    assert quorate("test", "--workers", "1", "--only", "counter*", "--update").code == Exit.SAFETY
    assert Path("quorate.lock").read_text() == before


def test_a_missing_baseline_is_mentioned(project, quorate):
    assert "quorate.lock is missing" not in quorate("test", "--workers", "1", "--only", "*=2").out
    Path("quorate.lock").unlink()
    assert "quorate.lock is missing" in quorate("test", "--workers", "1", "--only", "*=2").out


def test_interrupted_checks_are_counted_and_not_listed_as_failures(quorate, capsys):
    assert run(["test", "lock-server", "--workers", "1"], interrupted=lambda: True) == Exit.INCONCLUSIVE
    printed = capsys.readouterr()
    assert "✗" not in printed.out + printed.err
    assert "interrupted with 3 checks unfinished" in printed.out
