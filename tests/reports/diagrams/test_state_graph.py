"""State graphs as DOT, images, JSON, GraphML and text: content, escaping and errors."""

import itertools
import json
import shutil
import subprocess
import xml.etree.ElementTree as ET
from pathlib import Path

import networkx
import pytest

from quorate.analyses.show.results import FLAGS, StateEdge, StateGraph, StateNode
from quorate.data.errors import Exit, Span, UsageError
from quorate.data.trace import Fault
from quorate_reports.diagrams.palette import LIGHT
from quorate_reports.diagrams.state_graph import graphviz
from quorate_reports.diagrams.state_graph.dot import graph_to_dot
from quorate_reports.diagrams.state_graph.json import graph_to_data, graph_to_graphml
from quorate_reports.diagrams.state_graph.labels import (
    LEGEND,
    MAX_EDGE_LABELS,
    MAX_LINE_CHARS,
    MAX_NODE_LINES,
    build_drawing,
)
from quorate_reports.diagrams.state_graph.text import write_graph_summary
from quorate_reports.text.console import TextPage

SVG = "{http://www.w3.org/2000/svg}"
PNG_SIGNATURE = b"\x89PNG\r\n\x1a\n"
needs_dot = pytest.mark.skipif(shutil.which("dot") is None, reason="graphviz is not installed")

LIGHTS = '''
from enum import Enum

from quorate import Bound, Int, Map, Model, Node, action, eventually, invariant, require, step_invariant, within


class Lights(Model):
    """Two lights; what can go wrong does."""

    class Light(Enum):
        RED = "red"
        GREEN = "green"

    Road = Node(2)
    most = Bound(2)
    light = Map(Road, Light, init=Light.RED)
    changes = Int(0, 3, init=0)
    never = Int(0, 1, init=0)

    @action(r=Road)
    def go(self, r):
        within(self.changes < self.most)
        self.light[r] = self.Light.GREEN
        self.changes += 1

    @action()
    def stop(self):
        require(self.changes == 1)
        self.changes = 5

    @action()
    def wait(self):
        pass

    @invariant
    def not_both(m):
        return any(m.light[r] == m.Light.RED for r in m.Road)

    @step_invariant
    def no_news(m, new):
        return m.light != new.light or m.changes == new.changes


class Blinking(Model):
    on = Int(0, 1, init=0)
    far = Int(0, 2, init=0)

    @action(fair="weak")
    def blink(self):
        self.on = 1 - self.on

    @action()
    def go(self):
        require(self.far < 2 and self.on == 1)
        self.far += 1

    @eventually
    def arrives(m):
        return m.far == 2
'''


@pytest.fixture
def lights():
    """The `file:Class` name of the `Lights` model, whose file in the working directory also defines `Blinking`."""
    Path("lights.py").write_text(LIGHTS)
    return "lights.py:Lights"


@pytest.fixture
def odd():
    """A graph with one node of each kind, whose strings contain markup and control characters."""
    text = '<b>"&amp;\\N \\l</b>\n\x1b[31m{|}&lt;]]>é'
    value = {"#set": [text, {"tag": text, "value": {text: None}}]}
    states = [{"x<&>\"'\\": value, "same": 1, "n": number} for number in range(4)]
    span = Span("a.py", 1, 0, 1, 1)
    return StateGraph(
        model='M<&"\\>',
        parameters={"p": text},
        nodes=(
            StateNode("s1", 0, {"initial": 1}, states[0]),
            StateNode("s2", 1, {"violating": 1, "cut": 1}, states[1], violates=(text, "b")),
            StateNode("s3", 1, {"loop": 1, "stays": 1}, states[2]),
            StateNode("s4", 2, {"terminal": 1, "trace": 1, "hidden": 1}, states[3]),
            StateNode("f1", None, {"fault": 1}, states=0, fault=Fault("assert", text, "a", {}, span)),
        ),
        edges=(
            StateEdge("s1", "s2", text, {"m": value}),
            StateEdge("s2", "s1", "back", {}, flags=frozenset({"trace"})),
            StateEdge("s1", "s3", "go", {}, flags=frozenset({"violating"}), violates=(text,)),
            StateEdge("s3", "s4", "go", {}, flags=frozenset({"loop"})),
            StateEdge("s1", "f1", "fail", {"x": text}, flags=frozenset({"fault"})),
        ),
        group_by=(text,),
        lassos=(text,),
        around=text,
        radius=2,
        notes=(text,),
    )


