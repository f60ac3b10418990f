"""What a search never met, in the report: the note on the verdict, the table, and the source with its margin."""

import json
import re
from dataclasses import replace

import pytest

from quorate.data.results import ActionCoverage
from quorate.data.verdict import Violated
from quorate_reports.commands.check.notes import never_happened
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

# What stands beside each line with a condition, as follows from 0 → 1 → 2 and an empty set.
MARKS = {
    "require(self.x < 2)": "true/false",
    "if self.x > 7:": "never true",
    "require(self.x < 0)": "never true",
    "if self.x == 1:": "not reached",
    "require(self.x >= 0)": "never false",
    "return all(n == n for n in self.marked)": "empty",
    "return all(self.x > 0 for n in self.N if self.x > 0)": "ranges",
}


@pytest.fixture
def watched(tmp_path):
    (tmp_path / "watched.py").write_text(WATCHED)
    return "watched.py"


def source(out):
    """The lines of the source that are shown: the mark of each, its number and its text."""
    found = re.findall(r"^ *(.*?) +(\d+) \|(?: (.*))?$", out, re.MULTILINE)
    return [(mark, int(number), text) for mark, number, text in found]


def test_each_condition_has_its_mark_and_no_other_line_has_one(quorate, watched):
    shown = source(quorate("check", watched, "--coverage").out)
    assert {text.strip(): mark for mark, _, text in shown if mark} == MARKS
    assert {text.strip() for mark, _, text in shown if not mark} >= {"self.x += 1", "@action(n=N)"}


def test_the_source_is_that_of_the_file_in_order_and_each_line_once(quorate, watched):
    shown = source(quorate("check", watched, "--coverage").out)
    numbers = [number for _, number, _ in shown]
    assert numbers == sorted(set(numbers))
    lines = WATCHED.splitlines()
    assert all(lines[number - 1] == text for _, number, text in shown)
    # functions without a condition are left out
    assert not any("unconditional" in text or "class" in text for _, _, text in shown)


def test_a_model_inside_a_function_is_shown_once(quorate, tmp_path):
    inner = "".join(f"    {line}\n" if line else "\n" for line in WATCHED.splitlines())
    (tmp_path / "made.py").write_text(f"def make():\n{inner}\n    return Watched\n\n\nWatched = make()\n")
    shown = source(quorate("check", "made.py", "--coverage").out)
    assert len({number for _, number, _ in shown}) == len(shown)
    assert {text.strip(): mark for mark, _, text in shown if mark} == MARKS


def test_of_several_conditions_in_a_line_the_strangest_is_marked(quorate, tmp_path):
    both = WATCHED.replace("        require(self.x < 2)\n", "        require(self.x < 2); require(self.x < 9)\n")
    (tmp_path / "both.py").write_text(both)
    shown = source(quorate("check", "both.py", "--coverage").out)
    assert [mark for mark, _, text in shown if ";" in text] == ["never false"]


def test_coverage_is_asked_for(quorate, watched):
    assert source(quorate("check", watched).out) == []
    assert source(quorate("check", watched, "--coverage", "--quiet").out) != []
    assert source(quorate("check", watched, "--coverage", "--format", "json").out) == []


def test_the_coverage_of_a_sweep_says_of_which_point(quorate, models):
    out = quorate("check", f"{models}:Counter", "-p", "limit=2..3", "--coverage").out
    assert [line for line in out.splitlines() if re.fullmatch(r"limit=\d", line)] == ["limit=2", "limit=3"]
    assert out.count("require(self.x < self.limit)") == 2


def test_json_has_what_the_margin_has(quorate, watched):
    data = json.loads(quorate("check", watched, "--format", "json").out)
    strange = {item["condition"]: item["suspicion"] for item in data["coverage"] if item["suspicion"]}
    assert strange == {
        "self.x > 7": "never true",
        "self.x < 0": "never true",
        "self.x == 1": "never evaluated",
        "self.x >= 0": "never false",
        "n == n for n in self.marked": "always ranges over nothing",
    }
    assert data["unchanged"] == ["marked"]


def test_the_table_has_the_strange_conditions_with_their_lines(quorate, watched):
    out = quorate("check", watched, "-v").out
    table = out[out.index("  coverage ") :].split("\n\n")[0].splitlines()
    rows = [line for line in table if "watched.py:" in line]
    place = {line.strip(): number for number, line in enumerate(WATCHED.splitlines(), start=1)}
    assert f"watched.py:{place['require(self.x < 0)']}" in next(line for line in rows if "x < 0" in line)
    # what never was true comes before what never was false
    assert [row.split("  ")[1] for row in rows].index("never false") == 4
    assert len(rows) == 5


@pytest.mark.parametrize("left", [0, 3])
def test_what_was_not_met_in_part_of_a_space_is_said_to_be_so_far(stopped, left):
    page = TextPage.in_memory(80)
    write_details(page, replace(stopped, states=replace(stopped.states, left_on_queue=left)), reproduce="x")
    assert ("coverage so far" in page.text()) == (left > 0)


# -- the note


def test_the_note_names_the_actions_that_were_never_taken(quorate, watched):
    [never] = [line.strip() for line in quorate("check", watched).out.splitlines() if "Never" in line]
    assert never == "Never taken: never"
    assert "Never taken: never" in quorate("check", watched, "--quiet").out
    assert json.loads(quorate("check", watched, "--format", "json").out)["notes"][0] == never


def test_an_action_that_a_parameter_switches_off_is_not_among_them(bounded):
    actions = (ActionCoverage("fired", 1, 1), ActionCoverage("off", 0, 0, is_off=True))
    assert never_happened(replace(bounded, actions=actions)) is None


def test_only_a_good_verdict_has_the_note(holding, violated, stopped):
    assert never_happened(holding) is not None
    assert isinstance(violated.verdict, Violated)
    assert never_happened(violated) is None
    assert never_happened(stopped) is None
