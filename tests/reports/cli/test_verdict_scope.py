"""A verdict names every constant, size, range and capacity that it rests on, and `=any` means all values."""

import json
import random
import re
from pathlib import Path

import pytest

import quorate as api
from quorate.data.errors import Exit
from quorate.language.inspection.scope_limits import fixed_limits
from quorate.language.loading.finder import find_model
from quorate_reports.text.proof_scope import format_limit

pytestmark = pytest.mark.never_sampled


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(source, name="model.py"):
    Path(name).write_text(f"from quorate import *\n{source}")
    return name


def flat(outcome):
    return " ".join(outcome.out.split())


TERMS = """
Server = Node(2)
MAX_TERM = 2
UNUSED = 7

class Terms(Model):
    retries = Param(1)
    term = Map(Server, Int(0, MAX_TERM), init=0)
    tries = Int(0, retries, init=0)
    log = Seq(Server, 4, init=())

    @action(s=Server)
    def time_out(self, s):
        require(self.term[s] < MAX_TERM and len(self.log) < 4)
        self.term[s] += 1
        self.log.append(s)

    @invariant
    def logged(self):
        return len(self.log) == sum(self.term.values())
"""
TERMS_LIMITS = "MAX_TERM=2, 2 servers, term[*] in 0..2, len(log) <= 4"


def test_a_check_lists_its_limits_with_the_constants_first(quorate):
    assert f"Given: {TERMS_LIMITS}\n" in quorate("check", write(TERMS), "--no-z3").out


@pytest.mark.slow
def test_details_and_files_add_the_limits_that_parameters_imply(quorate):
    complete = "MAX_TERM=2, 2 servers, tries in 0..1, term[*] in 0..2, len(log) <= 4"
    assert complete in flat(quorate("check", write(TERMS), "--no-z3", "-v", "--report", "report.html"))
    assert complete.replace("<", "&lt;") in Path("report.html").read_text(encoding="utf-8")
    limits = json.loads(quorate("check", "model.py", "--no-z3", "--format", "json").out)["limits"]
    assert {limit["name"]: limit["value"] for limit in limits} == {
        "MAX_TERM": 2, "Server": 2, "term[*]": [0, 2], "tries": [0, 1], "log": 4,
    }  # fmt: skip


@pytest.mark.slow
def test_many_limits_take_two_lines_and_keep_the_nodes(quorate):
    names = [f"LIMIT_NUMBER_{number}" for number in range(20)]
    source = TERMS.replace("UNUSED = 7", " = ".join([*names, "9"])).replace("< 4)", f"< min(4, {', '.join(names)}))")
    [text] = re.findall(r"  Given: .*\n(?:    .*\n)*", quorate("check", write(source), "--no-z3").out)
    assert len(text.splitlines()) == 2
    assert re.search(r"2 servers, \d+ more \(see -v\)", " ".join(text.split()))
    assert all(f"{name}=9" in quorate("check", "model.py", "--no-z3", "-v").out for name in names[::19])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "count", "expected"),
    [
        ("check", "2", ["2 servers"]),
        ("prove", "2", ["2 servers"]),
        ("simulate --seed 1", "2", ["2 servers"]),
        ("check", "n + 1", ["3 servers"]),
        ("check", "n", []),
        ("check -p Server=3", "2", []),
    ],
)
def test_a_violation_names_the_node_counts_that_the_parameters_omit(quorate, command, count, expected):
    source = TERMS.replace("Server = Node(2)", f"n = Param(2)\nServer = Node({count})").replace("+= 1", "= 2")
    outcome = quorate(*command.split(), write(source))
    assert "logged fails" in outcome.out
    assert re.findall(r"Given: (.*)", outcome.out) == expected