def drawn(text):
    """Parse DOT with Graphviz and return the nodes by name and the edges by (source, target)."""
    done = subprocess.run(["dot", "-Tjson"], input=text, capture_output=True, text=True, check=True)
    assert done.stderr == ""
    read = json.loads(done.stdout)
    names = {node["_gvid"]: node["name"] for node in read["objects"]}
    nodes = {node["name"]: node for node in read["objects"]}
    edges = {}
    for edge in read["edges"]:
        ends = names[edge["tail"]], names[edge["head"]]
        edges[ends[::-1] if edge.get("dir") == "back" else ends] = edge
    return nodes, edges


# -- graph content


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("name", "arguments"),
    [
        ("whole", ("lights.py:Lights",)),
        ("merged", ("lights.py:Lights", "--group-by", "m.light", "--group-by", "len(m.light)")),
        ("lasso", ("lights.py:Blinking",)),
    ],
)
def test_output_matches_golden(quorate, lights, golden, name, arguments):
    for kind in ("dot", "graphml", "text"):
        result = quorate("show", *arguments, "--format", kind)
        assert (result.code, result.err) == (0, "")
        golden(f"graph-{name}.{kind}", result.out)


@needs_dot
def test_dot_has_one_node_per_state_and_one_edge_per_state_pair(quorate, lights):
    data = json.loads(quorate("show", lights, "--format", "json").out)
    nodes, edges = drawn(quorate("show", lights, "--format", "dot").out)
    assert list(nodes) == [node["id"] for node in data["nodes"]]
    pairs = {(edge["source"], edge["target"]) for edge in data["edges"] if edge["source"] != edge["target"]}
    assert edges.keys() == pairs
    assert len(pairs) > 4
    for (source, target), edge in edges.items():
        between = [e for e in data["edges"] if (e["source"], e["target"]) == (source, target)]
        assert all(e["action"] in edge["label"] for e in between)


@needs_dot
def test_initial_states_and_failures_are_styled(quorate, lights):
    nodes, edges = drawn(quorate("show", lights, "--format", "dot").out)
    data = json.loads(quorate("show", lights, "--format", "json").out)
    flags = {node["id"]: node["flags"] for node in data["nodes"]}
    initial = {name for name, node in nodes.items() if "<B>start" in node["label"]}
    assert initial == {name for name in nodes if "initial" in flags[name]}
    red = {name for name, node in nodes.items() if node["color"] == LIGHT.bad}
    assert red == {name for name in nodes if {"violating", "fault"} & flags[name].keys()}
    assert len(red) == 2
    failing = [edge for edge in edges.values() if edge.get("style") == "dashed"]
    assert {edge["label"].split("(")[0].strip("\N{NO-BREAK SPACE}") for edge in failing} == {"stop"}


@needs_dot
def test_the_loop_of_a_lasso_is_red(quorate, lights):
    _, edges = drawn(quorate("show", "lights.py:Blinking", "--format", "dot").out)
    data = json.loads(quorate("show", "lights.py:Blinking", "--format", "json").out)
    looping = {(edge["source"], edge["target"]) for edge in data["edges"] if "loop" in edge["flags"]}
    assert len(looping) == 2
    assert {ends for ends, edge in edges.items() if edge["color"] == LIGHT.bad} == looping


def test_legend_lists_only_styles_in_use(odd, quorate, lights):
    assert set(build_drawing(odd).legend_styles) == {"trace", "loop", "bad", "fault", "open"}
    dot = quorate("show", lights, "--format", "dot").out
    assert "a step that fails" in dot
    assert LEGEND["loop"] not in dot
    assert LEGEND["trace"] not in dot


