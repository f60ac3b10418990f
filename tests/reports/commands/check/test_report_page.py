"""The contents of the single-file HTML report of `check`, tested without a browser."""

import json
import re
from dataclasses import replace
from html.parser import HTMLParser
from pathlib import Path

import pytest

from quorate.data.errors import Exit
from quorate.data.reasons.advice import UntakenActions
from quorate.data.reasons.coverage_warnings import ConstantVariable
from quorate.data.reasons.inconclusive import StoppedAtViolation
from quorate.data.search_statistics import ActionCoverage
from quorate.data.trace import StepData
from quorate.data.verdict import Inconclusive, Violated
from quorate.execution.trace_files.trace_file import trace_to_data
from quorate_reports.commands.check.html import check_to_html
from quorate_reports.commands.check.plots import MAX_BARS, depth_histogram
from quorate_reports.html.state_table import build_state_tables

RESULTS = ["holding", "bounded", "beside", "stopped", "violated"]
VOID = {"meta", "link", "input", "br", "img"}
MEGABYTE = 1_000_000
HOSTILE = "</script><script>alert(1)</script><img src=x onerror=alert(1)>\"'&{{ 7 ** 20 }}"


class Elements(HTMLParser):
    """An HTML parser that collects elements, attributes and script text, and asserts that tags nest."""

    def __init__(self, text):
        super().__init__()
        self.found, self.open, self.scripts = [], [], []
        self.feed(text)
        self.close()

    def handle_starttag(self, tag, attributes):
        self.found.append((tag, dict(attributes)))
        if tag not in VOID:
            self.open.append(tag)

    def handle_startendtag(self, tag, attributes):
        self.found.append((tag, dict(attributes)))

    def handle_endtag(self, tag):
        assert self.open.pop() == tag

    def handle_data(self, data):
        if self.open and self.open[-1] == "script":
            self.scripts.append(data)

    def all(self, tag):
        return [attributes for name, attributes in self.found if name == tag]


def page(result, **options):
    return check_to_html(result, reproduce="quorate check raft", **options)


def embedded(text):
    return json.loads(next(script for script in Elements(text).scripts if script.lstrip().startswith("{")))


@pytest.fixture(params=RESULTS)
def each(request):
    return request.getfixturevalue(request.param)


def test_page_has_nested_tags_unique_ids_and_valid_links(each):
    elements = Elements(page(each, notes=[UntakenActions(("never",))]))
    assert elements.open == []
    assert len(elements.all("h1")) == 1
    identities = [attributes["id"] for _, attributes in elements.found if "id" in attributes]
    assert len(identities) == len(set(identities))
    links = [a["href"] for a in elements.all("a")]
    assert [link for link in links if link.removeprefix("#") not in identities] == []


def test_page_loads_no_external_resources(each):
    text = page(each)
    elements = Elements(text)
    assert [a for _, a in elements.found if "src" in a] == []
    assert [a["href"] for a in elements.all("link")] == ["data:,"]
    assert re.findall(r"@import|url\(", text) == []
    [policy] = [a["content"] for a in elements.all("meta") if a.get("http-equiv") == "Content-Security-Policy"]
    assert "default-src 'none'" in policy
    assert "connect-src" not in policy


def test_page_shows_verdict_and_pruned_step_counts(bounded):
    text = page(bounded)
    rows = re.findall(r'<tr><td>([\d,]+)</td><td class="quiet">([^<]*)</td><td><code>', text)
    assert rows == [("1,234", "raft.py:41"), ("1", "")]
    assert f">{bounded.verdict.name}<" in text


def test_z3_column_appears_only_if_z3_ran(beside, holding):
    assert page(beside).count('data-name="z3"') == len(beside.properties)
    assert 'data-name="z3"' not in page(holding)


def test_undecided_property_has_explanatory_remark(beside, violated):
    remarks = page(beside).count('<small class="remark">')
    # Four properties (not inductive, trivial, beyond the bounds, vacuous) and one action never taken.
    assert remarks - page(beside).count(">proved with ") == 4 + 1
    assert ">proved with " in page(beside)
    stopped = Inconclusive(StoppedAtViolation())
    properties = (violated.properties[0], replace(violated.properties[1], verdict=stopped))
    assert page(replace(violated, properties=properties)).count(stopped.reason) == 1


