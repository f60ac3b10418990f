"""The files of a counterexample: the trace, its sequence diagram, and the state graph around it."""

import re
import struct
from pathlib import Path

import pytest

from quorate import check
from quorate.analyses.show.state_graph import MOST_AROUND, failure_graph
from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model
from quorate_reports.cli.save_trace import save_traces
from quorate_reports.diagrams.sequence.diagram import sequence
from quorate_reports.diagrams.sequence.svg import sequence_svg
from quorate_reports.formats.trace_file import stem_of


@pytest.mark.parametrize("name", ["trace", "fault_trace", "long_trace", "cti_trace"])
def test_the_trace_and_its_drawing_are_saved(request, tmp_path, name):
    trace = request.getfixturevalue(name)
    folder = tmp_path / "a" / "b"
    paths = list(save_traces([trace], folder))
    assert [path.name for path in paths] == [f"{stem_of(trace)}.trace.json", f"{stem_of(trace)}.svg"]
    assert paths[1].read_text() == sequence_svg(sequence(trace))
    assert sorted(folder.iterdir()) == sorted(paths)


def test_two_traces_of_one_name_do_not_overwrite_each_other(tmp_path, fault_trace):
    assert len({*save_traces([fault_trace, fault_trace], tmp_path)}) == 4


def test_a_violation_leaves_three_files(quorate, models):
    assert quorate("check", f"{models}:Unsafe", "--out", "here").code == Exit.SAFETY
    assert sorted(path.name for path in Path("here").iterdir()) == ["small.dot", "small.svg", "small.trace.json"]
    shown = quorate("show", "here/small.trace.json", "--format", "dot", "--model", f"{models}:Unsafe")
    assert shown.out == Path("here/small.dot").read_text()


@pytest.mark.slow
def test_a_picture_for_a_ticket_is_the_drawing_itself(quorate, tmp_path, monkeypatch, trace):
    """`-o failure.png` asked for the model, and drew the graph of its states, if graphviz was there."""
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
            # the header of a PNG has its width and height first
            sizes.append([number / 2 for number in struct.unpack(">2I", content[16:24])])
    assert sizes[0] == sizes[1]


# -- the state graph around a failure


def test_a_small_graph_has_what_is_one_step_away(models, cache):
    model = find_model(f"{models}:Unsafe")()
    trace = check(model, properties=["small"], cache_dir=cache).verdict.trace
    graph = failure_graph(model, trace)
    # 0, 1 and 2 are the way, 3 is next
    assert [(node.state["x"], node.step) for node in graph.nodes] == [(0, 0), (1, 1), (2, 2), (3, None)]
    assert [node.violates for node in graph.nodes] == [(), (), ("small",), ("small",)]
    assert [edge.flags for edge in graph.edges] == [{"trace"}, {"trace"}, frozenset()]


def test_where_there_is_no_room_the_other_steps_are_counted(cache):
    model = find_model("paxos:HalfIsEnough")(acceptors=2)
    trace = check(model, cache_dir=cache).verdict.trace
    graph = failure_graph(model, trace)
    assert [node.step for node in graph.nodes] == list(range(len(trace.steps)))
    assert len(graph.nodes) < MOST_AROUND
    for node in graph.nodes:
        state = model.state_from_data(node.state)
        shown = sum(edge.source == node.id for edge in graph.edges)
        assert shown + sum(node.others.values()) == len(list(model.transitions(state)))
