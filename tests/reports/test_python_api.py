"""Results in the Python API: truthiness, repr, printing, traces, assertions and notebook display."""

import base64
import builtins
import doctest
import importlib.util
import json
import re
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

from quorate import (
    Bound,
    Int,
    Model,
    action,
    bounded_check,
    check,
    how_likely,
    invariant,
    prove,
    require,
    state_graph,
    why,
    within,
)
from quorate.data.errors import LoadError, UsageError
from quorate_models.gossip_rounds import GossipRounds
from quorate_reports.diagrams.state_graph.graphviz import has_graphviz


class Counter(Model):
    most = Bound(9)
    x = Int(-1, 9, init=0)

    @action()
    def count(self):
        require(self.x < 9)
        within(self.x < self.most)
        self.x += 1

    @invariant
    def small(self):
        """Never five."""
        return self.x != 5

    @invariant
    def positive(self):
        return self.x >= 0


class Pair(Model):
    x = Int(0, 9, init=0)
    y = Int(0, 9, init=1)


class Still(Counter):
    def count(self):
        require(self.x > 9)


def test_result_is_truthy_only_if_properties_hold():
    assert check(Counter, properties=["positive"])
    assert check(Counter(most=3))
    assert not check(Counter)
    assert not check(Counter, properties=["positive"], max_states=2)  # inconclusive
    assert not check(Still)  # vacuous
    assert prove(Counter, properties=["positive"], generalize=False)
    assert not prove(Counter, generalize=False)


def test_probability_result_is_indexed_by_name():
    """Round 1 informs a second node; later rounds miss the third with probability 1/4, so three give 15/16."""
    odds = how_likely(GossipRounds(nodes=3), questions=["all_know"])
    assert odds["all_know"].by(0.9) == 3
    assert "all_know" in repr(odds)
    assert "next_round" in str(odds)
    with pytest.raises(KeyError):
        odds["all_knew"]


def test_model_class_is_instantiated_with_defaults():
    assert check(Counter).parameters == check(Counter()).parameters == {"most": 9}
    [start] = Counter().initial_states()
    assert len(state_graph(Counter, max_states=20).nodes) == 10
    assert [step.state.x for step in why(Counter, start, "count")] == [1]
    with pytest.raises(UsageError):
        check(Counter.count)


def test_properties_are_indexed_by_name():
    properties = check(Counter).properties
    assert properties["small"] is properties[0]
    assert [item.name for item in properties] == ["small", "positive"]
    with pytest.raises(KeyError, match="small and positive"):
        properties["smal"]


def test_result_repr_is_one_line_and_str_is_full_report():
    result = check(Counter)
    assert repr(result) == "<Counter: ✗ small fails after 5 steps>"
    assert "Never five." in str(result)
    assert "\n" not in repr(check(Counter(most=3))) + repr(check(Still)) + repr(prove(Counter, generalize=False))


def test_bounded_check_reports_depth_instead_of_state_count():
    result = bounded_check(Counter, max_depth=3)
    assert "runs of up to 2 steps" in repr(result)
    assert "0 states" not in str(result)


def test_passing_assertion_returns_result():
    assert check(Counter).assert_violates("small", steps=5).trace is not None
    assert check(Counter(most=3)).assert_holds().states.distinct == 4
    assert check(Counter, properties=["positive"]).assert_holds(complete=True).trace is None
    assert prove(Counter, properties=["positive"], generalize=False).assert_proved()


@pytest.mark.parametrize(
    ("ask", "said"),
    [
        (lambda: check(Counter).assert_holds(), "Never five."),
        (lambda: check(Still).assert_holds(), "Nothing was checked"),
        (lambda: check(Counter(most=3)).assert_holds(complete=True), "within"),
        (lambda: check(Counter).assert_violates("positive"), "properties="),
        (lambda: check(Counter, keep_going=True).assert_violates("positive"), "positive does not fail"),
        (lambda: check(Counter).assert_violates("smal"), r"smal was not checked \(checked: small and positive\)"),
        (lambda: check(Counter).assert_violates("small", steps=4), "after 5 steps, not after 4"),
        (lambda: check(Counter, properties=[]).assert_violates("small"), r"small was not checked \(checked: nothing\)"),
        (lambda: prove(Counter, generalize=False).assert_proved(), "small"),
    ],
)
def test_failing_assertion_explains_mismatch(ask, said):
    with pytest.raises(AssertionError, match=said):
        ask()


