"""The files saved for a counterexample: the trace, its sequence diagram, and the surrounding state graph."""

import re
import struct
from dataclasses import replace
from pathlib import Path

import pytest

from quorate import check
from quorate.analyses.show.state_graph import MAX_FAILURE_GRAPH_STATES, failure_graph
from quorate.data.errors import Exit
from quorate.execution.trace_files.trace_file import trace_file_stem
from quorate.language.loading.finder import find_model
from quorate_reports.cli.save_trace import save_traces
from quorate_reports.diagrams.sequence.diagram import build_diagram, default_diagram
from quorate_reports.diagrams.sequence.svg import sequence_to_svg


@pytest.mark.parametrize("name", ["trace", "fault_trace", "long_trace", "cti_trace"])
def test_trace_and_sequence_diagram_are_saved(request, tmp_path, name):
    trace = request.getfixturevalue(name)
    folder = tmp_path / "a" / "b"
    paths = list(save_traces([trace], folder))
    assert [path.name for path in paths] == [f"{trace_file_stem(trace)}.trace.json", f"{trace_file_stem(trace)}.svg"]
    assert paths[1].read_text() == sequence_to_svg(build_diagram(trace))
    assert sorted(folder.iterdir()) == sorted(paths)


def test_traces_with_same_name_get_distinct_files(tmp_path, fault_trace):
    assert len({*save_traces([fault_trace, fault_trace], tmp_path)}) == 4


def test_violation_saves_trace_diagram_and_graph(quorate, models):
    assert quorate("check", f"{models}:Unsafe", "--out", "here").code == Exit.SAFETY
    assert sorted(path.name for path in Path("here").iterdir()) == ["small.dot", "small.svg", "small.trace.json"]
    shown = quorate("show", "here/small.trace.json", "--format", "dot", "--model", f"{models}:Unsafe")
    assert shown.out == Path("here/small.dot").read_text()


@pytest.mark.slow
def test_png_output_matches_svg_sequence_diagram(quorate, tmp_path, monkeypatch, trace):
    """Regression: `-o failure.png` drew the state graph instead, which required the model and Graphviz."""
    pytest.importorskip("resvg_py")
    monkeypatch.chdir(tmp_path)
    trace.save("t.json")
    sizes = []
    for name in ("a.svg", "a.png"):
        assert quorate("show", "t.json", "-o", name).code == 0
        trace.save(f"saved-{name}")
        content = Path(name).read_bytes()
        assert Path(f"saved-{name}").read_bytes() == content
        if name == "a.svg":
            sizes.append([float(size) for size in re.findall(r' (?:width|height)="([0-9.]+)"', content.decode())[:2]])
        else:
            assert content.startswith(b"\x89PNG\r\n\x1a\n")
            # A PNG header starts with the width and height.
            sizes.append([number / 2 for number in struct.unpack(">2I", content[16:24])])
    assert sizes[0] == sizes[1]


# -- the state graph around a failure


def test_small_failure_graph_includes_successors_of_trace(models, cache):
    model = find_model(f"{models}:Unsafe")()
    trace = check(model, properties=["small"], cache_dir=cache).verdict.trace
    graph = failure_graph(model, trace)
    # States 0, 1 and 2 form the trace; 3 is a successor.
    assert [(node.state["x"], node.step) for node in graph.nodes] == [(0, 0), (1, 1), (2, 2), (3, None)]
    assert [node.violates for node in graph.nodes] == [(), (), ("small",), ("small",)]
    assert [edge.flags for edge in graph.edges] == [{"trace"}, {"trace"}, frozenset()]


def test_large_failure_graph_counts_omitted_transitions(cache):
    model = find_model("paxos:HalfIsEnough")(acceptors=2)
    trace = check(model, cache_dir=cache).verdict.trace
    graph = failure_graph(model, trace)
    assert [node.step for node in graph.nodes] == list(range(len(trace.steps)))
    assert len(graph.nodes) < MAX_FAILURE_GRAPH_STATES
    for node in graph.nodes:
        state = model._interpreter.state_from_data(node.state)
        shown = sum(edge.source == node.id for edge in graph.edges)
        assert shown + sum(node.others.values()) == len(list(model._interpreter.transitions(state)))


def test_a_diagram_is_built_once_for_each_trace(trace):
    assert default_diagram(trace) is default_diagram(trace)
    # Each of these traces is freed before the next one, which usually gets its address.
    for number in range(5):
        assert default_diagram(replace(trace, doc=f"Doc {number}.")).doc == f"Doc {number}."