@pytest.mark.slow
@pytest.mark.parametrize(("name", "noun"), [("n", "nodes"), ("N", "nodes"), ("size", "nodes"), ("n_peers", "peers")])
def test_a_suite_does_not_use_the_name_of_a_number_as_a_noun(quorate, name, noun):
    write(TERMS.replace("Server = Node(2)", f"{name} = Param(2)\nServer = Node({name})"))
    Path("quorate.toml").write_text('[[check]]\nmodel = "model.py"\n')
    assert f"holds on 2 {noun} " in flat(quorate("test"))


@pytest.mark.slow
def test_a_scenario_adds_no_limit_to_a_simulation():
    model = find_model(write(TERMS))()
    assert api.simulate(model, along="time_out, ...", walks=5, seed=1).scope.limits == fixed_limits(model)


def test_a_limit_names_the_part_that_it_applies_to():
    source = """
class Parts(Model):
    Server = Node(2)
    Ver = Version(3)
    Ping = Message(src=Server, dst=Server)
    links = Network(Ping, order="fifo", capacity=1)
    logs = Map(Int(1, 2), Seq(Int(5, 6), 4), init=())
"""
    assert set(map(format_limit, fixed_limits(find_model(write(source))()))) == {
        "2 servers", "len(Ver) <= 3", "len(links[link]) <= 1",
        "keys of logs in 1..2", "len(logs[*]) <= 4", "logs[*][*] in 5..6",
    }  # fmt: skip


# -- generated models, in which each number is changed in turn

DEFINITIONS = {
    "module": ("{name} = {value}", "", "{name}"),
    "class": ("", "{name} = {value}", "self.{name}"),
    "derived": ("{name} = {value}\nNEXT_{name} = {name} + 1", "", "(NEXT_{name} - 1)"),
    "imported": ("from config import {name}", "", "{name}"),
    "qualified": ("import config", "", "config.{name}"),
    "helper": ("{name} = {value}\ndef get_{name}(): return {name}", "", "get_{name}()"),
    "default": ("{name} = {value}\ndef get_{name}(x={name}): return x", "", "get_{name}()"),
    "table": ("{name} = {{'most': {value}}}", "", "{name}['most']"),
    "holder": ("class Holder{name}:\n    {name} = {value}", "", "Holder{name}.{name}"),
    "object": (
        "class Box{name}:\n    most = {value}\n{name} = Box{name}()\ndef get_{name}(box): return box.most",
        "",
        "get_{name}({name})",
    ),
    "closure": (
        "def make(k):\n    def get(): return k\n    return get\nget_{name} = make({value})",
        "",
        "get_{name}()",
    ),
}
COUNTS = {
    "module": ("Server = Node({value})", ""),
    "class": ("", "Server = Node({value})"),
    "imported": ("from config import Server", ""),
    "constant": ("SIZE = {value}\nServer = Node(SIZE)", ""),
    "parameter": ("size = Param({value})\nServer = Node(size + 1)", ""),
}
GENERATED = """
{module}

class Generated(Model):
    {body}
    up = Set(Server, init=set())
    a = Int(0, 9, init=0)
    b = Int(0, 9, init=0)

    @action(s=Server)
    def start(self, s):
        self.up.add(s)

    @action
    def count(self):
        require(self.a < {A})
        self.a += 1

    @action
    def follow(self):
        require(self.b < {B})
        self.b += 1

    @invariant
    def small(self):
        return self.a + self.b < 9
"""


def generate(styles, count_style, values):
    module, body = ([part.format(value=values["Server"])] for part in COUNTS[count_style])
    reads = {}
    for name, style in styles.items():
        outside, inside, reads[name] = (part.format(name=name, value=values[name]) for part in DEFINITIONS[style])
        module.append(outside)
        body.append(inside)
    write(f"A = {values['A']}\nB = {values['B']}\nServer = Node({values['Server']})\n", "config.py")
    return write(GENERATED.format(module="\n".join(module), body="\n    ".join(body), **reads))


