"""Sequence diagrams: matching receives to sends, and rendering as text, Mermaid and SVG."""

import re
import xml.etree.ElementTree as ET
from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st
from tests.reports.diagrams.svg_geometry import layout_faults

from quorate.data.trace import Fault, StepData, Trace
from quorate_reports.cli.save_trace import save_traces
from quorate_reports.diagrams.sequence.diagram import MAX_NODE_LANES, build_diagram
from quorate_reports.diagrams.sequence.mermaid import sequence_to_mermaid
from quorate_reports.diagrams.sequence.message_matching import match_messages
from quorate_reports.diagrams.sequence.svg import sequence_to_svg
from quorate_reports.diagrams.sequence.text import write_sequence
from quorate_reports.text.console import TextPage

SVG = "{http://www.w3.org/2000/svg}"
NASTY = ["a;b", "a#b", "end", '"q"', "<b>x</b>", "%%c", "wrap:y", "x\ny", "->>", "]]>", "\x00\x1b", "漢字" * 9, ""]


def sequence_to_text(diagram, width=80):
    page = TextPage.in_memory(width)
    write_sequence(page, diagram)
    return page.text()


def letter(src, dst, text="hello"):
    return {"tag": "Letter", "value": {"src": src, "dst": dst, "text": text}}


def bag(*messages):
    return {"#bag": list(messages)}


def everything(*messages):
    return {"#set": list(messages)}


def run(*steps, lanes=("a", "b", "c"), **fields):
    """Build a trace from steps of the form (action, node, network, extra `StepData` fields)."""
    made = [
        StepData(action, more.pop("arguments", {}), {"network": network, "count": number}, node, **more)
        for number, (action, node, network, more) in enumerate(steps)
    ]
    fields = {"kind": "invariant", "property": "quiet", "reasons": ("i = a, j = c: m.count[a] < 9",)} | fields
    return Trace("Post", {"n": 3}, steps=tuple(made), lanes=lanes, **fields)


ONE, TWO, ALL = letter("a", "b"), letter("a", "c", "a longer text than a label has room for"), letter("a", None)


@pytest.fixture
def post():
    """A trace with two direct messages (one delivered twice, one never) and a broadcast that arrives late."""
    return run(
        (None, None, everything(), {}),
        ("write", "a", everything(ONE, TWO, ALL), {"arguments": {"i": "a"}, "sent": (ONE, TWO, ALL)}),
        ("read", "b", everything(ONE, TWO, ALL), {"arguments": {"m": ONE}, "received": ONE}),
        ("hear", "c", everything(ONE, TWO, ALL), {"arguments": {"m": ALL, "k": "c"}, "received": ALL}),
        ("stamp", None, everything(ONE, TWO, ALL), {}),
        ("hear", "b", everything(ONE, TWO, ALL), {"arguments": {"m": ALL, "k": "b"}, "received": ALL}),
        ("read", "b", everything(ONE, TWO, ALL), {"arguments": {"m": ONE}, "received": ONE}),
    )


@pytest.fixture
def troubled():
    """A trace with every kind of injected fault, on a network that delivers each message once."""
    back = letter("b", "a")
    return run(
        (None, None, bag(), {}),
        ("write", "a", bag(ONE, ONE), {"sent": (ONE, ONE)}),
        ("crash", "c", bag(ONE, ONE), {"arguments": {"i": "c"}, "failure": "crash"}),
        ("lose_letter", None, bag(ONE), {"arguments": {"m": ONE}, "received": ONE, "failure": "loss"}),
        ("split", None, bag(ONE), {"arguments": {"side": {"#set": ["a", "c"]}}, "failure": "partition"}),
        (
            "duplicate_letter", None, bag(ONE, ONE),
            {"arguments": {"m": ONE}, "received": ONE, "sent": (ONE, ONE), "failure": "duplication"},
        ),
        ("heal", None, bag(ONE, ONE), {"failure": "heal"}),
        ("restart", "c", bag(ONE, ONE), {"arguments": {"i": "c"}, "failure": "restart"}),
        ("read", "b", bag(ONE, ONE), {"arguments": {"m": ONE}, "received": ONE, "sent": (ONE,)}),
        ("meet", "a", bag(ONE, ONE), {"arguments": {"i": "a", "j": "c"}}),
        ("read", "b", bag(ONE, back), {"arguments": {"m": ONE}, "received": ONE, "sent": (back,)}),
        ("read", "b", bag(back), {"arguments": {"m": ONE}, "received": ONE}),
        ("note", "a", bag(), {"arguments": {"m": back}, "received": back}),
    )  # fmt: skip


