"""Python's own data as state types: each model must behave like its twin in Quorate's records, in every engine."""

import re
import textwrap

import pytest

from quorate import check, prove
from quorate.data.errors import LoadError
from quorate.data.verdict import Proved, Violated
from quorate.language.loading.finder import find_model

HEADER = """\
from dataclasses import dataclass, field, replace
from typing import Annotated, Literal, NamedTuple
from quorate import *
"""
CLASSES = """
servers = Param(3)
Server = Node(servers)

class Ballot(NamedTuple):
    number: Annotated[int, Int(0, 2)]
    is_fast: bool = False

@dataclass(frozen=True)
class Prepare:
    dst: Server
    ballot: Ballot

@dataclass
class Peer:
    promised: Ballot = Ballot(0)
    phase: Literal["idle", "bound"] = "idle"

    @property
    def is_bound(self):
        return self.phase == "bound"

    def promise(self, ballot):
        if ballot > self.promised:
            self.promised = ballot
            self.phase = "bound"

class M(Model):
    servers = servers
    peers = Map(Server, Peer, init=Peer())
    waiting = Set(Server, init=set(Server))
    network = Network(Prepare)

    @action(s=Server, n=Int(0, 1))
    def prepare(self, s, n):
        require(s in self.waiting and Prepare(s, Ballot(n + 1)) not in self.network)
        self.network.send(Prepare(s, Ballot(n + 1)))

    @receive(Prepare)
    def promise(self, m):
        self.peers[m.dst].promise(m.ballot)
        self.waiting.discard(m.dst)

    @invariant
    def bound_peers_promised(self):
        return all(p.promised > Ballot(0) for p in self.peers.values() if p.is_bound)

    @invariant
    def idle_peers_have_not_promised(self):
        return all(p.promised == Ballot(0) for p in self.peers.values() if not p.is_bound)
"""
RECORDS = """
class M(Model):
    Server = Node(3)
    Prepare = Message(dst=Server, number=Int(0, 2))
    promised = Map(Server, Int(0, 2), init=0)
    network = Network(Prepare)

    @action(s=Server, n=Int(1, 2))
    def prepare(self, s, n):
        require(self.promised[s] == 0 and self.Prepare(s, n) not in self.network)
        self.network.send(self.Prepare(s, n))

    @receive(Prepare)
    def promise(self, m):
        self.promised[m.dst] = max(self.promised[m.dst], m.number)
"""


@pytest.fixture
def load(tmp_path):
    def model(text, name="m"):
        (tmp_path / f"{name}.py").write_text(HEADER + textwrap.dedent(text))
        return find_model(str(tmp_path / f"{name}.py"))

    return model


def test_classes_compile_and_count_like_records(load):
    result = check(load(CLASSES), audit=True)
    assert result
    assert result.python_warnings == ()
    assert result.levels == check(load(RECORDS, "twin")).levels


TWO_KINDS = """
@dataclass(frozen=True)
class Ask:
    number: Annotated[int, Int(0, 1)]

class Tell(NamedTuple):
    number: Annotated[int, Int(0, 1)]

@dataclass(frozen=True)
class Unused:
    number: Annotated[int, Int(0, 1)]

class M(Model):
    network = Network(Ask, Tell)

    @action(n=Int(0, 1))
    def ask(self, n):
        self.network.send(Ask(n))

    @action(n=Int(0, 1))
    def tell(self, n):
        require(any(m.number == n for m in self.network.of(Ask)))
        self.network.send(Tell(n))

    @invariant
    def answers_few(self):
        return sum(1 for m in self.network.of(KIND)) < 2
"""


@pytest.mark.parametrize(("kind", "steps"), [("Ask", 2), ("Tell", 4), ("self.Tell", 4)])
def test_a_class_selects_its_messages(load, kind, steps):
    """Regression: `of` took only the model's attribute, and refused the class itself."""
    result = check(load(TWO_KINDS.replace("KIND", kind)))
    assert result.python_warnings == ()
    assert len(result.trace.steps) == steps + 1


def test_a_class_that_the_network_does_not_carry_is_an_error(load):
    with pytest.raises(LoadError) as raised:
        check(load(TWO_KINDS.replace("KIND", "Unused")))
    assert [diagnostic.code for diagnostic in raised.value.diagnostics] == ["Q405"]


