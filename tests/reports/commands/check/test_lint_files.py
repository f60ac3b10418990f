"""`check --only-read` on several files, as the pre-commit hook and the documented VS Code task run it."""

import json
import re
import signal
from pathlib import Path

import pytest

from quorate.data.errors import Exit
from quorate_reports.commands.check.model_files import may_define_model

ROOT = Path(__file__).parents[4]
GOOD = """\
from quorate import Int, Model, Param, action, invariant, reachable

class Counter(Model):
    n = Int(0, 1, init=0)

    @action()
    def up(self):
        self.n = 1

    @invariant
    def small(m):
        return m.n <= 1

    @reachable
    def full(m):
        return m.n == 1
"""
LONG_NAME = "misspelled_" * 10
BAD = GOOD.replace("self.n = 1", f"self.{LONG_NAME} = 1")
SCRIPT = """\
from quorate import check
from good import Counter
class Failure(Exception): ...
open('executed', 'w').close()
"""


def write(**sources):
    for name, source in sources.items():
        Path(f"{name}.py").write_text(source)
    return [f"{name}.py" for name in sources]


def documented_task():
    page = (ROOT / "docs/how-to/set-up-an-editor.md").read_text(encoding="utf-8")
    [block] = [text for text in re.findall(r"```json\n(.*?)```", page, re.DOTALL) if "problemMatcher" in text]
    return json.loads(block)["tasks"][0]


def problems(output):
    """Return what the documented problem matcher extracts from `output`."""
    pattern = documented_task()["problemMatcher"]["pattern"]
    keys = ("file", "line", "column", "severity", "code", "message")
    matches = [re.match(pattern["regexp"], line) for line in output.splitlines()]
    return [tuple(match[pattern[key]] for key in keys) for match in matches if match]


def test_documented_matcher_finds_every_kind_of_error(quorate):
    files = write(
        syntax="x = 1\nclass A(Model\n",
        imports="import absent_module\n" + GOOD,
        library="import json\njson.loads('')\n" + GOOD,
        default=GOOD.replace("    n =", "    k = Param(9, maximum=3)\n    n ="),
        bad=BAD,
        binary="\0",
        unused=GOOD.replace("    n =", "    spare = Int(0, 1, init=0)\n    n ="),
    )
    outcome = quorate("check", "--only-read", "missing.py", *files)
    assert outcome.code == Exit.LOAD
    found = problems(outcome.out)
    assert [problem[:5] for problem in found] == [
        ("missing.py", "1", "1", "error", None),
        ("syntax.py", "2", "8", "error", "Q001"),
        ("imports.py", "1", "1", "error", "Q002"),
        ("library.py", "2", "1", "error", "Q002"),
        ("default.py", "3", "7", "error", None),
        ("bad.py", "8", "9", "error", "Q203"),
        ("binary.py", "1", "1", "error", found[6][4]),
        ("unused.py", "4", "13", "warning", "Q901"),
        ("unused.py", "4", "13", "warning", "Q902"),
    ]
    assert found[5][5].endswith(LONG_NAME)
    assert len(quorate("check", "--only-read", "-q", "missing.py", *files).out.splitlines()) == len(found) + 1


def test_documented_task_reports_every_model_of_a_file(quorate):
    [file] = write(two=BAD + BAD.replace("Counter", "Other"))
    outcome = quorate(*(arg.replace("${file}", file) for arg in documented_task()["args"]))
    assert [problem[1] for problem in problems(outcome.out)] == ["8", "24"]