@pytest.mark.slow
@needs_dot
def test_rows_are_ordered_by_depth(quorate):
    arguments = ("show", "lock-server", "-p", "clients=2", "--format")
    nodes, _ = drawn(quorate(*arguments, "dot").out)
    data = json.loads(quorate(*arguments, "json").out)
    heights = {}
    for node in data["nodes"]:
        heights.setdefault(node["depth"], []).append(float(nodes[node["id"]]["pos"].split(",")[1]))
    assert len(heights) > 3
    for above, below in itertools.pairwise(heights[depth] for depth in sorted(heights)):
        assert min(above) > max(below)


def test_label_omits_constant_variables_and_tooltip_shows_all(quorate, lights):
    line = next(line for line in quorate("show", lights, "--format", "dot").out.splitlines() if "s1 [" in line)
    label, tooltip = line.split("tooltip=")
    assert "never" not in label
    assert "light" in label
    assert "never = 0" in tooltip


def test_labels_of_parallel_edges_are_truncated():
    edges = tuple(StateEdge("s1", "s2", f"act{number}", {}) for number in range(9))
    nodes = (StateNode("s1", 0, {}, {"x": 0}), StateNode("s2", 1, {}, {"x": 1}))
    [arrow] = build_drawing(StateGraph("M", {}, nodes, edges)).edges
    assert len(arrow.lines) == MAX_EDGE_LABELS
    assert len(arrow.tooltip.splitlines()) == 9


def test_large_state_label_is_truncated():
    value = {"#set": [f"{'long' * 30}{number}" for number in range(99)]}
    states = [{f"v{name}": value if number else {"#set": []} for name in range(9)} for number in range(2)]
    nodes = tuple(StateNode(f"s{number}", number, {}, state) for number, state in enumerate(states))
    lines = build_drawing(StateGraph("M", {}, nodes, ())).nodes[1].lines
    assert len(lines) == MAX_NODE_LINES
    assert max(len(text) for text, _ in lines) <= MAX_LINE_CHARS + 2


def test_self_loops_are_counted_but_not_drawn(quorate, lights):
    data = json.loads(quorate("show", lights, "--format", "json").out)
    loops = [edge for edge in data["edges"] if edge["source"] == edge["target"]]
    assert {edge["action"] for edge in loops} >= {"wait"}
    assert "wait" not in quorate("show", lights, "--format", "dot").out
    assert f"{len(loops)} steps that change nothing" in quorate("show", lights, "--format", "dot").out


# -- escaping


@needs_dot
def test_dot_escapes_special_characters(odd):
    nodes, edges = drawn(graph_to_dot(odd))
    assert list(nodes) == ["s1", "s2", "s3", "s4", "f1"]
    assert edges.keys() == {("s1", "s2"), ("s2", "s1"), ("s1", "s3"), ("s3", "s4"), ("s1", "f1"), ("s3", "s3")}


@needs_dot
def test_tooltip_shows_markup_literally(odd):
    root = ET.fromstring(graphviz.render_dot(graph_to_dot(odd), "svg"))
    titles = [link.get("{http://www.w3.org/1999/xlink}title") for link in root.iter(f"{SVG}a")]
    assert any('<b>"&amp;\\N \\l</b>\\n\\x1b[31m{|}&lt;]]>é' in title for title in titles)


def test_graphml_escapes_special_characters(odd):
    graph = networkx.parse_graphml(graph_to_graphml(odd))
    assert list(graph) == ["s1", "s2", "s3", "s4", "f1"]
    assert graph.number_of_edges() == 5
    assert json.loads(graph.nodes["s1"]["state"]) == dict(odd.nodes[0].state)
    assert json.loads(graph.edges["s1", "s2"]["arguments"]) == dict(odd.edges[0].arguments)


def test_text_output_escapes_control_sequences(odd):
    page = TextPage.in_memory(80)
    write_graph_summary(page, odd, reproduce="quorate show m.py")
    assert "\x1b" not in page.text()


# -- machine-readable formats


GRAPH_KEYS = [
    "format", "version", "model", "parameters", "group_by", "around", "radius", "inevitable_after", "lassos",
    "notes", "states", "steps", "nodes", "edges", "reproduce",
]  # fmt: skip
NODE_KEYS = ["id", "depth", "flags", "states", "state", "group", "violates", "fault", "step", "others"]
EDGE_KEYS = ["source", "target", "action", "arguments", "steps", "flags", "violates"]


