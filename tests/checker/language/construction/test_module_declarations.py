"""A node type or a parameter means the same in a module as in a class body.

Regression: a module-level node type had no name, no lanes and no count parameter.
"""

import json
import re
from pathlib import Path

import pytest

import quorate as api
from quorate.analyses.compatibility.corrections import correction_names
from quorate.data.errors import Exit, LoadError, ParameterError
from quorate.execution.trace_files.replay import replay_saved_trace
from quorate.execution.trace_files.trace_file import trace_from_data, trace_to_data
from quorate.language.loading.finder import find_model
from quorate.language.loading.property_selection import select_properties

pytestmark = pytest.mark.never_sampled

LOCK = """
from quorate import *
{module}

class Lock(Model):
    {body}
    grant = Map(Server, Option(Client), init=None)
    inside = Set(Client, init=set())

    @action(s=Server, c=Client)
    def give(self, s, c):
        require(self.grant[s] is None)
        self.grant[s] = c

    @action(c=Client, s=Server)
    def enter(self, c, s):
        require(self.grant[s] == c)
        self.inside.add(c)

    @invariant
    def exclusive(self):
        return len(self.inside) <= 1
"""
TYPES = "Server = Node(3); Client = Node(2)"
PLACES = {
    "module": (TYPES, "pass"),
    "imported": ("from shared_types import Server, Client", "pass"),
    "qualified": ("import shared_types", "pass"),
    "mixed": ("Server = Node(3)", "Client = Node(2)"),
}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("shared_types.py").write_text(f"from quorate import Node\n{TYPES}\n")


def write_lock(module, body):
    source = LOCK.format(module=module, body=body)
    if module == "import shared_types":
        source = re.sub(r"\b(Server|Client)\b", r"shared_types.\1", source)
    Path("lock.py").write_text(source)
    return "lock.py"


def load(source):
    Path("model.py").write_text(f"from quorate import *\n{source}")
    return find_model("model.py")


def pictures(quorate, spec):
    checked = quorate("check", spec, "--no-z3", "--out", "out")
    assert checked.code == Exit.SAFETY
    shown = quorate("show", "out/exclusive.trace.json")
    files = [Path("out/exclusive.svg").read_text(), Path("out/exclusive.dot").read_text()]
    return re.sub(r"<?[\d.]+ m?s\b", "", checked.out), shown.out, files


@pytest.mark.slow_after_first
@pytest.mark.parametrize("place", PLACES)
def test_reports_and_diagrams_equal_those_of_a_class_body(quorate, place):
    expected = pictures(quorate, write_lock("", TYPES))
    assert "give(s=s1, c=c1)" in expected[0]
    assert pictures(quorate, write_lock(*PLACES[place])) == expected


@pytest.mark.parametrize("place", PLACES)
def test_the_count_is_a_parameter(place):
    model = find_model(write_lock(*PLACES[place]))
    assert [len(model(**values).Server) for values in ({}, {"Server": 4}, {})] == [3, 4, 3]


def test_a_node_has_the_same_name_in_python_json_and_text():
    model = find_model(write_lock(TYPES, "pass"))()
    assert (repr(model.Client[1]), str(model.Client[1])) == ("c2", "c2")
    trace = api.check(model).trace
    data = json.loads(json.dumps(trace_to_data(trace)))
    assert data["steps"][1]["arguments"] == {"s": "s1", "c": "c1"}
    assert trace[1].arguments.c == "c1"
    assert "give(s=s1, c=c1)" in str(trace)
    assert trace_from_data(data) == trace


@pytest.mark.slow
@pytest.mark.parametrize("steps", ["give(s=n2, c=n1), enter(c=n1)", "give(s=s2, c=c1), enter(c=c1)"])
def test_input_accepts_both_names(quorate, steps):
    outcome = quorate("check", write_lock(TYPES, "pass"), "--along", steps, "--no-z3", "--format", "json")
    assert json.loads(outcome.out)["states"]["distinct"] == 3


def test_a_trace_replays_with_its_node_count():
    spec = write_lock(TYPES, "pass")
    trace = api.check(find_model(spec)(Server=4)).trace
    assert replay_saved_trace(trace, spec, None).lost_parameters == ()


def test_an_alias_sets_the_count_of_a_shared_type():
    source = Path(write_lock(TYPES, "pass")).read_text()
    Path("lock.py").write_text(
        f"{source}\nclass Other(Model):\n    Replica = Server\n    up = Set(Replica, init=set())"
    )
    assert len(find_model("lock.py:Other")(Replica=4).Replica) == 4


def test_an_imported_type_keeps_the_name_of_its_definition():
    model = load("from shared_types import Server as S\nclass Up(Model):\n    up = Set(S, init=set())")
    assert len(model(Server=4).Server) == 4


def test_a_quantified_property_is_selected_by_its_former_name_too():
    body = "@eventually(c=Client)\n    def enters(self, c):\n        return c in self.inside"
    model = find_model(write_lock(TYPES, body))()
    for name in ("enters(n2)", "enters(c2)"):
        assert [prop.name for prop in select_properties(model, [name])] == ["enters(c2)"]


def test_types_of_equal_size_are_distinct():
    model = find_model(write_lock("Server = Node(2); Client = Node(2)", "pass"))()
    assert model.Server != model.Client
    assert correction_names(model) == ("node-types",)
    assert correction_names(find_model(write_lock(TYPES, "pass"))()) == ()


