"""Regression tests for constructs that a model transformation once mistranslated or silently ignored."""

import enum

import pytest

from quorate import (
    Bag,
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Record,
    Seq,
    Set,
    Timer,
    Version,
    action,
    check,
    process,
    receive,
    require,
    with_faults,
)
from quorate.data.errors import LoadError, UsageError
from quorate.search.scenario_search import ScenarioRestriction
from quorate_invariants import mutual_exclusion

pytestmark = pytest.mark.never_sampled


def reachable(model):
    """Return all reachable states, computed in Python without the compiler."""
    seen = set(model.initial_states())
    pending = list(seen)
    while pending:
        new = {step.state for step in model.successors(pending.pop())} - seen
        seen |= new
        pending += new
    return seen


def actions_taken(model, state):
    return {step.action for step in model.successors(state)}


# -- faults


class Order(enum.Enum):
    ANY = "any"
    FIFO = "fifo"


class Initial(Model):
    """Parameters at every depth of an initial value."""

    n = Param(1)
    flag = Param(False)
    order = Param(Order.ANY)
    N = Node(2)
    Entry = Record(term=Int(0, 9), seen=Map(N, Int(0, 9)))
    number = Map(N, Int(0, 9), init=2 * (n + 1) - N.n)
    truth = Map(N, Bool(), init=flag)
    member = Map(N, Order, init=order)
    nested = Map(N, Map(Int(0, n), Map(N, Int(0, 9))), init=n)
    items = Map(N, Set(Int(0, 9)), init={0, n})
    log = Map(N, Seq(Entry, 1), init=(Entry(term=n, seen=n + 1),))
    optional = Map(N, Set(Int(0, 9)) | None, init={n})


def test_a_crash_resets_to_the_initial_values_at_the_given_parameters():
    model = with_faults(Initial, crash=1)(n=3, flag=True, order=Order.FIFO, N=3)
    [start] = model.initial_states()
    for step in model.successors(start):
        assert {name for name in model._meta.variables if step.state[name] != start[name]} == {"crashed", "down"}
    # The initial state, three states with one node down, and the state after the restart.
    assert check(model).states.distinct == 5


@pytest.mark.parametrize(
    ("declare", "cause"),
    [
        (lambda n, v: Map(n, v, init=0), "Version"),
        (lambda n, v: Map(n, Record(term=v), init=...), "initial value is not unique"),
        (lambda n, v: Map(n, Int(0, 1, durable=True), init=0), "durable=True has no effect"),
    ],
)
def test_error_names_the_variable_that_a_crash_cannot_reset(declare, cause):
    class Terms(Model):
        N = Node(2)
        V = Version(3)
        term = declare(N, V)

    with pytest.raises(UsageError, match=cause) as refused:
        with_faults(Terms, crash=1)
    assert "term" in str(refused.value)


def test_redeclaring_a_variable_reset_by_an_inherited_crash_is_rejected():
    class Later(with_faults(Initial, crash=1)):
        truth = Map(Initial.N, Bool(), init=True)

    with pytest.raises(UsageError, match="redeclares truth"):
        Later()


def talk(default, nodes=2, capacity=2, duplicates=False):
    """Return a model in which one message is sent, over a network whose order is a parameter."""

    class Talk(Model):
        order = Param(default)
        N = Node(nodes)
        Word = Message(src=N, dst=N)
        network = Network(Word, order=order, duplicates=duplicates, capacity=capacity)
        said = Bool(init=False)
        heard = Int(0, 9, init=0)

        @action(i=N)
        def say(self, i):
            require(not self.said)
            self.said = True
            self.network.send(self.Word(src=i, dst=i))

        @receive(Word)
        def hear(self, m):
            self.heard += 1

    return Talk