@pytest.mark.slow
def test_classes_keep_their_symmetry(load, monkeypatch):
    monkeypatch.setattr("quorate.search.symmetry.reduction.MIN_STATES_TO_REDUCE", 1)
    monkeypatch.setattr("quorate.search.symmetry.reduction.MIN_PERMUTATIONS", 2)
    reduced = check(load(CLASSES))
    assert reduced.symmetry.kept < reduced.states.distinct == check(load(CLASSES), symmetry=False).states.distinct


@pytest.mark.slow
@pytest.mark.never_sampled
def test_classes_are_proved_for_any_size_unless_they_are_wrong(load):
    result = prove(load(CLASSES), unbounded=["servers"], generalize=False)
    assert isinstance(result.verdict, Proved)
    assert all(item.proof.scope.free for item in result.properties)
    broken = load(CLASSES.replace("ballot > self", "ballot >= self").replace("n + 1", "n"), "broken")
    assert isinstance(prove(broken, unbounded=["servers"], generalize=False).verdict, Violated)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("declaration", "statement", "count"),
    [
        ("Map(Tuple(Ring, Ring), Bool(), init=False)", "self.x[n, Ring[0]] = True", 8),
        ("Set(tuple[Ring, bool], init=set())", "self.x.add((n, True))", 8),
        ("Seq(Ring, 3, init=list(Ring))", "require(n in self.x); self.x.remove(n)", 8),
        ("Map(Ring, Int(0, 1), init=dict.fromkeys(Ring, 1))", "self.x[n] = 0", 8),
        ("Var(Literal['get', 'put'], init='get')", "self.x = op", 2),
        ("Var(Ring, init=Ring[0])", "_, second, _ = self.Ring; self.x = max(second, n)", 3),
    ],
)
def test_a_declaration_in_python_syntax_compiles(load, declaration, statement, count):
    model = load(f"""
        Ring = Node(3, symmetric=False)
        class M(Model):
            x = {declaration}

            @action(n=Ring, op=["put", "get"])
            def step(self, n, op):
                {statement}
    """)
    result = check(model, audit=True)
    assert result.states.distinct == count


def test_a_module_level_type_keeps_its_name_in_a_var(load):
    model = load("""
        Server = Node(2)
        class M(Model):
            primary = Var(Server, init=...)
            backups = Set(Server, init=set(Server))

            @init(s=Server)
            def start(self, s):
                self.primary = s
                self.backups.remove(s)

            @step_invariant
            def is_fixed(old, new):
                return all(s in new.backups for s in old.backups)
    """)
    assert [str(state.primary) for state in model().initial_states()] == ["s1", "s2"]


@pytest.mark.parametrize(
    ("annotation", "hint"),
    [("int", "write value: Annotated[int, Int(0, 4)]"), ("list[bool]", "write value: Annotated[list[bool], Seq(")],
)
def test_a_missing_bound_shows_the_declaration(load, annotation, hint):
    with pytest.raises(LoadError) as refusal:
        load(f"@dataclass\nclass Cell:\n    value: {annotation}\nclass M(Model):\n    x = Option(Cell, init=None)\n")
    assert refusal.value.diagnostics[0].hint.startswith(hint)


def test_a_write_to_a_replaced_object_leaves_the_state_alone(load):
    model = load("""
        class M(Model):
            Peer = Record(term=Int(0, 1))
            peer = Var(Peer, init=Peer(0))

            @action
            def step(self):
                me = self.peer
                self.peer = self.Peer(0)
                me.term = 1
    """)
    result = check(model)
    assert result.trace is None
    assert result.states.distinct == 1


