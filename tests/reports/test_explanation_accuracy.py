"""Every heading, condition and value in the explanation of a violation agrees with Python's evaluation.

Regression: reports printed "false: not all of these hold:" above conditions that all held.
"""

import ast
import json
import random
import re
from collections import Counter
from dataclasses import replace

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Set,
    action,
    check,
    eventually,
    invariant,
    refines,
    require,
    step_invariant,
)
from quorate.execution.explanation.explain_property import explain_expression
from quorate.execution.state_expression import StateExpression
from quorate_reports.text.trace import trace_to_text


class Sample(Model):
    N = Node(2)
    told = Map(N, Bool(), init=False)
    left = Set(N, init=set())
    right = Set(N, init=set())
    done = Bool(init=False)
    x = Int(0, 3, init=0)

    @action(n=N, k=Int(0, 3))
    def step(self, n, k):
        self.told[n] = not self.told[n]
        self.done = k < 2
        self.x = (self.x + k) % 4
        self.right = self.left
        self.left = {n}

    def doubled_is_small(self, value):
        return value * 2 < 5

    def implies(self, premise, conclusion):
        return not premise or conclusion

    def successor_is_small(self, value):
        value += 1
        return value < 3

    @invariant
    def at_most_one_told(self):
        return not any(i != j and self.told[i] and self.told[j] and self.x < 4 for i in self.N for j in self.N)


ATOMS = (
    "m.done", "m.x < 2", "m.x == 3", "0 < m.x", "m.x != 1", "m.left <= m.right", "m.left > m.right",
    "(m.done or m.x == 0) == (m.x < 2)", "m.doubled_is_small(m.x + 1)", "m.successor_is_small(m.x)",
    "m.implies(m.done or m.x == 1, m.x < 2 and m.x > 0)",
)  # fmt: skip


def random_condition(rng, depth, bound=()):
    if depth == 0:
        return rng.choice([*ATOMS, *(f"m.told[{name}]" for name in bound * 4)])
    kind = rng.choice(["not", "not", "not", "and", "and", "or", "any", "all", "if"])
    if kind in ("any", "all"):
        name = rng.choice("ij")
        where = rng.choice(["", "", f" if m.told[{name}]"])
        return f"{kind}({random_condition(rng, depth - 1, (*bound, name))} for {name} in m.N{where})"
    first, second = (random_condition(rng, depth - 1, bound) for _ in range(2))
    if kind == "not":
        return f"not ({first})"
    return f"({first}) if m.done else ({second})" if kind == "if" else f"({first}) {kind} ({second})"


def as_python(reason):
    """Translate the printed form of a reason to the Python expression that it claims to be."""
    if reason.parts:
        return f" {reason.word} ".join(f"({as_python(part)})" for part in reason.parts)
    quantified = re.fullmatch(r"true for (no|every) choice of (\w)(?: where (.*))?", reason.remark)
    if quantified:
        loop = f"({reason.text}) for {quantified[2]} in m.N if {quantified[3] or True}"
        return f"any({loop})" if quantified[1] == "no" else f"all({loop})"
    # Conditions under a `not` have their remarks embedded in the text, so strip them.
    return re.sub(r" \((it is|both|\S+ is|[\w{}]+ (and|[<>=]+) [\w{}]+(?=\)))[^()]*\)", "", reason.text)


def check_reason(reason, expected, space, seen):
    """Assert that a reason and all its parts have the truth value that their position claims."""
    if "value" in reason.text:
        # A parameter that the helper reassigned is shown by name, with its value.
        assert reason.parts or "it is" in reason.line() or "value is" in reason.line()
        return
    if "value" not in as_python(reason):
        assert bool(eval(as_python(reason), space)) == expected, reason
    if quantified := re.match(r"true for (no|every) choice", reason.remark):
        assert expected == (quantified[1] == "every"), reason
        seen["quantifier"] += 1
    if reason.remark.startswith("it is"):
        node = ast.parse(re.sub("^(not )+", "", reason.text), mode="eval").body
        operands = [node.left, *node.comparators] if isinstance(node, ast.Compare) else [node]
        assert reason.remark[6:] in [repr(eval(ast.unparse(operand), space)) for operand in operands], reason
        seen["value"] += 1
    for part in reason.parts:
        check_reason(part, expected, space, seen)
    for part in reason.denied:
        check_reason(part, not expected, space, seen)


