"""Metamorphic tests: equivalent ways of writing a seeded random model must have the same meaning.

Each model is first drawn as plain data. The oracle evaluates that data directly, and shares no code with Quorate.
"""

import itertools
import random

import pytest

import quorate
from quorate.data.errors import LoadError

pytestmark = pytest.mark.never_sampled

TOP = 3
CONDITIONS = ["{s}.a < {k}", "{s}.a != {s}.b", "{s}.b >= {k}", "{s}.a + {s}.b != {k}", "({s}.a, {s}.b) <= ({k}, 1)"]
UPDATES = [("a", "({s}.a + 1) % 4"), ("b", "{k}"), ("a", "{s}.b"), ("b", "({s}.b + {k}) % 4")]
# Ways to write a guard, as (helper method, module-level helper, call).
STYLES = {
    "inline": ("", "", "require({direct})"),
    "positional": ("def {h}(self, k):\n        require({direct})", "", "self.{h}(k)"),
    "keyword": ("def {h}(self, k):\n        require({direct})", "", "self.{h}(k=k)"),
    "default": ("def {h}(self, k, on=LIMIT):\n        require(on and {direct})", "", "LIMIT = False; self.{h}(k)"),
    "function": ("", "def {h}(k, m):\n    require({other})", "{h}(k, self)"),
    "function by keyword": ("", "def {h}(k, m):\n    require({other})", "{h}(m=self, k=k)"),
    "static": ("@staticmethod\n    def {h}(m, k):\n        require({other})", "", "self.{h}(self, k)"),
    "nested": ("def {h}(self, k):\n        {h}(k, self)", "def {h}(k, m):\n    require({other})", "self.{h}(k=k)"),
    "value": ("def {h}(self, k):\n        return {direct}", "", "require(self.{h}(k=k))"),
    "unbound": ("def {h}(self, k):\n        require({direct})", "", "M.{h}(self, k)"),
    "early return": (
        "def {h}(self, k):\n        if {direct}:\n            return\n        quorate.require(False)", "", "self.{h}(k)"
    ),
}  # fmt: skip


def draw_actions(draw):
    """Draw three actions, each as (largest argument, guard, update)."""
    return [(draw.randint(0, 2), draw.choice(CONDITIONS), draw.choice(UPDATES)) for _ in range(3)]


def model_text(actions, styles, *, extra=""):
    module, members = [], []
    for number, ((top, condition, (variable, value)), style) in enumerate(zip(actions, styles, strict=True)):
        texts = {"h": f"help{number}", "direct": condition.format(s="self", k="k")}
        method, function, call = (part.format(**texts, other=condition.format(s="m", k="k")) for part in STYLES[style])
        module.append(function)
        update = f"self.{variable} = {value.format(s='self', k='k')}"
        members += [
            method,
            f"@action(k=Int(0, {top}))\n    def act{number}(self, k):\n        {call}\n        {update}",
        ]
    body = "\n\n    ".join(filter(None, [f"a = Int(0, {TOP}, init=0)", f"b = Int(0, {TOP}, init=0)", *members, extra]))
    head = "import quorate\nfrom quorate import *\nLIMIT = True\n" + "\n".join(module)
    return f"{head}\n\nclass M(Model):\n    {body}\n"


class Values:
    def __init__(self, a, b):
        self.a, self.b = a, b


def oracle_steps(actions, state):
    """Map each enabled pair of action number and argument to its successor."""
    steps = {}
    for number, (top, condition, (variable, value)) in enumerate(actions):
        for k in range(top + 1):
            names = {"s": Values(*state), "k": k}
            if eval(condition.format(s="s", k="k"), names):
                new = eval(value.format(s="s", k="k"), names)
                steps[number, k] = (new, state[1]) if variable == "a" else (state[0], new)
    return steps


def oracle_states(actions):
    states = [(0, 0)]
    for state in states:
        states += {new for new in oracle_steps(actions, state).values() if new not in states}
    return states


