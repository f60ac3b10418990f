"""`static_types.pyi` agrees with the runtime classes, and gives models their types in mypy."""

import ast
import inspect
import os
import re
import subprocess
import sys
from collections.abc import Mapping, Sequence, Set
from pathlib import Path

import pytest

import quorate
from quorate.extensions.database import queries
from quorate.language.declarations import Declaration
from quorate.language.params import Param
from quorate.language.types import bags, compound, maps, networks, scalars, sequences, sets
from quorate.language.versions import VersionAllocator

PACKAGE = Path(quorate.__file__).parent
STUB = ast.parse((PACKAGE / "language/static_types.pyi").read_bytes())
CLASSES = {node.name: node for node in STUB.body if isinstance(node, ast.ClassDef)}
DECLARATIONS = sorted(
    name
    for name in quorate.__all__
    if inspect.isclass(value := vars(quorate).get(name)) and issubclass(value, Declaration | Param)
)
# Each runtime class of values, with the abstract class from which both it and its stub inherit methods.
VALUES = {
    bags.BagValue: object,
    maps.MapValue: Mapping,
    networks.NetworkValue: object,
    scalars.NodeValue: object,
    sequences.SeqValue: Sequence,
    sets.SetValue: Set,
    VersionAllocator: object,
}


def bases(name):
    return [ast.unparse(node).partition("[")[0] for node in CLASSES[name].bases]


def methods(name):
    """List the method definitions of a stub class and of its bases in the stub, with one entry per overload."""
    inherited = [method for parent in bases(name) if parent in CLASSES for method in methods(parent)]
    return [node for node in CLASSES[name].body if isinstance(node, ast.FunctionDef)] + inherited


def public(names):
    return {name for name in names if not name.startswith("_")}


def stub_parameters(method):
    return [arg.arg for arg in method.args.args], {arg.arg for arg in method.args.kwonlyargs}


def runtime_parameters(function):
    parameters = inspect.signature(function).parameters.values()
    positional = [each.name for each in parameters if each.kind is each.POSITIONAL_OR_KEYWORD]
    return positional, {each.name for each in parameters if each.kind is each.KEYWORD_ONLY}


def test_type_checkers_import_every_public_declaration_from_the_stub():
    nodes = ast.walk(ast.parse((PACKAGE / "__init__.py").read_bytes()))
    imports = [node for node in nodes if isinstance(node, ast.ImportFrom) and node.module.endswith(".static_types")]
    assert sorted(alias.asname for node in imports for alias in node.names) == DECLARATIONS
    others = {kind.__name__ for kind in VALUES} | {"Domain", "QuerySet", "Table", "TableValue"}
    assert public(CLASSES) == {*DECLARATIONS, *others}


@pytest.mark.parametrize("name", DECLARATIONS)
def test_declaration_has_the_runtime_base_and_parameters(name):
    runtime = getattr(quorate, name)
    assert f"{runtime.__module__.rpartition('.')[2]}.{name}" in bases(name)
    # Without an `__init__` of its own, the stub inherits the runtime's.
    if overloads := [stub_parameters(method) for method in methods(name) if method.name == "__init__"]:
        positional, keywords = runtime_parameters(runtime.__init__)
        assert [names for names, _ in overloads] == [positional] * len(overloads)
        assert set().union(*(names for _, names in overloads)) == keywords


@pytest.mark.parametrize("runtime", VALUES, ids=lambda kind: kind.__name__)
def test_value_has_the_runtime_methods_and_parameters(runtime):
    declared = methods(runtime.__name__)
    names = {method.name for method in declared} | set(dir(VALUES[runtime]))
    # The methods of `Compound` serve the interpreter, not models.
    assert public(names) == public(dir(runtime)) - set(dir(compound.Compound)) - {"type"}
    operators = {name for name in vars(runtime) if re.fullmatch(r"__(r?(add|sub|and|x?or)|l[te]|[gs]etitem)__", name)}
    # Type checkers evaluate `{x} - self.votes` with the methods of `set`.
    assert operators - {"__ror__", "__rand__", "__rsub__", "__rxor__"} <= names
    for method in declared:
        member = getattr(runtime, method.name)
        if inspect.isfunction(member) and not method.name.startswith("_"):
            assert stub_parameters(method) == runtime_parameters(member), method.name


@pytest.mark.parametrize("name", ["TableValue", "QuerySet"])
def test_queries_have_the_methods_and_options_that_the_parser_accepts(name):
    # An override precedes the inherited method in the list, and must win.
    declared = {method.name: method for method in reversed(methods(name))}
    accepted = {*queries.QUERYSET_METHODS, *queries.READ_METHODS, *queries.WRITE_METHODS, *queries.COLUMN_METHODS}
    assert public(declared) == accepted
    for method in accepted:
        assert stub_parameters(declared[method])[1] == set(queries.KEYWORDS[method]), method
        assert (declared[method].args.kwarg is not None) == (method in queries.COLUMN_METHODS), method