def test_assertion_on_interrupted_check_raises_keyboard_interrupt():
    result = check(Counter, interrupted=lambda: True)
    assert not result
    with pytest.raises(KeyboardInterrupt):
        result.assert_holds()
    with pytest.raises(KeyboardInterrupt):
        result.assert_violates("small")


def test_trace_is_sequence_with_steps_numbered_from_one():
    trace = check(Counter).trace
    assert [step.state.x for step in trace] == [0, 1, 2, 3, 4, 5]
    assert [step.number for step in trace[1:3]] == [1, 2]
    assert (trace[0].action, trace[0].changes, trace[5].action, trace[5].changes) == (None, {}, "count", {"x": 5})
    assert trace[-1] == trace[5]
    assert "count()" in repr(trace[5])
    assert "5" in repr(trace)
    assert "Counter" in repr(trace)


def test_trace_save_selects_format_by_extension(tmp_path):
    trace = check(Counter).trace
    for name in ("a.json", "a.itf.json", "a.svg", "a.html", "a.mmd"):
        trace.save(tmp_path / name)
    assert len(json.loads((tmp_path / "a.json").read_text())["steps"]) == 6
    assert "#meta" in json.loads((tmp_path / "a.itf.json").read_text())
    assert ElementTree.parse(tmp_path / "a.svg").getroot().tag.endswith("svg")
    assert (tmp_path / "a.mmd").read_text().startswith("sequenceDiagram")
    assert "✗ small fails after 5 steps" in (tmp_path / "a.html").read_text()
    with pytest.raises(UsageError):
        trace.save(str(tmp_path / "a.gif"))


class ZMQInteractiveShell:
    """A stub whose class name makes rich detect a Jupyter notebook."""


def test_notebook_displays_diagram_and_str_returns_text(monkeypatch):
    """In a notebook, rich displays each line directly, which would leave the text report empty."""
    monkeypatch.setattr(builtins, "get_ipython", ZMQInteractiveShell, raising=False)
    result = check(Counter)
    [(mime, svg, alt)] = re.findall(r'<img src="data:(.*?);base64,(.*?)" alt="(.*?)" ', result._repr_html_())
    assert (mime, alt) == ("image/svg+xml", "small fails after 5 steps")
    assert ElementTree.fromstring(base64.b64decode(svg)).tag.endswith("svg")
    assert "Never five." in str(result)
    assert "positive" in check(Counter, properties=["positive"])._repr_html_()


def test_state_graph_repr_str_and_html():
    graph = state_graph(Counter)
    assert repr(graph) == "<Counter: 10 states, 9 steps>"
    assert "10 states" in str(graph)
    assert graph._repr_html_().startswith("<img" if has_graphviz() else "<pre")


def test_state_repr_is_one_line_and_str_is_one_line_per_variable():
    [start] = Pair().initial_states()
    assert (repr(start), str(start)) == ("<x: 0, y: 1>", "x: 0\ny: 1")


def test_load_error_notes_include_diagnostics_and_hints():
    class Wrong(Counter):
        def count(self):
            self.y = 1

    with pytest.raises(LoadError) as error:
        check(Wrong)
    assert any("self.y = 1" in note and "help:" in note for note in error.value.__notes__)


def test_python_reference_doctests_pass(repository, tmp_path, monkeypatch):
    starter = repository / "reports" / "quorate_reports" / "cli" / "starters" / "queue.py"
    spec = importlib.util.spec_from_file_location("jobs", starter)
    monkeypatch.setitem(sys.modules, "jobs", module := importlib.util.module_from_spec(spec))
    spec.loader.exec_module(module)
    monkeypatch.chdir(tmp_path)
    # Blank out code fences so that they end a doctest's expected output.
    text = re.sub(r"(?m)^```.*", "", (repository / "docs" / "reference" / "python.md").read_text())
    examples = doctest.DocTestParser().get_doctest(text, {}, "python.md", None, 0)
    outcome = doctest.DocTestRunner(optionflags=doctest.ELLIPSIS).run(examples)
    assert (outcome.failed, outcome.attempted > 10) == (0, True)
    assert Path("charged-twice.svg").exists()
