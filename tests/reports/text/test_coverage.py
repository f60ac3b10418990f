"""Coverage in reports: the never-taken note, the coverage table and the annotated source."""

import json
import re
from dataclasses import replace

import pytest

from quorate.data.search_statistics import ActionCoverage
from quorate.data.verdict import Violated
from quorate_reports.commands.check.notes import untaken_actions_note
from quorate_reports.text.console import TextPage
from quorate_reports.text.details import write_details

WATCHED = '''\
from quorate import Int, Model, Node, Set, action, invariant, require


class Watched(Model):
    N = Node(2)
    x = Int(0, 2, init=0)
    marked = Set(N, init=set())

    @action()
    def up(self):
        require(self.x < 2)
        if self.x > 7:
            self.x = 0
        self.x += 1

    @action()
    def never(self):
        """No state lets this happen."""
        require(self.x < 0)
        if self.x == 1:
            self.x = 2

    @action(n=N)
    def stay(self, n):
        require(self.x >= 0)

    def unconditional(self):
        return self.x

    @invariant
    def over_nothing(self):
        return all(n == n for n in self.marked)

    @invariant
    def over_something(self):
        return all(self.x > 0 for n in self.N if self.x > 0)
'''

# The expected margin mark for each condition, given that x goes 0 → 1 → 2 and the set stays empty.
MARKS = {
    "require(self.x < 2)": "true/false",
    "if self.x > 7:": "never true",
    "require(self.x < 0)": "never true",
    "if self.x == 1:": "not reached",
    "require(self.x >= 0)": "never false",
    "return all(n == n for n in self.marked)": "empty",
    "return all(self.x > 0 for n in self.N if self.x > 0)": "nonempty",
}


@pytest.fixture
def watched(tmp_path):
    (tmp_path / "watched.py").write_text(WATCHED)
    return "watched.py"


def source(out):
    """Return (mark, line number, text) for each annotated source line in the output."""
    found = re.findall(r"^ *(.*?) +(\d+) \|(?: (.*))?$", out, re.MULTILINE)
    return [(mark, int(number), text) for mark, number, text in found]


def test_only_condition_lines_are_marked(quorate, watched):
    shown = source(quorate("check", watched, "--coverage").out)
    assert {text.strip(): mark for mark, _, text in shown if mark} == MARKS
    assert {text.strip() for mark, _, text in shown if not mark} >= {"self.x += 1", "@action(n=N)"}


def test_source_lines_appear_once_in_file_order(quorate, watched):
    shown = source(quorate("check", watched, "--coverage").out)
    numbers = [number for _, number, _ in shown]
    assert numbers == sorted(set(numbers))
    lines = WATCHED.splitlines()
    assert all(lines[number - 1] == text for _, number, text in shown)
    # Functions without conditions are omitted.
    assert not any("unconditional" in text or "class" in text for _, _, text in shown)


def test_a_model_inside_a_function_is_shown_once(quorate, tmp_path):
    inner = "".join(f"    {line}\n" if line else "\n" for line in WATCHED.splitlines())
    (tmp_path / "made.py").write_text(f"def make():\n{inner}\n    return Watched\n\n\nWatched = make()\n")
    shown = source(quorate("check", "made.py", "--coverage").out)
    assert len({number for _, number, _ in shown}) == len(shown)
    assert {text.strip(): mark for mark, _, text in shown if mark} == MARKS


def test_line_with_several_conditions_gets_most_suspicious_mark(quorate, tmp_path):
    both = WATCHED.replace("        require(self.x < 2)\n", "        require(self.x < 2); require(self.x < 9)\n")
    (tmp_path / "both.py").write_text(both)
    shown = source(quorate("check", "both.py", "--coverage").out)
    assert [mark for mark, _, text in shown if ";" in text] == ["never false"]


def test_annotated_source_needs_coverage_flag_and_text_format(quorate, watched):
    assert source(quorate("check", watched).out) == []
    assert source(quorate("check", watched, "--coverage", "--quiet").out) != []
    assert source(quorate("check", watched, "--coverage", "--format", "json").out) == []


def test_sweep_coverage_is_labeled_by_parameter_value(quorate, models):
    out = quorate("check", f"{models}:Counter", "-p", "limit=2..3", "--coverage").out
    assert [line for line in out.splitlines() if re.fullmatch(r"limit=\d", line)] == ["limit=2", "limit=3"]
    assert out.count("require(self.x < self.limit)") == 2


def test_json_lists_suspicious_conditions(quorate, watched):
    data = json.loads(quorate("check", watched, "--format", "json").out)
    suspicious = {item["condition"]: item["suspicion"] for item in data["coverage"] if item["suspicion"]}
    assert suspicious == {
        "self.x > 7": "never true",
        "self.x < 0": "never true",
        "self.x == 1": "never evaluated",
        "self.x >= 0": "never false",
        "n == n for n in self.marked": "always ranges over nothing",
    }
    assert data["unchanged"] == ["marked"]


def test_table_lists_suspicious_conditions_with_locations(quorate, watched):
    out = quorate("check", watched, "-v").out
    table = out[out.index("  coverage ") :].split("\n\n")[0].splitlines()
    rows = [line for line in table if "watched.py:" in line]
    line_of = {line.strip(): number for number, line in enumerate(WATCHED.splitlines(), start=1)}
    assert f"watched.py:{line_of['require(self.x < 0)']}" in next(line for line in rows if "x < 0" in line)
    # Never-true conditions precede never-false ones.
    assert [row.split("  ")[1] for row in rows].index("never false") == 4
    assert len(rows) == 5


@pytest.mark.parametrize("left", [0, 3])
def test_coverage_of_incomplete_search_is_labeled_partial(stopped, left):
    page = TextPage.in_memory(80)
    write_details(page, replace(stopped, states=replace(stopped.states, left_on_queue=left)), reproduce="x")
    assert ("coverage so far" in page.text()) == (left > 0)


# -- the never-taken note


def test_note_lists_actions_never_taken(quorate, watched):
    [never] = [line.strip() for line in quorate("check", watched).out.splitlines() if "Never" in line]
    assert never == "Never taken: never"
    assert "Never taken: never" in quorate("check", watched, "--quiet").out
    assert json.loads(quorate("check", watched, "--format", "json").out)["notes"][0] == never


def test_note_omits_action_disabled_by_parameter(bounded):
    actions = (ActionCoverage("fired", 1, 1), ActionCoverage("off", 0, 0, is_off=True))
    assert untaken_actions_note(replace(bounded, actions=actions)) is None


def test_note_appears_only_for_passing_verdict(holding, violated, stopped):
    assert untaken_actions_note(holding) is not None
    assert isinstance(violated.verdict, Violated)
    assert untaken_actions_note(violated) is None
    assert untaken_actions_note(stopped) is None