def test_model_declares_the_methods_that_linearizable_generates():
    class Register(quorate.Model):
        Client = quorate.Node(1)
        atomic = quorate.linearizable(Client, quorate.Int(0, 1, init=0))

    generated = {name for name in vars(Register) if name.startswith(("invoke_", "return_"))}
    assert set(re.findall(r"^ +((?:invoke|return)_\w+):", inspect.getsource(quorate.Model), re.MULTILINE)) == generated


# A comment gives the revealed type or the error code that mypy must report for its line.
MODEL = """
from enum import Enum
from quorate import Bag, Bool, Bound, History, Int, Map, Message, Model, Network, Node, Option, Param, Party, Record
from quorate import Seq, Set, Timer, Var, Version, action, linearizable, process, receive, require, table, transaction

class Everything(Model):
    class Role(Enum):
        LEADER = 1

    peers, limit, is_fast = Param(2), Bound(3), Param(True)
    Peer = Node(peers)
    broker = Party()
    Term = Version(3, plus=1)
    next_term = Var(Term + 1, init=0)
    Vote = Record(value=Int(0, 1))
    Hello = Message(src=Peer, vote=Vote | None)
    taken = Int(0, limit, init=0)
    role = Var(Role, init=Role.LEADER)
    leader = Option(Peer, init=None)
    alarm = Timer(2, init=None)
    seen = Set(Peer, init=set())
    votes = Map(Peer, Set(Peer), init=set())
    log = Seq(Bool(), 2, init=())
    inbox = Bag(Role, 2, init=())
    elected = History(Map(Peer, Bool(), init=False))
    latest = Map(Peer, Vote | Hello | None, init=None)
    roles = Map(Peer, Role | None, init=None)
    network = Network(Hello)
    jobs = table(Vote, count=2)
    current = Var(jobs | None, init=None)
    atomic = linearizable(Peer, Int(0, 1, init=0))

    @action(p=Peer)
    def reveal(self, p):
        reveal_type(self.limit)  # int
        reveal_type(self.is_fast)  # bool
        reveal_type(self.Peer)  # Domain[NodeValue]
        reveal_type(self.broker)  # NodeValue
        reveal_type(self.Term)  # VersionAllocator
        reveal_type(self.taken)  # int
        reveal_type(self.role)  # Role
        reveal_type(self.leader)  # NodeValue | Any
        reveal_type(self.alarm)  # int | Any
        reveal_type(self.votes[p])  # SetValue[NodeValue]
        reveal_type(self.log[1:])  # SeqValue[bool]
        reveal_type(self.inbox)  # BagValue[Role]
        reveal_type(self.elected)  # MapValue[NodeValue, bool]
        reveal_type(self.latest)  # MapValue[NodeValue, Any]
        reveal_type(self.roles)  # MapValue[NodeValue, Role | Any]
        reveal_type(self.network)  # NetworkValue
        reveal_type(self.jobs.filter(value=1))  # QuerySet

    @action(p=Peer)
    def mistakes(self, p):
        self.network.sent(self.Hello(src=p, vote=None))  # attr-defined
        self.seen.append(p)  # attr-defined
        self.jobs.filter(value=1).exist()  # attr-defined
        self.invoke_reed(p)  # attr-defined
        self.taken = self.Role.LEADER  # assignment

    @receive(Hello)
    def take(self, m):
        require(self.taken == 0 and m.vote is not None and self.taken < 1)
        self.taken = m.vote.value
        self.votes[m.src] = (self.seen | {m.src}) - {self.leader}
        self.log += (True,)
        self.leader = None
        self.invoke_read(m.src)

    @process
    def wait(self):
        yield "wait"

    @transaction(p=Peer)
    def work(self, p):
        with self.db.atomic():
            self.jobs.select_for_update(nowait=True).get(id=1).save()
"""
# Skipping the engines and libraries, which a model's types do not depend on, saves most of the time.
CONFIG = """
[mypy]
check_untyped_defs = True
follow_imports = silent
[mypy-quorate.analyses.*,quorate.compiler.*,quorate.execution.*,quorate.host.*]
follow_imports = skip
"""


@pytest.mark.slow
def test_mypy_reveals_the_types_and_reports_only_the_mistakes(tmp_path):
    pytest.importorskip("mypy")
    (tmp_path / "model.py").write_text(MODEL)
    (tmp_path / "mypy.ini").write_text(CONFIG)
    command = [sys.executable, "-m", "mypy", "--cache-dir", os.devnull, "model.py"]
    environment = os.environ | {"MYPYPATH": str(PACKAGE.parent)}
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
    reports = re.findall(r'model.py:(\d+): (?:note: Revealed type is "(.*)"|error: .*\[(.*)\])', done.stdout)
    # Versions of mypy differ in how they qualify names and write unions.
    unqualified = [(int(line), re.sub(r"\w+\.", "", revealed) or code) for line, revealed, code in reports]
    actual = [(line, re.sub(r"Union\[(\w+), Any\]", r"\1 | Any", text)) for line, text in unqualified]
    expected = [(number, line.split("  # ")[1]) for number, line in enumerate(MODEL.split("\n"), 1) if "  # " in line]
    assert actual == expected, done.stdout + done.stderr
