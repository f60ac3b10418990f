"""`show --eval`, `--only`, `--hide` and `--full`, which select the values shown for each state of a trace."""

import json
from dataclasses import replace
from xml.etree import ElementTree

import pytest

from quorate.data.errors import Exit
from quorate.execution.trace_files.load_trace import read_trace
from quorate.execution.trace_files.trace_file import trace_to_json

EXPRESSION = "sum(1 for r in m.RM if m.rm_state[r] == m.RMState.PREPARED)"


@pytest.fixture
def saved(quorate, tmp_path):
    """The path of a counterexample of a broken two-phase commit."""
    where = tmp_path / "out"
    assert quorate("check", "two-phase-commit:EagerCommit", "--no-z3", "--out", where).code == Exit.SAFETY
    return where / "consistent.trace.json"


def states(outcome):
    assert outcome.code == 0
    return [step["state"] for step in json.loads(outcome.out)["steps"]]


def test_expression_is_shown_in_every_state(quorate, saved):
    values = [state[EXPRESSION] for state in states(quorate("show", saved, "--eval", EXPRESSION, "--format", "json"))]
    assert values == [0, 1, 1, 1, 0, 0]
    for shape, sign in (("list", " = "), ("sequence", ": ")):
        # The value is shown even when unchanged. Whitespace is normalized because the sequence view wraps it.
        out = quorate("show", saved, "--as", shape, "--eval", "m.tm_state == m.TMState.INIT").out
        assert " ".join(out.split()).count("m.TMState.INIT" + sign) == len(values)
    assert quorate("show", saved, "--eval", EXPRESSION, "--format", "mermaid").out.count("m.RMState.PREPARED): ") == 6


@pytest.mark.slow
@pytest.mark.parametrize("options", [(), ("--hide", "rm_state"), ("--eval", EXPRESSION)])
def test_html_page_has_the_same_diagram_as_the_svg(quorate, saved, tmp_path, options):
    def rows(name):
        assert quorate("show", saved, *options, "-o", tmp_path / name).code == 0
        text = (tmp_path / name).read_text(encoding="utf-8")
        svg = ElementTree.fromstring(text[text.index("<svg") : text.index("</svg>")] + "</svg>")
        return [list(group.itertext()) for group in svg.iter() if {"data-row", "data-start"} & group.attrib.keys()]

    assert rows("trace.html") == rows("trace.svg") != []


def test_expressions_keep_command_line_order(quorate, saved):
    [first, *_] = states(quorate("show", saved, "--eval", "1", "--eval", "2", "--only", "rm_state", "--format", "json"))
    assert list(first) == ["rm_state", "1", "2"]


def test_failing_expression_shows_error_as_value(quorate, saved):
    values = [state["1 // len(m.tm_prepared)"] for state in states(
        quorate("show", saved, "--eval", "1 // len(m.tm_prepared)", "--format", "json")
    )]  # fmt: skip
    assert values[2:] == [1, 1, 1, 1]
    assert [isinstance(value, str) and value.startswith("fails: ") for value in values[:2]] == [True, True]


def test_only_and_hide_filter_variables(quorate, saved):
    only = states(quorate("show", saved, "--only", "rm_state", "--only", "tm_state", "--format", "json"))
    assert {tuple(state) for state in only} == {("rm_state", "tm_state")}
    rest = states(quorate("show", saved, "--hide", "rm_state", "--format", "json"))
    assert {tuple(state) for state in rest} == {("tm_state", "tm_prepared", "network")}
    assert "rm_state" in quorate("show", saved, "--format", "svg").out
    assert (
        "rm_state" not in quorate("show", saved, "--hide", "rm_state", "--format", "svg").out.partition("Violated")[0]
    )


def test_hiding_network_keeps_message_arrows(quorate, saved):
    whole = quorate("show", saved, "--format", "mermaid").out
    hidden = quorate("show", saved, "--hide", "network", "--format", "mermaid").out
    assert whole.count("->>") == hidden.count("->>") == 2


def test_full_option_shows_unchanged_variables(quorate, saved):
    for shape, text in (("list", "tm_prepared = {}"), ("sequence", "tm_prepared: {}")):
        assert quorate("show", saved, "--as", shape).out.count(text) == 1
        assert quorate("show", saved, "--as", shape, "--full").out.count(text) == 2


@pytest.mark.parametrize("options", [("--only", "rm_stat"), ("--hide", "nothing"), ("--eval", "m.tm"), ("--eval", "")])
def test_unknown_variable_or_invalid_expression_is_rejected(quorate, saved, options):
    outcome = quorate("show", saved, *options)
    assert outcome.code == Exit.USAGE
    assert outcome.out == ""


def test_eval_on_trace_without_source_requires_model_option(quorate, saved):
    saved.write_text(trace_to_json(replace(read_trace(saved), source=None)))
    assert quorate("show", saved).code == 0
    assert quorate("show", saved, "--eval", "m.tm_state").code == Exit.USAGE
    assert quorate("show", saved, "--eval", "m.tm_state", "--model", "two-phase-commit").code == 0


@pytest.mark.parametrize(
    ("model", "code"),
    [("paxos", Exit.PARAMETER), ("no-such-model", Exit.LOAD), ("two-phase-commit:ManagerCrashes", Exit.USAGE)],
)
def test_mismatched_model_is_rejected(quorate, saved, model, code):
    assert quorate("show", saved, "--eval", "True", "--model", model).code == code


@pytest.mark.slow
def test_eval_uses_faults_of_original_check(quorate, tmp_path):
    out_dir = tmp_path / "out"
    found = quorate(
        "check", "raft-election:ForgetfulVoter", "--faults", "crash=1", "--only", "election_safety",
        "-p", "max_term=1", "--no-z3", "--out", out_dir,
    )  # fmt: skip
    assert found.code == Exit.SAFETY
    shown = quorate("show", out_dir / "election_safety.trace.json", "--eval", "len(m.down)", "--format", "json")
    assert {state["len(m.down)"] for state in states(shown)} == {0}