@pytest.mark.parametrize("default", Order)
@pytest.mark.parametrize(("order", "fault"), [(Order.ANY, "duplicate_word"), (Order.FIFO, "repeat_hear")])
def test_network_faults_follow_a_parameterized_delivery_order(default, order, fault):
    model = with_faults(talk(default), duplication=1, loss=1)(order=order)
    assert [action.name for action in model._meta.actions] == ["say", "hear", fault, "lose_word"]
    # In a terminal state, every sent or duplicated message has been delivered or lost.
    ends = {(s.heard, s.duplicated, s.lost) for s in reachable(model) if not model.successors(s)}
    assert ends == {(1, 0, 0), (0, 0, 1), (2, 1, 0), (1, 1, 1)}


@pytest.mark.parametrize("default", Order)
def test_loss_is_rejected_only_when_parameters_make_the_network_a_set(default):
    faulty = with_faults(talk(default, duplicates=True), loss=1)
    assert "lose_word" in {action.name for action in faulty(order=Order.FIFO)._meta.actions}
    with pytest.raises(UsageError, match="keeps every message"):
        faulty(order=Order.ANY)


def test_duplication_uses_the_capacity_for_the_actual_node_count():
    model = with_faults(talk(Order.ANY, nodes=1, capacity=1), duplication=1)(N=2)
    assert max(state.heard for state in reachable(model)) == 2


class Mixed(Model):
    """Actions receive messages whose `dst` has different types, or is optional."""

    Server = Node(1)
    Client = Node(1)
    Ask = Message(dst=Server)
    Tell = Message(dst=Client)
    Maybe = Message(dst=Server | None)
    network = Network(Ask, Tell, Maybe)

    @action(s=Server, c=Client)
    def send(self, s, c):
        self.network.send(self.Ask(dst=s))
        self.network.send(self.Tell(dst=c))
        self.network.send(self.Maybe(dst=s))
        self.network.send(self.Maybe(dst=None))

    @receive(Ask | Tell)
    def either(self, m):
        pass

    @receive(Maybe)
    def maybe(self, m):
        pass


def test_crashed_node_receives_no_union_or_optional_dst_message():
    model = with_faults(Mixed, crash={"Server": 1})()
    states = reachable(model)
    steps = (step for state in states if state.down for step in model.successors(state))
    assert {str(step.arguments["m"].dst) for step in steps if "m" in step.arguments} == {"c1", "None"}
    assert check(model).states.distinct == len(states)


# -- timers


class Egg(Model):
    egg = Timer(2, init=2)


class Tea(Model):
    tea = Timer(2, init=2)


class TeaMixin:
    tea = Timer(2, init=2)


@pytest.mark.parametrize("bases", [(Egg, Tea), (TeaMixin, Egg), (TeaMixin, Model)])
def test_tick_advances_the_timers_of_all_bases(bases):
    model = type("Breakfast", bases, {})()
    [step] = model.successors(model.initial_states()[0])
    assert set(step.state.values()) == {1}


def test_tick_ignores_a_timer_redeclared_as_an_integer():
    class Counter(Egg):
        egg = Int(0, 2, init=2)

    assert len(reachable(Counter())) == 1


def test_a_subclass_does_not_silently_replace_an_inherited_tick():
    class Frozen(Egg):
        def tick(self):
            require(False)

    class Longer(Frozen):
        egg = Timer(3, init=3)

    assert len(reachable(Longer())) == 1
    with pytest.raises(LoadError) as refused:
        type("More", (Frozen,), {"tea": Timer(1, init=1)})
    assert refused.value.diagnostics[0].code == "Q019"


# -- scenarios


def test_scenario_matches_bag_multiplicities():
    class Coins(Model):
        N = Node(1)
        Purse = Message(src=N, dst=N, coins=Bag(Int(1, 2), 3))
        network = Network(Purse, order="fifo", capacity=1)

        @action(n=N, middle=Int(1, 2))
        def pay(self, n, middle):
            self.network.send(self.Purse(src=n, dst=n, coins=(1, middle, 2)))

        @receive(Purse)
        def take(self, m):
            pass

    model = ScenarioRestriction(Coins(), "pay, take(coins=[1, 1, 2])").model
    paid = model.successors(model.initial_states()[0])
    assert {step.arguments["middle"]: actions_taken(model, step.state) for step in paid} == {1: {"take"}, 2: set()}


