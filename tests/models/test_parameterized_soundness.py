"""Soundness of parameterized verification, on false invariants that a careless encoding would prove.

The models target name capture, confusable sizes, empty sets, min and max under quantifiers, dependent loop iterations
and sums of Booleans. Each `false_` invariant fails at some small size; each `true_` invariant must be proved.
"""

import inspect
import sys

import pytest

from quorate import (
    Bag,
    Bool,
    Int,
    Map,
    Model,
    Node,
    Option,
    Param,
    Seq,
    Set,
    Var,
    action,
    init,
    invariant,
    require,
)
from quorate.analyses.prove.cti import holds_natively
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized.prover import prove_parameterized
from quorate.analyses.prove.parameterized.small_instance_check import small_instances
from quorate.compiler.build import ModelBuild
from quorate.host.deadline import Deadline

pytestmark = pytest.mark.never_sampled


class DependsOnNode(Model):
    """A count compared with a number that differs from node to node."""

    nodes = Param(3, minimum=1)
    N = Node(nodes)
    S = Set(N, init=set())
    level = Map(N, Int(0, 9), init=3)
    flag = Map(N, Bool(), init=False)

    @action(n=N)
    def join(self, n):
        self.S.add(n)
        for m in self.N:
            self.flag[m] = len(self.S) >= self.level[m]

    @action(n=N, k=Int(0, 9))
    def set_level(self, n, k):
        self.level[n] = k
        self.flag[n] = len(self.S) >= k

    @invariant
    def true_right(self):
        return all((len(self.S) >= self.level[n]) == self.flag[n] for n in self.N)

    @invariant
    def false_all_alike(self):
        return all(self.flag[a] == self.flag[b] for a in self.N for b in self.N)


class Names(Model):
    """State variables with the names that quantifiers use."""

    nodes = Param(3, minimum=1)
    N = Node(nodes)
    x0 = Int(0, 5, init=0)
    x1 = Int(0, 5, init=0)
    x = Int(0, 5, init=0)
    any_ = Int(0, 5, init=0)
    m = Map(N, Int(0, 5), init=0)

    @action(n=N)
    def up(self, n):
        require(self.m[n] < 5)
        self.m[n] += 1

    @action()
    def bump(self):
        require(self.x0 < 5)
        self.x0 += 1

    @invariant
    def false_as_x0(self):
        return all(k <= self.x0 or k > 2 or not any(self.m[n] == k for n in self.N) for k in range(1, 6))

    @invariant
    def false_max(self):
        return max(self.m[n] for n in self.N) == self.x


class Maxima(Model):
    nodes = Param(3, minimum=1)
    N = Node(nodes)
    m = Map(N, Map(N, Int(0, 3)), init=0)
    top = Map(N, Int(0, 3), init=0)

    @action(i=N, j=N, k=Int(0, 3))
    def write(self, i, j, k):
        self.m[i][j] = k
        self.top[i] = max(self.m[i][x] for x in self.N)

    @invariant
    def true_top(self):
        return all(self.top[i] == max(self.m[i][x] for x in self.N) for i in self.N)

    @invariant
    def false_same_top(self):
        return all(self.top[i] == self.top[j] for i in self.N for j in self.N)

    @invariant
    def false_set(self):
        return len({max(self.m[i][x] for x in self.N) for i in self.N}) <= 1


class Half(Model):
    """Groups of half of the nodes, rounded up, do not always meet."""

    nodes = Param(3, minimum=1)
    half = (nodes + 1) // 2
    N = Node(nodes)
    a = Set(N, init=set())
    b = Set(N, init=set())

    @action(n=N)
    def left(self, n):
        require(n not in self.b)
        self.a.add(n)

    @action(n=N)
    def right(self, n):
        require(n not in self.a)
        self.b.add(n)

    @invariant
    def true_apart(self):
        return not any(n in self.a and n in self.b for n in self.N)

    @invariant
    def false_not_both(self):
        return not (len(self.a) >= self.half and len(self.b) >= self.half)

    @invariant
    def true_not_both(self):
        return not (len(self.a) > self.half and len(self.b) >= self.half)


class Unnamed(Model):
    """Two node types without a name, of different sizes."""

    many = Param(3, minimum=1)
    few = Param(3, minimum=1)
    A = Node(many)
    B = Node(few)
    a = Set(A, init=set())
    b = Set(B, init=set())

    @action(n=A)
    def left(self, n):
        self.a.add(n)

    @action(n=B)
    def right(self, n):
        self.b.add(n)

    @invariant
    def false_all(self):
        return len(self.a) < len(self.A) or len(self.b) <= len(self.A)


