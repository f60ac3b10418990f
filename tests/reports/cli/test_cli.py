"""The command line's interface to scripts: exit codes, JSON keys, output files, and error handling."""

import errno
import json
import os
import re
from dataclasses import fields
from pathlib import Path

import pytest

import quorate as library
from quorate import Model
from quorate.data.errors import Exit, InternalError, LoadError, UsageError
from quorate.data.reasons.inconclusive import Interrupted
from quorate.data.results import CheckResult
from quorate.data.verdict import Holds, Inconclusive
from quorate.execution.trace_files.load_trace import read_trace
from quorate.language.loading.finder import installed_model_names
from quorate_reports.cli.catalog import ShippedModel, model_kinds
from quorate_reports.cli.command_table import COMMANDS
from quorate_reports.cli.error_handling import run_reporting_errors
from quorate_reports.cli.examples import write_family_list
from quorate_reports.text.console import TextPage

SHIPPED = set(installed_model_names())

# The keys that the JSON output of `check` guarantees.
KEYS = {"model", "parameters", "verdict", "states", "seconds", "memory_bytes", "actions", "properties", "reproduce"}
STATES = {"generated", "distinct", "depth", "terminal", "cut"}
SECONDS = {"total", "load", "compile", "explore"}
ACTION = {"name", "enabled", "generated"}
PROPERTY = {"name", "kind", "verdict", "proof", "trace", "explanation"}


def is_clean(outcome):
    return "Traceback" not in outcome.out + outcome.err


# -- exit codes


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("arguments", "code"),
    [
        (["Counter"], Exit.HOLDS),
        (["Bounded"], Exit.HOLDS),
        (["Unreached"], Exit.VACUOUS),
        (["Counter", "--deadlock"], Exit.DEADLOCK),
        (["Unsafe"], Exit.SAFETY),
        (["Asserting"], Exit.ASSERTION),
        (["Overflowing"], Exit.MODEL_FAULT),
        (["Counter", "-p", "limit=9", "--max-depth", "2"], Exit.INCONCLUSIVE),
        (["Countr"], Exit.LOAD),
        (["Counter", "-p", "limt=2"], Exit.PARAMETER),
        (["Counter", "-p", "limit=10"], Exit.PARAMETER),
        (["Counter", "--only", "ful"], Exit.PARAMETER),
        (["Counter", "-p", "limit"], Exit.USAGE),
        (["Counter", "--max-time", "soon"], Exit.USAGE),
        (["Counter", "--no-such-option"], Exit.USAGE),
        (["Counter", "--format", "xml"], Exit.USAGE),
    ],
)
def test_exit_codes_of_check(quorate, models, arguments, code):
    name, *options = arguments
    outcome = quorate("check", f"{models}:{name}", *options)
    assert outcome.code == code
    assert is_clean(outcome)


@pytest.mark.parametrize("arguments", [[], ["--bogus"], ["bogus"], ["check"], ["show"], ["show", "missing.json"]])
def test_invalid_command_line_is_usage_error(quorate, arguments):
    assert quorate(*arguments).code == Exit.USAGE


@pytest.mark.parametrize(
    ("words", "meant"),
    [
        (["counters.py"], "quorate check counters.py"),
        (["counters.py:Counter", "-p", "limit=2"], "quorate check counters.py:Counter -p limit=2"),
        (["counters"], "quorate check counters"),
        (["raft"], "quorate check raft"),
        (["a.trace.json"], "quorate show a.trace.json"),
        (["chekc"], "check"),
    ],
)
@pytest.mark.usefixtures("models")
def test_unknown_command_suggests_intended_command(quorate, words, meant):
    outcome = quorate(*words)
    assert outcome.code == Exit.USAGE
    assert outcome.err.rpartition("did you mean")[2].strip(" :?\n") == meant


@pytest.mark.parametrize("name", COMMANDS)
def test_command_help_lists_all_flags_within_80_columns(quorate, name):
    for words in ([name, "--help"], ["help", name]):
        outcome = quorate(*words)
        assert (outcome.code, outcome.err) == (0, "")
        assert max(map(len, outcome.out.splitlines())) <= 80
        assert all(f"--{flag}" in outcome.out for flag in long_flags(name))


