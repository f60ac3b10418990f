"""`check --only-read`, and the rendering of diagnostics at 80 and 120 columns, with and without color."""

import io
import json
from pathlib import Path

import pytest
from lint_file import lint

from quorate.data.errors import Exit
from quorate.language.loading.finder import installed_model_names
from quorate_reports.text.console import COLOR_ESCAPES, MONOCHROME_ESCAPES, TextPage
from quorate_reports.text.diagnostics import write_lint_report

MISTAKEN = """\
from enum import Enum

from quorate import Int, Map, Message, Model, Network, Node, Option, action, invariant, receive, require


class Role(Enum):
    FOLLOWER = 0
    LEADER = 1


class Election(Model):
    Server = Node(3)
    Vote = Message(src=Server, dst=Server)
    role = Map(Server, Role, init=Role.FOLLOWER)
    term = Map(Server, Int(0, 3), init=0)
    leader = Option(Server, init=None)
    network = Network(Vote)

    @action(i=Server)
    def campaign(self, i, j):
        self.role[i] = Role.LEADER

    @action(i=Server)
    def advance(self, i):
        while self.term[i] < 3:
            self.term[i] += 1
        self.trem[i] = 3
        require(self.role[i] == 1 and all(self.role[j] == Role.FOLLOWER for j in self.Server if self.term[j] > 0))
        self.leader[i] = None

    @receive(Vote)
    def on_vote(self, m):
        self.term[m.dest] = None

    @invariant
    def one_leader(m):
        return 2 * sum(
            m.role[i]
            for i in m.Server
        ) > 3
"""

UNUSED = """\
from quorate import Int, Model, action, invariant, require


class Counter(Model):
    n = Int(0, 2, init=0)
    last = Int(0, 2, init=0)

    @action()
    def step(self):
        require(self.n < 1)
        self.last = self.n
        self.n += 1

    @invariant
    def small(self):
        return self.n <= 1
"""


@pytest.fixture
def mistaken(tmp_path):
    """The name of a model file with many errors, in the working directory."""
    (tmp_path / "election.py").write_text(MISTAKEN)
    return "election.py"


@pytest.fixture
def unused(tmp_path):
    """The name of a model file with an unused variable, in the working directory."""
    (tmp_path / "counter.py").write_text(UNUSED)
    return "counter.py"


def on_a_terminal(write, width, escapes=COLOR_ESCAPES):
    """Return the output of `write` on a terminal, including escape sequences."""
    page = TextPage(io.StringIO(), width, escapes)
    write(page)
    return page.text()


@pytest.mark.parametrize("width", [80, 120])
@pytest.mark.parametrize("name", ["mistaken", "unused"])
def test_diagnostics_match_golden_files(request, golden, name, width):
    file = request.getfixturevalue(name)
    diagnostics = lint(file)

    def write(page):
        write_lint_report(page, file, diagnostics)

    colored = on_a_terminal(write, width)
    plain = on_a_terminal(write, width, MONOCHROME_ESCAPES)
    golden(f"lint-{name}-{width}-colour.txt", colored)
    golden(f"lint-{name}-{width}.txt", plain)
    page = TextPage.in_memory(width)
    write(page)
    # A terminal without colors may still use bold and dim text; a pipe uses neither.
    assert "\x1b" in colored
    assert "\x1b[1;31m" in colored or "\x1b[33m" in colored
    assert "31m" not in plain
    assert "33m" not in plain
    assert "\x1b" not in page.text()


@pytest.mark.parametrize("width", [80, 120])
def test_carets_underline_offending_expression(mistaken, width):
    page = TextPage.in_memory(width)
    write_lint_report(page, mistaken, lint(mistaken))
    lines = page.text().splitlines()
    marks = [n for n, line in enumerate(lines) if set(line.partition("| ")[2]) == {" ", "^"}]
    marked = []
    for n in marks:
        first, last = lines[n].index("^"), lines[n].rindex("^") + 1
        marked.append(lines[n - 1][first:last])
    assert marked == [
        "j",
        "self.trem",
        "self.role[i] == 1",
        "self.leader[i]",
        "m.dest",
        "m.role[i]",
    ]