def test_hook_neither_executes_nor_rejects_files_without_a_model(quorate):
    entry = re.search(r"entry: quorate (.*)", (ROOT / ".pre-commit-hooks.yaml").read_text())[1].split()
    write(good=GOOD, bad=BAD, script=SCRIPT, empty="")
    assert quorate(*entry, "script.py").code == Exit.HOLDS
    assert quorate(*entry, "script.py", "bad.py").code == Exit.LOAD
    assert quorate("check", "--only-read", "script.py", "good.py").code == Exit.HOLDS
    assert quorate("check", "--only-read", "script.py", "empty.py").code == Exit.LOAD
    assert not Path("executed").exists()
    alone = quorate("check", "--only-read", "empty.py")
    assert alone.code == Exit.LOAD
    assert problems(alone.err) == [("empty.py", "1", "1", "error", None, "empty.py defines no model")]


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ("import quorate as q\nclass A(q.Model): ...", True),
        ("from quorate import *\nif True:\n    class A(Model): ...", True),
        ("class A(Model): ...", True),
        ("from good import Counter as Base\nclass A(Base): ...", True),
        ("import good\nBase = good.Counter\nclass A(Base): ...", True),
        ("from good import *\nclass A(Counter): ...", True),
        ("from . import good\nclass A(good.Counter): ...", True),
        ("from quorate_models.paxos import Paxos\nclass A(Paxos): ...", True),
        ("from quorate import with_faults\nfrom good import Counter\nA = with_faults(Counter, crash=1)", True),
        ("from quorate import action\nfrom god import Counter\nclass A(Counter):\n  @action()\n  def f(s): ...", True),
        ("from django.db.models import Model\nclass A(Model): ...", False),
        ("from quorate import *\nfrom enum import Enum\nclass A(Enum): ...", False),
        ("# not for quorate\ntype UserId = int\nx = (", False),
        ("from django.db import models\nclass A(models.Model):\n    def f[T](self): (", False),
        ("from quorate import (Model,\nx = 1", True),
        ("import quorate\nx = (", True),
        ("class A(Model\n", True),
        ("from quorate import Model\ndef test():\n    class A(Model): ...", False),
        ("from subject import A\nclass A(A): ...", False),
    ],
)
def test_models_are_recognized_without_execution(source, expected):
    write(good=GOOD, subject=source)
    assert may_define_model(Path("subject.py")) is expected


def test_shared_error_is_printed_once_and_listed_per_file_in_json(quorate):
    files = write(bad=BAD, child="from bad import Counter\nclass Child(Counter): ...", empty="")
    Path("bad.py").write_text(GOOD.replace("self.n = 1", "self.n = 0.5"))
    assert len(problems(quorate("check", "--only-read", *files).out)) == 1
    data = json.loads(quorate("check", "--only-read", *files, "missing.py", "--format", "json").out)
    counts = [(file["model"], len(file["diagnostics"]), len(file["errors"])) for file in data["files"]]
    assert counts == [("bad.py", 1, 0), ("child.py", 1, 0), ("missing.py", 0, 1)]
    assert (data["skipped"], data["exit_code"]) == (["empty.py"], Exit.LOAD)


@pytest.mark.parametrize(
    ("args", "message"),
    [
        ("--only-read -p n=1 --max-time 1", "--parameter and --max-time"),
        ("--only-read --faults crash=1", "--faults"),
        ("--only-read --watch --report r.html", "--report"),
        ("--only-read --watch --format json", "--format json"),
        ("--skip-non-models", "needs --only-read"),
        ("raft", "one model at a time"),
        ("acceptors=3", "did you mean -p acceptors=3?"),
    ],
)
def test_unsupported_arguments_are_refused(quorate, args, message):
    outcome = quorate("check", "paxos", *args.split())
    assert outcome.code == Exit.USAGE
    assert message in outcome.err


@pytest.mark.slow
def test_watch_notices_the_repair_of_a_file_that_did_not_load(start):
    process = start("check", "--only-read", "--watch", *write(good=GOOD, other="class A(Model"))

    def next_report():
        lines = iter(process.stdout.readline, "")
        return "".join(iter(lambda: next(lines), "Watching 2 files. Press Ctrl-C to stop.\n"))

    assert "Q001" in next_report()
    write(other=GOOD)
    assert "no errors in 2 files" in next_report()
    process.send_signal(signal.SIGINT)
    assert process.wait() == Exit.HOLDS


@pytest.mark.slow
def test_witness_is_saved_only_for_a_selected_property(quorate):
    write(good=GOOD)
    assert quorate("check", "good.py", "--no-z3").code == Exit.HOLDS
    assert not Path("quorate-out").exists()
    assert quorate("check", "good.py", "--no-z3", "--only", "full").code == Exit.HOLDS
    assert "full is reached after 1 step" in quorate("show", "quorate-out/good/full.trace.json").out
