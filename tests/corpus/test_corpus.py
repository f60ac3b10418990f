"""Every command gives a verdict on a user's model, or refuses it at a line, however the run ends.

Regression: a hint that needed compiled code replaced the verdict of a partly interpreted search that was long or
reached a limit. Each feature had been tested alone.
"""

import csv
import re
import shlex
import shutil
from pathlib import Path

import pytest
from sample_offset import INTERVAL, choose_offset, selected_groups

from quorate.compiler.compile import compile_model
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model
from quorate.search.symmetry.static_check import find_asymmetries
from quorate_reports.cli.app import run

CORPUS = Path(__file__).parent
with (CORPUS / "expected.tsv").open(encoding="utf-8") as table:
    EXPECTED = {row["model"]: row for row in csv.DictReader(table, delimiter="\t")}
REPAIRED = [f"repaired/{name}" for name in EXPECTED]
DRAFTS = [
    f"drafts/{path.name}"
    for path in sorted((CORPUS / "drafts").glob("*.py"))
    if path.read_bytes() != (CORPUS / "repaired" / path.name).read_bytes()
]
OFFSET = choose_offset()

CHECK = "check model.py --threads 1 --max-states 600 --max-time 20"
QUICK = f"{CHECK} --no-z3"
FIXED = "-p fixed=True"
COMMANDS = {
    "check": f"{CHECK} --z3-time 0.2 {FIXED}",
    "bug": QUICK,
    "verbose": f"{QUICK} -v --coverage",
    "json": f"{QUICK} {FIXED} --format json",
    "junit": f"{QUICK} --format junit",
    "github": f"{QUICK} --format github",
    "html": f"{QUICK} --report report.html",
    "sweep": f"{QUICK} -p fixed=false,true",
    "keep going": f"{QUICK} --keep-going --deadlock",
    "depth limit": f"{QUICK} {FIXED} --max-depth 2",
    "time limit": f"check model.py --threads 1 --no-z3 {FIXED} --max-time 0.001",
    "long": f"{QUICK} {FIXED}",
    "ctrl-c": f"{QUICK} {FIXED}",
    "layout": f"{QUICK} --show-layout",
    "reduce": f"{QUICK} --reduce",
    "audit": f"{CHECK} --audit --max-depth 2",
    "store": f"{QUICK} --store states --max-depth 4",
    "faults": f"{QUICK} --faults loss=1",
    "simulate": "simulate model.py --threads 1 --seed 1 --walks 200 --depth 30",
    "simulate ctrl-c": f"simulate model.py --threads 1 {FIXED}",
    "prove": "prove model.py --workers 1 --max-time 2",
    "prove ctrl-c": f"prove model.py --workers 1 {FIXED}",
    "bmc": "prove model.py --engine bmc --max-depth 2 --max-time 2",
    "graph": "show model.py --max-states 30 --max-nodes 30",
    "diff": "diff model.py model.py --max-states 300",
    "test": "test --workers 1",
}
VERDICTS = set(Exit) - {Exit.USAGE, Exit.INTERNAL, Exit.LOAD, Exit.PARAMETER}
OPTION_ERRORS = {
    "reduce": "temporal properties",
    "store": "temporal properties",
    "faults": "network",
    "graph": "states",
    "diff": "states",
}
"""The word in a refusal that is about the option or its limit, and therefore has no line of the model."""


def rotated(models, number):
    """Return a case for each model, of which CI runs the one that `number` and the sample offset select."""
    chosen = {(INTERVAL * number + group) % len(models) for group in selected_groups(OFFSET)}
    return [(model, pytest.mark.slow if index in chosen else pytest.mark.full) for index, model in enumerate(models)]


@pytest.fixture
def model(request, tmp_path, monkeypatch):
    shutil.copy(CORPUS / request.param, tmp_path / "model.py")
    (tmp_path / "quorate.toml").write_text('[[check]]\nmodel = "model.py"\nmax_states = 3000\n', encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    return request.param


def run_command(capsys, command, interrupted=None):
    code = run(shlex.split(command), interrupted)
    captured = capsys.readouterr()
    assert "internal error" not in captured.out + captured.err
    return code, captured.out, captured.err


@pytest.mark.parametrize(
    ("model", "fixed"),
    [
        pytest.param(model, fixed, marks=mark)
        for number, fixed in enumerate([False, True])
        for model, mark in rotated(REPAIRED, number)
    ],
    indirect=["model"],
)
def test_a_repaired_model_has_its_expected_verdict(quorate, model, fixed):
    outcome = quorate("check", "model.py", "-p", f"fixed={fixed}", "--no-z3", "--max-states", "2M")
    assert outcome.code == int(EXPECTED[Path(model).name][f"fixed={fixed}"])


@pytest.mark.parametrize(
    ("model", "name"),
    [
        pytest.param(model, name, marks=mark)
        for number, name in enumerate(COMMANDS)
        for model, mark in rotated([*DRAFTS, *REPAIRED], number)
    ],
    indirect=["model"],
)
def test_a_command_gives_a_verdict_or_refuses_at_a_line(model, name, capsys, monkeypatch):
    if name == "long":
        monkeypatch.setattr("quorate_reports.commands.check.next_commands.LONG_SEARCH_SECONDS", 0.0)
    polls = iter(range(3))
    interrupted = (lambda: next(polls, None) is None) if name.endswith("ctrl-c") else None

    code, out, err = run_command(capsys, COMMANDS[name], interrupted)

    if code in VERDICTS:
        assert out.strip()
        assert "must compile" not in err
        follow_suggestions(out, capsys)
    else:
        assert code != Exit.INTERNAL, err
        is_about_option = name in OPTION_ERRORS and OPTION_ERRORS[name] in out + err
        assert is_about_option or re.search(r'model\.py(:|", "line": |,line=)\d+|"line": \d+', out + err), err


def follow_suggestions(report, capsys):
    """Run each suggested command until its first poll for Ctrl-C. None may refuse the model."""
    for command in re.findall(r"(?m)^(?!reproduce)(?:\S.*:  |  )quorate ((?:check|simulate|show)\b.*)$", report):
        code, _, err = run_command(capsys, command, None if command.startswith("show") else lambda: True)
        assert code in VERDICTS, f"{command}\n{err}"


PICKS_BY_ORDER = {"a08_lwt_paxos.py", "c01_hyparview.py", "c08_ben_or.py"}
"""The models that take the first of several candidates in the order of the nodes."""


@pytest.mark.slow
@pytest.mark.parametrize("name", EXPECTED)
def test_a_repaired_model_is_symmetric_unless_it_picks_by_order(name):
    system = compile_model(find_model(str(CORPUS / "repaired" / name))(fixed=True))
    assert any(find_asymmetries(system).values()) == (name in PICKS_BY_ORDER)
