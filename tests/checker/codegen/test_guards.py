"""Some conditions of an action are evaluated before all of its arguments are chosen, and others must not be."""

import pytest

from quorate import Int, Map, Message, Model, Network, Node, Seq, Set, Var, action, receive, require, within
from quorate.codegen.guard_hoisting import schedule
from quorate.compiler import ir
from quorate.compiler.compile import compile_model
from quorate.compiler.ir_walk import nodes


class Base(Model):
    A = Node(2)
    B = Int(0, 3)
    Ping = Message(a=A)

    flag = Var(Int(0, 1), init=0)
    of = Map(A, Int(0, 3), init=0)
    done = Set(A, init=set())
    log = Seq(B, 2, init=())


def scheduled(model, name="act"):
    """The arguments that are chosen before each `require` is evaluated: how many, or "step".

    And the filters: after how many arguments, of which `require`, past which others."""
    system = compile_model(model())
    (chosen,) = (one for one in system.actions if one.name == name)
    sites = [node.site for node in nodes(chosen.body) if isinstance(node, ir.Guard)]
    found = schedule(chosen, system.variables)
    stages = [*enumerate(found.early), ("step", found.rest)]
    when = {node.site: stage for stage, body in stages for node in nodes(body) if isinstance(node, ir.Guard)}
    filters = [
        (level, sites.index(one.site), [sites.index(passed) for passed in one.passed])
        for level, some in enumerate(found.filters)
        for one in some
    ]
    return [when[site] for site in sites], filters


def sifted(model):
    """The `require`s, numbered in their order in the text, that may sift the values of each argument."""
    system = compile_model(model())
    (chosen,) = system.actions
    sites = [node.site for node in nodes(chosen.body) if isinstance(node, ir.Guard)]
    return [[sites.index(one.site) for one in some] for some in schedule(chosen, system.variables).sieves]


def test_a_condition_is_asked_as_soon_as_its_arguments_are_chosen():
    class M(Base):
        @action(a=Base.A, b=Base.B)
        def act(self, a, b):
            require(self.flag == 0)
            require(a in self.done)
            require(self.of[a] < b)
            self.flag = 1

    assert scheduled(M) == ([0, 1, 2], [])


def test_conditions_keep_their_order_and_a_later_one_that_needs_less_is_a_filter():
    class M(Base):
        @action(a=Base.A, b=Base.B)
        def act(self, a, b):
            require(b > 1)
            require(a in self.done)
            require(self.flag == 0 and b != 2)
            self.flag = 1

    # the filter before any argument is chosen passes both, the one after the first passes only what needs b
    assert scheduled(M) == ([2, 2, 2], [(0, 2, [0, 1]), (1, 1, [0])])


def test_nothing_that_may_fail_is_asked_out_of_turn_or_skipped():
    class M(Base):
        @action(a=Base.A, b=Base.B)
        def act(self, a, b):
            require(b > 1)
            require(self.log[0] == 1)
            require(self.flag == 0)
            self.flag = 1

    # `self.log[0]` may fail, so it is no filter; and it would be skipped by a filter behind it
    assert scheduled(M) == ([2, 2, 2], [])


def test_within_and_assert_stay_and_so_does_all_that_follows():
    class M(Base):
        @action(a=Base.A, b=Base.B)
        def act(self, a, b):
            require(self.flag == 0)
            within(self.of[a] < 2)
            require(a in self.done)
            self.flag = 1

        @action(a=Base.A, b=Base.B)
        def asserting(self, a, b):
            assert self.flag == 0
            require(a in self.done)
            self.flag = 1

    assert scheduled(M) == ([0, "step", "step"], [])
    assert scheduled(M, "asserting") == (["step", "step"], [])


def test_what_follows_a_change_of_the_state_stays():
    class M(Base):
        @action(a=Base.A)
        def act(self, a):
            self.flag = 1
            require(self.flag == 0)

    assert scheduled(M) == (["step"], [])


def test_a_local_that_changes_later_keeps_its_readers_in_the_step():
    class M(Base):
        @action(a=Base.A, b=Base.B)
        def act(self, a, b):
            kept = self.of[a]
            changing = self.of[a]
            require(kept == 0)
            require(changing == 0)
            changing = b
            self.of[a] = changing

    stages, _ = scheduled(M)
    assert stages[1] == "step"

    class Reassigned(Base):
        @action(a=Base.A, b=Base.B)
        def act(self, a, b):
            require(self.of[a] == b)
            b = 0
            self.of[a] = b

    assert scheduled(Reassigned) == (["step"], [])
    assert sifted(Reassigned) == [[], []]


def test_conditions_on_an_argument_may_sift_its_values():
    class M(Base):
        @action(a=Base.A, b=Base.B)
        def act(self, a, b):
            require(b > 1)
            require(a in self.done and b != 3)
            require(self.of[a] < b)
            next_one = b - 1
            require(next_one == 1)
            self.flag = 1

    # what needs a is asked of all values of a, and what is computed from b of all values of b
    assert sifted(M) == [[1], [0, 1, 2, 3]]


def test_values_that_lead_to_a_failure_are_not_sifted_out():
    class M(Base):
        @action(a=Base.A, b=Base.B)
        def act(self, a, b):
            require(self.log[b] == 1)
            require(b != 3)
            self.flag = 1

    assert sifted(M) == [[], []]


def test_helpers_are_looked_into():
    class M(Base):
        def free(self, a):
            require(a not in self.done)

        @action(a=Base.A, b=Base.B)
        def act(self, a, b):
            self.free(a)
            self.of[a] = b

    assert scheduled(M) == ([1], [])


@pytest.mark.parametrize("options", [{}, {"duplicates": False, "capacity": 2}, {"order": "fifo", "capacity": 2}])
def test_a_receive_asks_nothing_before_there_is_a_message(options):
    """Taking a message out of a bag or queue changes what the body reads of the network; a set keeps it."""

    class M(Base):
        Ping = Message(src=Base.A, dst=Base.A)
        network = Network(Ping, **options)

        @receive(Ping, b=Base.B)
        def act(self, m, b):
            require(self.flag == 0)
            require(len(self.network) == 1)
            self.flag = 1

    assert scheduled(M) == (([1, "step"], [(0, 0, [])]) if options else ([1, 1], [(0, 0, []), (0, 1, [0])]))