@pytest.mark.slow
@pytest.mark.parametrize(("seed", "style"), list(enumerate(DEFINITIONS)))
def test_a_number_that_changes_the_states_changes_the_scope(quorate, seed, style):
    styles = {"A": style, "B": random.Random(seed).choice(list(DEFINITIONS))}
    count_style = list(COUNTS)[seed % len(COUNTS)]

    def run(values):
        out = quorate("check", generate(styles, count_style, values), "--no-z3", "-v").out
        [scope] = re.findall(r"(?m)^given .*\n(?: {8}.*\n)*", out)
        return re.findall(r"([\d,]+) distinct state", out)[0], scope

    values = {"A": 2, "B": 3, "Server": 2}
    states, scope = run(values)
    for name in values:
        changed_states, changed_scope = run(values | {name: values[name] + 1})
        assert changed_states != states
        assert changed_scope != scope, name


# -- proofs

VOTE = """
{module}

class Vote(Model):
    {body}
    yes = Set(Server, init=set())
    no = Set(Server, init=set())

    @action(s=Server, agrees=Bool())
    def vote(self, s, agrees):
        require(s not in self.yes and s not in self.no)
        if agrees:
            self.yes.add(s)
        else:
            self.no.add(s)

    @invariant
    def agreement(self):
        return not (len(self.yes) >= {quorum} and len(self.no) >= {quorum})

    @invariant
    def votes_once(self):
        return not self.yes & self.no
"""
SIZED = "servers = Param(3); Server = Node(servers)"


def suite(quorate, *lines):
    Path("quorate.toml").write_text("\n".join(['[[check]]\nmodel = "model.py"\nengine = "prove"', *lines]))
    return quorate("test", "--workers", 1)


@pytest.mark.slow
def test_any_fails_if_an_assumption_caps_the_parameter(quorate):
    body = f"{SIZED}; quorum = Param(2); intersect = Assume(2 * quorum, greater_than=servers)"
    spec = write(VOTE.format(module="", body=body, quorum="self.quorum"))
    assert quorate("check", spec, "-p", "servers=4", "--no-z3").code == Exit.SAFETY
    outcome = quorate("prove", spec, "-p", "servers=any", "-p", "quorum=2", "--workers", 1)
    assert (outcome.code, "1 <= servers <= 3" in flat(outcome)) == (Exit.INCONCLUSIVE, True)
    assert suite(quorate, 'parameters = { servers = "any", quorum = 2 }').code == Exit.INCONCLUSIVE
    model = find_model(spec)
    assert not api.prove(model(quorum=2), unbounded=["servers"], workers=1)
    assert api.prove(model, unbounded=["servers", "quorum"], workers=1)


@pytest.mark.slow
def test_a_condition_that_is_no_interval_gives_no_range(quorate):
    body = f"{SIZED}; odd = Assume(servers % 2, at_least=1)"
    outcome = quorate("prove", write(VOTE.format(module="", body=body, quorum="(self.servers + 1) // 2")))
    assert "proved for any number of servers, if servers % 2 >= 1" in flat(outcome)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("module", "argument", "scope"),
    [
        ("N = 3\nClient = Node(N)", "Client", "with 3 clients"),
        ("N = 3", "Node(N)", "with Node(3)"),
    ],
)
def test_a_fixed_node_count_rules_out_any_size(quorate, module, argument, scope):
    body = f"{SIZED}\n\n    @action(c={argument})\n    def ask(self, c):\n        require(len(self.yes) < N)\n"
    write(VOTE.format(module=module, body=body, quorum="self.servers // 2 + 1"))
    summary = flat(suite(quorate))
    assert f"proved for any number of servers {scope}" in summary
    assert "Given: N=3" in summary
    # The second search finds the proof in the cache.
    assert "Given: N=3" in quorate("prove", "model.py").out
    assert "any size" not in quorate("check", "model.py", "-v").out


