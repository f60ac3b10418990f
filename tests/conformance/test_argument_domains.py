"""Action arguments that range over the contents of a collection or over a module-level table.

Such an argument is equivalent to one that ranges over the element type with a `require`. Its cost depends on the
elements present, so the type may be too large to enumerate.
"""

from enum import Enum

import pytest

from quorate import (
    Bag,
    Bool,
    Int,
    Map,
    Model,
    Node,
    Record,
    Seq,
    Set,
    Var,
    action,
    check,
    init,
    invariant,
    process,
    prove,
    require,
)
from quorate.data.errors import DeclarationError


class Desk(Model):
    """Jobs in a collection of each kind."""

    Worker = Node(2)
    Job = Node(2)
    new = Set(Job, init=set())
    line = Seq(Job, 3, init=())
    pile = Bag(Job, 2, init=())
    todo = Map(Worker, Set(Job), init=set())

    @action(j=Job)
    def put(self, j):
        require(len(self.line) < 3 and len(self.pile) < 2)
        self.new.add(j)
        self.line.append(j)
        self.pile.add(j)

    @invariant
    def few(self):
        return len(self.line) <= 3


class Ranging(Desk):
    @action(w=Desk.Worker, j=Desk.new)
    def take(self, w, j):
        self.new.discard(j)
        self.todo[w].add(j)

    @action(j=Desk.line)
    def skip(self, j):
        self.line = [one for one in self.line if one != j]

    @action(j=Desk.pile)
    def pick(self, j):
        self.pile.discard(j)

    @process(w=Desk.Worker)
    def work(self, w):
        while True:
            j = yield "do", self.todo[w]
            self.todo[w].discard(j)


class Requiring(Desk):
    @action(w=Desk.Worker, j=Desk.Job)
    def take(self, w, j):
        require(j in self.new)
        self.new.discard(j)
        self.todo[w].add(j)

    @action(j=Desk.Job)
    def skip(self, j):
        require(j in self.line)
        self.line = [one for one in self.line if one != j]

    @action(j=Desk.Job)
    def pick(self, j):
        require(j in self.pile)
        self.pile.discard(j)

    @action(w=Desk.Worker, j=Desk.Job)
    def do(self, w, j):
        require(j in self.todo[w])
        self.todo[w].discard(j)


def test_ranging_over_a_collection_equals_requiring_membership():
    ranging, requiring = (check(form, keep_going=True, z3_time=0, strategy="exact") for form in (Ranging, Requiring))
    assert ranging.states == requiring.states
    assert ranging.states.distinct > 100
    assert ranging.actions == requiring.actions


class Choosy(Desk):
    """A condition in a step that has nothing to choose from is never asked."""

    @action(j=Desk.new, w=Desk.Worker)
    def refuse(self, j, w):
        require(len(self.new) > 0)
        require(j not in self.todo[w])
        self.new.discard(j)
        self.todo[w].add(j)


def test_guard_is_not_evaluated_when_the_domain_is_empty(probe):
    """Regression: the kernel evaluated the guard before checking for an empty domain, and recorded it as false."""
    assert probe.agree(probe.Probe(Choosy())) > 20


class Mail(Model):
    """Of the letters that there could be nobody could try all."""

    Letter = Record(to=Int(0, 1_000_000), stamp=Int(0, 1_000_000), copies=Int(0, 1_000_000))
    box = Set(Letter, capacity=2, init=set())
    read = Int(0, 2, init=0)

    @action(n=Int(0, 1))
    def write(self, n):
        require(len(self.box) + self.read < 2)
        self.box.add(self.Letter(to=n, stamp=1_000_000, copies=0))

    @action(letter=box)
    def take(self, letter):
        self.box.discard(letter)
        self.read += 1

    @invariant
    def none_is_lost(self):
        return len(self.box) + self.read <= 2


def test_huge_element_type_is_not_enumerated():
    # The box has 4, 3 or 1 possible contents after 0, 1 or 2 letters were read.
    assert check(Mail, keep_going=True, z3_time=0, strategy="exact").states.distinct == 8


class Place(Enum):
    A = 0
    B = 1
    C = 2


WAYS = frozenset({(Place.A, Place.B), (Place.B, Place.C), (Place.C, Place.B)})
OFFERS = ({Place.A, Place.B}, {Place.C}, {Place.B, Place.A})
SUMS = [1, None, 3]


class Walk(Model):
    """From place to place, on ways that are listed."""

    place = Var(Place, init=...)
    offer = Set(Place, init=set())
    total = Int(0, 9, init=0)

    @action
    def rest(self):
        require(not any(self.enabled(self.go, way) for way in WAYS))
        self.total = 0

    @invariant
    def no_more_than_nine(self):
        return self.total <= 9


class Listing(Walk):
    @init(p=(Place.C, Place.A, Place.A))
    def begin(self, p):
        self.place = p

    @action(way=WAYS)
    def go(self, way):
        require(self.place == way[0])
        self.place = way[1]

    @action(offer=OFFERS, more=SUMS)
    def take(self, offer, more):
        require(self.place in offer and self.total < 4)
        self.offer = offer
        self.total += 2 if more is None else more


class Asking(Walk):
    @init(p=Place)
    def begin(self, p):
        require(p != Place.B)
        self.place = p

    @action(way=Seq(Place, 2))
    def go(self, way):
        require(way in WAYS and self.place == way[0])
        self.place = way[1]

    @action(offer=Set(Place), more=Int(1, 3) | None)
    def take(self, offer, more):
        require(offer == {Place.A, Place.B} or offer == {Place.C})
        require(more != 2 and self.place in offer and self.total < 4)
        self.offer = offer
        self.total += 2 if more is None else more


def test_ranging_over_a_module_table_equals_requiring_membership(probe):
    ranging, requiring = (check(form, keep_going=True, z3_time=0, strategy="exact") for form in (Listing, Asking))
    assert ranging.states == requiring.states
    assert ranging.states.distinct > 20
    assert ranging.actions == requiring.actions
    assert probe.agree(probe.Probe(Listing())) > 20


class Painter(Model):
    """Paints a wall, and walks on."""

    Wall = Node(2)
    colour = Map(Wall, Place | None, init=None)
    place = Var(Place, init=Place.A)


class Generated(Painter):
    @process
    def work(self):
        while True:
            w, c = yield "paint", self.Wall, Place
            self.colour[w] = c
            way = yield "walk", WAYS
            here, there = way
            require(self.place == here)
            self.place = there


class Written(Painter):
    walks = Bool(init=False)

    @action(w=Painter.Wall, c=Place)
    def paint(self, w, c):
        require(not self.walks)
        self.colour[w] = c
        self.walks = True

    @action(way=WAYS)
    def walk(self, way):
        require(self.walks and self.place == way[0])
        self.place = way[1]
        self.walks = False


def test_process_choices_equal_action_arguments():
    by_process, by_actions = (
        check(form, keep_going=True, z3_time=0, strategy="exact") for form in (Generated, Written)
    )
    assert by_process.states == by_actions.states
    assert by_process.states.distinct > 50
    assert by_process.actions == by_actions.actions


@pytest.mark.parametrize("table", [("a", 1), ("a", "b c"), [1, True], ((1, Place.A),), ({1}, (1,))])
def test_table_without_a_supported_element_type_is_rejected(table):
    with pytest.raises(DeclarationError):
        action(x=table)(lambda self, x: None)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("form", [Ranging, Requiring, Listing])
def test_invariants_are_proved_for_each_form_of_domain(form):
    assert {item.verdict.name for item in prove(form, generalize=False).properties} == {"proved"}