@pytest.mark.slow
def test_explanations_of_random_conditions_agree_with_eval():
    rng, model, seen = random.Random(3), Sample(), Counter()
    [state] = model.initial_states()
    for _ in range(800):
        text = random_condition(rng, rng.randint(1, 4))
        state = rng.choice(model.successors(state)).state
        namespace = {"m": model.at(state), **{repr(node): node for node in model.N.values()}}
        expected = bool(eval(text, namespace))
        reason = explain_expression(StateExpression(model, text), state)
        check_reason(reason, expected, namespace, seen)
        heading, *listed = reason.lines()
        if heading.endswith("of these hold:"):
            while reason.parts:
                [reason] = reason.parts
            assert listed == list(dict.fromkeys(part.line() for part in reason.denied))
            assert heading.startswith("Violated") == heading.endswith("because all of these hold:") == (not expected)
            seen[expected] += 1
    assert min(seen[key] for key in (True, False, "quantifier", "value")) >= 5, seen


@pytest.mark.parametrize("suffix", ["txt", "svg", "html"])
def test_true_conditions_are_not_labeled_false(suffix, tmp_path):
    trace = check(Sample()).verdict.trace
    if suffix == "txt":
        output = trace_to_text(trace)
    else:
        trace.save(tmp_path / f"trace.{suffix}")
        output = (tmp_path / f"trace.{suffix}").read_text()
    assert "Violated for i = n1, j = n2:" in output
    assert "told[j]  is true" in output
    assert not re.search(r"[ >]false:", output)


def test_heading_in_legacy_trace_file_is_corrected(tmp_path, quorate):
    trace, path = check(Sample()).verdict.trace, tmp_path / "old.trace.json"
    replace(trace, reasons=("i = n1, j = n2: not all of these hold:", *trace.reasons[1:])).save(path)
    path.write_text(json.dumps(json.loads(path.read_text()) | {"version": 1}))
    assert (
        "\n  Violated for i = n1, j = n2, because all of these hold:" in quorate("show", str(path), "--as", "list").out
    )


class Counts(Model):
    n = Int(0, 2, init=0)

    @action
    def count(self):
        require(self.n < 2)
        self.n += 1


class Skips(Model):
    n = Int(0, 2, init=0)

    @action
    def skip(self):
        self.n = 2

    counts = refines(Counts)


def test_refinement_failure_reason_is_not_labeled_false():
    assert "\n  Counts has no step in which n goes from 0 to 2" in trace_to_text(check(Skips()).verdict.trace)


class Unexplained(Counts):
    @eventually
    def ends(self):
        values = [self.n]
        return values.pop() == 2


def test_unexplainable_property_is_labeled_false_by_name():
    assert "ends  is false\n" in trace_to_text(check(Unexplained()).verdict.trace)


class Drops(Model):
    Ping = Message(n=Bool())
    network = Network(Ping, duplicates=False, loss=True, capacity=1)
    secret = Bool(init=False, hidden=True)

    @action
    def send(self):
        require(self.secret and len(self.network) == 0)
        self.network.send(self.Ping(n=True))

    @action
    def hide(self):
        self.secret = True

    @step_invariant
    def nothing_is_lost(self, new):
        return len(new.network) >= len(self.network)


def test_only_stuttering_step_is_reported_as_no_change():
    trace = check(Drops()).verdict.trace
    output = trace_to_text(trace)
    assert "nothing changes" not in output
    assert re.search(r"hide\(\)\s+only hidden variables change", output)
    assert "network -= Ping(n=True)" in output
    assert "nothing changes" in trace_to_text(replace(trace, steps=(*trace.steps[:2], trace.steps[1])))