@pytest.mark.slow_after_first
@pytest.mark.parametrize("style", STYLES)
def test_helper_equals_its_inlined_body_in_steps_and_enabled(style, probe, folder):
    """Regression: `enabled` ignored out-of-range arguments, and a `require` in a helper called by keyword."""
    draw = random.Random(style)
    actions = draw_actions(draw)
    # These properties exercise the compiled `enabled` in every state, with arguments that may be out of range.
    witnesses = "\n\n    ".join(
        f"@reachable\n    def can{number}_{k}(self):\n        return self.enabled(self.act{number}, k=self.b + {k})"
        for number in range(3)
        for k in (0, 1)
    )
    model = probe.load(model_text(actions, [style, style, draw.choice([*STYLES])], extra=witnesses), folder)()
    for a, b, number, k in itertools.product(range(TOP + 1), range(TOP + 1), range(3), range(-1, 4)):
        view = model.at(model._interpreter.state_from_data({"a": a, "b": b}))
        assert view.enabled(getattr(view, f"act{number}"), k) == ((number, k) in oracle_steps(actions, (a, b)))
    result, states = quorate.check(model, strategy="exact"), oracle_states(actions)
    assert result.states.distinct == len(states)
    assert result.states.generated == 1 + sum(len(oracle_steps(actions, state)) for state in states)
    for number, k in itertools.product(range(3), (0, 1)):
        expected = any((number, state[1] + k) in oracle_steps(actions, state) for state in states)
        assert (result.properties[f"can{number}_{k}"].verdict.name == "holds") == expected


REFUSED = {
    "a value from a helper with a condition": "self.a = self.take(k)",
    "a returned helper with a condition": "return self.take(k)",
    "a helper passed as an argument": "self.apply(self.take, k)",
    "require passed as an argument": "self.apply(require, k)",
    "a condition after a write": "self.a = 1; need(self, k)",
}


@pytest.mark.parametrize("case", REFUSED)
def test_enabled_refuses_a_condition_that_it_cannot_evaluate(case, probe, folder):
    text = f"""\
from quorate import *

def need(m, k):
    require(m.a < k)

class M(Model):
    a = Int(0, 3, init=0)

    def take(self, k):
        require(self.a < k)
        return k

    def apply(self, function, k):
        function(k)

    @action(k=Int(0, 3))
    def act(self, k):
        {REFUSED[case]}

    @invariant
    def never_stuck(self):
        return self.enabled(self.act, 1)
"""
    with pytest.raises(LoadError) as caught:
        quorate.check(probe.load(text, folder), strategy="exact")
    assert "Q616" in {diagnostic.code for diagnostic in caught.value.diagnostics}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("duplicates", [False, True])
@pytest.mark.parametrize("condition", ["m.n == 1", "len(self.network) == 1", "self.is_quiet()"])
def test_enabled_of_a_receive_is_exact_or_rejected(condition, duplicates, probe, folder):
    """The body of a receive sees the network without the message that it consumed."""
    text = f"""\
from quorate import *

class M(Model):
    Ask = Message(n=Int(0, 1))
    Tell = Message(n=Int(0, 1))
    Other = Message(n=Int(0, 1))
    network = Network(Ask, Tell, Other, duplicates={duplicates}{"" if duplicates else ", capacity=2"})

    def is_quiet(self):
        return len(self.network) <= 1

    @action(m=Ask | Tell | Other)
    def send(self, m):
        require(len(self.network) < 2)
        self.network.send(m)

    @receive(Ask | Tell)
    def hear(self, m):
        require({condition})

    @invariant
    def asked(self):
        return all(self.enabled(self.hear, m) or m.n < 2 for m in self.network.of(self.Ask))
"""
    model = probe.load(text, folder)()
    if not duplicates and condition != "m.n == 1":
        with pytest.raises(LoadError):
            quorate.check(model, strategy="exact")
        return
    states = model.initial_states()
    for state in states:
        states += {step.state for step in model.successors(state)} - set(states)
        view = model.at(state)
        received = {step.arguments["m"] for step in model.successors(state) if step.action == "hear"}
        assert {m for m in model._meta.variables["network"].union.values() if view.enabled(view.hear, m)} == received
    assert quorate.check(model, audit=True).states.distinct == len(states)


