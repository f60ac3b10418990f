"""Differential tests of the SQLite model against `sqlite3` in WAL mode, over interleavings of random transactions.

One thread suffices: a statement that would block on a lock is retried after each step of the other client.
"""

import linecache
import random
import sqlite3

import pytest

HEAD = """\
from quorate import *
from quorate import F, SQLite, autocommit, table

class Orders(Model):
    Client = Int(0, 1)
    Row = Record(v=Int(0, 3), u=Int(0, 3))
    t = table(Row, id=Int(1, 3), rows={{1: Row(v=0, u=0), 2: Row(v=1, u=1), 3: None}}, unique=["u"])
    db = SQLite({mode!r})
    told = Map(Client, Seq(Int(-1, 99), 8), init=())
"""
MOST = 20
"""The maximum number of interleavings to test per program."""


def statement(draw, name):
    """Return a random statement: its model source, its SQL, and the expression to record (or None)."""
    key, v, u = draw.randint(1, 3), draw.randint(0, 3), draw.randint(0, 3)
    match draw.choice(["first", "count", "update", "update", "delete", "insert", "ignore"]):
        case "first":
            note = f"-1 if {name} is None else {name}.id * 16 + {name}.v * 4 + {name}.u"
            read = f"SELECT id * 16 + v * 4 + u FROM t WHERE v >= {v} ORDER BY id LIMIT 1"
            return f"{name} = self.t.filter(v__gte={v}).first()", read, note
        case "count":
            return f"{name} = self.t.filter(v__lt={v}).count()", f"SELECT count(*) FROM t WHERE v < {v}", name
        case "update":
            change = f"UPDATE t SET v = (v + 1) % 4 WHERE u <= {u}"
            return f'{name} = self.t.filter(u__lte={u}).update(v=(F("v") + 1) % 4)', change, name
        case "delete":
            return f"{name} = self.t.filter(id={key}).delete()", f"DELETE FROM t WHERE id = {key}", name
        case "insert":
            return f"self.t.create(id={key}, v={v}, u={u})", f"INSERT INTO t VALUES ({key}, {v}, {u})", None
    make = f"INSERT INTO t VALUES ({key}, {v}, {u}) ON CONFLICT DO NOTHING"
    return f'{name} = self.t.create(id={key}, v={v}, u={u}, on_conflict="nothing")', make, name


def program(draw, mode):
    """Return a random client program: the source lines of its method, and its SQL including BEGIN and COMMIT."""
    lines, sql = [], []
    for is_whole in draw.choice([[True], [False], [True, False], [False, True]]):
        lines += ["with self.db.atomic():"] * is_whole
        found = [statement(draw, f"x{len(sql)}_{number}") for number in range(draw.randint(1, 3))]
        for line, text, note in found:
            notes = [] if note is None else [f"self.told[w].append({note})"]
            lines += ["    " * is_whole + one for one in (line, *notes)]
            sql.append([text])
        if is_whole:
            sql[-len(found)].insert(0, f"BEGIN {mode}")
            sql.append(["COMMIT"])
    return lines, sql


class Real:
    """The SQLite side of the comparison: two client connections and an observer on one database file."""

    def __init__(self, path, programs):
        self.clients = [sqlite3.connect(path, timeout=0, isolation_level=None) for _ in range(3)]
        first = self.clients[0]
        for setting in ("journal_mode = WAL", "synchronous = OFF"):
            first.execute(f"PRAGMA {setting}")
        first.execute("DROP TABLE IF EXISTS t")
        first.execute("CREATE TABLE t (id INTEGER PRIMARY KEY, v INT, u INT UNIQUE)")
        first.execute("INSERT INTO t VALUES (1, 0, 0), (2, 1, 1)")
        self.left = [[list(texts) for texts in sql] for _, sql in programs]
        self.told, self.errors, self.waits = [[], []], [None, None], [False, False]
        self.has_asked = [False, False]

    def ready(self):
        """Return the clients that can send a statement."""
        return [client for client in (0, 1) if self.left[client] and not self.waits[client]]

    def step(self, client):
        """Execute a client's next statement, then retry the other client if it is blocked."""
        self._ask(client)
        if self.waits[1 - client]:
            self._ask(1 - client)

    def _ask(self, client):
        connection, texts = self.clients[client], self.left[client][0]
        try:
            while len(texts) > 1:
                connection.execute(texts[0])
                texts.pop(0)
            answer = connection.execute(texts[0])
            rows = answer.fetchall()
        except sqlite3.OperationalError:
            # Only the first statement of a transaction waits for a lock; later ones fail.
            self.waits[client] = not self.has_asked[client]
            if self.has_asked[client]:
                self._fail(client, "busy")
            return
        except sqlite3.IntegrityError:
            self._fail(client, "unique")
            return
        [text] = self.left[client].pop(0)
        self.waits[client], self.has_asked[client] = False, connection.in_transaction
        if text.startswith("SELECT"):
            self.told[client].append(rows[0][0] if rows else -1)
        elif text != "COMMIT" and (not text.startswith("INSERT") or "CONFLICT" in text):
            self.told[client].append(answer.rowcount)

    def _fail(self, client, error):
        self.errors[client], self.left[client], self.waits[client] = error, [], False
        if self.clients[client].in_transaction:
            self.clients[client].execute("ROLLBACK")

    def seen(self):
        """Return the observable outcome: each client's results and the committed rows."""
        return self.told, self.errors, self.waits, self.clients[2].execute("SELECT * FROM t ORDER BY id").fetchall()