NEWCOMER = sorted((Path(__file__).parent / "newcomer").glob("*.txt"), key=lambda path: path.stem)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("path", NEWCOMER, ids=lambda path: path.stem)
def test_newcomer_diagnostics_match_golden_files(quorate, golden, tmp_path, path):
    """The models are real first attempts by an author who had read only the README and the language reference."""
    (tmp_path / f"{path.stem}.py").write_text(path.read_text())
    outcome = quorate("check", "--only-read", f"{path.stem}.py")
    assert outcome.code == Exit.LOAD
    golden(f"newcomer-{path.stem}.txt", outcome.out)


def test_only_read_reports_errors_on_stdout(quorate, mistaken):
    outcome = quorate("check", mistaken, "--only-read")
    assert outcome.code == Exit.LOAD
    assert outcome.out.rstrip().endswith("errors in election.py")
    assert outcome.err == ""


def test_only_read_reports_diagnostics_as_json(quorate, mistaken):
    outcome = quorate("check", "--only-read", mistaken, "--format", "json")
    data = json.loads(outcome.out)
    assert (outcome.code, data["exit_code"], data["model"]) == (Exit.LOAD, Exit.LOAD, mistaken)
    first = data["diagnostics"][0]
    assert (first["code"], first["severity"]) == ("Q601", "error")
    assert first["place"]["line"] == MISTAKEN.splitlines().index("    def campaign(self, i, j):") + 1


def test_warnings_do_not_fail_check(quorate, unused):
    outcome = quorate("check", unused, "--only-read")
    assert outcome.code == Exit.HOLDS
    assert "warning[Q902]" in outcome.out
    checked = quorate("check", unused, "-v")
    assert checked.code == Exit.HOLDS
    assert "last is never read" in checked.out


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "name",
    # The linter compiles each class at many parameter values, which is too slow for the variants of `raft-full`.
    # Their searches in tests/models compile them once.
    [
        pytest.param("raft-full:Rules", marks=pytest.mark.full) if name == "raft-full" else name
        for name in installed_model_names()
    ],
)
def test_shipped_models_and_variants_lint_cleanly(quorate, name):
    outcome = quorate("check", name, "--only-read")
    assert outcome.code == Exit.HOLDS
    assert outcome.out.startswith("no errors")


def test_only_read_accepts_multi_model_file_and_rejects_missing_one(quorate, models):
    assert quorate("check", models, "--only-read").code == Exit.HOLDS
    assert quorate("check", "--only-read", "missing.py").code == Exit.LOAD
    assert quorate("check", "--only-read", "rafft").code == Exit.LOAD


def test_check_shows_first_ten_errors_and_counts_rest(quorate):
    steps = "".join(f"        self.missing_{number} = 0\n" for number in range(12))
    head = "from quorate import Int, Model, action\n\nclass Many(Model):\n    n = Int(0, 1, init=0)\n\n"
    Path("many.py").write_text(f"{head}    @action()\n    def up(self):\n{steps}")
    stderr = quorate("check", "many.py").err
    assert [f"missing_{number}" in stderr for number in (0, 9, 10)] == [True, True, False]
    assert "and 2 more" in stderr
    assert "missing_11" in quorate("check", "many.py", "--only-read").out


@pytest.mark.parametrize(
    ("body", "is_reported"), [("self.shard[n] = 1", False), ("self.assign(n)", False), ("pass", True)]
)
def test_a_variable_that_init_writes_is_written(quorate, tmp_path, body, is_reported):
    """Regression: Q901 advised turning it into a Param, which cannot differ between nodes."""
    path = tmp_path / "shards.py"
    path.write_text(
        "from quorate import *\n\n\nclass Shards(Model):\n"
        "    N = Node(2)\n    shard = Map(N, Int(0, 1), init=0)\n    up = Set(N, init=set())\n\n"
        "    def assign(self, n):\n        self.shard[n] = 1\n\n"
        f"    @init(n=N)\n    def start(self, n):\n        {body}\n\n"
        "    @action(n=N)\n    def serve(self, n):\n"
        "        require(self.shard[n] == len(self.up))\n        self.up.add(n)\n"
    )
    outcome = quorate("check", path, "--only-read")
    assert (outcome.code, "Q901" in outcome.out) == (Exit.HOLDS, is_reported)
