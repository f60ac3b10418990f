"""A model with a parameter or a named constant behaves like its twin with the literal value, or is rejected at a line.

Version 1.4.0 let Python compare and test such placeholders, and reported that violated properties hold.
"""

import inspect
import itertools

import pytest

import quorate
from quorate import LoadError, check, prove, with_faults
from quorate.language.declarations import Declaration
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.never_sampled, pytest.mark.slow_after_first]

HEADER = """\
import enum
import functools
import operator
from collections import Counter, defaultdict
from dataclasses import dataclass
from quorate import *
class Level(enum.Enum):
    ONE = "one"
    ALL = "all"
class Word(enum.StrEnum):
    ANY = "any"
    FIFO = "fifo"
def same(a, b):
    return a is b
"""

# The statements in the module and in the class body, and the expression with which a method reads P.
PLACES = {
    "class": ("", "P = VALUE", "self.P"),
    "module": ("P = VALUE", "", "P"),
    "class name": ("", "P = VALUE", "M.P"),
    "class tuple": ("", "P = VALUE; T = (P, P)", "self.T[1]"),
    "module list": ("P = VALUE; T = [P]", "", "T[0]"),
    "module dict": ("P = VALUE; T = {1: P}", "", "T[1]"),
    "object": ("P = VALUE\nclass C: pass\nT = C(); T.p = P", "", "T.p"),
    "settings class": ("P = VALUE\nclass T:\n    P = P", "", "T.P"),
    "dataclass": ("P = VALUE\n@dataclass(frozen=True)\nclass C:\n    p: object\nT = C(P)", "", "T.p"),
    "function": ("P = VALUE\ndef get():\n    return P", "", "get()"),
    "default": ("P = VALUE\ndef get(p=P):\n    return p", "", "get()"),
    "closure": ("P = VALUE\ndef make(p):\n    def get():\n        return p\n    return get\nT = make(P)", "", "T()"),
    "getattr": ("P = VALUE\n@dataclass(frozen=True)\nclass C:\n    p: object\nT = C(P)", "", "getattr(T, 'p')"),
}
# Two values of each kind of parameter.
KINDS = {
    "bool": ("False", "True"),
    "int": ("0", "3"),
    "enum": ("Level.ONE", "Level.ALL"),
    "string enum": ("Word.ANY", "Word.FIFO"),
}
COMPARISONS = ["{x} == {v}", "{v} != {x}", "{x} in ({v},)", "{x} in {{{v}}}", "{v} in [{x}]", "({x}, 1) == ({v}, 1)"]
TESTS = [
    *COMPARISONS,
    *("{x}", "not {x}", "{x} and True", "any([{x}])", "same({x}, {v})", "{v} in {{{x}}}", "[{v}].count({x})"),
    *("{{{v}: 1}}.get({x}, 0)", "isinstance({x}, type({v}))", "any(item is W for item in [{x}])", "{x} is W"),
    "defaultdict(int, {{{v}: 1}})[{x}]",
    *("{{{v}}}.isdisjoint([{x}])", "{{{x}}}.isdisjoint([{v}])", "len({{{x}, {v}}}) == 1", "operator.is_({x}, {v})"),
    *("len({{{x}: 1, {v}: 1}}) == 1", "len(set([{x}, {v}])) == 1", "len({{k for k in [{x}, {v}]}}) == 1"),
    *("any(map(operator.is_, [{x}], [{v}]))", "Counter([{v}])[{x}]", "sum(1 for _ in {{{x}, {v}}}) == 1"),
    *("len([*{{{x}, {v}}}]) == 1", "len(dict.fromkeys([{x}, {v}])) == 1", "id({x}) == id({v})"),
    *("len(set(k for k in ({x}, {v}))) == 1", "len({{*({x}, {v})}}) == 1", "len(s := {{{x}, {v}}}) == 1"),
    *("len({{k for k in list(({x}, {v}))}}) == 1", "len({{**{{{x}: 0}}, {v}: 0}}) == 1", "f'{{{x}}}' == f'{{{v}}}'"),
    *("any(set(map({{{v}: 1}}.get, [{x}])))", "functools.cache({{{v}: 1}}.get)({x})"),
]


@pytest.fixture
def model_of(tmp_path):
    numbers = itertools.count()

    def model_of(module, body):
        path = tmp_path / f"model_{next(numbers)}.py"
        lines = "".join(f"    {line}\n" for line in body.splitlines())
        path.write_text(f"{HEADER}{module}\nclass M(Model):\n{lines}", encoding="utf-8")
        return type(find_model(f"{path}:M")())

    return model_of