def test_json_keys_are_stable(quorate, lights, odd):
    for data in (graph_to_data(odd, reproduce=""), json.loads(quorate("show", lights, "--format", "json").out)):
        assert list(data) == GRAPH_KEYS
        assert {tuple(node) for node in data["nodes"]} == {tuple(NODE_KEYS)}
        assert {tuple(edge) for edge in data["edges"]} == {tuple(EDGE_KEYS)}
        assert (data["format"], data["version"]) == ("quorate-graph", 1)
        assert {flag for node in data["nodes"] for flag in node["flags"]} <= set(FLAGS)


@pytest.mark.slow
def test_merged_nodes_are_counted_in_json(quorate):
    result = quorate("show", "raft-liveness", "--group-by", "m.role", "--format", "json")
    data = json.loads(result.out)
    assert data["group_by"] == ["m.role"]
    assert data["states"] == sum(node["states"] for node in data["nodes"]) == 80
    assert data["steps"] == sum(edge["steps"] for edge in data["edges"]) == 198
    assert len({json.dumps(node["group"]) for node in data["nodes"]}) == len(data["nodes"]) == 20
    assert all(node["state"] is None for node in data["nodes"])
    assert all(edge["arguments"] is None for edge in data["edges"])


def test_reproduce_command_gives_same_output(quorate, lights):
    arguments = [lights, "-p", "most=1", "--group-by", "m.light", "--max-states", "99", "--format", "json"]
    first = quorate("show", *arguments)
    command = json.loads(first.out)["reproduce"]
    assert command.startswith("quorate show ")
    assert quorate(*command.split()[1:]).out == first.out


@pytest.mark.slow
def test_networkx_parses_graphml(quorate):
    graph = networkx.parse_graphml(quorate("show", "lock-server", "-p", "clients=2", "--format", "graphml").out)
    data = json.loads(quorate("show", "lock-server", "-p", "clients=2", "--format", "json").out)
    assert graph.is_directed()
    assert (graph.number_of_nodes(), graph.number_of_edges()) == (28, 56)
    # Each depth equals the length of the shortest path from the initial state.
    lengths = networkx.single_source_shortest_path_length(graph, "s1")
    assert lengths == {node["id"]: node["depth"] for node in data["nodes"]}


# -- output files


@pytest.mark.parametrize(("subject", "out"), [("a.trace.json", "a.trace.json"), ("a.py:Model", "a.py")])
def test_output_replaces_neither_the_input_nor_a_source_file(quorate, tmp_path, subject, out):
    (tmp_path / out).write_text("mine")
    result = quorate("show", tmp_path / subject, "--format", "json", "-o", tmp_path / out)
    assert result.code == 2
    assert "--out" in result.err
    assert (tmp_path / out).read_text() == "mine"


@pytest.mark.slow
@needs_dot
def test_file_extension_selects_format(quorate, lights):
    for name in ("a.svg", "b.png", "deep/er/c.json", "d.DOT", "e.graphml", "f.txt", "g.gv"):
        result = quorate("show", lights, "-o", name)
        assert (result.code, result.out) == (0, "")
        assert name in result.err
    assert Path("b.png").read_bytes().startswith(PNG_SIGNATURE)
    assert ET.fromstring(Path("a.svg").read_bytes()).tag == f"{SVG}svg"
    assert json.loads(Path("deep/er/c.json").read_text())["format"] == "quorate-graph"
    assert Path("d.DOT").read_text() == Path("g.gv").read_text() == quorate("show", lights, "--format", "dot").out
    assert ET.parse("e.graphml").getroot().tag.endswith("graphml")
    assert [path.name for path in Path().iterdir() if path.suffix == ".part"] == []


def test_format_option_overrides_file_extension(quorate, lights):
    assert quorate("show", lights, "--format", "json", "-o", "a.svg").code == 0
    assert json.loads(Path("a.svg").read_text())["version"] == 1


def test_unwritable_output_file_is_reported(quorate, lights):
    Path("there").mkdir()
    Path("a").write_text("")
    for out in ("there", "a/b.json"):
        result = quorate("show", lights, "--format", "json", "-o", out)
        assert result.code == Exit.USAGE
        assert result.err.startswith("error: ")
        assert "Traceback" not in result.err


