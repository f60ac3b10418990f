"""The state on the lanes of a sequence diagram: which values are drawn, in what form, and how text shows them."""

import json
from dataclasses import replace

import pytest

from quorate import Int, Model, check, invariant
from quorate.data.errors import LoadError
from quorate.data.trace import Fault, StepCause, StepData, Trace
from quorate.execution.explanation.property_read_set import with_property_info
from quorate.execution.trace_files.trace_file import trace_from_data, trace_to_json
from quorate_models.paxos import IgnoresVotes
from quorate_reports.commands.show.view_options import build_view
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.diagram_data import MessageArrow
from quorate_reports.diagrams.sequence.mermaid import sequence_to_mermaid
from quorate_reports.diagrams.sequence.svg import sequence_to_svg
from quorate_reports.diagrams.sequence.text import write_sequence
from quorate_reports.text.columns import text_width
from quorate_reports.text.console import TextPage

NODES = ("s1", "s2")


def trace_of(histories, nodes=NODES, **fields):
    """Build a trace in which the first node's variables go through `histories` and the other nodes' never change."""
    steps = []
    for row in range(len(next(iter(histories.values())))):
        state = {
            name: {"#map": [[node, history[row if node == nodes[0] else 0]] for node in nodes]}
            for name, history in histories.items()
        }
        steps.append(StepData("act" if row else None, {}, state, nodes[0] if row else None))
    return Trace("Cluster", {}, "invariant", "safe", tuple(steps), lanes=nodes, **fields)


def entry(term):
    return {"term": term, "value": "v1"}


CLUSTER = {
    "role": ["FOLLOWER", "LEADER", "LEADER"],
    "term": [0, 1, 1],
    "log": [[], [entry(1)], [entry(1), entry(2)]],
    "votes": [{"#set": []}, {"#set": ["s2"]}, {"#set": ["s2"]}],
    "voted_for": [None, "s1", "s1"],
}
TRACE = trace_of(CLUSTER, reads=tuple(CLUSTER), decided_by=(("log", "s1", "1"), ("term", "s2")))


def final_values(trace, lane=0, **options):
    values = build_diagram(trace, build_view(trace, **options)).rows[-1].lane_values[lane]
    return {value.variable: value for value in values}


def as_text(diagram, width=100):
    page = TextPage.in_memory(width)
    write_sequence(page, diagram)
    return page.text()


def test_each_type_has_its_form():
    values = final_values(TRACE)
    assert [value.kind for value in values.values()] == ["enum", "number", "sequence", "node_set", "text"]
    assert [(cell.text, cell.shade) for cell in values["log"].cells] == [("1", 1), ("2", 2)]
    assert [(cell.text, cell.is_filled) for cell in values["votes"].cells] == [("s1", False), ("s2", True)]
    assert (values["role"].shade, final_values(TRACE, 1)["role"].shade) == (2, 0)
    assert [name for name, value in values.items() if value.is_changed] == ["log"]


@pytest.mark.parametrize("log", [[0, 1, 1], [0, 0, 0], [[], [entry(1), entry(2)], []], [False, True, True]])
@pytest.mark.parametrize("is_drawn", [True, False])
def test_a_full_lane_prefers_the_source_of_a_deciding_value(log, is_drawn):
    histories = {"a": [False, True, True]} | {name: [3, 4, 4] for name in "bcd"} | {"log": log, "applied": [0, 0, 1]}
    causes = (StepCause(2, (("log", "s1"),)),) if is_drawn else ()
    trace = trace_of(histories, reads=("applied",), decided_by=(("applied", "s1"),), causes=causes)
    assert list(final_values(trace)) == ["a", "b", "c", "log" if is_drawn else "d", "applied"]


def test_only_the_deciding_cells_of_the_last_row_are_blamed():
    rows = build_diagram(TRACE).rows
    blamed = [
        (row.label, lane, value.variable)
        for row in rows
        for lane, values in enumerate(row.lane_values)
        for value in values
        if value.is_blamed
    ]
    assert blamed == [("2", 0, "log"), ("2", 1, "term")]
    assert [cell.is_blamed for cell in final_values(TRACE)["log"].cells] == [False, True]


def test_every_change_is_on_a_lane_or_in_the_note_but_not_both():
    row = build_diagram(replace(TRACE, diagram_variables=("term", "role"))).rows[1]
    assert [value.variable for value in row.lane_values[0]] == ["role", "term"]
    assert [change.variable for change in row.changes] == ["log", "votes", "voted_for"]


