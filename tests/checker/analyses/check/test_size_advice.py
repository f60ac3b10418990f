"""The advice after an unfinished search applies to the model, and works as printed."""

from __future__ import annotations

import itertools
import json
import re
from pathlib import Path

import pytest

from quorate import check
from quorate.analyses.check.size_advice.message_patterns import find_message_pattern
from quorate.compiler.build import ModelBuild
from quorate.data.reasons.size_advice import GUIDE, RecordedSenders, RetainedMessages, describe_size_advice
from quorate.data.results import Growth
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[4]
CORPUS = ROOT / "tests/corpus/repaired"
PREAMBLE = "from quorate import *\n"


@pytest.fixture
def load(tmp_path):
    numbers = itertools.count()

    def load_source(source):
        path = tmp_path / f"model_{next(numbers)}.py"
        path.write_text(PREAMBLE + source)
        return find_model(str(path))

    return load_source


def edit(source, old, new):
    assert old in source
    return source.replace(old, new)


def example(heading):
    """Return the model before and after the edit in a section of the guide, and the two documented state counts."""
    section = (ROOT / GUIDE).read_text().partition(f"## {heading}\n")[2]
    *counts, diff = re.search(r"turns ([\d,]+) states into ([\d,]+):\n\n```diff\n(.*?)```", section, re.DOTALL).groups()
    before, after = ("".join(f"{line[1:]}\n" for line in diff.splitlines() if line[:1] != sign) for sign in "+-")
    return before, after, [int(count.replace(",", "")) for count in counts]


GREETING = example("Count messages in the network")
REPLICATION = example("Limit late messages")
INVARIANT = "\n    @invariant\n    def holds(self):\n        return {}\n"


@pytest.mark.parametrize(
    ("versions", "kind", "anchor"),
    [
        (GREETING, RecordedSenders, "count-messages-in-the-network"),
        (REPLICATION, RetainedMessages, "limit-late-messages"),
    ],
    ids=["senders", "late"],
)
def test_the_manual_applies_the_advice_and_has_the_true_counts(load, versions, kind, anchor):
    before, after, counts = versions
    models = [load(source + INVARIANT.format("True")) for source in (before, after)]
    stopped = check(models[0], max_states=2000)
    advice = stopped.advice
    assert isinstance(advice, kind)
    assert (advice.count if kind is RecordedSenders else advice.declaration) in after
    assert f"{GUIDE}#{anchor}" in str(stopped)
    assert [check(model).assert_holds().states.distinct for model in models] == counts
    assert check(models[1], max_states=20).advice is None


def pattern_in(model):
    """Return the pattern that is reported if all variables have equally many values."""
    build = ModelBuild(model)
    return find_message_pattern(build, [Growth(name, (1,), (9,), (9,)) for name in build.model._meta.variables])


FORGET = "\n    @action(p=Peer)\n    def forget(self, p):\n        {}\n"
COUNT = "len(self.heard[p])"
ON_WRITE = "(Write)\n    def on_write(self, m)"
ON_ACK = "max(self.acked[m.src], m.number)\n"
REWRITE = "        self.net.send(self.Write(dst=m.src, number={}))\n"
FLAGS = edit(
    edit(GREETING[0], "Set(Peer), init=set()", "Map(Peer, Bool()), init=False"), ".add(m.src)", "[m.src] = True"
)


@pytest.mark.parametrize(
    "source",
    [
        edit(GREETING[0], COUNT, "sum(q in self.heard[p] for q in self.Peer)"),
        edit(GREETING[0], COUNT, "2 * sum(1 for q in self.heard[p])"),
        edit(FLAGS, COUNT, "sum(self.heard[p].values())"),
        edit(FLAGS, COUNT, "len([flag for flag in self.heard[p].values() if flag])"),
        edit(REPLICATION[0], ON_ACK, ON_ACK + REWRITE.format(0)),
    ],
    ids=["membership", "multiple", "sum of flags", "list of flags", "one retry"],
)
def test_other_spellings_match_a_pattern(load, source):
    assert pattern_in(load(source)) is not None