class Loop(Model):
    """Turns that build on each other."""

    nodes = Param(3, minimum=1)
    N = Node(nodes)
    seen = Map(N, Bool(), init=False)
    last = Map(N, Int(0, 1), init=0)
    some = Bool(init=False)

    @action(n=N)
    def see(self, n):
        self.seen[n] = True

    @action()
    def sweep(self):
        for k in self.N:
            self.last[k] = 1 if any(self.last[j] == 1 for j in self.N) or self.seen[k] else 0

    @action()
    def mark(self):
        for k in self.N:
            if self.seen[k]:
                self.some = True

    @action()
    def once(self):
        done = False
        for k in self.N:
            if not done and not self.seen[k]:
                self.seen[k] = True
                done = True

    @invariant
    def false_as_seen(self):
        return all(self.last[k] == 0 or self.seen[k] for k in self.N)

    @invariant
    def false_some(self):
        return not self.some

    @invariant
    def false_all_or_none(self):
        return all(self.seen[a] == self.seen[b] for a in self.N for b in self.N)


class Log(Model):
    nodes = Param(2, minimum=1)
    most = Param(3, minimum=1)
    N = Node(nodes)
    log = Map(N, Seq(Int(0, 1), most), init=())
    count = Map(N, Int(0, most), init=0)

    @action(n=N, v=Int(0, 1))
    def write(self, n, v):
        require(len(self.log[n]) < self.most)
        self.log[n].append(v)
        self.count[n] += 1

    @action(n=N)
    def drop(self, n):
        require(len(self.log[n]) > 0)
        self.log[n].pop(0)
        self.count[n] -= 1

    @action(a=N, b=N)
    def copy(self, a, b):
        self.log[a] = list(self.log[b])
        self.count[a] = self.count[b]

    @invariant
    def true_count(self):
        return all(len(self.log[n]) == self.count[n] for n in self.N)

    @invariant
    def false_zero(self):
        return all(self.log[n][0] == 0 for n in self.N if len(self.log[n]) > 0)

    @invariant
    def false_sorted(self):
        return all(self.log[n][i] <= self.log[n][i + 1] for n in self.N for i in range(len(self.log[n]) - 1))

    @invariant
    def false_short(self):
        return all(len(self.log[n]) < 3 for n in self.N)


class Ordered(Model):
    nodes = Param(3, minimum=1)
    N = Node(nodes, symmetric=False)
    who = Var(N, init=...)
    votes = Set(N, init=set())

    @init(n=N)
    def begin(self, n):
        require(n.index == 0)
        self.who = n

    @action(n=N)
    def take(self, n):
        require(n > self.who)
        self.who = n

    @action(n=N)
    def vote(self, n):
        self.votes.add(n)

    @invariant
    def true_last(self):
        return self.who.index < self.nodes

    @invariant
    def false_first(self):
        return self.who.index < 2

    @invariant
    def false_votes(self):
        return len(self.votes) < 3 or len(self.votes) <= self.nodes // 2 + 1


class Zero(Model):
    """What divides, and what is empty."""

    size = Param(3, minimum=0)
    N = Node(3)
    room = Int(0, size, init=size)
    a = Set(N, init=set())

    @action()
    def take(self):
        require(self.room > 0)
        self.room -= 1

    @action(n=N)
    def add(self, n):
        self.a.add(n)

    @invariant
    def false_room(self):
        return self.size < 1 or self.room > 0

    @invariant
    def false_mod(self):
        return self.room % 2 == self.size % 2

    @invariant
    def true_three(self):
        return len(self.a) <= 3

    @invariant
    def false_two(self):
        return len(self.a) <= 2


class Fails(Model):
    """A property whose evaluation fails is false."""

    nodes = Param(3, minimum=1)
    N = Node(nodes)
    put_ = Map(N, Option(Int(0, 3)), init=None)

    @action(n=N)
    def put(self, n):
        self.put_[n] = 1

    @invariant
    def false_all(self):
        return all(self.put_[n] >= 0 for n in self.N)

    @invariant
    def false_some(self):
        return not all(self.put_[n] is not None and self.put_[n] == 1 for n in self.N)