VOTE = """
{module}

class Vote(Model):
    {body}
    yes = Set(Server, init=set())

    @action(s=Server)
    def vote(self, s):
        require({guard})
        self.yes.add(s)
"""


def test_a_module_level_parameter_belongs_to_each_model():
    module = "N = Param(3)\nQUORUM = N // 2 + 1\nServer = Node(N)"
    other = "\nclass Other(Model):\n    up = Map(Server, Bool(), init=True)\n"
    load(VOTE.format(module=module, body="pass", guard="len(self.yes) < self.QUORUM") + other + "del Other")
    vote = find_model("model.py")
    assert (len(vote(N=5).Server), vote(N=5).QUORUM, len(vote().Server)) == (5, 3, 3)


@pytest.mark.slow
@pytest.mark.parametrize("guard", ["len(self.yes) != N", 'f"{len(self.yes):b}" != "111" and len(self.yes) != N'])
def test_a_parameter_without_self_means_its_value(guard):
    load(VOTE.format(module="N = Param(3)\nServer = Node(N)", body="pass", guard=guard))
    result = api.check(find_model("model.py")(N=2), deadlock=True)
    assert result.exit_code == Exit.DEADLOCK
    assert [step.action for step in result.trace.steps[1:]] == ["vote", "vote"]


CONFIG = """
class Config:
    n = 3

    @property
    def quorum(self):
        return self.n // 2 + 1

C = Config()"""
SHARED = {
    "in a method": ("N = 3\nServer = Node(N)", "pass", "len(self.yes) <= N // 2"),
    "in a class": ("N = 3", "Server = Node(N)", "len(self.yes) <= N // 2"),
    "through self": ("", "N = 3; Server = Node(N)", "len(self.yes) <= self.N // 2"),
    "in another constant": ("N = 3\nQ = N // 2\nServer = Node(N)", "pass", "len(self.yes) <= Q"),
    "in the count's input": ("F = 1\nN = 2 * F + 1\nServer = Node(N)", "pass", "len(self.yes) <= F"),
    "in a helper": ("N = 3\nServer = Node(N)\ndef half(): return N // 2", "pass", "len(self.yes) <= half()"),
    "in a type": ("N = 3\nServer = Node(N)", "votes = Int(0, N, init=0)", "True"),
    "in a table": ("N = 3\nServer = Node(N)\nQ = {}\nQ['w'] = N // 2", "pass", "len(self.yes) <= Q['w']"),
    "in a list": ("NAMES = ['a', 'b', 'c']\nServer = Node(len(NAMES))", "pass", "len(self.yes) < len(NAMES)"),
    "in another file": ("from sizes import N as COUNT, Q\nServer = Node(COUNT)", "pass", "len(self.yes) <= Q"),
    "through a module": ("import sizes\nServer = Node(sizes.N)", "pass", "len(self.yes) <= sizes.Q"),
    "in a class of constants": ("class C:\n    N = 3\nServer = Node(C.N)", "pass", "len(self.yes) < C.N"),
    "in a property": (CONFIG + "\nServer = Node(C.n)", "pass", "len(self.yes) < C.quorum"),
    "in a computed table": (
        "N = 3\nC = {'n': N, 'q': N // 2}\nServer = Node(C['n'])",
        "pass",
        "len(self.yes) < C['q']",
    ),
    "in a whole table": ("C = {'n': 3}\nServer = Node(C['n'])", "pass", "len(self.yes) < max(C.values())"),
}
UNSHARED = {
    "assigned together": ("N, MOST = 3, 3\nServer = Node(N)", "pass", "len(self.yes) < MOST"),
    "another entry": ("C = {'n': 3, 'most': 3}\nServer = Node(C['n'])", "pass", "len(self.yes) < C['most']"),
    "only in the count": ("N = 3\nServer = Node(N)", "pass", "len(self.yes) <= len(Server) // 2"),
    "unused constant": ("N = 3\nQ = N // 2\nServer = Node(N)", "pass", "True"),
    "local of the same name": ("N = 3\nServer = Node(N)", "pass", "all(N != s for N in self.yes)"),
    "derived count": ("F = 1\nN = 2 * F + 1\nServer = Node(N)", "pass", "True"),
    "imported": ("from sizes import N\nServer = Node(N)", "pass", "True"),
}


def load_vote(module, body, guard):
    Path("sizes.py").write_text("N = 3\nQ = N // 2\n")
    return load(VOTE.format(module=module, body=body, guard=guard))


@pytest.mark.parametrize("case", SHARED)
def test_a_count_stays_fixed_if_other_code_reads_its_constant(case):
    model = load_vote(*SHARED[case])
    assert len(model(Server=3).Server) == 3
    with pytest.raises(ParameterError, match="fixed at 3") as error:
        model(Server=4)
    assert "Param" in error.value.hint


@pytest.mark.parametrize("case", UNSHARED)
def test_a_count_is_a_parameter_if_nothing_else_reads_its_constant(case):
    assert len(load_vote(*UNSHARED[case])(Server=4).Server) == 4


@pytest.mark.parametrize("value", ["4", "any"])
def test_the_command_line_shows_how_to_free_a_fixed_count(quorate, value):
    load_vote(*SHARED["in a method"])
    outcome = quorate("prove", "model.py", "-p", f"Server={value}")
    assert "N = Param(...)" in outcome.err


def test_a_parameter_without_any_name_is_still_an_error():
    with pytest.raises(LoadError):
        load(VOTE.format(module="Server = Node(Param(3))", body="pass", guard="True"))()
