"""Constant lookup tables in a module or class are read with Python's semantics."""

from enum import Enum

import pytest
from lint_file import refusals

from quorate import Int, Model, Var, action, check, invariant, require


class Place(Enum):
    HOME = 0
    STREET = 1
    SHOP = 2


WAYS = frozenset({(Place.HOME, Place.STREET), (Place.STREET, Place.SHOP)})
FARES = {Place.STREET: 1, Place.SHOP: 2}
STOPS = [("a", Place.HOME)[1], Place.STREET]
ROWS = ((Place.HOME, 3), (Place.SHOP, 1))
AFTER = {Place.HOME: (Place.STREET,), Place.STREET: (Place.SHOP, Place.HOME), Place.SHOP: ()}


class Traveller(Model):
    least = {True: 1, False: 0}
    place = Var(Place, init=Place.HOME)
    n = Int(-9, 9, init=0)

    @action(to=Place)
    def go(self, to):
        require((self.place, to) in WAYS or to in AFTER[self.place])
        self.place = to
        self.n = FARES.get(to, -1)

    @action
    def count(self):
        self.n = sum(many for where, many in ROWS if where == self.place) - len(FARES) + self.least[self.n > 0]
        for place, fare in FARES.items():
            if place == self.place:
                self.n += fare

    @action
    def change(self):
        for where, many in ((self.place, self.n), (Place.HOME, self.n + 1)):
            # each row has what was true before the loop
            self.n = 7 - many if where == Place.HOME else max(many, 0, key=lambda number: -number)
            self.place = Place.HOME

    @action
    def look(self):
        require(any(b == self.place for a, b in WAYS if a in STOPS) and self.place in FARES)
        self.n = max(FARES.values()) + min(fare for fare in FARES.values()) + len(AFTER[self.place])

    @action
    def settle(self):
        require(self.n == 4 and self.place in FARES)
        self.n = FARES[self.place]

    @invariant
    def nowhere_else(self):
        return self.place in AFTER


def test_table_lookups_match_python():
    model = Traveller()
    seen = set(model.initial_states())
    steps, todo = 0, list(seen)
    for state in todo:
        for step in model.successors(state):
            steps += 1
            if step.state not in seen:
                seen.add(step.state)
                todo.append(step.state)
    states = check(model).states
    assert (states.distinct, states.generated - 1) == (len(seen), steps)
    assert len(seen) > 9


def test_missing_key_is_a_runtime_error():
    class Lost(Traveller):
        def count(self):
            self.n = FARES[self.place]

    fault = check(Lost).verdict.trace.fault
    assert fault.kind == "key"
    assert fault.message.startswith("the table has no Place.HOME")


@pytest.mark.parametrize(
    ("body", "code", "cure"),
    [
        ("FARES[1] = 2", "Q503", "declare a state variable"),
        ("SEEN.add(self.n)", "Q503", "declare a state variable"),
        ("self.n = DEEP[1][2]", "Q310", "TABLE[a, b]"),
        ("fares = FARES", "Q310", "look up single keys"),
        ("self.n = FARES.pop(1)", "Q503", "declare a state variable"),
        ("for one in SEEN: self.n = one", "Q111", "sorted("),
    ],
)
def test_unsupported_table_operation_gets_a_hint(tmp_path, body, code, cure):
    path = tmp_path / "fares.py"
    path.write_text(f"""from quorate import Int, Model, action
FARES, DEEP, SEEN = {{1: 2}}, {{1: {{2: 3}}}}, {{1, 2}}

class Fares(Model):
    n = Int(0, 9, init=0)

    @action
    def pay(self):
        self.n = 1
        {body}
""")
    (error,) = refusals(str(path))
    assert error.code == code
    assert cure in error.hint