def test_z3_timeout_is_reported_only_if_the_search_has_no_answer(beside, stopped):
    slow = next(item for item in beside.properties if item.name == "slow")
    assert "z3 was inconclusive" not in page(beside)
    assert "z3 was inconclusive" in page(replace(stopped, properties=(replace(slow, verdict=stopped.verdict),)))


def test_properties_undecided_by_an_early_stop_share_one_line(violated):
    failing, first, second = violated.properties
    stopped = [replace(item, verdict=Inconclusive(StoppedAtViolation()), proof=None) for item in (first, second)]
    html = page(replace(violated, properties=(failing, *stopped)))
    [line] = [line for line in html.splitlines() if "the search stopped at the first violation" in line]
    assert "2 undecided" in line
    assert f"<code>{first.name}</code>, <code>{second.name}</code>" in line
    assert 'class="list properties"' not in html


def test_untaken_actions_and_uncovered_conditions_are_marked(holding, stopped):
    assert page(holding).count('class="never"') == sum(not action.generated for action in holding.actions) == 1
    conditions = page(stopped).partition('class="list conditions"')[2].partition("</table>")[0]
    assert conditions.count("<code>") == len(stopped.coverage) == 2


def test_traces_are_embedded_as_json(violated):
    assert embedded(page(violated)) == {"election_safety": trace_to_data(violated.verdict.trace)}


def test_every_trace_step_is_in_static_html(violated):
    trace = violated.verdict.trace
    steps = [a for a in Elements(page(violated)).all("li") if "step" in a.get("class", "").split()]
    assert [a["data-index"] for a in steps] == [str(number) for number in range(len(trace.steps))]
    assert steps[-1]["class"].split() == ["step", "bad"]


def test_failing_step_is_rendered_as_extra_step(violated, fault_trace):
    result = replace(violated, verdict=Violated(fault_trace), properties=())
    steps = [a for a in Elements(page(result)).all("li") if "step" in a.get("class", "").split()]
    assert len(steps) == len(fault_trace.steps) + 1
    assert steps[-1]["class"].split() == ["step", "bad"]


def test_traces_of_same_property_get_unique_keys(violated, trace):
    other = replace(trace, steps=trace.steps[:2])
    first = violated.properties[0]
    result = replace(violated, properties=(first, replace(first, verdict=Violated(other))))
    assert list(embedded(page(result))) == ["election_safety", "election_safety-2"]


def test_html_in_model_strings_is_escaped(violated, trace):
    state = {HOSTILE: {"#set": [HOSTILE, "\u202e\x1b"]}, "x": {"#map": [[HOSTILE, 1], ["s2", HOSTILE]]}}
    steps = (StepData(None, {}, state), StepData(HOSTILE, {HOSTILE: HOSTILE}, {**state, "x": 1}))
    hostile = replace(trace, model=HOSTILE, property=HOSTILE, steps=steps, reasons=(HOSTILE,))
    result = replace(
        violated,
        model=HOSTILE,
        parameters={HOSTILE: HOSTILE},
        verdict=Violated(hostile),
        properties=(replace(violated.properties[0], name=HOSTILE, doc=HOSTILE, verdict=Violated(hostile)),),
        actions=(ActionCoverage(HOSTILE, 1, 1),),
        suspicions=(ConstantVariable(HOSTILE),),
        unchanged=(HOSTILE,),
    )
    text = check_to_html(result, reproduce=HOSTILE, notes=[UntakenActions((HOSTILE,))])
    elements = Elements(text)
    assert len(elements.all("script")) == 2
    assert elements.all("img") == []
    assert str(7**20) not in text
    [embedded_trace] = embedded(text).values()
    assert embedded_trace["steps"] == trace_to_data(hostile)["steps"]


def test_long_trace_page_stays_under_one_megabyte(violated, trace):
    first, *others = trace.steps
    long = replace(trace, steps=(first, *(others[number % len(others)] for number in range(59))))
    text = page(replace(violated, verdict=Violated(long), properties=()))
    assert len(long.steps) == 60
    assert len(text.encode()) < MEGABYTE


# -- plots


def test_level_plot_bar_heights_are_proportional_to_states():
    plot = depth_histogram((1, 4, 8, 2))
    heights = [float(height) for height in re.findall(r'height="([\d.]+)"', plot.svg)]
    assert heights == [12.5, 50.0, 100.0, 25.0]
    assert (plot.tallest, plot.last) == (8, 4)


