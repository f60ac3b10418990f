"""A model with several bases keeps the declarations of all of them, or does not load.

Only the first base's lists were once inherited, and a redeclared type crashed the compiler.
"""

from enum import Enum

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Record,
    Set,
    Timer,
    Var,
    action,
    constraint,
    invariant,
    leads_to,
    process,
    receive,
    require,
    strong,
    table,
    transaction,
    weak,
    with_faults,
)
from quorate.compiler.compile import compile_model
from quorate.data.errors import LoadError, UsageError

pytestmark = pytest.mark.never_sampled


def named(name):
    """Return a new invariant with this name."""

    def condition(m):
        return m.n >= len(name) - 9

    condition.__name__ = name
    return invariant(condition)


def derive(*bases, **members):
    return type("Derived", bases, members)


def error_codes(build):
    with pytest.raises(LoadError) as refused:
        compile_model(build()())
    return {item.code for item in refused.value.diagnostics}


def fairness_of(model):
    return {entry.name: entry.fair for entry in model()._meta.actions if entry.fair}


class Root(Model):
    n = Int(0, 2, init=0)

    @action
    def up(self):
        self.n = 1

    @action
    def down(self):
        self.n = 0


# -- lists

P, Q, R = named("p"), named("q"), named("r")


@pytest.mark.parametrize("attribute", ["properties", "lemmas"])
def test_the_lists_of_all_bases_are_merged_unless_the_class_has_its_own(attribute):
    def listed(model):
        return list(getattr(model._meta, f"model_{attribute}")())

    first = derive(Root, **{attribute: [P, Q]})
    second = derive(Root, **{attribute: [Q, R]})
    mixin = type("Mixin", (), {attribute: [R]})
    assert listed(derive(first, second)) == [P, Q, R]
    assert listed(derive(derive(second, first))) == [Q, R, P]
    assert listed(derive(first, mixin)) == [P, Q, R]
    assert listed(derive(Root, mixin)) == [R]
    assert listed(derive(first, second, **{attribute: [R]})) == [R]
    assert listed(derive(first, **{attribute: [R]})) == [R]


@pytest.mark.parametrize("order", [list, reversed])
def test_a_replaced_entry_stays_replaced_although_another_base_inherits_it(order):
    base = derive(Root, properties=[P], fairness=[weak("up")])
    stricter = named("p")
    both = derive(*order([derive(base), derive(base, properties=[stricter], fairness=[strong("up")])]))
    assert both._meta.model_properties() == (stricter,)
    assert fairness_of(both) == {"up": "strong"}


def test_the_fairness_of_all_bases_is_merged():
    both = derive(derive(Root, fairness=[weak("up")]), derive(Root, fairness=strong("down")))
    assert fairness_of(both) == {"up": "weak", "down": "strong"}


@pytest.mark.parametrize("order", [list, reversed])
@pytest.mark.parametrize("remaining", [[], None, [weak("down")]])
@pytest.mark.parametrize("sibling", [{}, {"fairness": [strong("up")]}])
def test_fairness_that_one_base_removes_and_another_keeps_is_an_error(order, remaining, sibling):
    base = derive(Root, fairness=[weak("up")])
    bases = [*order([derive(base, fairness=remaining), derive(base, **sibling)])]
    assert error_codes(lambda: derive(*bases)) == {"Q027"}
    assert fairness_of(derive(*bases, fairness=[])) == {}


# -- conflicts


class Color(Enum):
    RED = 0


def reset(self):
    self.n = 0


def safe(self):
    return self.n < 2


def other(name, body):
    """Return a function with this name that differs from every other."""

    def function(self):
        return body(self)

    function.__name__ = name
    return function


CONFLICTS = {
    "listed property": ("properties", [named("p")], [named("p")]),
    "lemma": ("lemmas", [named("p")], [named("p")]),
    "fairness": ("fairness", [weak("up")], [weak("up", "down")]),
    "fairness and a variable": ("fairness", Bool(init=False), [weak("up")]),
    "property": ("safe", invariant(safe), invariant(other("safe", safe))),
    "action": ("reset", action(reset), action(other("reset", reset))),
    "range": ("x", Int(0, 1, init=0), Int(0, 2, init=0)),
    "initial value": ("x", Bool(init=False), Bool(init=True)),
    "durability": ("x", Bool(init=False), Bool(init=False, durable=True)),
    "record": ("Entry", Record(a=Bool()), Record(b=Bool())),
    "nodes": ("N", Node(2), Node(3)),
    "enum": ("Color", Color, Enum("Color", "RED GREEN")),
    "kind": ("safe", Bool(init=False), invariant(safe)),
    "helper and property": ("safe", other("safe", safe), invariant(safe)),
    "constant and property": ("safe", 3, invariant(safe)),
    "constant and variable": ("x", 1, Bool(init=False)),
    "helper and action": ("reset", other("reset", reset), action(reset)),
    "parameter": ("size", Param(True), Param(2)),
}


@pytest.mark.parametrize("case", CONFLICTS)
def test_different_declarations_of_one_name_are_an_error_unless_the_class_chooses(case):
    name, *values = CONFLICTS[case]
    bases = [derive(Root, **{name: value}) for value in values]
    assert error_codes(lambda: derive(*bases)) == {"Q027"}
    assert derive(*bases, **{name: values[1]})()._meta.variables


def test_two_overrides_of_one_property_are_an_error():
    base = derive(Root, safe=invariant(safe))
    overrides = [derive(base, safe=other("safe", safe)) for _ in range(2)]
    assert error_codes(lambda: derive(*overrides)) == {"Q027"}