FENCING = """
class Fencing(Model):
    servers = Param(2)
    max_token = Bound(2, minimum=1)
    Server = Node(servers)
    issued = Int(0, max_token + 2, init=0)
    token = Int(0, max_token, init=0)
    held = Map(Server, Int(0, max_token), init=0)

    @action(s=Server)
    def acquire(self, s):
        within(self.issued < self.max_token)
        self.issued += 1
        self.token = 0 if self.token == self.max_token else self.token + 1
        self.held[s] = self.token

    @invariant
    def newest_token_wins(self):
        return self.token == self.issued and all(self.held[s] <= self.token for s in self.Server)
"""


@pytest.mark.slow
def test_a_summary_keeps_the_bounds(quorate):
    write(FENCING)
    assert "proved for any size and any max_token within the bounds" in flat(suite(quorate))


LEASE = """
class Lease(Model):
    lease = Param(2, minimum=1)
    drift = Param(1, minimum=0)
    wait = Param({wait}, minimum=1)
    held = Int(0, lease + {factor} * drift, init=0)
    waited = Int(0, wait, init=0)
    taken = Bool(init=False)

    @action
    def grant(self):
        require(self.held == 0 and not self.taken)
        self.held = self.lease + {factor} * self.drift
        self.waited = 0

    @action
    def second(self):
        self.held = max(0, self.held - 1)
        self.waited = min(self.wait, self.waited + 1)

    @action
    def take_over(self):
        require(self.waited == self.wait)
        self.taken = True

    @invariant
    def exclusive(self):
        return not (self.taken and self.held > 0)

    @invariant
    def running_out(self):
        return self.held == 0 or self.held + self.waited <= self.lease + {factor} * self.drift
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("factor", "wait", "assumption"), [(1, 3, "Assume(wait, at_least=lease + drift)"), (2, 6, None)]
)
def test_an_assumption_is_suggested_only_if_it_gives_a_proof(quorate, factor, wait, assumption):
    """With a factor of 2, searches near the defaults do not refute `Assume(1, at_least=drift)`, but wait=3 does."""
    source = LEASE.format(factor=factor, wait=wait)
    finding = json.loads(quorate("prove", write(source), "--format", "json").out)["false_elsewhere"]
    assert finding["assumption"] == assumption
    if assumption is not None:
        outcome = quorate("prove", write(f"{source}\n    valid_values = {assumption}\n"))
        assert "proved for any lease, any drift and any wait, if" in flat(outcome)


@pytest.mark.slow
def test_a_suggested_assumption_can_be_pasted_into_a_subclass(quorate):
    source = LEASE.format(factor=1, wait=3) + "\nclass Derived(Lease):\n    pass\n"
    finding = json.loads(quorate("prove", write(source) + ":Derived", "--format", "json").out)["false_elsewhere"]
    outcome = quorate("prove", write(f"{source}    valid_values = {finding['assumption']}\n") + ":Derived")
    assert "proved for any lease, any drift and any wait, if" in flat(outcome)


def test_a_constant_is_traced_through_a_module_that_was_loaded_after_another_model():
    for module, size in (("first_sizes", 2), ("second_sizes", 3)):
        Path(f"{module}.py").write_text(f"BASE = {size}\nTOP = BASE + 1\n")
        source = f"from {module} import TOP\nclass M(Model):\n    x = Int(0, TOP, init=0)\n"
        limits = fixed_limits(find_model(write(source, f"uses_{module}.py"))())
        assert {f"BASE={size}", f"TOP={size + 1}"} <= set(map(format_limit, limits))


@pytest.mark.slow
def test_a_proof_at_one_size_shows_the_edit_that_frees_each_constant(quorate):
    module = "N, MAX_TERM, MAX_LOG = 3, 2, 1"
    body = "Server = Node(N)\n    log = Seq(Int(0, MAX_TERM), MAX_LOG, init=[])\n    index = Int(0, MAX_LOG, init=0)"
    write(VOTE.format(module=module, body=body, quorum="N // 2 + 1"))
    report = flat(quorate("prove", "model.py"))
    assert "No other size was tried" in report
    assert "N = Param(3)" in report
    assert "MAX_TERM = Bound(2)" in report
    assert "MAX_LOG = Bound" not in report