@pytest.fixture
def endless():
    """A lasso that starts with a message in transit and in which a node sends to itself."""
    own = letter("b", "b")
    return run(
        (None, None, bag(ONE), {}),
        ("read", "b", bag(), {"arguments": {"m": ONE}, "received": ONE}),
        ("write", "b", bag(own), {"sent": (own,)}),
        ("read", "b", bag(), {"arguments": {"m": own}, "received": own}),
        kind="eventually",
        property="answered",
        loop=1,
        reasons=("nobody answers",),
    )


@pytest.fixture
def failing():
    """A trace whose last step fails while receiving a message."""
    trace = run((None, None, bag(), {}), ("write", "a", bag(ONE), {"sent": (ONE,)}), kind="fault", property=None)
    fault = Fault("range", "9 is not in 0..8", "read", {"m": ONE})
    return replace(trace, fault=fault, reasons=())


@pytest.fixture
def closed(endless):
    """The `endless` lasso, with its last state equal to the first state of the loop."""
    last = replace(endless.steps[-1], state=endless.steps[1].state)
    return replace(endless, steps=(*endless.steps[:-1], last))


OWN = ["post", "troubled", "closed", "failing"]
OLD = ["trace", "fault_trace", "long_trace", "cti_trace", "lasso"]


def fates(trace):
    return [
        (flight.message["value"]["text"][:5], flight.start, flight.end, flight.status)
        for flight in match_messages(trace)
    ]


def test_broadcast_is_distinguished_from_redelivery(post):
    edges = [(flight.message, flight.start, flight.end, flight.status) for flight in match_messages(post)]
    assert edges == [
        (ONE, 1, 2, "received"),
        (ALL, 1, 3, "received"),
        (ALL, 1, 5, "received"),
        (ONE, 1, 6, "again"),
        (TWO, 1, None, "in flight"),
    ]


def test_lost_duplicated_and_retained_messages_are_matched(troubled):
    assert [(flight.start, flight.end, flight.status) for flight in match_messages(troubled)] == [
        (1, 3, "lost"),
        (1, 8, "received"),
        (1, 10, "again"),
        (8, 11, "kept"),
        (10, 12, "received"),
    ]


def test_initial_message_has_no_send_step(endless):
    assert fates(endless) == [("hello", None, 1, "received"), ("hello", 2, 3, "received")]


def test_failing_step_receives_its_message(failing):
    assert fates(failing) == [("hello", 1, 2, "received")]
    [_, _, row] = build_diagram(failing).rows
    assert (row.label, row.lane, row.highlight, row.fails) == ("2", 1, "bad", True)


def test_equal_messages_are_matched_in_fifo_order():
    trace = run(
        (None, None, bag(), {}),
        ("write", "a", bag(ONE), {"sent": (ONE,)}),
        ("write", "a", bag(ONE, ONE), {"sent": (ONE,)}),
        ("read", "b", bag(ONE), {"received": ONE}),
        ("read", "b", bag(), {"received": ONE}),
    )
    assert [(flight.start, flight.end, flight.status) for flight in match_messages(trace)] == [
        (1, 3, "received"),
        (2, 4, "received"),
    ]


