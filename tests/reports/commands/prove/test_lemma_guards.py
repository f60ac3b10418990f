"""A lost proof reports all its false lemmas, and the guards with which it passes."""

import json
import re
from pathlib import Path

import pytest

from quorate.data.errors import Exit

pytestmark = pytest.mark.slow

DOORS = """\
from enum import Enum

from quorate import *


class Mode(Enum):
    IDLE = 1
    ASKING = 2
    ENTERING = 3


@invariant(uses=[])
def keys_are_issued(m):
    return all(m.issued[g] for g in m.Guest if (m.has_key[g]))  # é


@invariant(uses=[keys_are_issued])
def codes_are_issued(m):
    return all(
        m.issued[g] or not m.has_code[g]
        for g in m.Guest  # every guest (of any kind)
    )


class Doors(Model):
    guests = Param(2)
    Guest = Node(guests)
    mode = Map(Guest, Mode, init=Mode.IDLE)
    issued = Map(Guest, Bool(), init=False)
    has_key = Map(Guest, Bool(), init=False)
    has_code = Map(Guest, Bool(), init=False)
    has_intruder = Bool(init=False)
    lemmas = [keys_are_issued, codes_are_issued]

    @action(g=Guest)
    def ask(self, g):
        self.mode[g] = Mode.ASKING
        self.has_key[g] = False
        self.has_code[g] = False

    @action(g=Guest)
    def issue(self, g):
        require(self.mode[g] == Mode.ASKING)
        self.issued[g] = True
        self.has_key[g] = True

    @action(g=Guest)
    def read_key(self, g):
        require(self.mode[g] == Mode.ASKING and self.has_key[g])
        self.has_code[g] = True
        self.mode[g] = Mode.ENTERING

    @action(g=Guest)
    def enter(self, g):
        require(self.mode[g] == Mode.ENTERING and self.has_code[g])
        self.has_intruder = not self.issued[g]

    @action(g=Guest)
    def expire(self, g):
        self.issued[g] = False
        self.mode[g] = Mode.IDLE

    @invariant(uses=[codes_are_issued])
    def no_intruder(self):
        return not self.has_intruder
"""
NETWORK = """\
    Ping = Message(dst=Guest)
    network = Network(Ping)

    @action(g=Guest)
    def ping(self, g):
        self.network.send(self.Ping(g))

    @receive(Ping)
    def on_ping(self, m):
        self.ask(m.dst)

"""
PROVE = ("prove", "doors.py", "-p", "guests=any", "--no-infer", "--workers", 1)
SUITE = '[[check]]\nmodel = "doors.py"\nengine = "prove"\nparameters = { guests = "any" }\n'


@pytest.fixture(autouse=True)
def _in_a_project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("doors.py").write_text(DOORS, encoding="utf-8")


def edit(old, new):
    source = Path("doors.py").read_text(encoding="utf-8")
    assert old in source
    Path("doors.py").write_text(source.replace(old, new), encoding="utf-8")


def test_the_printed_guards_restore_the_proof(quorate):
    outcome = quorate(*PROVE)
    assert outcome.code == Exit.INCONCLUSIVE
    lines = Path("doors.py").read_text(encoding="utf-8").splitlines()
    edits = re.findall(r"^ *doors\.py:(\d+): (.*)$", outcome.out, re.MULTILINE)
    assert [" if m.mode[g] in (Mode.ASKING, Mode.ENTERING)" in text for _, text in edits] == [True, True]
    # The trial must leave no proof of the unedited model in the cache.
    assert quorate(*PROVE).code == Exit.INCONCLUSIVE
    for number, text in edits:
        edit(lines[int(number) - 1].strip(), text)
    assert quorate(*PROVE).code == Exit.HOLDS


def test_a_suite_prints_each_guard_on_one_line(quorate):
    Path("quorate.toml").write_text(SUITE)
    edit("    @action(g=Guest)\n    def expire", NETWORK + "    @action(g=Guest)\n    def expire")
    outcome = quorate("test", "-x", "--workers", 1)
    assert outcome.code == Exit.INCONCLUSIVE
    assert "if (m.has_key[g]) if m.mode[g] in (Mode.ASKING, Mode.ENTERING))" in outcome.out
    assert "lemmas keys_are_issued and codes_are_issued" in " ".join(outcome.out.split())


def test_a_false_lemma_about_messages_is_reported_with_the_others(quorate):
    edit("    @action(g=Guest)\n    def expire", NETWORK + "    @action(g=Guest)\n    def expire")
    edit("m.issued[g] or not m.has_code[g]", "m.issued[g] or not m.has_key[g] or m.Ping(g) in m.network")
    report = json.loads(quorate(*PROVE, "--format", "json").out)
    assert [(item["property"], item["finding"]) for item in report["obligations"]] == [
        # The exact search, which tests the lemmas about messages, precedes covering.
        ("codes_are_issued", "false"),
        ("keys_are_issued", "false"),
    ]