DECLARATIONS = {
    "leads_to": "claim = leads_to(starts, varied)",
    "formula": "claim = always(implies(starts, until(starts, varied)))",
    "eventually": "claim = always_eventually(varied)",
    "listed": "properties = [eventually(varied)]",
    "invariant": "claim = invariant(varied)",
    "reachable": "claim = reachable(varied)",
    "constraint": "bound = constraint(varied)\n    claim = invariant(starts)",
    "mapping": "claim = refines(Lamp, as_lamp)",
    "where": "fairness = [weak('act0', where=matters), weak('act1'), weak('act2')]\n    claim = eventually(ends)",
}
LAMP = "class Lamp(Model):\n    on = Bool(init=False)\n    @action\n    def switch(self):\n        self.on = True\n"


def methods(condition):
    return (
        f"def varied(self):\n        return {condition}\n\n"
        f"    def as_lamp(self):\n        return {{'on': {condition}}}\n\n"
        f"    def matters(self, k):\n        return {condition.replace('self.a', 'k').replace('self.b', '1')}\n\n"
    )


@pytest.mark.slow_after_first
@pytest.mark.parametrize("kind", DECLARATIONS)
def test_override_equals_editing_the_base_class(kind, probe, folder):
    """Regression: declarations kept calling the base class's function."""
    counter = [(1, "{s}.a < 3", ("a", "{s}.a + 1")), (0, "{s}.a == 3", ("b", "1")), (0, "{s}.b == 3", ("b", "0"))]
    fixed = "    def starts(self):\n        return self.a == 0\n\n    def ends(self):\n        return self.a == 3\n\n"

    def text(condition):
        extra = f"{methods(condition)}{fixed}    {DECLARATIONS[kind]}"
        model_source = model_text(counter, ["inline"] * 3, extra=extra).replace("class M(", f"{LAMP}\nclass M(")
        return model_source if kind == "where" else model_source.replace("@action(k", "@action(fair='weak', k")

    def outcome(source):
        result = quorate.check(probe.load(source, folder), strategy="exact")
        return result.verdict.name, result.states.distinct

    conditions = ["self.a > 0", "self.a < 1", "self.a + self.b > 9", "self.a + self.b < 9"]
    edited = {condition: outcome(text(condition)) for condition in conditions}
    assert len(set(edited.values())) > 1
    for old, new in zip(conditions, conditions[1:] + conditions[:1], strict=True):
        subclass = f"\n\nclass M(Base):\n    {methods(new)}"
        assert outcome(text(old).replace("class M(", "class Base(") + subclass) == edited[new]


@pytest.mark.slow
def test_tuples_and_integer_enums_are_ordered_as_in_python(probe, folder):
    comparisons = [
        f"({left}) {operator} ({right})"
        for operator in ("<", "<=", ">", ">=")
        for left, right in [
            ("self.x, self.n, self.flag", "self.y, 1, True"),
            ("self.x", "self.y"),
            ("self.x", "self.n"),
        ]
    ]
    values = ["max(self.x, self.y) == self.x", "min(s for s in (self.x, self.y)) == self.y", "self.x + self.n > 2"]
    claims = "".join(
        f"    @reachable\n    def claim{number}(self):\n        return {claim}\n"
        for number, claim in enumerate([*comparisons, *values])
    )
    text = f"""\
from enum import IntEnum
from quorate import *

class Status(IntEnum):
    HIGH, LOW, MIDDLE = 7, -1, 1

class M(Model):
    x = Var(Status, init=Status.LOW)
    y = Var(Status, init=Status.LOW)
    n = Int(0, 2, init=0)
    flag = Bool(init=False)

    @action(x=Status, y=Status, n=Int(0, 2), flag=Bool())
    def set(self, x, y, n, flag):
        self.x, self.y, self.n, self.flag = x, y, n, flag

{claims}"""
    # Compare the kernel with native Python on every property in all 54 states.
    probe.agree(probe.Probe(probe.load(text, folder)()), 54)
