"""Tables and columns may have the names of the placeholders in the code templates."""

import pytest

from quorate import F, Int, Model, MySQL, Node, Postgres, Record, SQLite, table, transaction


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
    [update] = model.transitions(state)
    [commit] = model.transitions(update.state)
    row = commit.state.GONE[1]
    assert (row.ROW, row.TABLE) == (1, 1)