def long_flags(name):
    flags = [flag for field in fields(COMMANDS[name].load()[1]) for flag in field.metadata.get("flags", ())]
    return [flag[2:] for flag in flags if flag.startswith("--")]


def test_command_list_fits_80_columns(quorate):
    for words in ([], ["help"], ["--help"]):
        listed = quorate(*words).out
        assert max(map(len, listed.splitlines())) <= 80
        assert all(f" {name} " in listed for name in COMMANDS)


def test_misspelled_name_suggests_closest_match(quorate, models):
    assert "raft" in quorate("check", "rafft").err
    assert "Counter" in quorate("check", f"{models}:Countr").err
    assert "limit" in quorate("check", f"{models}:Counter", "-p", "limt=2").err
    assert "full" in quorate("check", f"{models}:Counter", "--only", "ful").err
    assert "1..9" in quorate("check", f"{models}:Counter", "-p", "limit=10").err


# -- JSON


def test_check_json_has_required_keys(quorate, models):
    outcome = quorate("check", f"{models}:Unsafe", "--format", "json")
    data = json.loads(outcome.out)
    assert data.keys() >= KEYS
    assert data["states"].keys() >= STATES
    assert data["seconds"].keys() >= SECONDS
    assert data["actions"]
    assert all(action.keys() >= ACTION for action in data["actions"])
    assert all(item.keys() >= PROPERTY for item in data["properties"])
    by_name = {item["name"]: item for item in data["properties"]}
    assert by_name["small"]["verdict"] == "violated"
    assert len(by_name["small"]["trace"]["steps"]) == 3
    assert data["exit_code"] == outcome.code == Exit.SAFETY


def test_check_json_has_exact_state_counts(quorate, models):
    # The counter visits 0 to 9: a chain of ten states, of which the last is terminal.
    data = json.loads(quorate("check", f"{models}:Counter", "-p", "limit=9", "--format", "json").out)
    assert data["states"] == {
        "generated": 10, "distinct": 10, "left_on_queue": 0, "depth": 10, "terminal": 1, "cut": 0,
    }  # fmt: skip
    assert data["parameters"] == {"limit": 9}
    assert data["verdict"] == "holds"


@pytest.mark.slow
def test_check_json_reports_steps_pruned_by_bound(quorate, models):
    data = json.loads(quorate("check", f"{models}:Bounded", "--format", "json").out)
    assert data["verdict"] == "holds within bounds"
    [cut] = data["cuts"]
    assert (cut["condition"], cut["count"]) == ("self.x < self.most", 1)
    assert cut["place"]["path"] == models


def test_load_error_is_reported_as_json(quorate, models):
    Path("bad.py").write_text("x = (\n")
    outcome = quorate("check", "bad.py", "--format", "json")
    data = json.loads(outcome.out)
    assert data["exit_code"] == outcome.code == Exit.LOAD
    [diagnostic] = data["error"]["diagnostics"]
    assert diagnostic["place"]["line"] == 1


def test_model_prints_are_redirected_to_stderr(quorate, models):
    for command in ("check", "examples"):
        # Each command needs a new file, because a module that is already imported does not print again.
        path = Path(f"loud_{command}.py")
        path.write_text("from counters import Counter\n\nclass Loud(Counter):\n    print('heard')\n")
        outcome = quorate(command, path, "--format", "json")
        json.loads(outcome.out)
        assert outcome.err.startswith("heard")


def test_examples_prints_description_in_paragraphs(quorate):
    shown = quorate("examples", "paxos").out
    assert "\\n" not in shown
    assert shown.count("\n\n") > 3


@pytest.mark.slow
def test_examples_json_lists_parameters_and_variants(quorate, models):
    assert {item["name"] for item in json.loads(quorate("examples", "--format", "json").out)["models"]} >= SHIPPED
    data = json.loads(quorate("examples", "paxos", "--format", "json").out)
    assert {item["name"] for item in data["parameters"]} >= {"acceptors", "values", "ballots"}
    assert data["properties"]
    assert "paxos:ForgetfulAcceptor" in {item["name"] for item in data["variants"]}
    data = json.loads(quorate("examples", f"{models}:Bounded", "--format", "json").out)
    assert [(item["name"], item["is_bound"]) for item in data["parameters"]] == [("limit", False), ("most", True)]