def test_no_guard_is_offered_if_the_proof_fails_with_it(quorate):
    # The guarded lemmas are true, but say nothing about codes.
    edit("not m.has_code[g]", "not m.has_key[g]")
    outcome = quorate(*PROVE, "--format", "json")
    report = json.loads(outcome.out)
    assert "trying the proof with guards" in outcome.err
    assert (outcome.code, "guards" in report) == (Exit.INCONCLUSIVE, False)
    assert all(item["trace"] for item in report["obligations"])


def test_the_json_report_has_the_guards(quorate):
    guards = json.loads(quorate(*PROVE, "--format", "json").out)["guards"]
    assert [(Path(guard["file"]).name, guard["line"]) for guard in guards] == [("doors.py", 14), ("doors.py", 21)]


def paste(report):
    """Apply the printed edits, and return the files that they name."""
    edits = re.findall(r"^ *(\S+\.py):(\d+): (.*)$", report.partition("Replace these lines:")[2], re.MULTILINE)
    for name, number, text in edits:
        lines = Path(name).read_bytes().splitlines(keepends=True)
        old = lines[int(number) - 1]
        lines[int(number) - 1] = old.replace(old.strip(), text.encode())
        Path(name).write_bytes(b"".join(lines))
    return {name for name, _, _ in edits}


def move_lemmas_to_a_package():
    lemmas, start, model = Path("doors.py").read_text(encoding="utf-8").partition("class Doors")
    Path("hotel").mkdir()
    Path("hotel/__init__.py").touch()
    Path("hotel/doors.py").write_text(lemmas, encoding="utf-8")
    Path("doors.py").write_text(f"from hotel.doors import *\n\n\n{start}{model}", encoding="utf-8")


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("\n", "\r\n"),
        ("\n    return all(m.issued[g] for", "\n\treturn all(m.issued[g] for"),
        ("(m.has_key[g]))", "(m.has_key[g] \\\n    ))"),
        ("(m.has_key[g]))", "m.has_key[g]) and 'é' != '' and all(m.issued[g] for g in m.Guest if m.has_code[g])"),
    ],
    ids=["crlf", "indenting tab", "backslash", "two guards"],
)
def test_printed_guards_restore_the_proof_in_any_layout(quorate, old, new):
    Path("doors.py").write_bytes(DOORS.replace(old, new).encode())
    outcome = quorate(*PROVE)
    assert "internal error" not in outcome.err
    assert paste(outcome.out) == {"doors.py"}
    assert quorate(*PROVE).code == Exit.HOLDS


def test_a_line_that_a_report_would_escape_gets_no_guard(quorate):
    edit("  # é", "\t# é")
    outcome = quorate(*PROVE)
    assert (outcome.code, paste(outcome.out)) == (Exit.INCONCLUSIVE, set())


def test_a_guard_names_the_folder_of_its_file(quorate):
    move_lemmas_to_a_package()
    assert paste(quorate(*PROVE).out) == {"hotel/doors.py"}
    assert quorate(*PROVE).code == Exit.HOLDS


@pytest.mark.parametrize(
    ("alias", "call"),
    [
        ("", "codes_are_issued"),
        ("from hotel.doors import codes_are_issued as is_tidy", "is_tidy"),
        ("is_tidy = codes_are_issued", "is_tidy"),
    ],
    ids=["call", "import", "assignment"],
)
def test_a_lemma_that_other_code_calls_gets_no_guard(quorate, alias, call):
    # With a guard in the lemma, this goal would be false.
    goal = f"not ({call}(self) and any(self.has_code[g] and not self.issued[g] for g in self.Guest))"
    edit("[keys_are_issued, codes_are_issued]", "[codes_are_issued]")
    edit("uses=[keys_are_issued]", "uses=[]")
    edit("self.mode[g] == Mode.ASKING and self.has_key[g]", "self.mode[g] == Mode.ASKING and self.issued[g]")
    edit("return not self.has_intruder", f"return not self.has_intruder and {goal}")
    move_lemmas_to_a_package()
    edit("class Doors", f"{alias}\nclass Doors")
    outcome = quorate(*PROVE)
    assert (outcome.code, paste(outcome.out)) == (Exit.INCONCLUSIVE, set())


@pytest.mark.parametrize("name", ["keys_are_issued", "no_intruder"])
def test_a_lemma_with_the_name_of_another_property_is_refused(quorate, name):
    true_lemma = f"@invariant\ndef {name}(m):\n    return not m.has_intruder\n\n\n"
    edit("class Doors", f"false_lemma = keys_are_issued\n{true_lemma}class Doors")
    edit("lemmas = [keys_are_issued,", f"lemmas = [false_lemma, {name},")
    assert f"two properties or lemmas named {name}" in " ".join(quorate(*PROVE).err.split())