@pytest.mark.parametrize("intruder", [other("safe", safe), invariant(other("safe", safe))])
@pytest.mark.parametrize("use", [{"settles": leads_to(safe, safe)}, {"fairness": [weak("up", where=safe)]}])
def test_nothing_may_replace_the_condition_of_another_base(intruder, use):
    rules = derive(Root, safe=safe, **use)
    assert error_codes(lambda: derive(derive(Root, safe=intruder), rules)) == {"Q027"}


@pytest.mark.parametrize(
    ("name", "declare", "removed"),
    [("reset", lambda: action(fair="weak")(reset), action(reset)), ("safe", lambda: constraint(safe), None)],
)
def test_a_redeclaration_may_not_restore_an_assumption_that_another_base_removes(name, declare, removed):
    base = derive(Root, **{name: declare()})
    assert error_codes(lambda: derive(derive(base, **{name: declare()}), derive(base, **{name: removed}))) == {"Q027"}


def test_equal_declarations_overrides_and_mixins_are_no_conflict():
    def layer(default):
        nodes = Node(2)
        members = {"N": nodes, "seen": Map(nodes, Bool(), init=False), "size": Param(default)}
        return derive(Root, **members, safe=invariant(safe), up=action(other("up", reset)))

    wider = type("Wider", (), {"n": Int(0, 5, init=0)})
    model = derive(wider, layer(1), layer(2))()
    assert (model.size, model._meta.variables["n"].hi, list(model._meta.variables)) == (1, 5, ["n", "seen"])


class Timed(Root):
    alarm = Timer(1, init=1)


class Ticking(Model):
    clock = Timer(1, init=1)

    @action
    def tick(self):
        self.clock = None


@pytest.mark.parametrize("bases", [(Timed, Ticking), (Ticking, Timed), (derive(Root, tick=action(reset)), Timed)])
def test_a_handwritten_tick_neither_hides_the_timers_of_another_base_nor_is_hidden(bases):
    assert error_codes(lambda: derive(*bases)) == {"Q019"}


def test_nothing_else_may_take_the_name_of_tick():
    def clock(self):
        yield "tick"
        self.n = 1

    assert error_codes(lambda: derive(Timed, tick=Param(1))) == {"Q019"}
    assert error_codes(lambda: derive(Root, alarm=Timer(1, init=1), clock=process(clock))) == {"Q019"}


# -- redeclared types


class Mail(Model):
    N = Node(2)
    Ask = Message(dst=N)
    Vote = Message(dst=N, yes=Bool())
    network = Network(Ask, Vote)
    last = Var(Ask | None, init=None)
    jobs = Set(Int(0, 1), init=set())

    @action(i=N, job=jobs)
    def ask(self, i, job):
        require(job == 0)
        self.last = self.Ask(dst=i)

    @receive(Ask | Vote)
    def take(self, m):
        self.last = None


class NewAsk(Mail):
    Ask = Message(dst=Mail.N, urgent=Bool())

    def ask(self, i, job):
        self.network.send(self.Ask(dst=i, urgent=job == 0))


class NewNetwork(NewAsk):
    network = Network(NewAsk.Ask, Mail.Vote)


class Compares(NewAsk):
    def ask(self, i, job):
        require(job == 0 and self.last == self.Ask(dst=i, urgent=True))


class WiderJobs(Mail):
    jobs = Set(Int(0, 5), init={4})


@pytest.mark.parametrize(
    ("model", "code"), [(NewAsk, "Q301"), (NewNetwork, "Q603"), (Compares, "Q304"), (WiderJobs, "Q301")]
)
def test_a_redeclared_type_that_meets_the_inherited_one_is_an_error(model, code):
    assert error_codes(lambda: model) == {code}


def test_faults_need_one_node_type_and_one_base_with_faults():
    with pytest.raises(UsageError, match="redeclares N"):
        with_faults(derive(Mail, N=Node(3)), crash=1)
    assert error_codes(lambda: derive(with_faults(Mail, crash=1), with_faults(Mail, partition=1))) == {"Q027"}


@pytest.mark.parametrize("addressee", [Mail.N | None, derive(Root, N=Node(2)).N])
def test_a_process_must_test_an_addressee_that_is_not_declared_as_its_node_type(addressee):
    """Otherwise the process would take another node's messages, and the guard of a crash would test that node."""

    def careless(self, i):
        yield "answer", self.Note

    def careful(self, i):
        m = yield "answer", self.Note
        require(m.dst == i)

    def model(body):
        note = Message(dst=addressee)
        return derive(Mail, Note=note, notes=Network(note), serve=process(i=Mail.N)(body))

    assert error_codes(lambda: model(careless)) == {"Q611"}
    assert compile_model(model(careful)()).actions


@pytest.mark.slow
def test_the_transactions_of_all_bases_run():
    class House(Model):
        Person = Node(1)
        Lamp = Record(on=Bool())
        lamps = table(Lamp, count=1)

    class On(House):
        @transaction(p=House.Person)
        def light(self, p):
            self.lamps.update(on=True)

    class Off(House):
        @transaction(p=House.Person)
        def darken(self, p):
            self.lamps.update(on=False)

    model = derive(On, Off)()
    compile_model(model)
    assert {step.action.partition("_")[0] for step in model.successors(model.initial_states()[0])} == {
        "light",
        "darken",
    }