def second_value(model):
    """Instantiate a model with the value of P that is not its default, so that a leaked default is noticed."""
    parameter = model._meta.parameters()["P"]
    return model(P=next(text for text in parameter.choices or ["3"] if parameter.parse(text) != parameter.default))


def outcome(model):
    result = check(model, keep_going=True, with_advice=False, strategy="exact")
    verdicts = {item.name: item.verdict.name for item in result.properties}
    return verdicts, result.states.distinct, result.states.generated


def assert_has_line(error):
    assert error.diagnostics
    assert all(item.span is not None and item.span.line > HEADER.count("\n") - 2 for item in error.diagnostics)


def methods(conditions):
    """Return an action and an invariant for each condition."""
    return f"n = Int(0, {len(conditions)}, init=0)\n" + "".join(
        f"@action\ndef step_{n}(self):\n    if {test}:\n        self.n = {n}\n"
        f"@invariant\ndef unreached_{n}(self):\n    return self.n != {n}\n"
        f"@invariant\ndef true_{n}(self):\n    return True if {test} else False\n"
        for n, test in enumerate(conditions, 1)
    )


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("place", PLACES)
def test_a_method_reads_the_value_of_a_parameter(model_of, place, kind):
    module, body, read = PLACES[place]
    default, value = KINDS[kind]
    tests = [*COMPARISONS, "{{{v}: 1}}.get({x}, 0)", "(lambda: {x} == {v})()"]
    tests += {"int": ["{x} // 2 == 1", "{x} > 2", "not {x}"], "bool": ["not {x}"]}.get(kind, ["{x} is {v}"])
    body += "\n" + methods([test.format(x=read, v=value) for test in tests])
    model, twin = (model_of(module.replace("VALUE", v), body.replace("VALUE", v)) for v in (f"Param({default})", value))
    assert outcome(second_value(model)) == outcome(twin)


CONSTANTS = {
    "record": ("Entry = Record(term=Int(0, 1))", "Entry(term=0)", "Entry", ["{x}.term == self.x.term"]),
    "node": ("Server = Node(2, symmetric=False)", "Server[1]", "Server", ["{x}.index > self.x.index"]),
}


@pytest.mark.parametrize("kind", CONSTANTS)
@pytest.mark.parametrize("place", PLACES)
def test_a_method_reads_the_value_of_a_named_constant(model_of, place, kind):
    declaration, value, name, tests = CONSTANTS[kind]
    module, body, read = (text.replace("VALUE", value) for text in PLACES[place])

    def build(x):
        conditions = [test.format(x=x, v="self.x") for test in (*COMPARISONS, *tests, "(lambda: {x} != {v})()")]
        store = f"x = Var({name}, init={value})\n@action\ndef store(self):\n    self.x = {x}\n"
        return model_of(f"{declaration}\n{module}", f"{body}\n{store}{methods(conditions)}")

    assert outcome(build(read)) == outcome(build(value))


@pytest.mark.parametrize("place", [place for place in PLACES if place not in ("class", "class name")])
def test_a_method_reads_a_message_type(model_of, place):
    module, body, read = (text.replace("VALUE", "Ask") for text in PLACES[place])
    network = "Ask = Ask\nnet = Network(Ask)\n@action\ndef ask(self):\n    self.net.send(self.Ask())\n"

    def build(x):
        tests = ("type(m) is {x}", "type(m) in ({x},)", "type(m) != {x}", "(lambda: m == {x}())()")
        conditions = [f"any({test.format(x=x)} for m in self.net)" for test in tests]
        return model_of(f"Ask = Message()\n{module}", f"{network}{body}\n{methods(conditions)}")

    if place == "settings class":
        module = "class T: pass\nT.P = Ask"
    assert outcome(build(read)) == outcome(build("self.Ask"))


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("place", [place for place in PLACES if place not in ("class name", "getattr")])
def test_a_declaration_cannot_test_a_parameter(model_of, place, kind):
    default, value = KINDS[kind]
    module, body, read = (text.replace("VALUE", f"Param({default})") for text in PLACES[place])
    read = read.removeprefix("self.")
    statements = [f"limit = 1 if {test.format(x=read, v=value)} else 2" for test in TESTS]
    statements.append(f"limit = 2\nmatch {read}:\n    case {value}:\n        limit = 1")
    for statement in statements:
        sources = [(module, f"{body}\n{statement}"), *([(f"{module}\n{statement}", "")] if module else [])]
        for in_module, in_class in sources:
            with pytest.raises(LoadError) as raised:
                model_of(f"W = {value}\n{in_module}", f"{in_class}\nn = Int(0, limit, init=0)")
            assert_has_line(raised.value)
            assert raised.value.diagnostics[0].code == "Q012", statement


