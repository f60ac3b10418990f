"""Guards read the fields of a union of messages, in methods whose first parameter has any name."""

import pytest

from quorate.analyses.mutation.mutants import generate_mutants
from quorate.extensions.repair.repair import mend
from quorate.extensions.repair.terms_in_scope import TermEnumerator
from quorate.language.loading.finder import find_model

SESSIONS = """\
from quorate import Int, Message, Model, Network, Version, Var, action, invariant, receive, require


class Sessions(Model):
    Session = Version(3)
    Ack = Message(session=Session)
    Nack = Message(FIELDS)
    network = Network(Ack | Nack, duplicates=False, capacity=1)
    session = Var(Session, init=0)
    has = Int(0, 1, init=0)
    believed = Int(0, 1, init=0)

    @action
    def store(me):
        require(len(me.network) == 0)
        me.has = 1
        me.network.send(me.Ack(session=me.session))

    @action
    def start_anew(me):
        me.session = me.Session.new()
        me.has = 0
        me.believed = 0

    @receive(Ack | Nack)
    def hear(me, m):
        if isinstance(m, me.Ack):
            me.believed = 1

    @invariant
    def not_misled(me):
        return me.believed <= me.has
"""


def test_shared_field_is_compared_without_a_type_test(tmp_path):
    path = tmp_path / "sessions.py"
    path.write_text(SESSIONS.replace("FIELDS", "session=Session"))
    model = find_model(str(path))()
    [hear] = [action for action in model._meta.actions if action.name == "hear"]
    assert "m.session == me.session" in dict(TermEnumerator(model, "me", hear.arg_types, {}).conditions())


@pytest.mark.slow
def test_guard_compares_a_field_of_one_variant(tmp_path):
    path = tmp_path / "sessions.py"
    path.write_text(SESSIONS.replace("FIELDS", "code=Int(0, 1)"))
    best = mend(find_model(str(path))).changes[0]
    assert best.text == "if isinstance(m, me.Ack) and m.session == me.session:"


def test_assignments_are_mutated_whatever_the_first_parameter_is_called(tmp_path):
    path = tmp_path / "sessions.py"
    path.write_text(SESSIONS.replace("FIELDS", ""))
    assert [mutant.operator for mutant in generate_mutants(find_model(str(path)))].count("assignment skipped") == 5
