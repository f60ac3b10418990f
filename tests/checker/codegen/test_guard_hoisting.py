"""Guard hoisting: the guards that may be evaluated before all arguments of an action are bound."""

import pytest

from quorate import Int, Map, Message, Model, Network, Node, Seq, Set, Var, action, receive, require, within
from quorate.codegen.guard_hoisting import schedule_guards
from quorate.compiler import ir
from quorate.compiler.compile import compile_model
from quorate.compiler.ir_walk import walk_ir


class Base(Model):
    A = Node(2)
    B = Int(0, 3)
    Ping = Message(a=A)

    flag = Var(Int(0, 1), init=0)
    of = Map(A, Int(0, 3), init=0)
    done = Set(A, init=set())
    log = Seq(B, 2, init=())


def scheduled(model, name="act"):
    """Return the stage of each guard (the number of arguments bound before it, or "step") and the filters.

    A filter is (number of arguments bound, index of its guard, indices of the guards that it skips).
    """
    system = compile_model(model())
    (chosen,) = (one for one in system.actions if one.name == name)
    sites = [node.site for node in walk_ir(chosen.body) if isinstance(node, ir.Guard)]
    plan = schedule_guards(chosen, system.variables)
    stages = [*enumerate(plan.hoisted), ("step", plan.rest)]
    when = {node.site: stage for stage, body in stages for node in walk_ir(body) if isinstance(node, ir.Guard)}
    filters = [
        (level, sites.index(one.site), [sites.index(passed) for passed in one.passed])
        for level, some in enumerate(plan.filters)
        for one in some
    ]
    return [when[site] for site in sites], filters


def sifted(model):
    """Return, for each argument, the source-order indices of the guards that may filter its values."""
    system = compile_model(model())
    (chosen,) = system.actions
    sites = [node.site for node in walk_ir(chosen.body) if isinstance(node, ir.Guard)]
    return [
        [sites.index(one.site) for one in some] for some in schedule_guards(chosen, system.variables).domain_filters
    ]


def test_guard_is_evaluated_as_soon_as_its_arguments_are_bound():
    class M(Base):
        @action(a=Base.A, b=Base.B)
        def act(self, a, b):
            require(self.flag == 0)
            require(a in self.done)
            require(self.of[a] < b)
            self.flag = 1

    assert scheduled(M) == ([0, 1, 2], [])


def test_guards_keep_their_order_and_later_ones_become_early_filters():
    class M(Base):
        @action(a=Base.A, b=Base.B)
        def act(self, a, b):
            require(b > 1)
            require(a in self.done)
            require(self.flag == 0 and b != 2)
            self.flag = 1

    # The filter with no argument bound skips both earlier guards. The filter after `a` skips only the guard on `b`.
    assert scheduled(M) == ([2, 2, 2], [(0, 2, [0, 1]), (1, 1, [0])])


def test_guard_that_can_fail_is_neither_reordered_nor_skipped():
    class M(Base):
        @action(a=Base.A, b=Base.B)
        def act(self, a, b):
            require(b > 1)
            require(self.log[0] == 1)
            require(self.flag == 0)
            self.flag = 1

    # `self.log[0]` can fail, so it cannot be a filter, and a later filter must not skip it.
    assert scheduled(M) == ([2, 2, 2], [])


def test_hoisting_stops_at_within_and_assert():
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


def test_guard_after_a_state_update_is_not_hoisted():
    class M(Base):
        @action(a=Base.A)
        def act(self, a):
            self.flag = 1
            require(self.flag == 0)

    assert scheduled(M) == (["step"], [])


def test_guard_that_reads_a_reassigned_local_is_not_hoisted():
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


def test_guards_on_an_argument_filter_its_values():
    class M(Base):
        @action(a=Base.A, b=Base.B)
        def act(self, a, b):
            require(b > 1)
            require(a in self.done and b != 3)
            require(self.of[a] < b)
            next_one = b - 1
            require(next_one == 1)
            self.flag = 1

    # A guard on `a` filters the values of `a`. Guards on `b`, or on a local derived from it, filter those of `b`.
    assert sifted(M) == [[1], [0, 1, 2, 3]]


def test_values_that_cause_a_runtime_error_are_not_filtered_out():
    class M(Base):
        @action(a=Base.A, b=Base.B)
        def act(self, a, b):
            require(self.log[b] == 1)
            require(b != 3)
            self.flag = 1

    assert sifted(M) == [[], []]


def test_guard_inside_a_helper_is_hoisted():
    class M(Base):
        def free(self, a):
            require(a not in self.done)

        @action(a=Base.A, b=Base.B)
        def act(self, a, b):
            self.free(a)
            self.of[a] = b

    assert scheduled(M) == ([1], [])


@pytest.mark.parametrize("options", [{}, {"duplicates": False, "capacity": 2}, {"order": "fifo", "capacity": 2}])
def test_receive_guards_are_scheduled_after_the_message_is_bound(options):
    """Receiving from a bag or queue changes the network that the body reads, whereas a set keeps the message."""

    class M(Base):
        Ping = Message(src=Base.A, dst=Base.A)
        network = Network(Ping, **options)

        @receive(Ping, b=Base.B)
        def act(self, m, b):
            require(self.flag == 0)
            require(len(self.network) == 1)
            self.flag = 1

    assert scheduled(M) == (([1, "step"], [(0, 0, [])]) if options else ([1, 1], [(0, 0, []), (0, 1, [0])]))