class Inside:
    """The model side of the comparison."""

    def __init__(self, model):
        self.model, self.errors = model, [None, None]
        [self.state] = model.initial_states()

    def step(self, client):
        """Execute a client's next statement, then all internal steps and unblocked statements."""
        self._take(client)
        while any(
            self._take(one) for one in (0, 1) if self._place(one).endswith("_waits") or "_step" in self._place(one)
        ):
            pass

    def _place(self, client):
        return self.state["_doing"][client].name

    def _take(self, client):
        steps = [one for one in self.model.successors(self.state) if one.arguments["w"] == client]
        own = [one for one in steps if one.action.startswith(f"p{client}_")]
        for step in own:
            self.state = step.state
            for error, words in (("busy", "is locked"), ("unique", "unique")):
                if words in step.title:
                    self.errors[client] = error
        return bool(own)

    def seen(self):
        told = [list(self.state["told"][client]) for client in (0, 1)]
        rows = [(key, row.v, row.u) for key, row in self.state["t"].items() if row is not None]
        return told, self.errors, [self._place(client).endswith("_waits") for client in (0, 1)], rows


def orders(most):
    """Yield a choice function for each of up to `most` interleavings, in depth-first order."""
    chosen = []
    for _ in range(most):
        options, place = [], iter(chosen)

        def choose(some, options=options, place=place):
            options.append((next(place, 0), len(some)))
            return some[options[-1][0]]

        yield choose
        while options and options[-1][0] + 1 == options[-1][1]:
            options.pop()
        if not options:
            return
        chosen = [*(at for at, _ in options[:-1]), options[-1][0] + 1]


MODES = ["deferred", "immediate"]


@pytest.mark.slow_after_first
@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize("seed", range(2))
def test_model_matches_sqlite(tmp_path, mode, seed):
    compare(tmp_path, mode, seed)


@pytest.mark.full
@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize("seed", range(100, 130))
def test_model_matches_sqlite_on_many_programs(tmp_path, mode, seed):
    compare(tmp_path, mode, seed)


def compare(tmp_path, mode, seed):
    """Assert that the model and SQLite agree on the interleavings of one random program."""
    draw = random.Random(seed)
    programs = [program(draw, mode) for _ in (0, 1)]
    text = HEAD.format(mode=mode)
    for client, (lines, _) in enumerate(programs):
        text += f"\n    @autocommit(w=Client)\n    def p{client}(self, w):\n"
        text += "".join(f"        {line}\n" for line in lines)
    path = f"<sqlite {mode} {seed}>"
    linecache.cache[path] = len(text), None, text.splitlines(keepends=True), path
    scope = {"__name__": "orders"}
    exec(compile(text, path, "exec"), scope)
    model, played = scope["Orders"](), 0
    for choose in orders(MOST):
        real, inside, story = Real(tmp_path / f"{played}.db", programs), Inside(model), []
        while ready := real.ready():
            client = choose(ready)
            story.append((client, real.left[client][0][-1]))
            real.step(client)
            inside.step(client)
            assert inside.seen() == real.seen(), "\n".join([text, *map(str, story)])
        for connection in real.clients:
            connection.close()
        played += 1
    assert played > 1