def test_records_are_split_into_their_changing_fields():
    history = [{"phase": "IDLE", "round": 0, "id": 7}, {"phase": "BUSY", "round": 1, "id": 7}]
    values = final_values(trace_of({"node": history}, reads=("node",), decided_by=(("node", "s1", "round"),)))
    assert [(value.variable, value.kind, value.is_blamed) for value in values.values()] == [
        ("phase", "enum", False),
        ("round", "number", True),
    ]


def test_a_field_keeps_its_variable_if_another_value_has_its_name():
    trace = trace_of({"node": [{"term": 0}, {"term": 1}], "term": [0, 2]})
    assert set(final_values(trace)) == {"node.term", "term"}


def test_a_wide_value_is_drawn_only_if_it_decides_the_verdict():
    trace = trace_of({"seen": [{"#set": []}, {"#set": list(range(20))}]}, reads=("seen",))
    assert not final_values(trace)
    assert final_values(replace(trace, decided_by=(("seen", "s1"),)))["seen"].is_blamed


def test_at_most_one_value_colors_a_lane():
    values = final_values(trace_of({"up": [True, False], "role": ["A", "B"]}, reads=("up", "role")))
    assert [value.kind for value in values.values()] == ["text", "enum"]


@pytest.mark.parametrize("reads", [(), ("network",)])
def test_changing_variables_are_drawn_if_the_property_reads_none(reads):
    assert list(final_values(trace_of({"promised": [0, 1], "rank": [3, 3]}, reads=reads))) == ["promised"]


def test_an_actors_own_entries_are_on_its_lane_in_distinct_shades():
    def step(actor, first, second, count):
        state = {"phase": {"#map": [[1, first], [2, second]]}, "count": {"#map": [[1, count], [2, 0]]}}
        state["role"] = {"#map": [["s1", "LEADER" if count else "FOLLOWER"]]}
        return StepData("act" if actor else None, {}, state, actor=actor)

    steps = step("", "IDLE", "IDLE", 0), step("ballot 1", "BUSY", "IDLE", 0), step("ballot 2", "BUSY", "BUSY", 1)
    diagram = build_diagram(replace(TRACE, steps=steps, lanes=("s1",), reads=(), decided_by=()))
    assert [lane.name for lane in diagram.lanes] == ["s1", "ballot 1", "ballot 2", "count[1]"]
    drawn = [(value.text, value.shade) for (value,) in diagram.rows[-1].lane_values]
    assert [text for text, _ in drawn] == ["LEADER", "BUSY", "BUSY", "1"]
    assert drawn[0][1] != drawn[1][1] == drawn[2][1]


def test_an_enum_member_keeps_its_shade_across_traces():
    histories = ["FOLLOWER", "LEADER"], ["FOLLOWER", "CANDIDATE", "LEADER"], ["FOLLOWER", "CANDIDATE"]
    direct, elected, candidate = (final_values(trace_of({"role": roles}))["role"].shade for roles in histories)
    assert direct == elected != candidate


def test_options_override_the_models_choice_which_overrides_the_propertys():
    chosen = trace_from_data(json.loads(trace_to_json(replace(TRACE, diagram_variables=("term", "votes")))))
    assert list(final_values(chosen)) == ["term", "votes"]
    assert list(final_values(chosen, hide=["votes"])) == ["term"]
    assert list(final_values(chosen, only=["log"])) == ["log"]


class TwoTallies(Model):
    first = Int(0, 1, init=0)
    second = Int(0, 1, init=0)

    @invariant
    def safe(self):
        return self.first == 0

    diagram_variables = {safe: ["second"]}


def test_a_model_chooses_variables_by_property_or_for_all():
    assert with_property_info(TRACE, TwoTallies()).diagram_variables == ("second",)
    deadlock = replace(TRACE, kind="deadlock", property=None)
    assert with_property_info(deadlock, TwoTallies()).diagram_variables == ()
    for_all = type("ForAll", (TwoTallies,), {"diagram_variables": ["first"]})
    assert with_property_info(deadlock, for_all()).diagram_variables == ("first",)
    assert with_property_info(TRACE, type("Smaller", (TwoTallies,), {"second": None})()).diagram_variables == ()


@pytest.mark.parametrize("declared", [["frist"], "first", [TwoTallies.first], {"safe": ["first"]}, 3])
def test_invalid_choice_is_refused(declared):
    with pytest.raises(LoadError) as error:
        type("Mistaken", (TwoTallies,), {"diagram_variables": declared})()
    assert [diagnostic.code for diagnostic in error.value.diagnostics] == ["Q024"]


def test_text_and_mermaid_show_values_blame_and_milestones_without_color():
    steps = (*TRACE.steps[:2], replace(TRACE.steps[2], milestones=("entry 2 appended",)))
    diagram = build_diagram(replace(TRACE, steps=steps))
    for output in as_text(diagram), sequence_to_mermaid(diagram):
        for expected in "LEADER", "term=0 ✗", "2✗]", "votes={s2}", "◆ entry 2 appended":
            assert expected in output