def test_steps_are_assigned_to_lanes_other_than_variables(post, troubled):
    diagram = build_diagram(post)
    # A step without a node is not taken by the variable that it changes.
    assert [(lane.name, lane.is_node) for lane in diagram.lanes] == [
        ("a", True), ("b", True), ("c", True), ("count", False),
    ]  # fmt: skip
    assert [row.lane for row in diagram.rows] == [None, 0, 1, 2, None, 1, 1]
    assert {row.writes for row in diagram.rows[1:]} == {(3,)}
    # Network faults need no lane.
    assert [row.lane for row in build_diagram(troubled).rows] == [None, 0, 2, None, None, None, None, 2, 1, 0, 1, 1, 0]


def test_sender_without_node_goes_in_a_lane_named_after_the_model(post):
    steps = [replace(step, node=None) if step.action == "write" else step for step in post.steps]
    diagram = build_diagram(replace(post, steps=tuple(steps)))
    assert [lane.name for lane in diagram.lanes] == ["a", "b", "c", "Post", "count"]
    assert [row.lane for row in diagram.rows] == [None, 3, 1, 2, 3, 1, 1]


def queue(*states, reads=("charges",)):
    """Build a job queue trace from states of the form (job, busy, charges)."""
    per_worker = [{"#map": [["w1", w1], ["w2", w2]]} for _, (w1, w2), _ in states]
    made = [
        StepData("take" if number else None, {"w": "w1"}, {"job": job, "busy": busy, "charges": charges}, "w1")
        for number, ((job, _, charges), busy) in enumerate(zip(states, per_worker, strict=True))
    ]
    return Trace("Queue", {}, "invariant", "charged_once", tuple(made), lanes=("w1", "w2"), reads=reads)


def test_shared_variables_get_lanes_and_a_per_node_flag_colors_the_nodes():
    trace = queue(("OPEN", (False, False), 0), ("TAKEN", (True, False), 0), ("TAKEN", (False, False), 1))
    diagram = build_diagram(trace)
    assert [lane.name for lane in diagram.lanes] == ["w1", "w2", "charges", "job"]
    assert [row.writes for row in diagram.rows] == [(), (3,), (2,)]
    assert [[value.text for (value,) in row.lane_values] for row in diagram.rows] == [
        ["False", "False", "0", "OPEN"],
        ["True", "False", "0", "TAKEN"],
        ["False", "False", "1", "TAKEN"],
    ]
    assert [value.kind for (value,) in diagram.rows[0].lane_values[:2]] == ["enum", "enum"]
    # The diagram shows every change, so no side notes remain.
    assert [row.changes for row in diagram.rows] == [(), (), ()]


def test_only_changing_or_deciding_entries_of_a_shared_map_get_lanes():
    trace = replace(queue(("OPEN", (False, False), 0), ("OPEN", (True, False), 0), reads=("busy",)), lanes=())
    assert [lane.name for lane in build_diagram(trace).lanes[1:]] == ["busy[w1]"]
    named = replace(trace, decided_by=(("busy", "w2"),))
    assert [lane.name for lane in build_diagram(named).lanes[1:]] == ["busy[w1]", "busy[w2]"]


def test_value_too_wide_for_a_lane_becomes_side_note():
    trace = queue(("OPEN", (False, False), 0), ("O" * 80, (False, False), 0), reads=("job",))
    assert [lane.name for lane in build_diagram(trace).lanes] == ["w1", "w2"]
    assert "job:OPEN→" + "O" * 80 in "".join("".join(drawn(trace).itertext()).split())


def test_network_changes_shown_by_arrows_are_not_listed(post):
    diagram = build_diagram(post)
    assert diagram.lanes[-1].name == "count"
    assert [change for row in diagram.rows for change in row.changes] == []


def test_network_changes_without_arrows_are_listed(post):
    steps = list(post.steps)
    steps[4] = replace(steps[4], state={**steps[4].state, "network": everything(ONE)})
    texts = [change.describe() for change in build_diagram(replace(post, steps=tuple(steps))).rows[4].changes]
    assert len([text for text in texts if text.startswith("network: - ")]) == 2


def test_crash_and_partition_last_until_restart_and_heal(troubled):
    stretches = [(s.lane, s.kind, s.start, s.end) for s in build_diagram(troubled).outages]
    assert stretches == [(2, "down", 2, 7), (0, "apart", 4, 6), (2, "apart", 4, 6)]