@pytest.mark.slow
def test_examples_marks_each_model_and_leads_each_family_with_its_starting_point(quorate):
    models = json.loads(quorate("examples", "--format", "json").out)["models"]
    assert {item["name"] for item in models} == set(model_kinds())
    assert {item["kind"] for item in models} == {"specification", "illustration"}
    *families, _ = quorate("examples", "--all").out.split("\n\n")
    leading = [family.splitlines()[1].split()[0] for family in families]
    assert leading[:3] == ["raft-paper", "paxos-paper", "gossip-paper"]
    assert sorted(leading) == sorted(item["name"] for item in models if item["start"])


@pytest.mark.slow
def test_examples_shows_variants_of_each_model(quorate):
    for item in json.loads(quorate("examples", "--format", "json").out)["models"]:
        assert item["error"] is None
        shown = quorate("examples", item["name"])
        assert shown.code == 0
        assert all(variant in shown.out for variant in item["variants"])


@pytest.mark.slow
def test_examples_recommends_up_to_four_models_of_each_family_on_one_screen(quorate, monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")
    models = {item["name"]: item for item in json.loads(quorate("examples", "--format", "json").out)["models"]}
    lines = quorate("examples").out.splitlines()
    assert len(lines) <= 50
    # A job that wraps would add a row without a model.
    shown = dict(line.split(maxsplit=1) for line in lines if line.startswith("  "))
    assert shown == {name: item["job"] for name, item in models.items() if item["job"]}
    for idea in {item["idea"] for item in models.values()}:
        family = [name for name in shown if models[name]["idea"] == idea]
        assert 1 <= len(family) <= 4, idea
        assert models[family[0]]["start"]


@pytest.mark.slow
def test_examples_with_all_lists_every_model(quorate):
    rows = [line.split()[0] for line in quorate("examples", "--all").out.splitlines() if re.match(r"  \S", line)]
    assert rows == list(model_kinds())


def test_examples_lists_the_models_of_other_packages_and_those_that_do_not_load():
    class Mine(Model):
        """A model of another package."""

    page = TextPage.in_memory(80)
    installed = [ShippedModel(f"mine-{number}", Mine) for number in range(5)]
    write_family_list(page, [*installed, ShippedModel("stale", None, "no module named stale")])
    assert page.text().splitlines()[:6] == [
        "Others (1 more)",
        *(f"  mine-{number}  A model of another package." for number in range(4)),
        "stale does not load: no module named stale",
    ]


def test_examples_lists_the_broken_variants_of_a_subclass(quorate):
    assert quorate("examples", "gossip").out.count(" violates ") == 5


# -- sweeps


@pytest.mark.slow
def test_sweep_checks_every_point_and_exits_with_worst_code(quorate, models):
    outcome = quorate("check", f"{models}:Unsafe", "-p", "limit=1..3", "--format", "json")
    data = json.loads(outcome.out)
    assert data["sweep"] == ["limit"]
    assert [item["parameters"] for item in data["results"]] == [{"limit": 1}, {"limit": 2}, {"limit": 3}]
    assert [item["exit_code"] for item in data["results"]] == [0, 12, 12]
    assert outcome.code == data["exit_code"] == 12


def test_sweep_table_has_one_row_per_point(quorate, models):
    out = quorate("check", f"{models}:Bounded", "-p", "limit=3..4", "-p", "most=1..3").out
    rows = [line.split() for line in out.splitlines() if re.match(r"\s+\d", line)]
    assert [row[:3] for row in rows] == [[limit, most, str(int(most) + 1)] for limit in "34" for most in "123"]


def test_sweep_saves_each_counterexample_in_own_folder(quorate, models):
    quorate("check", f"{models}:Unsafe", "-p", "limit=2..3", "--out", "here")
    for limit in (2, 3):
        trace = read_trace(Path(f"here/limit={limit}/small.trace.json"))
        assert trace.parameters == {"limit": limit}


def test_interrupted_sweep_skips_remaining_points(quorate, models, monkeypatch, holding):
    calls = []

    def interrupted(instance, **options):
        calls.append(instance)
        return holding if len(calls) == 1 else CheckResult(**{**vars(holding), "verdict": Inconclusive(Interrupted())})

    monkeypatch.setattr(library, "check", interrupted)
    outcome = quorate("check", f"{models}:Counter", "-p", "limit=1..5")
    assert outcome.code == Exit.INCONCLUSIVE
    assert len(calls) == 2


# -- files


def test_counterexample_is_saved_and_can_be_shown(quorate, models):
    outcome = quorate("check", f"{models}:Unsafe")
    saved = Path("quorate-out/counters-Unsafe/small.trace.json")
    commands = [line.partition(":  ")[2] for line in outcome.out.splitlines()[-2:]]
    assert commands == ["quorate show", "quorate show -o report.html"]
    assert "quorate mend" not in outcome.out
    trace = read_trace(saved)
    assert [step.state for step in trace.steps] == [{"x": 0}, {"x": 1}, {"x": 2}]
    assert trace.reproduce in quorate("check", f"{models}:Unsafe", "-v").out
    shown = quorate("show", saved)
    assert shown.code == 0
    assert "count()  x = 2" in shown.out
    assert json.loads(quorate("show", saved, "--format", "json").out) == json.loads(saved.read_text())
    assert quorate("show", saved, "--format", "svg").out.startswith("<svg")


def test_reproduce_command_yields_same_trace(quorate, models):
    quorate("check", f"{models}:Unsafe", "-p", "limit=4", "--out", "a")
    first = read_trace(Path("a/small.trace.json"))
    program, *arguments = first.reproduce.split()
    assert program == "quorate"
    assert quorate(*arguments, "--out", "b").code == Exit.SAFETY
    assert read_trace(Path("b/small.trace.json")) == first


def test_passing_check_writes_no_files(quorate, models):
    quorate("check", f"{models}:Counter", "--out", "here")
    assert not Path("here").exists()


@pytest.mark.parametrize("format", ["text", "json"])
def test_unwritable_out_folder_is_rejected_before_search(quorate, models, monkeypatch, format):
    monkeypatch.setattr(library, "check", None)
    Path("file").write_text("in the way")
    for command in ("check", "prove"):
        outcome = quorate(command, f"{models}:Unsafe", "--out", "file/below", "--format", format)
        assert outcome.code == Exit.USAGE
        assert "file/below" in outcome.err


def test_unwritable_default_folder_keeps_verdict(quorate, models):
    Path("quorate-out").write_text("in the way")
    outcome = quorate("check", f"{models}:Unsafe")
    assert outcome.code == Exit.SAFETY
    assert len(outcome.err.strip().splitlines()) == 1


@pytest.mark.slow_after_first
@pytest.mark.parametrize("written", [0, 1, 2])
@pytest.mark.parametrize("format", ["text", "json"])
def test_full_disk_keeps_saved_files_and_reports_error(quorate, models, monkeypatch, written, format):
    writes = []

    def replace_file(temporary, target):
        if len(writes) == written:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        writes.append(target)
        temporary.replace(target)

    monkeypatch.setattr("quorate.host.user_files.replace_file", replace_file)
    outcome = quorate("check", f"{models}:Unsafe", "--out", "here", "--format", format)
    assert outcome.code == Exit.SAFETY
    assert ("violated" if format == "json" else "small fails") in outcome.out
    saved = sorted(str(path) for path in Path("here").iterdir())
    assert len(saved) == written
    if format == "json":
        assert sorted(json.loads(outcome.out)["files"]) == saved
    else:
        assert all(Path(path).name in outcome.out for path in saved)
        assert ("Saved in here" in outcome.out) == (written > 0)
    [line] = outcome.err.strip().splitlines()
    assert os.strerror(errno.ENOSPC) in line
    assert ("the trace files after" in line) == (written > 0)


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.skipif(not Path("/dev/full").exists(), reason="there is no /dev/full here")
@pytest.mark.parametrize(("model", "code"), [("Counter", Exit.USAGE), ("Unsafe", Exit.SAFETY)])
def test_full_disk_on_stdout_never_masks_violation(start, models, model, code):
    with Path("/dev/full").open("w") as full:
        process = start("check", f"{models}:{model}", stdout=full)
        _, err = process.communicate()
    assert process.returncode == code
    assert len(err.strip().splitlines()) == 1


# -- options of check


def test_only_option_selects_properties(quorate, models):
    outcome = quorate("check", f"{models}:Unsafe", "--only", "full", "--format", "json")
    assert outcome.code == Exit.HOLDS
    assert [item["name"] for item in json.loads(outcome.out)["properties"]] == ["full"]


STUMBLING = """
from quorate import Int, Model, action, invariant, require, step_invariant

class Stumbling(Model):
    x = Int(0, 9, init=0)

    @action()
    def step(self):
        require(self.x < 9)
        STEP
        self.x += 1

    @invariant
    def below_2(m):
        return m.x < 2

    @invariant
    def below_4(m):
        return m.x < 4

    @step_invariant
    def not_to_6(old, new):
        return new.x != 6
"""


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("step", "distinct"),
    [
        # The invariants are violated on the way to 5, and the step from 5 to 6 ends the search.
        ("pass", 6),
        ("assert self.x < 5", 6),
        ("self.x = self.x + 9 if self.x == 5 else self.x", 6),
    ],
)
def test_keep_going_continues_past_invariants_but_not_failed_steps(quorate, step, distinct):
    Path("stumbling.py").write_text(STUMBLING.replace("STEP", step))
    first = json.loads(quorate("check", "stumbling.py", "--format", "json").out)
    assert first["states"]["distinct"] == 3
    data = json.loads(quorate("check", "stumbling.py", "--keep-going", "--format", "json").out)
    assert data["states"]["distinct"] == distinct
    violated = {item["name"] for item in data["properties"] if item["verdict"] == "violated"}
    assert violated >= {"below_2", "below_4"}


