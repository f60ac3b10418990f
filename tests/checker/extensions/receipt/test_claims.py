"""A receipt counts every failure that it meets, names what it could not check, and accepts correct designs."""

import pytest
from lint_file import lint

from quorate import prove
from quorate.analyses.mutation.checks import CheckSetup
from quorate.analyses.mutation.mutants import generate_mutants
from quorate.extensions.receipt.receipt import _ReceiptBuilder, build_receipt
from quorate.extensions.receipt.receipt_caveats import describe_caveat
from quorate.extensions.receipt.receipt_findings import describe_finding
from quorate.extensions.receipt.unchecked import fixed_sizes, untested_faults
from quorate.language.faults.injection import with_faults
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

ROOM = """
class Room(Model):
    Guest = Node(2)
    inside = Set(Guest, init=set())
    {declarations}

    @action(g=Guest)
    def enter(self, g):
        require(g not in self.inside)
        {guard}
        self.inside.add(g)

    @invariant
    def few(self):
        return len(self.inside) <= {most}
"""
IMPORTS = "from enum import Enum\nfrom quorate import *\nfrom quorate import table, transaction\n"
GUARD = "require(len(self.inside) == 0)"


def room(declarations="", guard=GUARD, most=1):
    return IMPORTS + ROOM.format(declarations=declarations.replace("; ", "\n    "), guard=guard, most=most)


@pytest.fixture
def load(tmp_path):
    def load_model(text):
        (tmp_path / "design.py").write_text(text)
        return find_model(str(tmp_path / "design.py"))

    return load_model