HELPERS = {
    "keywords": ("def f(**options):\n    return options.get('p') is True", "f(p={x}, q=P)"),
    "forwarded": ("def f(**options):\n    return g(**options)\ndef g(p, q):\n    return p is True", "f(p={x}, q=P)"),
    "popped": ("def f(**options):\n    return options.pop('p', False) is True", "f(p={x}, q=P)"),
    "positional": ("def f(*values):\n    return values[0] is True", "f({x}, P)"),
    "spread": ("def f(p):\n    return p is True", "f(*[{x}])"),
    "zip": ("def f(values):\n    return any(v is True for _, v in zip('a', values))", "f([{x}])"),
    "enumerate": ("def f(values):\n    for _, v in enumerate(values):\n        return v is True", "f([{x}])"),
    "dict": ("def f(p, q):\n    table = {'p': p, 'q': q}\n    return table['p'] is True", "f({x}, P)"),
    "entry": ("def f(p):\n    table = {}\n    table['p'] = p\n    return table['p'] is True", "f({x})"),
    "appended": ("def f(p):\n    items = []\n    items.append(p)\n    return items[-1] is True", "f({x})"),
    "field": ("@dataclass\nclass C:\n    p: object", "C({x}).p is True"),
    "attribute": ("class C:\n    def __init__(self, p):\n        self.p = p", "C({x}).p is True"),
    "assigned": ("class C: pass\ndef f(p):\n    c = C()\n    c.p = p\n    return c.p is True", "f({x})"),
    "method": ("@dataclass\nclass C:\n    p: object\n    def f(self):\n        return self.p is True", "C({x}).f()"),
    "property": (
        "@dataclass\nclass C:\n    p: object\n    @property\n    def f(self):\n        return self.p is True",
        "C({x}).f",
    ),
    "nested": ("def f(p):\n    def g():\n        return p is True\n    return g()", "f({x})"),
    "loop else": ("def f(p):\n    for _ in 'a':\n        pass\n    else:\n        return p is True", "f({x})"),
    "later iteration": (
        "def f(p):\n    a = b = 0\n    for _ in 'abc':\n        r, a, b = a is True, b, p\n    return r",
        "f({x})",
    ),
    "while": (
        "def f(p):\n    a = r = 0\n    while not r:\n        r, a = 1 + (a is True) if a else 0, p\n    return r",
        "f({x})",
    ),
    "partial": ("from functools import partial\ng = partial(lambda a, p: p is True, 1)", "g({x})"),
    "new partial": ("from functools import partial\ndef f(a, p):\n    return p is True", "partial(f, 1)({x})"),
    "bound by partial": ("from functools import partial\ndef f(p):\n    return p is True", "partial(f, {x})()"),
    "lambda": ("", "any(map(lambda v: v is True, [{x}]))"),
    "set": ("def f(**options):\n    return True in {options['p']}", "f(p={x}, q=P)"),
}
"""Code that passes a value to a test, and the expression that runs it."""


@pytest.mark.parametrize("helper", HELPERS)
def test_a_parameter_cannot_reach_a_test_indirectly(model_of, helper):
    module, test = HELPERS[helper]

    def build(x):
        return model_of(module, f"P = Param(True)\nn = Int(0, 2, init=1 if {test.format(x=x)} else 2)")

    with pytest.raises(LoadError) as raised:
        build("P")
    assert raised.value.diagnostics[0].code == "Q012"
    assert build("True")().initial_states()[0]["n"] == 1


def test_a_helper_can_test_for_none_and_a_method_can_test_an_enum(model_of):
    module = "def limit(**options):\n    return 2 if options.get('top') is None else options['top']"
    body = "P = Param(3)\nL = Param(Level.ONE)\nn = Int(0, limit(top=P), init=0)\n"
    model = model_of(module, body + "@action\ndef step(self):\n    require(self.L is Level.ALL)\n    self.n = 3")
    instance = model(L="ALL")
    assert [step.state["n"] for step in instance.successors(instance.initial_states()[0])] == [3]


@pytest.mark.parametrize("test", ["P is not None", "'p' in T", "T['q'] == 2", "len(T) == 2", "P.default == 3"])
def test_a_declaration_can_test_what_is_the_same_for_all_values(model_of, test):
    model = model_of("P = Param(3); T = {'p': P, 'q': 2}", f"n = Set(Int(0, 3), init={{P}} if {test} else set())")
    assert set(model(P=1).initial_states()[0]["n"]) == {1}