@pytest.mark.parametrize(
    "source",
    [
        GREETING[0] + INVARIANT.format("all(len(self.heard[p]) <= 4 for p in self.Peer)"),
        GREETING[0] + FORGET.format("self.heard[p].clear()"),
        GREETING[0] + FORGET.format("self.net.discard(self.Hello(src=p))"),
        GREETING[0] + FORGET.format("self.ready[p] = p in self.heard[p]"),
        edit(GREETING[0], ">= 3", "== 3"),
        edit(GREETING[0], "add(m.src)", "add(p)"),
        edit(GREETING[0], "Network(Hello)", "Network(Hello, duplicates=False, capacity=3)"),
        REPLICATION[0] + INVARIANT.format("len(self.net) <= 24"),
        REPLICATION[0] + "\n    @receive(Ack)\n    def also_on_ack(self, m):\n        self.latest = m.number\n",
        REPLICATION[0] + "\n    @eventually\n    def ends(self):\n        return self.latest == 4\n",
        edit(REPLICATION[0], ON_WRITE, "(Write, r=Replica)\n    def on_write(self, m, r)"),
        edit(REPLICATION[0], "self.latest < 4", "self.latest < 4 and len(self.net) < 9"),
        edit(GREETING[0], COUNT, "len(self.heard[p] - {p})"),
        edit(GREETING[0], COUNT, "sum(p in self.heard[q] for q in self.Peer)"),
        edit(GREETING[0], COUNT, "sum(2 if self.ready[q] else 1 for q in self.heard[p])"),
        edit(GREETING[0], COUNT, "sum(len(self.heard[q]) == 2 for q in self.Peer)"),
        edit(GREETING[0], ">= 3", "> len(self.heard[m.src])"),
        edit(REPLICATION[0], ON_WRITE, "(Write, r=Int(0, 2))\n    def on_write(self, m, r)"),
        edit(REPLICATION[0], ON_ACK, ON_ACK + REWRITE.format(0) + REWRITE.format(1)),
    ],
    ids=[
        "inbox in property", "inbox reset", "message discarded", "identity read", "exact count", "not the sender",
        "bag", "network in property", "two handlers", "liveness", "broadcast", "network in guard",
        "subset", "count of receivers", "weights", "nested exact count", "two counts", "numbered receivers", "flood",
    ],
)  # fmt: skip
def test_a_similar_model_matches_no_pattern(load, source):
    assert pattern_in(load(source)) is None


def test_a_lossy_bag_is_not_suggested_if_its_deadlocks_would_be_reported(load):
    model = load(REPLICATION[0] + INVARIANT.format("True"))
    assert check(model, max_states=2000, deadlock=True).advice is None


def test_the_advice_says_what_the_count_lacks(load):
    """The loop variable must not hide the handler's argument, which fills the blank."""
    source = edit(edit(GREETING[0], "src=Peer", "src=Peer, dst=Peer"), "src=p", "src=p, dst=p")
    text = describe_size_advice(pattern_in(load(re.sub(r"\bp\b", "q", source))))
    assert "sum(self.Hello(src=sender, dst=...) in self.net for sender in self.Peer)" in text
    assert "Replace each ..." in text
    assert "any sender that listen ignores or that is recorded from the start" in text


def test_the_corpus_models_that_match_a_pattern():
    patterns = {path.stem: pattern_in(find_model(str(path))) for path in sorted(CORPUS.glob("*.py"))}
    assert [name for name in patterns if patterns[name]] == ["c05_bracha", "c06_raft_figure2", "c07_hermes"]
    assert patterns["c05_bracha"].variables == ("echos", "readys")
    # With `late=`, the order of a broadcast matters.
    [error] = patterns["c06_raft_figure2"].errors
    assert error.span.text() == "set(Server) - {i}"


def test_every_report_has_the_advice(quorate, tmp_path):
    path = tmp_path / "replication.py"
    path.write_text(PREAMBLE + REPLICATION[0] + INVARIANT.format("True"))
    command = "check", path, "--no-z3", "--max-states", "2000"
    declaration = "net = Network(Write, Ack, duplicates=False, loss=True, capacity=4, late=1)"
    assert f"\n      {declaration}\n" in quorate(*command, "--report", tmp_path / "page.html").out
    assert declaration in (tmp_path / "page.html").read_text()
    assert declaration in json.loads(quorate(*command, "--format", "json").out)["notes"][-1]


def test_a_bounded_variable_is_named_without_advice_to_bound_it(load):
    model = load(edit(GREETING[0], ">= 3", "== 3") + INVARIANT.format("True"))
    report = str(check(model, max_states=2000))
    assert "heard has the most distinct values" in report
    assert "bound it" not in report