JOBS = """
@dataclass
class Job:
    tries: Annotated[int, Int(0, 3)] = 0

@dataclass
class Box:
    job: Job

class M(Model):
    box = Option(Box, init=None)
    current = Option(Job, init=Job())
    spare = Option(Job, init=None)
    queue = Seq(Job, 4, init=[Job(), Job()])
    is_done = Bool(init=False)

    @action
    def step(self):
        require(not self.is_done)
        self.is_done = True
"""


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    "body",
    [
        "job = self.spare\nif job is None:\n    job = Job()\n    self.spare = job\njob.tries = 1\nseen = self.spare",
        "job = Job()\nself.queue.insert(-1, job)\njob.tries = 1\nseen = self.queue[1]",
        "seen = self.current\nself.queue.append(seen)\nself.current = None\nself.queue[-1].tries = 1",
        "job = Job()\nself.queue[0:0] = [job]\njob.tries = 1\nseen = self.queue[0]",
        "job = Job()\nself.box = Box(job)\njob.tries = 1\nseen = self.box.job",
        "seen = self.current\nself.box = Box(seen)\nself.current = None\nself.box.job.tries = 1",
        "job = self.queue.pop()\nself.box = Box(job)\njob.tries = 1\nseen = self.box.job",
        "seen = self.queue[0]\nself.spare = self.queue.pop(0)\nself.spare.tries = 1",
        "seen = self.queue.pop()\nself.spare = seen\nself.spare.tries = 1",
        "seen = self.queue[1]\nself.queue = [job for job in self.queue[1:]]\nself.queue[0].tries = 1",
        "seen = self.queue[0]\nself.queue[0], self.queue[1] = self.queue[1], self.queue[0]\nself.queue[1].tries = 1",
    ],
)
def test_a_name_follows_a_dataclass_that_is_stored_or_moved(load, body):
    result = check(load(JOBS + textwrap.indent(f"{body}\nassert seen.tries == 1\n", " " * 8)))
    assert result
    assert [warning.code for warning in result.python_warnings] == ["Q911"]


def test_a_loop_that_writes_through_the_elements_of_a_sequence_compiles(load):
    body = "for job in self.queue:\n    job.tries += 1\nassert self.queue[1].tries == 1\n"
    assert check(load(JOBS + textwrap.indent(body, " " * 8)), audit=True)


def test_code_outside_an_initial_value_cannot_see_a_default_over_a_type(load):
    """The set would seem to have one element, and a majority of it would be proved to be one vote."""
    text = """
        Server = Node(3)
        @dataclass
        class View:
            alive: set[Server] = field(default_factory=lambda: set(Server))
        class M(Model):
            views = Map(Server, View, init=View())
    """
    [start] = load(text)().initial_states()
    assert [len(view.alive) for view in start.views.values()] == [3, 3, 3]
    for number, use in enumerate(["QUORUM = len(View().alive)", "Size = Int(0, 3, init=len(View().alive))"]):
        with pytest.raises(LoadError, match="cannot be iterated"):
            load(f"{text}    {use}\n", f"leak{number}")


def test_a_named_default_factory_may_range_over_a_type(load):
    text = """
        Server = Node(3)
        def zeros():
            return {server: 0 for server in Server}
        @dataclass
        class View:
            seen: Annotated[dict, Map(Server, Int(0, 1))] = field(default_factory=zeros)
        class M(Model):
            view = Var(View, init=View())
    """
    [start] = load(text)().initial_states()
    assert list(start.view.seen.values()) == [0, 0, 0]
    with pytest.raises(LoadError, match="cannot be iterated"):
        load(f"{text}    QUORUM = len(zeros())\n", "leak")


def test_a_default_with_a_state_of_its_own_is_refused(load):
    with pytest.raises(LoadError, match="differs from call to call"):
        load("""
            IDS = iter(range(9))
            @dataclass
            class Job:
                number: Annotated[int, Int(0, 9)] = field(default_factory=lambda: next(IDS))
            class M(Model):
                job = Option(Job, init=None)
        """)


@pytest.mark.parametrize("test", ["is_fixed", "not is_fixed", "size == 2", "size + 1 != 2", "size in (1, 2)"])
def test_a_class_body_cannot_test_a_parameter(load, test):
    with pytest.raises(LoadError, match="cannot be tested there"):
        load(f"""
            class M(Model):
                is_fixed, size = Param(False), Param(2)
                x = Int(0, 3 if {test} else 2, init=0)
        """)


def test_the_maximum_of_plain_records_gets_a_key_that_compiles(load):
    text = """
        class M(Model):
            Rumor = Record(round=Int(0, 1), health=Int(0, 2))
            known = Var(Rumor, init=Rumor(0, 0))

            @action(rumor=Rumor)
            def hear(self, rumor):
                self.known = max(self.known, rumor)
    """
    key = "key=lambda r: (r.round, r.health)"
    with pytest.raises(LoadError, match=re.escape(key)):
        check(load(text))
    assert check(load(text.replace("rumor)\n", f"rumor, {key})\n"), "keyed"), audit=True).states.distinct == 6