# -- neighborhood of a trace


@pytest.fixture
def saved(quorate, lights):
    """The path of a saved counterexample to an invariant."""
    assert quorate("check", lights, "--only", "not_both", "-p", "most=3", "--out", "here").code == Exit.MODEL_FAULT
    text = Path("lights.py").read_text().replace("self.changes = 5", "self.changes = 0")
    Path("lights.py").write_text(text)
    assert quorate("check", lights, "--only", "not_both", "-p", "most=3", "--out", "here").code == Exit.SAFETY
    return "here/not_both.trace.json"


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("radius", "size"), [(0, 3), (1, 7)])
def test_around_selects_states_within_radius_of_trace(quorate, lights, saved, radius, size):
    result = quorate("show", lights, "--around", saved, "--radius", radius, "--format", "json")
    data = json.loads(result.out)
    assert (data["parameters"], data["around"], data["radius"]) == ({"most": 3}, "not_both", radius)
    assert [node["id"] for node in data["nodes"] if "trace" in node["flags"]] == ["s1", "s2", "s3"]
    assert len(data["nodes"]) == size
    assert sum("trace" in edge["flags"] for edge in data["edges"]) == 2


def test_radius_defaults_to_one_in_data_and_to_zero_in_drawings(quorate, lights, saved):
    def show(fmt, *options):
        return quorate("show", lights, "--around", saved, "--format", fmt, *options).out

    assert json.loads(show("json"))["radius"] == 1
    assert show("graphml") == show("graphml", "--radius", "1")
    assert show("dot") == show("dot", "--radius", "0") != show("dot", "--radius", "1")


def path_graph(inevitable_after):
    """A trace s1 → s2 → s3 → s4 with a shortcut, a self-loop, a drawn neighbor and steps that are already counted."""
    states = [{"x": number, "y": min(number, 1), "same": 0} for number in range(5)]
    nodes = (
        StateNode("s1", 0, {"initial": 1, "trace": 1}, states[0], step=0, others={"skip": 2}),
        StateNode("s2", 1, {"trace": 1}, states[1], step=1),
        StateNode("s3", 2, {"trace": 1}, states[2], step=2),
        StateNode("s4", 3, {"trace": 1, "violating": 1}, states[3], step=3, violates=("small",)),
        StateNode("s5", 1, {}, states[4]),
    )
    edges = (
        *(StateEdge(f"s{number}", f"s{number + 1}", "up", {}, flags=frozenset({"trace"})) for number in (1, 2, 3)),
        StateEdge("s1", "s3", "skip", {}),
        StateEdge("s1", "s1", "wait", {}),
        StateEdge("s1", "s5", "leave", {}),
    )
    return StateGraph("M", {}, nodes, edges, around="small", radius=0, inevitable_after=inevitable_after)


def test_path_drawing_shows_changes_and_counts_side_branches():
    drawing = build_drawing(path_graph(None))
    assert [[text for text, _ in node.lines] for node in drawing.nodes[1:]] == [["x = 1, y = 1"], ["x = 2"], ["x = 3"]]
    assert [node.omitted_steps for node in drawing.nodes] == [("4 other steps", "skip ×3, leave"), (), (), ()]
    assert [(edge.source, edge.target) for edge in drawing.edges] == [("s1", "s2"), ("s2", "s3"), ("s3", "s4")]


@pytest.mark.parametrize(("step", "marked"), [(None, []), (0, [0, 1, 2]), (2, [2]), (3, [])])
def test_states_in_which_the_violation_is_inevitable_are_marked(step, marked):
    nodes = build_drawing(path_graph(step)).nodes
    assert [node.step for node in nodes if node.style == "inevitable"] == marked
    assert [node.step for node in nodes if "inevitable" in node.title] == marked[:1]