MAIL = "Note = Message(src=Guest); net = Network(Note, duplicates=False, capacity={})"
FAILURES = {
    "few fails with open=True": room("open = Param(False)", "require(self.open or len(self.inside) == 0)"),
    "few fails with a=True and b=False": room(
        "a = Param(False); b = Param(True)", "require((self.a and not self.b) or len(self.inside) == 0)"
    ),
    "a step fails with Guest=3": room("count = Int(0, 2, init=0)", "self.count += 1", "self.count"),
    "a network overflows with Guest=3": room(
        "room = Param(2); " + MAIL.format("room"), "self.net.send(self.Note(src=g))", "len(self.net)"
    ),
    "an assertion fails just beyond the bound": room(
        "count = Int(0, 9, init=0)",
        "within(self.count < 1); assert self.count == 0; self.count += 1",
        "self.count",
    ),
    "empty fails after 1 step": room(
        "def empty(self): return len(self.inside) == 0; lemmas = [invariant(empty)]",
    ),
    "pair fails with Guest=3": room(
        "count = Int(0, 9, init=0); def pair(self): return self.count <= 2; lemmas = [invariant(pair)]",
        "self.count += 1",
        "self.count",
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("finding", FAILURES)
def test_failure_outside_the_plain_check_is_a_finding(receipt_of, finding):
    [reported] = receipt_of(FAILURES[finding]).findings
    assert describe_finding(reported).startswith(finding)


@pytest.mark.slow
def test_instances_without_a_verdict_are_named(receipt_of, monkeypatch):
    monkeypatch.setattr("quorate.extensions.receipt.larger_instances.MAX_INSTANCE_STATES", 1)
    declarations = (
        "low = Param(1); Level = Int(low, 1); Mode = Enum('Mode', {'A': 'a', 'B': 'b'}); mode = Param(Mode.A)"
    )
    caveats = [describe_caveat(caveat) for caveat in receipt_of(room(declarations), seconds=1).caveats]
    assert {"Guest=3: the search was inconclusive", "mode=b"} <= set(caveats)
    assert any(caveat.startswith("low=2: ") for caveat in caveats)


@pytest.mark.slow
@pytest.mark.parametrize(("most", "failing"), [("2 * len(self.Guest) - 2", 1), ("3", 4)])
def test_counterexample_of_the_prover_is_a_finding_only_at_a_larger_size(tmp_path, monkeypatch, most, failing):
    monkeypatch.setattr(_ReceiptBuilder, "check_mutants", lambda *arguments: None)
    # Direct the prover to the failing instance, which its own choice of instances may miss.
    monkeypatch.setattr(
        "quorate.extensions.receipt.receipt.prove",
        lambda build, **options: prove(build.with_parameters({"Guest": failing}), workers=1, generalize=False),
    )
    path = tmp_path / "design.py"
    path.write_text(room("count = Int(0, 99, init=0)", "self.count += 1", f"self.count <= {most}"))
    receipt = build_receipt(CheckSetup(str(path), {}, {}), workers=1)
    reported = [*map(describe_finding, receipt.findings), *map(describe_caveat, receipt.caveats)]
    assert receipt.is_clean == (failing < 2)
    assert any(f"Guest={failing}" in line and "few fails" in line for line in reported)


def test_sizes_that_cannot_be_raised_are_named(load):
    sizes = "n = Param(1, maximum=1); free = Param(1); Rank = Node(2, symmetric=False); Key = Int(0, 1); host = Party()"
    model = load(room(sizes + "; Alias = Guest; Value = Int(0, free); count = Int(0, 1, init=0)"))
    assert [caveat.size for caveat in fixed_sizes(model())] == ["n=1", "Rank=2", "the range of Key"]


@pytest.mark.parametrize(
    ("network", "injected", "unchecked"),
    [
        ("2", {}, {"crash", "partition", "loss", "duplication"}),
        ("2, loss=True", {}, {"crash", "partition", "duplication"}),
        ("2", {"crash": 1}, {"partition", "loss", "duplication"}),
        ("2", {"loss": 1, "duplication": 1}, {"crash", "partition"}),
    ],
)
def test_only_missing_faults_are_listed(load, network, injected, unchecked):
    mail = MAIL.format(network).replace("src=Guest", "src=Guest, dst=Guest")
    model = with_faults(load(room(mail, "self.net.send(self.Note(src=g, dst=g))")), **injected)
    assert {caveat.kind for caveat in untested_faults(model())} == unchecked


SEMAPHORE = """
class Pool(Model):
    Client = Node(2)
    free = Int(0, 1, init=1)
    holders = Set(Client, init=set())

    @action(c=Client)
    def acquire(self, c):
        require(self.free > 0)
        self.free -= 1
        self.holders.add(c)

    @action(c=Client)
    def release(self, c):
        require(c in self.holders)
        self.free += 1
        self.holders.discard(c)

    @invariant
    def exclusive(self):
        return len(self.holders) <= 1
"""
SIGNUP = """
class Signup(Model):
    Visitor = Node(2)
    users = table(Record(email=Int(1, 1), name=Bool()), count=2, rows=None, unique=["email"])

    @transaction(v=Visitor)
    def sign_up(self, v):
        self.users.create(email=1, name=True)

    @invariant
    def one_account(self):
        return self.users.filter(email=1).count() <= 1
"""


@pytest.mark.slow
@pytest.mark.parametrize("design", [SEMAPHORE, SIGNUP], ids=["runtime error", "unique constraint"])
def test_correct_design_is_clean(receipt_of, design):
    assert receipt_of(IMPORTS + design, seconds=6).findings == ()


def test_each_unique_constraint_is_dropped_in_turn(load):
    model = load(IMPORTS + SIGNUP.replace('["email"]', '["email", ("email", "name")]'))
    edits = {mutant.edits[0].replacement for mutant in generate_mutants(model) if mutant.method == "users"}
    assert edits == {"['email']", "[('email', 'name')]"}


MIXIN = """
from quorate import *

class Rules:
    @action
    def toggle(self):
        self.flip()

    def flip(self):
        self.on = not self.on

    def forgotten(self):
        require(self.on)
        self.on = False
"""


@pytest.mark.parametrize("bases", ["Rules, Model", "Model, Rules"])
def test_mixin_is_mutated_and_linted_in_either_position(load, tmp_path, bases):
    model = load(f"{MIXIN}\nclass Switch({bases}):\n    on = Bool(init=False)\n")
    assert {mutant.method for mutant in generate_mutants(model)} == {"flip"}
    assert "Q906" in {warning.code for warning in lint(str(tmp_path / "design.py"))}


@pytest.mark.slow
def test_receipt_covers_the_file_of_a_mixin_after_model(receipt_of, tmp_path):
    (tmp_path / "switch_rules.py").write_text(MIXIN)
    text = IMPORTS + "from switch_rules import Rules\nclass Switch(Model, Rules):\n    on = Bool(init=False)\n"
    receipt = receipt_of(text + "    @invariant\n    def off(self):\n        return self.on or not self.on\n")
    assert any(name.endswith("switch_rules.py") for name in receipt.files)
    assert any("forgotten" in describe_finding(finding) for finding in receipt.findings)
