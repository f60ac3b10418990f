"""Milestones of a counterexample, their names in the explanation, and the cells that decide the violation."""

from enum import Enum

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Model,
    Node,
    Option,
    Record,
    Seq,
    Set,
    action,
    check,
    eventually,
    invariant,
    milestone,
    step_invariant,
)
from quorate.data.errors import DeclarationError
from quorate.execution.explanation.explain_property import explain_property
from quorate.execution.native_run import Execution
from quorate.execution.trace_building.participants import Participants
from quorate.execution.trace_files.trace_file import trace_from_data, trace_to_data
from quorate_reports.text.trace import trace_to_text


class Scripted(Model):
    """One execution: n1 leads in steps 1 and 3 on, n2 from step 4; v1 gets its quorum in step 2, and v2 in step 5."""

    class Role(Enum):
        IDLE = 1
        LEADER = 2

    N = Node(2)
    Pair = Record(a=Int(0, 9), b=Int(0, 9))
    clock = Int(0, 9, init=0)
    role = Map(N, Role, init=Role.IDLE)
    votes = Map(Int(0, 1), Int(0, 9), init=0)
    log = Map(N, Seq(Int(0, 9), 5), init=[])
    decided = Map(N, Option(Int(0, 9)), init=None)
    seen = Set(Int(0, 9), init=set())
    pair = Map(N, Pair, init=Pair(a=0, b=0))

    @action()
    def tick(self):
        self.clock += 1
        first, second = self.N
        self.role[first] = self.Role.IDLE if self.clock == 2 else self.Role.LEADER
        self.role[second] = self.Role.LEADER if self.clock >= 4 else self.Role.IDLE
        self.votes[0 if self.clock <= 3 else 1] += 1
        self.log[first].append(self.clock)
        self.log[second].append(self.clock if self.clock < 3 else 0)
        self.seen.add(self.clock)
        self.pair[first] = self.Pair(a=0, b=1)
        if self.clock in (2, 5):
            self.decided[first if self.clock == 2 else second] = self.clock

    def has_quorum(self, ballot):
        return self.votes[ballot] >= 2

    @milestone("ballot {b} wins")
    def wins_from(self, low):
        return any(b >= low and self.votes[b] >= 2 for b in range(2))

    def at_least(self, value, bound):
        return value >= bound

    @invariant
    def one_leader(self):
        return not any(
            i != j and self.role[i] == self.Role.LEADER and self.role[j] == self.Role.LEADER
            for i in self.N
            for j in self.N
        )

    @invariant
    def counted(self):
        return sum(self.role[i] == self.Role.LEADER for i in self.N) <= 1

    @invariant
    def helpers(self):
        return not (self.has_quorum(0) and self.has_quorum(1))

    @invariant
    def declared(self):
        return not (self.wins_from(0) and self.wins_from(1))

    @invariant
    def through_locals(self):
        total = self.votes[0] + self.votes[1]
        return total < 3 or self.clock < 5

    @invariant
    def through_arguments(self):
        return not (self.at_least(self.clock, 3) and self.clock > 4)

    @invariant
    def agreement(self):
        return all(
            self.decided[i] is None or self.decided[j] is None or self.decided[i] == self.decided[j]
            for i in self.N
            for j in self.N
        )

    @invariant
    def members(self):
        return all(number != 2 or self.clock < 4 for number in self.seen)

    @invariant
    def only_at_the_end(self):
        return self.clock < 5

    @milestone("{i} has {self.votes[0]} votes")
    @milestone("{self.log[i][7]} cannot be evaluated")
    @invariant
    def on_property(self):
        return all(len(self.log[i]) < 5 for i in self.N)

    @step_invariant
    @milestone("the clock reaches {new.clock}")
    def on_step(old, new):  # noqa: N805
        return new.clock < 5

    @invariant
    def slices(self):
        return all(self.log[i][1:4] == self.log[j][1:4] for i in self.N for j in self.N)

    @invariant
    def prefix(self):
        return all(self.log[i][:2] == self.log[i] for i in self.N)

    @invariant
    def last_element(self):
        return all(self.log[i][-1] > 0 for i in self.N)

    @invariant
    def records(self):
        return all(self.pair[i] == self.pair[j] for i in self.N for j in self.N)

    @invariant
    def missing_member(self):
        return self.clock < 5 or 7 in self.seen

    @invariant
    def blanket(self):
        return any(self.votes[b] > 5 for b in range(2)) or self.votes[0] > 5

    @invariant
    def filtered(self):
        return any(self.votes[b] > 5 for b in range(2) if b != 0)

    @invariant
    def double_negation(self):
        return not self.stays_low()

    def stays_low(self):
        return not any(self.votes[b] > 5 for b in range(2))

    @invariant
    def computed_index(self):
        return all(self.log[i][: k + 1] == self.log[j][: k + 1] for i in self.N for j in self.N for k in range(5))