def test_show_layout_reports_words_and_bits(quorate, models):
    outcome = quorate("check", f"{models}:Counter", "--show-layout", "--format", "json")
    layout = json.loads(outcome.out)["layout"]
    assert layout["words"] == 1
    [field] = layout["fields"]
    # The range 0..3 needs two bits.
    assert (field["name"], field["bits"]) == ("x", 2)
    assert "x" in quorate("check", f"{models}:Counter", "--show-layout").out


def test_show_layout_overrides_quiet(quorate, models):
    out = quorate("check", f"{models}:Counter", "--show-layout", "--quiet").out
    assert "a state takes 1 word" in out
    assert len(out.splitlines()) < 8


def test_sweep_labels_each_layout_with_its_point(quorate, models):
    out = quorate("check", f"{models}:Counter", "-p", "limit=2..3", "--show-layout").out
    assert [line for line in out.splitlines() if line in ("limit=2", "limit=3")] == ["limit=2", "limit=3"]
    assert out.count("a state takes 1 word") == 2


def test_sweep_reports_exhausted_limit(quorate, models):
    out = quorate("check", f"{models}:Counter", "-p", "limit=2,9", "--max-depth", "4").out
    [reason] = [line for line in out.splitlines() if line.startswith("  limit=9: ")]
    assert "depth" in reason