@pytest.mark.parametrize(
    "initial", ["{P}", "START", "set([P])", "frozenset({P})", "{p for p in [P]}", "only(P)", "Helpers.only(P)"]
)
def test_a_parameter_can_be_stored_in_a_set_and_passed_to_a_cached_helper(model_of, initial):
    helpers = "@functools.cache\ndef only(p):\n    return {p}\nclass Helpers:\n    only = staticmethod(only)"
    model = model_of(f"P = Param(3); START = {{P}}\n{helpers}", f"n = Set(Int(0, 3), init={initial})")
    assert set(model(P=1).initial_states()[0]["n"]) == {1}


PROTOCOL = """\
S = Node(2)
Ask = Message(src=S, dst=S)
net = Network(Ask, order="fifo", capacity=1)
asked = Bool(init=False)
heard = Map(S, Int(0, 2), init=0)
OPTION
@action(a=S, b=S)
def ask(self, a, b):
    require(not self.asked)
    self.asked = True
    self.net.send(self.Ask(src=a, dst=b))
@receive(Ask)
def hear(self, m):
    self.heard[m.dst] = min(2, self.heard[m.dst] + 1)
@invariant
def bounded(self):
    return all(self.heard[s] <= 2 for s in self.S)
"""
# A valid use of each declaration, whose options are then replaced one by one.
DECLARATIONS = [
    ("x = Bool({})", {"init": "False"}),
    ("x = Int({})", {"lo": "0", "hi": "4", "init": "3"}),
    ("x = Var({})", {"of": "Int(0, 3)", "init": "0"}),
    ("x = Option({})", {"of": "Int(0, 3)", "init": "0"}),
    ("x = Tuple(Bool(), Bool(), {})", {"init": "(False, False)"}),
    ("x = Record(a=Bool(), {})", {}),
    ("x = Message(a=Bool(), {})", {}),
    ("x = Set({})", {"element": "Int(0, 3)", "init": "set()"}),
    ("x = Seq({})", {"element": "Bool()", "max_len": "1", "init": "[]"}),
    ("x = Bag({})", {"element": "Bool()", "capacity": "1", "init": "[]"}),
    ("x = Timer({})", {"most": "3", "init": "1"}),
    ("X = Version({})", {"slots": "2"}),
    ("X = Node({})", {"n": "2"}),
    ("x = Party({})", {}),
    ("x = Param({})", {"default": "3"}),
    ("x = Bound({})", {"default": "3"}),
    ("heard = Map({})", {"key": "S", "value": "Int(0, 3)", "init": "0"}),
    ("net = Network(Ask, {})", {"capacity": "1"}),
    ("net = Network(Ask, {})", {"capacity": "1", "duplicates": "False"}),
    ("net = Network(Ask, {})", {"capacity": "1", "order": "'fifo'"}),
    ("@action({})\ndef idle(self):\n    self.asked = True", {}),
    ("@receive(Ask, {})\ndef drop(self, m):\n    pass", {}),
    ("@process(s=S, {})\ndef work(self, s):\n    yield 'first'\n    yield 'second'", {}),
]
FLAGS = ("durable", "hidden", "loss", "duplicates", "symmetric", "data")


def declared_by(template):
    return getattr(quorate, template.partition("(")[0].split()[-1].removeprefix("@"))


def options():
    for number, (template, arguments) in enumerate(DECLARATIONS):
        declared = declared_by(template)
        for name, option in inspect.signature(
            declared.__init__ if isinstance(declared, type) else declared
        ).parameters.items():
            if name in arguments or option.kind is option.KEYWORD_ONLY or name in ("capacity", "plus"):
                yield pytest.param(template, arguments, name, id=f"{number}-{declared.__name__}-{name}")


def test_every_declaration_is_covered():
    exported = [getattr(quorate, name) for name in quorate.__all__]
    classes = {item for item in exported if isinstance(item, type) and issubclass(item, Declaration)}
    assert classes - {declared_by(template) for template, _ in DECLARATIONS} == {quorate.Union}


def state_graph(model):
    states = model.initial_states()
    seen = set(states)
    steps = []
    for state in states:
        for step in model._interpreter.transitions(state):
            steps.append((state.to_data(), step.action, step.state and step.state.to_data()))
            if step.state is not None and step.state not in seen:
                seen.add(step.state)
                states.append(step.state)
    return {name: kind.describe() for name, kind in model._meta.types.items()}, steps