def trace_of(name):
    model = Scripted()
    run = Execution(next(iter(model.initial_states())))
    for _ in range(5):
        run = run.extended(next(iter(model._interpreter.transitions(run.last_state))))
    prop = getattr(Scripted, name)
    views = [model.at(state) for state in run.last_states(2 if prop.kind == "step_invariant" else 1)]
    assert not prop(*views)
    return Participants(model).trace(prop.kind, name, run, reason=explain_property(prop, *views))


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("one_leader", [(3, "n1 is LEADER"), (4, "n2 is LEADER")]),
        ("counted", [(3, "n1 is LEADER"), (4, "n2 is LEADER")]),
        ("helpers", [(2, "has_quorum(ballot=0)"), (5, "has_quorum(ballot=1)")]),
        ("declared", [(2, "ballot 0 wins"), (5, "ballot 1 wins")]),
        ("through_locals", [(3, "(votes[0] + votes[1]) >= 3"), (5, "clock >= 5")]),
        ("through_arguments", [(3, "at_least(value=clock, bound=3)"), (5, "clock > 4")]),
        ("agreement", [(2, "decided[n1] = 2"), (5, "decided[n2] = 5")]),
        ("members", [(2, "2 in seen"), (4, "clock >= 4")]),
        ("only_at_the_end", []),
        ("on_property", [(3, "n1 has 3 votes")]),
        ("on_step", [(5, "the clock reaches 5")]),
    ],
)
def test_each_part_is_marked_where_it_becomes_true_for_good(name, expected):
    steps = trace_of(name).steps
    assert [(number, text) for number, step in enumerate(steps) for text in step.milestones] == expected


def test_explanation_and_step_list_use_the_names():
    trace = trace_of("declared")
    assert trace.reasons[0] == "Violated because ballot 0 wins (step 2), and ballot 1 wins (step 5):"
    text = trace_to_text(trace)
    assert text.index("   2  tick") < text.index("◆ ballot 0 wins") < text.index("   3  tick")
    assert trace_from_data(trace_to_data(trace)) == trace


def test_false_condition_is_kept_and_followed_by_the_declared_milestones():
    assert trace_of("on_property").reasons[:3] == (
        "Violated for i = n1:",
        "  len(log[i]) < 5  is false",
        "    where n1 has 3 votes (step 3)",
    )


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("slices", {"log.n1.2", "log.n1.3", "log.n2.2", "log.n2.3"}),
        ("prefix", {f"log.{node}.{index}" for node in ("n1", "n2") for index in (2, 3, 4)}),
        ("last_element", {"log.n2.4"}),
        ("records", {"pair.n1.b", "pair.n2.b"}),
        ("blanket", {"votes.0", "votes.1"}),
        ("counted", {"role.n1", "role.n2"}),
        # votes[0] is 3, so the total is too high whatever votes[1] is.
        ("through_locals", {"votes.0", "clock"}),
    ],
)
def test_only_the_deciding_cells_are_named(name, expected):
    assert set(map(".".join, trace_of(name).decided_by)) == expected


@pytest.mark.parametrize("text", ["", "{", "{}", "{v +}", "{v:>3}", "{v!r}", "{unknown}", len])
def test_invalid_milestone_text_is_refused(text):
    with pytest.raises(DeclarationError, match="milestone"):
        milestone(text)(lambda self, v: v)


def test_milestone_on_an_action_is_refused():
    with pytest.raises(DeclarationError, match="only to a helper method or a property"):
        milestone("ticks")(action()(lambda self: None))


class Seesaw(Model):
    """After the first step, 1 and 2 are up in turn. 3 is always up."""

    N = Int(1, 3)
    up = Map(N, Bool(), init=True)
    started = Bool(init=False)

    @action(fair="weak")
    def flip(self):
        self.up[2] = self.up[1]
        self.up[1] = not self.up[1]
        self.started = True

    @eventually
    def all_up(self):
        return self.started and all(self.up[n] for n in self.N)


@pytest.mark.slow
def test_lasso_names_the_cells_that_keep_the_goal_false_in_each_state_of_the_loop():
    trace = check(Seesaw, z3_time=0).verdict.trace
    assert set(trace.decided_by) == {("up", "1"), ("up", "2")}
    assert not any(step.milestones for step in trace.steps)


@pytest.mark.parametrize(("name", "cell"), [("missing_member", ("seen", "7")), ("filtered", ("votes", "1"))])
def test_members_and_quantifiers_without_a_witness_name_one_cell(name, cell):
    assert [path for path in trace_of(name).decided_by if path[0] == cell[0]] == [cell]


@pytest.mark.parametrize(
    ("name", "present", "absent"),
    [
        ("double_negation", "votes[b] > 5", "not "),
        ("computed_index", "[:k + 1]", "self."),
        ("agreement", "==", "is None"),
    ],
)
def test_explanation_is_simplified(name, present, absent):
    text = " ".join(trace_of(name).reasons)
    assert present in text
    assert absent not in text


def test_slices_are_not_milestones():
    assert not any(step.milestones for step in trace_of("computed_index").steps)