def test_level_plot_merges_depths_without_losing_states():
    levels = tuple(range(1, 3 * MAX_BARS))
    plot = depth_histogram(levels)
    counts = [int(number.replace(",", "")) for number in re.findall(r": ([\d,]+) states", plot.svg)]
    assert len(counts) <= MAX_BARS
    assert sum(counts) == sum(levels)
    assert max(counts) == plot.tallest


def test_level_plot_needs_at_least_two_depths():
    assert depth_histogram((3,)) is None
    assert depth_histogram(()) is None


# -- state tables


def test_maps_with_same_keys_share_columns(trace):
    columns, rest = build_state_tables(trace.steps[0].state)
    assert columns.keys == ("s1", "s2", "s3")
    assert [row.variable for row in columns.rows] == ["role", "term", "votes", "log"]
    assert [row.variable for row in rest.rows] == ["network", "leader"]
    assert not any(row.changed for table in (columns, rest) for row in table.rows)


def test_changed_cells_record_old_value(trace):
    before, after = trace.steps[0].state, trace.steps[1].state
    columns, _ = build_state_tables(after, before)
    changed = {row.variable: [cell.old for cell in row.cells] for row in columns.rows if row.changed}
    assert changed["role"] == ["FOLLOWER", None, None]
    assert changed["term"] == ["0", None, None]


def test_added_and_removed_set_elements_are_marked():
    long = [f"a rather long name {number}" for number in range(4)]
    [table] = build_state_tables({"seen": {"#set": long[1:]}}, {"seen": {"#set": long[:-1]}})
    assert [(item.text, item.mark) for item in table.rows[0].cells[0].items] == [
        (long[1], "same"),
        (long[2], "same"),
        (long[3], "new"),
        (long[0], "gone"),
    ]


def test_map_with_different_keys_is_marked_as_changed():
    before, after = {"m": {"#map": [["a", 1], ["b", 2]]}}, {"m": {"#map": [["a", 1], ["c", 2]]}}
    [table] = build_state_tables(after, before)
    assert table.rows[0].changed


# -- the command line


def test_report_is_written_to_given_path(quorate, models, tmp_path):
    outcome = quorate("check", f"{models}:Unsafe", "--report", "pages/out.html", "--format", "json")
    assert outcome.code == Exit.SAFETY
    data = json.loads(outcome.out)
    assert "pages/out.html" in data["files"]
    text = (tmp_path / "pages/out.html").read_text()
    assert list(embedded(text)) == ["small"]
    assert embedded(text)["small"]["steps"] == data["trace"]["steps"]
    assert data["levels"] == [1, 1, 1]


def test_steps_list_enabled_actions_and_failed_guards(quorate, models, tmp_path):
    quorate("check", f"{models}:Unsafe", "--report", "out.html")
    steps = (tmp_path / "out.html").read_text().split('<li class="step ')[1:]
    # Successors are not listed for the violating state.
    assert ["<code>count()</code><small>x = " in step for step in steps] == [True, True, False]
    Path("stuck.py").write_text(Path(models).read_text().replace("require(self.x < self.limit)", "require(self.x < 1)"))
    quorate("check", "stuck.py:Counter", "--deadlock", "--report", "out.html")
    last = (tmp_path / "out.html").read_text().split('<li class="step ')[2]
    assert "No step is enabled." in last
    assert "<code>count()</code> needs <code>self.x &lt; 1 (it is 1)</code>" in last


def test_no_html_is_written_without_report_option(quorate, models, tmp_path):
    quorate("check", f"{models}:Unsafe")
    assert list(tmp_path.rglob("*.html")) == []


@pytest.mark.parametrize(
    "arguments",
    [("counters.py:Counter", "--report", "."), ("counters.py:Counter", "-p", "limit=1..2", "--report", "out.html")],
)
def test_report_to_directory_or_of_sweep_is_rejected(quorate, models, arguments, tmp_path):
    assert quorate("check", *arguments).code == Exit.USAGE
    assert not (tmp_path / "out.html").exists()


def test_unwritable_report_path_is_usage_error(quorate, models, tmp_path):
    (tmp_path / "taken").write_text("")
    assert quorate("check", f"{models}:Counter", "--report", "taken/out.html").code == Exit.USAGE
