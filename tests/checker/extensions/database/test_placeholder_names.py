"""Tables, columns and locals may have the names of the placeholders in the code templates."""

import pytest

from quorate import F, Int, Model, MySQL, Node, Postgres, Record, SQLite, table, transaction
from quorate.language.loading.finder import find_model

LOOPS = """\
from quorate import Int, Model, Node, Record, Set, autocommit, require, table


class Names(Model):
    Client = Node(1)
    Row = Record(n=Int(1, 2))
    {name} = table(Row, id=Int(1, 2), rows={{1: Row(n=1), 2: Row(n=2)}})
    total = Int(0, 8, init=0)
    done = Set(Int(1, 3), init=set())

    @autocommit(w=Client)
    def row_loop(self, w):
        require(1 not in self.done)
        for {name} in self.{name}.order_by("id"):
            self.total += {name}.n
        self.done.add(1)

    @autocommit(w=Client)
    def range_loop(self, w):
        require(2 not in self.done)
        for {name} in range(3):
            if self.{name}.exists():
                self.total += {name}
        self.done.add(2)

    @autocommit(w=Client)
    def only_row(self, w):
        require(3 not in self.done)
        {name} = self.{name}.get(n=2)
        self.total += {name}.n
        self.done.add(3)
"""


@pytest.mark.parametrize("database", [Postgres, MySQL, SQLite])
def test_a_table_and_its_columns_may_be_named_like_placeholders(database):
    class Counter(Model):
        Client = Node(1)
        Row = Record(ROW=Int(0, 1), TABLE=Int(0, 1))
        db = database()
        GONE = table(Row, id=Int(1, 1), rows={1: Row(ROW=0, TABLE=0)}, unique=["ROW"])

        @transaction(w=Client)
        def bump(self, w):
            self.GONE.filter(ROW=0).update(ROW=1, TABLE=F("TABLE") + 1)

    model = Counter()
    [state] = model.initial_states()
    [update] = model._interpreter.transitions(state)
    [commit] = model._interpreter.transitions(update.state)
    row = commit.state.GONE[1]
    assert (row.ROW, row.TABLE) == (1, 1)


@pytest.mark.parametrize("name", ["ROWS", "KIDS", "SURNAME", "LAST", "BODY", "STORE"])
def test_a_local_or_a_table_may_be_named_like_a_placeholder_of_a_loop(tmp_path, name):
    path = tmp_path / "names.py"
    path.write_text(LOOPS.format(name=name))
    model = find_model(str(path))()
    [state] = model.initial_states()
    while len(state.done) < 3:
        state = next(step.state for step in model._interpreter.transitions(state))
    assert state.total == (1 + 2) + (0 + 1 + 2) + 2


def test_an_argument_may_be_named_like_the_placeholder_of_the_client():
    class Setter(Model):
        Client = Node(1)
        rows = table(Record(n=Int(0, 2)), id=Int(1, 1))

        @transaction(c=Client, W=Int(2, 2))
        def put(self, c, W):  # noqa: N803
            self.rows.update(n=W)

    model = Setter()
    [state] = model.initial_states()
    [update] = model._interpreter.transitions(state)
    [commit] = model._interpreter.transitions(update.state)
    assert commit.state.rows[1].n == 2