def test_quiet_check_prints_one_line(quorate, models):
    outcome = quorate("check", f"{models}:Counter", "--quiet")
    assert outcome.code == Exit.HOLDS
    assert len(outcome.out.splitlines()) == 1
    assert outcome.err == ""


def test_options_are_forwarded_to_check(quorate, models, monkeypatch, holding):
    seen = {}
    monkeypatch.setattr(library, "check", lambda instance, **options: seen.update(options) or holding)
    options = ["--max-states", "1k", "--max-depth", "5", "--max-time", "2m", "--max-memory", "1GiB", "--keep-going"]
    others = ["--z3-time", "1m", "--audit", "--threads", "2", "--no-symmetry", "--store", "levels", "--resume"]
    others += ["--along", "count"]
    quorate("check", f"{models}:Counter", *options, *others, "--deadlock", "--only", "full")
    assert {name: seen[name] for name in seen if name not in ("on_progress", "interrupted")} == {
        "max_states": 1000, "max_depth": 5, "max_time": 120, "max_memory": 2**30,
        "along": "count", "keep_going": True, "deadlock": True, "properties": ("full",), "z3_time": 60, "audit": True,
        "reduce": False,
        "strategy": "exact",
        "threads": 2, "symmetry": False, "store": Path("levels"), "resume": True, "executor": None,
    }  # fmt: skip