def test_idle_nodes_are_omitted_above_lane_limit(post):
    names = tuple("abcdefghijkl")
    diagram = build_diagram(replace(post, lanes=names))
    assert len(names) > MAX_NODE_LANES
    assert [lane.name for lane in diagram.lanes] == ["a", "b", "c", "count"]


def test_a_model_without_nodes_has_one_lane():
    trace = run((None, None, bag(), {}), ("count", None, bag(), {}), lanes=())
    assert [lane.name for lane in build_diagram(trace).lanes] == ["Post", "count"]
    assert [row.lane for row in build_diagram(trace).rows] == [None, 0]


# -- text


@pytest.mark.parametrize("width", [40, 80, 120])
@pytest.mark.parametrize("name", OWN)
def test_text_matches_golden(request, golden, name, width):
    golden(f"sequence-{name}-{width}.txt", sequence_to_text(build_diagram(request.getfixturevalue(name)), width=width))


@pytest.mark.parametrize("width", [40, 80, 120])
@pytest.mark.parametrize("name", [*OWN, *OLD])
def test_no_line_of_text_is_wider_than_the_page(request, name, width):
    lines = sequence_to_text(build_diagram(request.getfixturevalue(name)), width=width).splitlines()
    assert len(lines) > 4
    assert [line for line in lines if len(line) > width] == []


# -- Mermaid


@pytest.mark.parametrize("name", OWN)
def test_mermaid_matches_golden(request, golden, name):
    golden(f"sequence-{name}.mmd", sequence_to_mermaid(build_diagram(request.getfixturevalue(name))))


@pytest.mark.parametrize("name", [*OWN, *OLD])
def test_mermaid_output_is_well_formed(request, name):
    lines = sequence_to_mermaid(build_diagram(request.getfixturevalue(name))).splitlines()
    check_mermaid(lines)


TEXT = r"(?:[^\n;#<>\"&%`$\\~^|]|#\d+;|<br/>)*"
STATEMENTS = [
    rf"participant (?P<lane>n\d+|outside) as {TEXT}",
    rf"Note over n\d+(,n\d+)?: {TEXT}",
    rf"(n\d+|outside)(->>|-->>|->|-x|--\))(n\d+|outside): {TEXT}",
    r"rect rgba\([\d, .]+\)",
    "loop forever",
    "end",
]


def check_mermaid(lines):
    """Assert that each line is a known Mermaid statement and that blocks are balanced."""
    assert lines[0] == "sequenceDiagram"
    declared, depth = set(), 0
    for line in lines[1:]:
        found = next((match for one in STATEMENTS if (match := re.fullmatch(one, line.strip()))), None)
        assert found, line
        if found.groupdict().get("lane"):
            declared.add(found["lane"])
        assert {*re.findall(r"\b(?:n\d+|outside)\b", line.partition(":")[0])} - {"outside"} <= declared, line
        depth += line.strip().startswith(("rect", "loop")) - (line.strip() == "end")
        assert depth >= 0
    assert depth == 0


# -- SVG


def drawn(trace):
    return ET.fromstring(sequence_to_svg(build_diagram(trace)))


@pytest.mark.parametrize("name", [*OWN, *OLD])
def test_svg_has_one_row_per_state_and_one_arrow_per_message(request, name):
    trace = request.getfixturevalue(name)
    root = drawn(trace)
    rows = [int(group.get("data-row")) for group in root.findall(f".//{SVG}g[@data-row]")]
    assert rows == list(range(len(trace.steps) + (trace.fault is not None)))
    expected = [(flight.status.replace(" ", "-"), flight.start, flight.end) for flight in match_messages(trace)]
    assert expected == [
        (group.get("class").split()[1], place(group.get("data-start")), place(group.get("data-end")))
        for group in root.findall(f".//{SVG}g[@data-start]")
    ]


def place(text):
    return int(text) if text else None