class Twice(Model):
    nodes = Param(3, minimum=1)
    N = Node(nodes)
    a = Set(N, init=set())
    b = Set(N, init=set())

    @action(n=N)
    def left(self, n):
        require(n not in self.b)
        self.a.add(n)

    @action(n=N)
    def right(self, n):
        require(n not in self.a)
        self.b.add(n)

    @invariant
    def true_apart(self):
        return not any(n in self.a and n in self.b for n in self.N)

    @invariant
    def false_one(self):
        return not (2 * len(self.a) >= self.nodes and len(self.b) * 2 >= self.nodes)

    @invariant
    def true_one(self):
        return not (2 * len(self.a) > len(self.N) and len(self.b) * 2 >= len(self.N))

    @invariant
    def false_three(self):
        return not (3 * len(self.a) > self.nodes and 3 * len(self.b) + 1 > self.nodes)


class Odd(Model):
    """A step that can never be taken, and a fixed number of nodes."""

    nodes = Param(3, minimum=1)
    N = Node(nodes)
    T = Node(2)
    up = Set(N, init=set())
    two = Set(T, init=set())

    @action(n=N)
    def go(self, n):
        self.up.add(n)

    @action(n=N)
    def stop(self, n):
        require(n in self.up and len(self.up) > self.nodes)
        self.up.discard(n)

    @action(t=T)
    def put(self, t):
        self.two.add(t)

    @invariant
    def true_all(self):
        return len(self.up) <= self.nodes

    @invariant
    def true_two(self):
        return len(self.two) < 3

    @invariant
    def true_other(self):
        return all(x in (y, z) or y == z for x in self.T for y in self.T for z in self.T)

    @invariant
    def false_two(self):
        return len(self.two) < 2


class Bits(Model):
    """Sums of conditions, and counts in a bag that begins empty."""

    nodes = Param(3, minimum=1)
    N = Node(nodes)
    a = Bool(init=False)
    b = Bool(init=False)
    c = Bool(init=False)
    n = Int(0, 5, init=0)
    bag = Bag(N, 4, init=())

    @action()
    def set_a(self):
        self.a = True

    @action()
    def set_b(self):
        self.b = True

    @action()
    def set_c(self):
        self.c = True

    @action()
    def add(self):
        self.n = int(self.a) + int(self.b) + int(self.c)

    @action(i=N)
    def twice(self, i):
        require(len(self.bag) == 0)
        self.bag.add(i)
        self.bag.add(i)

    @invariant
    def false_small(self):
        return self.n < 2

    @invariant
    def false_n(self):
        return self.n <= 2

    @invariant
    def true_n(self):
        return 0 <= self.n <= 3

    @invariant
    def false_bag(self):
        return all(self.bag.count(i) <= 1 for i in self.N)

    @invariant
    def true_bag(self):
        return all(self.bag.count(i) in (0, 2) for i in self.N)


MODELS = [
    one for _, one in inspect.getmembers(sys.modules[__name__], inspect.isclass)
    if issubclass(one, Model) and one.__module__ == __name__
]  # fmt: skip


def claims(model, word):
    return {prop.name for prop in model._meta.model_properties() if prop.name.startswith(word)}


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS, ids=lambda model: model.__name__)
def test_exactly_the_true_invariants_are_proved(model):
    free = [name for name, one in model._meta.parameters().items() if one.choices is None]
    proof = prove_parameterized(
        ModelBuild(model()), model._meta.model_properties(), (), free, ProofOptions(query_time=1), Deadline()
    ).validated()
    assert {goal.name for goal in proof.goals} == claims(model, "true_")


def false_at(model):
    """Return the names of the invariants that fail in the first 150 or so states of a native Python search."""
    todo = model.initial_states()
    seen = set(todo)
    for state in todo:
        if len(seen) < 150:
            todo += (new := dict.fromkeys(step.state for step in model.successors(state) if step.state not in seen))
            seen |= new.keys()
    return {
        prop.name
        for prop in model._meta.model_properties()
        if not all(holds_natively(prop, model.at(state)) for state in seen)
    }


@pytest.mark.slow_after_first
@pytest.mark.parametrize("model", MODELS, ids=lambda model: model.__name__)
def test_false_invariants_fail_at_a_small_size(model):
    free = [name for name, one in model._meta.parameters().items() if one.choices is None]
    wrong = set().union(*(false_at(build.model) for build in small_instances(ModelBuild(model), free)))
    assert wrong == claims(model, "false_")