@pytest.mark.parametrize(("template", "arguments", "option"), list(options()))
def test_an_option_takes_the_value_of_a_parameter(model_of, template, arguments, option):
    pairs = [("1", "3")]
    if option in FLAGS or arguments.get(option) == "False":
        pairs = [("False", "True"), ("True", "False")]
    elif option == "order":
        pairs = [KINDS["string enum"]]
    for (default, value), place in itertools.product(pairs, ("class", "module", "module dict")):
        module, body, read = PLACES[place]
        keywords = ", ".join(
            f"{name}={text}" for name, text in (arguments | {option: read.removeprefix("self.")}).items()
        )
        body += "\n" + PROTOCOL.replace("OPTION", template.format(keywords))
        sources = [(module.replace("VALUE", v), body.replace("VALUE", v)) for v in (f"Param({default})", value)]
        faults = {"crash(S)": 1} if option == "durable" else {}
        try:
            graph = state_graph(second_value(with_faults(model_of(*sources[0]), **faults)))
        except LoadError as error:
            assert_has_line(error)
            is_on_default_network = arguments == {"capacity": "1"}
            assert option not in ("durable", "duplicates", "loss") or (option == "loss" and is_on_default_network)
        else:
            assert graph == state_graph(with_faults(model_of(*sources[1]), **faults)())


VOTING = """\
S = Node(N)
voted = Map(S, Bool(), init=False, durable=P)
votes = Map(Bool(), Set(S), init=set())
@action(s=S, c=Bool())
def vote(self, s, c):
    require(not self.voted[s])
    self.voted[s] = True
    self.votes[c].add(s)
@invariant
def one_winner(self):
    return len(self.votes[False]) <= QUORUM or len(self.votes[True]) <= QUORUM
"""


@pytest.mark.parametrize(
    ("quorum", "durable", "is_safe"), [("N // 2", True, True), ("N // 2", False, False), ("(N - 1) // 2", True, False)]
)
def test_a_proof_leaves_a_module_level_parameter_free(model_of, quorum, durable, is_safe):
    """The last quorum is right for the default of three nodes, but not for an even number."""
    model = with_faults(model_of("N = Param(3); P = Param(True)", VOTING.replace("QUORUM", quorum)), crash=1)
    assert bool(prove(model(P=durable), unbounded=["N"], lemma_time=60, generalize=False)) == is_safe


@pytest.mark.parametrize("read", ["P", "(lambda: P)()"])
def test_a_namesake_of_a_parameter_is_rejected(model_of, read):
    with pytest.raises(LoadError) as raised:
        check(model_of("P = Param(3)", "P = Param(1)\n" + methods([f"{read} == 3"])), strategy="exact")
    assert_has_line(raised.value)


@pytest.mark.parametrize("duplicates", [True, False])
def test_a_process_receives_duplicates(model_of, duplicates):
    handler = "@receive(Ask)\ndef hear(self, m):\n"
    process = "@process(s=S)\ndef serve(self, s):\n  while True:\n    m = yield 'hear', self.Ask\n"
    body = PROTOCOL.replace("OPTION", f"net = Network(Ask, order='fifo', capacity=1, duplicates={duplicates})")
    assert outcome(model_of("", body.replace(handler, process))) == outcome(model_of("", body))


ENTRY = "@dataclass(frozen=True)\nclass {name}:\n    limit: Int(0, 3) = {default}\n"
READERS = {
    "namesake fields": (
        "Q = Param(1)\n" + ENTRY.format(name="A", default="P") + ENTRY.format(name="B", default="Q"),
        "A().limit > B().limit",
    ),
    "class constant": ("class C:\n    LIMIT = P\nT = C()", "T.LIMIT == 3"),
    "equal keys": ("T = {3: 0, P: 1}", "T[3] == len(T)"),
    "post init": (
        "@dataclass\nclass C:\n    p: int\n    def __post_init__(self):\n        self.p += 1\nT = C(P)",
        "T.p == 4",
    ),
}


@pytest.mark.parametrize("reader", READERS)
def test_a_parameter_inside_an_object_has_its_value(model_of, reader):
    module, test = READERS[reader]
    model, twin = (model_of(f"P = {value}\n{module}", methods([test])) for value in ("Param(0)", "3"))
    assert outcome(second_value(model)) == outcome(twin)


def test_a_script_may_call_an_application_with_an_exponential_call_tree(model_of):
    layers = "".join(f"def f{n + 1}(x):\n    return f{n}(x) or f{n}(x)\n" for n in range(30))
    module = f"P = Param(0)\ndef f0(x):\n    return (x, None)\n{layers}"
    assert outcome(model_of(f"{module}f30(())", methods(["P == 0"]))) == outcome(model_of("P = 0", methods(["P == 0"])))