# -- property templates


def test_changing_the_type_of_a_template_variable_is_rejected():
    class Lock(Model):
        N = Node(2)
        holds = Set(N, init=set())
        properties = [mutual_exclusion(holds)]

    with pytest.raises(LoadError) as refused:

        class AsMap(Lock):
            holds = Map(Lock.N, Bool(), init=False)

    assert refused.value.diagnostics[0].span.source_line().strip() == "holds = Map(Lock.N, Bool(), init=False)"


# -- processes


class Jobs(Model):
    Worker = Node(1)
    Job = Int(0, 1)
    last = Int(0, 3, init=0)

    @process(i=Worker)
    def work(self, i):
        job = yield "take", self.Job
        self.last = job


class Eager:
    def work(self, i):
        yield "take"
        self.last = 3


class MoreJobs:
    Job = Int(0, 2)


@pytest.mark.parametrize(("mixin", "values"), [(Eager, {0, 3}), (MoreJobs, {0, 1, 2})])
def test_a_mixin_changes_a_process_and_faults_still_guard_it(mixin, values):
    model = with_faults(type("Variant", (mixin, Jobs), {}), crash=1)()
    states = reachable(model)
    assert {state.last for state in states} == values
    assert all(actions_taken(model, state) == {"restart"} for state in states if state.down)


def test_an_override_of_a_step_is_not_silently_discarded():
    class Picky(Jobs):
        def take(self, i, job):
            require(job == 0)
            super().take(i, job)

    with pytest.raises(LoadError) as refused:
        type("Wider", (Picky,), {"Job": Int(0, 2)})
    assert refused.value.diagnostics[0].code == "Q615"


def test_process_receives_only_union_messages_addressed_to_its_node():
    class Mail(Model):
        N = Node(2)
        Letter = Message(dst=N)
        Flyer = Message()
        network = Network(Letter, Flyer)
        Post = Letter | Flyer

        @action(n=N)
        def post(self, n):
            self.network.send(self.Letter(dst=n))

        @process(i=N)
        def read(self, i):
            yield "open", self.Post

    model = Mail()
    states = reachable(model)
    opened = [step.arguments for state in states for step in model.successors(state) if step.action == "open"]
    assert opened
    assert all(arguments["m"].dst == arguments["i"] for arguments in opened)
    assert check(model).states.distinct == len(states)


def chained_names(self):
    job = other = yield "take", self.Job
    self.last = job + other


def same_name_twice(self):
    job, job = yield "take", self.Job, self.Job
    self.last = job


def keyword_only(self, *, job=1):
    yield "take"
    self.last = job


def yield_in_a_condition(self):
    yield "take"
    if (yield "ask"):
        self.last = 1


def break_in_the_else_of_a_for(self):
    while True:
        yield "take"
        for _ in self.Job:
            pass
        else:
            break


def capture_outlives_a_yield(self):
    yield "take"
    match self.last:
        case captured:
            pass
    yield "put"
    self.last = captured


@pytest.mark.parametrize(
    ("body", "code"),
    [
        (chained_names, "Q611"),
        (same_name_twice, "Q611"),
        (keyword_only, "Q610"),
        (yield_in_a_condition, "Q613"),
        (break_in_the_else_of_a_for, "Q613"),
        (capture_outlives_a_yield, "Q614"),
    ],
)
def test_unsupported_process_syntax_is_reported_in_the_user_file(body, code):
    with pytest.raises(LoadError) as refused:
        type("Odd", (Model,), {"Job": Int(0, 1), "last": Int(0, 3, init=0), "work": process(body)})
    [diagnostic] = refused.value.diagnostics
    assert (diagnostic.code, diagnostic.span.path) == (code, __file__)