def test_text_and_mermaid_draw_every_delivery_status_differently():
    diagram = build_diagram(TRACE)
    ends = {"received": 2, "again": 2, "read": 2, "ignored": 2, "lost": 2, "in flight": None}
    arrows = [MessageArrow(status, 1, 1, end, 0, "Ping", "", "Ping()") for status, end in ends.items()]
    variants = [replace(diagram, arrows=(arrow,)) for arrow in arrows]
    drawings = {tuple(line[:30] for line in as_text(variant).splitlines()[:20]) for variant in variants}
    assert len(drawings) == len(set(map(sequence_to_mermaid, variants))) == len(ends)
    both = replace(diagram, arrows=(arrows[2], replace(arrows[2], tag="Pong", full_text="Pong()")))
    assert as_text(both).count("◀═") == sequence_to_mermaid(both).count("(read)") == 2


def test_a_call_has_an_arrowhead():
    diagram = build_diagram(TRACE)
    calling = replace(diagram, rows=(diagram.rows[0], replace(diagram.rows[1], partners=(1,), callee=1)))
    assert "─▶●" in as_text(calling)
    assert "n0->>n1: act" in sequence_to_mermaid(calling)


def test_wide_characters_align_with_their_lifelines():
    nodes = ("東京都", "大阪府", "x")
    header, *lines = as_text(build_diagram(trace_of({"状態": ["待機", "実行", "完了"]}, nodes))).splitlines()
    column = text_width(header[: header.index("x")])
    lifelines = [line for line in lines if "│" in line]
    assert {text_width(line[: line.rindex("│")]) for line in lifelines} == {column}


def test_deciding_value_of_a_step_invariant_shows_both_states():
    trace = trace_of({"term": [0, 2, 0]}, reads=("term",), decided_by=(("term", "s1"),))
    assert final_values(trace)["term"].text == "0"
    assert final_values(replace(trace, kind="step_invariant"))["term"].text == "2 → 0"


def test_milestone_that_repeats_a_drawn_value_is_omitted():
    first, second, last = TRACE.steps
    trace = replace(TRACE, steps=(first, replace(second, milestones=("term[s1] = 1", "s1 elected")), last))
    assert build_diagram(trace, build_view(trace)).rows[1].milestones == ("s1 elected",)


def test_a_call_that_changes_nothing_at_the_callee_is_dashed():
    first, second = (replace(step, arguments={"i": "s1", "j": "s2"}) for step in TRACE.steps[1:])
    first = replace(first, state=TRACE.steps[0].state)
    second = replace(second, state={**second.state, "term": {"#map": [["s1", 1], ["s2", 1]]}})
    diagram = build_diagram(replace(TRACE, steps=(TRACE.steps[0], first, second)))
    assert [(row.callee, row.is_idle_call) for row in diagram.rows[1:]] == [(1, True), (1, False)]
    assert "┈▷●" in as_text(diagram)
    assert "n0-->>n1: act (changes nothing there)" in sequence_to_mermaid(diagram)


def test_a_milestone_belongs_to_the_node_that_it_names():
    texts = "entry 1 committed on s2", "s2 follows s1", "both s1 and s2 lead", "s22 leads"
    assert list(map(build_diagram(TRACE).named_lane, texts)) == [1, 1, None, None]


def test_a_failing_step_shows_the_values_that_it_reads():
    fault = Fault("range", "2 is not in 0..1", "act", {"i": "s1"}, values=(("self.term[i]", "1"),))
    assert "where self.term[i] = 1" in sequence_to_svg(build_diagram(replace(TRACE, kind="fault", fault=fault)))


@pytest.mark.slow
def test_deciding_messages_are_blamed_instead_of_the_values_written_with_them():
    trace = check(IgnoresVotes, z3_time=0).verdict.trace
    diagram = build_diagram(trace, build_view(trace))
    assert not any(value.is_blamed for row in diagram.rows for lane in row.lane_values for value in lane)
    blamed = [arrow.start for arrow in diagram.arrows if arrow.is_blamed]
    assert blamed == [n for n, step in enumerate(trace.steps) if step.action == "accept"]
    assert len(blamed) == 4


def test_variables_that_the_property_does_not_read_are_on_the_lanes_while_there_is_room():
    row = build_diagram(replace(TRACE, reads=("term", "role"))).rows[1]
    assert [value.variable for value in row.lane_values[0]] == ["role", "term", "log", "votes", "voted_for"]
    assert not row.changes