def test_version_is_the_newest_release_in_the_changelog(quorate, repository):
    lines = (repository / "CHANGELOG.md").read_text(encoding="utf-8").splitlines()
    newest = next(line.split()[1] for line in lines if line.startswith("## ") and line != "## Unreleased")
    assert quorate("--version").out.split() == ["quorate", newest]


# -- internal errors


@pytest.mark.parametrize("error", [ZeroDivisionError("lost\nlines"), InternalError("two engines disagree")])
def test_internal_error_prints_one_line_and_saves_traceback(quorate, models, monkeypatch, error):
    def fail(*_, **__):
        raise error

    monkeypatch.setattr(library, "check", fail)
    outcome = quorate("check", f"{models}:Counter", "--out", "here")
    assert outcome.code == Exit.INTERNAL
    assert is_clean(outcome)
    [line] = outcome.err.strip().splitlines()
    [saved] = Path("here").iterdir()
    assert str(saved) in line
    assert type(error).__name__ in saved.read_text()


@pytest.mark.parametrize(
    ("error", "code"),
    [
        (ZeroDivisionError("lost"), Exit.INTERNAL),
        (InternalError("two engines disagree"), Exit.INTERNAL),
        (UsageError("no such thing"), Exit.USAGE),
        (LoadError("no such model"), Exit.LOAD),
        (KeyboardInterrupt(), Exit.INCONCLUSIVE),
        (MemoryError(), Exit.INCONCLUSIVE),
    ],
)
def test_every_exception_yields_valid_json(tmp_path, error, code):
    def fail():
        raise error

    page, errors = TextPage.in_memory(80), TextPage.in_memory(80)
    assert run_reporting_errors(fail, page=page, errors=errors, is_json=True, folder=tmp_path) == code
    data = json.loads(page.text())
    assert data["exit_code"] == code
    assert data["error"]["message"] in errors.text()
    assert str(error) in data["error"]["message"]


@pytest.mark.parametrize(
    ("error", "code"), [(KeyboardInterrupt(), Exit.INCONCLUSIVE), (MemoryError(), Exit.INCONCLUSIVE)]
)
def test_interrupt_or_memory_error_outside_search_is_inconclusive(error, code):
    def fail():
        raise error

    page, errors = TextPage.in_memory(80), TextPage.in_memory(80)
    assert run_reporting_errors(fail, page=page, errors=errors, is_json=False, folder=None) == code
    assert page.text() == ""
    assert len(errors.text().splitlines()) == 1


def test_passing_check_starts_with_check_mark(quorate, models, monkeypatch, holding):
    assert holding.verdict == Holds()
    monkeypatch.setattr(library, "check", lambda instance, **options: holding)
    assert quorate("check", f"{models}:Counter").out.startswith("✓ ")


def test_exit_code_reference_lists_all_codes_in_order(repository):
    page = (repository / "docs/reference/exit-codes.md").read_text()
    assert sorted(map(int, re.findall(r"^\| (\d+) \|", page, re.MULTILINE))) == sorted(Exit)
    assert ", ".join(map(str, map(int, Exit))) in page


def test_watch_rejects_contradictory_z3_options(quorate, models):
    assert quorate("check", f"{models}:Counter", "--watch", "--no-z3", "--z3-time", "1s").code == Exit.USAGE