@needs_dot
@pytest.mark.slow
def test_graph_around_paxos_counterexample_fits_a_page(quorate):
    assert quorate("check", "paxos:ForgetfulAcceptor", "--out", "here").code == Exit.SAFETY
    [saved] = Path("here").glob("*.trace.json")
    assert quorate("show", "paxos:ForgetfulAcceptor", "--around", saved, "-o", "near.svg").code == 0
    width, height = map(float, ET.parse("near.svg").getroot().attrib["viewBox"].split()[2:])
    assert width < 750
    assert height < 1000


# -- errors


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "arguments",
    [
        ("--group-by", "m.lihgt"),
        ("--group-by", "open('x')"),
        ("--group-by", ""),
        ("--group-by", "1 // m.never"),
        ("--format", "png"),
        ("-o", "picture"),
        ("-o", "picture.jpeg"),
        ("--radius", "2"),
        ("--around", "missing.json"),
        ("--around", "lights.py"),
        ("--max-nodes", "0"),
        ("--max-nodes", "many"),
        ("--max-states", "-1"),
        ("--max-states", "2"),
        ("--max-nodes", "2", "--format", "dot"),
        ("--max-nodes", "1", "--format", "dot", "--group-by", "m.light"),
        ("-p", "most=1..2"),
        ("-p", "most"),
        ("--faults", "fire=1"),
    ],
)
def test_invalid_arguments_give_single_error(quorate, lights, arguments):
    result = quorate("show", lights, *arguments)
    assert result.code in (Exit.USAGE, Exit.PARAMETER)
    assert result.out == ""
    assert result.err.count("error: ") == 1
    assert "Traceback" not in result.err


def test_exit_codes_of_load_parameter_and_usage_errors(quorate, lights, saved):
    assert quorate("show", "lights.py:Light").code == Exit.LOAD
    assert quorate("show", lights, "-p", "mots=1").code == Exit.PARAMETER
    assert quorate("show", lights, "--around", saved, "-p", "most=3").code == Exit.USAGE
    assert quorate("show", "lock-server", "--around", saved).code == Exit.PARAMETER
    assert quorate("show", lights, "--around", saved, "--radius", "-1").code == Exit.USAGE


def test_error_is_json_with_json_format(quorate, lights):
    result = quorate("show", lights, "--format", "json", "--group-by", "m.x")
    assert json.loads(result.out)["error"]
    assert result.code == Exit.USAGE


@pytest.mark.slow
def test_oversized_graph_error_suggests_options(quorate):
    result = quorate("show", "paxos", "--format", "dot")
    assert result.code == Exit.USAGE
    for option in ("--group-by", "-p", "--around", "--max-nodes"):
        assert option in result.err


@pytest.mark.slow
def test_max_nodes_raises_size_limit(quorate):
    arguments = ("show", "two-phase-commit", "--format", "dot")
    assert quorate(*arguments).code == Exit.USAGE
    result = quorate(*arguments, "--max-nodes", "288")
    assert result.code == 0
    assert sum(" [label=<" in line and " -> " not in line for line in result.out.splitlines()) == 288 + 1


def test_only_image_formats_require_graphviz(quorate, lights, monkeypatch):
    monkeypatch.setattr(graphviz, "has_graphviz", lambda: False)
    for name in ("a.svg", "a.png"):
        result = quorate("show", lights, "-o", name)
        assert result.code == Exit.USAGE
        assert "graphviz" in result.err
        assert not Path(name).exists()
    for kind in ("dot", "json", "graphml", "text"):
        assert quorate("show", lights, "--format", kind).code == 0


def test_graphviz_failure_is_reported(quorate, lights, monkeypatch, tmp_path):
    fake = tmp_path / "bin" / "dot"
    fake.parent.mkdir()
    fake.write_text("#!/bin/sh\necho 'syntax \x1b[31m error' >&2\nexit 1\n")
    fake.chmod(0o755)
    monkeypatch.setenv("PATH", str(fake.parent), prepend=":")
    result = quorate("show", lights, "-o", "a.svg")
    assert result.code == Exit.USAGE
    assert "syntax" in result.err
    assert "\x1b" not in result.err
    assert "Traceback" not in result.err
    # The input exceeds the pipe buffer, so dot exits during the write. Its stderr must still be reported.
    with pytest.raises(UsageError, match="syntax"):
        graphviz.render_dot("digraph { a }\n" * 100_000, "svg")