def test_svg_marks_the_violation_and_the_loop(post, closed):
    root = drawn(post)
    assert len(root.findall(f".//{SVG}rect[@class='band bad']")) == 1
    assert len(root.findall(f".//{SVG}rect[@class='mark bad']")) == 1
    assert root.findall(f".//{SVG}path[@class='loop']") == []
    assert len(drawn(closed).findall(f".//{SVG}path[@class='loop']")) == 1


def test_svg_marks_crashed_and_partitioned_nodes(troubled):
    styles = [rect.get("class") for rect in drawn(troubled).findall(f"{SVG}g/{SVG}rect")]
    # Node c is down from step 2 to 7, which hides its partition; node a is partitioned from step 4 to 6.
    assert styles.count("life apart") == 1
    assert styles.count("life down") >= 1


@pytest.mark.parametrize("name", [*OWN, *OLD])
def test_svg_labels_do_not_overlap_or_overflow(request, name):
    assert layout_faults(sequence_to_svg(build_diagram(request.getfixturevalue(name)))) == []


# -- fuzzing


names = st.sampled_from(NASTY) | st.text(max_size=6)


@st.composite
def hostile(draw):
    lanes = tuple(draw(st.lists(names, min_size=1, max_size=4, unique=True)))
    ends = st.sampled_from(lanes) | st.none() | names
    message = st.builds(lambda tag, fields: {"tag": tag, "value": fields}, names, st.fixed_dictionaries(
        {"src": ends, "dst": ends}, optional={"text": names}
    ))  # fmt: skip
    state = st.fixed_dictionaries({"network": st.lists(message, max_size=2).map(lambda items: {"#set": items})})
    faults = st.sampled_from(["crash", "restart", "partition", "heal", "loss", "duplication", "?"])
    step = st.builds(
        StepData, names, st.dictionaries(names, names | message, max_size=2), state, ends, st.none() | message,
        st.lists(message, max_size=2).map(tuple), st.none() | faults,
    )  # fmt: skip
    steps = draw(st.lists(step, min_size=1, max_size=6))
    return Trace(
        draw(names), {"p": draw(names)}, draw(st.sampled_from(["invariant", "reachable", "deadlock", "eventually"])),
        draw(st.none() | names), (replace(steps[0], action=None), *steps[1:]),
        draw(st.none() | st.builds(Fault, names, names, names, st.dictionaries(names, message | names, max_size=2))),
        draw(st.none() | st.integers(0, len(steps) - 1)), tuple(draw(st.lists(names, max_size=2))), lanes=lanes,
    )  # fmt: skip


@pytest.mark.slow
@given(hostile())
def test_arbitrary_trace_renders_with_valid_escaping(trace):
    diagram = build_diagram(trace)
    svg = sequence_to_svg(diagram)
    assert layout_faults(svg) == []
    root = ET.fromstring(svg)
    assert len(root.findall(f".//{SVG}g[@data-row]")) == len(diagram.rows)
    check_mermaid(sequence_to_mermaid(diagram).removesuffix("\n").split("\n"))
    assert "\x1b" not in sequence_to_text(diagram)


# -- saved traces


def test_show_renders_saved_trace_in_requested_format(quorate, tmp_path, post):
    [saved, *_] = save_traces([post], tmp_path)
    diagram = build_diagram(post)
    assert sequence_to_text(diagram) in quorate("show", saved).out
    assert sequence_to_text(diagram) in quorate("show", saved, "--as", "sequence").out
    assert sequence_to_text(diagram) not in quorate("show", saved, "--as", "list").out
    assert quorate("show", saved, "--format", "mermaid").out == sequence_to_mermaid(diagram)
    assert quorate("show", saved, "--format", "svg").out == sequence_to_svg(diagram)


@pytest.mark.parametrize(
    "options",
    [
        ("--as", "list", "--format", "mermaid"),
        ("--as", "list", "--format", "svg"),
        ("--as", "sequence", "--format", "json"),
    ],
)
def test_conflicting_view_and_format_are_rejected(quorate, tmp_path, post, options):
    [saved, *_] = save_traces([post], tmp_path)
    assert quorate("show", saved, *options).code == 2
