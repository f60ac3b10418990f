"""Differential testing of the database model against a real server, over interleavings of random transactions.

After each statement, both sides must agree on the committed rows and on each client's result (rows, count, error, or
blocked). Where the model is nondeterministic, as for a deadlock victim, the server must match one outcome.
"""

import linecache
import random
from collections.abc import Callable
from dataclasses import dataclass, replace

import pytest

from quorate.language.database.split_transaction import FAILURES

HEAD = """\
from quorate import *
from quorate import DatabaseError, F, IntegrityError, {db}, autocommit, table

class Orders(Model):
    Client = Node({clients})
    Row = Record(v=Int(0, 3), u=Int(0, 3))
    db = {db}({level!r})
    t = table(Row, id=Int(1, {ids}), rows={rows}{unique})
    Part = Record(of=t)
    parts = table(Part, id=Int(1, 2), rows=None)
    told = Map(Client, Seq(Int(-1, 99), 12), init=())
"""
ERRORS = ("unique", "foreign", "locked", "deadlock", "serialize")
QUIET = ("BEGIN", "SAVEPOINT", "RELEASE")
NOTHING = -1
"""The value that a client records when a query returns no row."""
USUAL = ("first", "lock", "lock", "count", "update", "update", "update", "delete", "insert", "insert")


@dataclass
class Words:
    """The SQL dialect and features of a database system. Its table has `ids` keys and starts with the rows `first`."""

    db: str
    begin: str
    replace: str
    ignore: Callable
    levels: tuple
    caught: str = "DatabaseError"
    catches: tuple = ERRORS
    order: str = "ORDER BY id"
    ids: int = 3
    first: tuple = (1, 2)
    unique: float = 0.5
    chooses_index: bool = False
    keeps_entries: bool = False
    statements: tuple = (*USUAL, "upsert", "part", "part", "move", "less")


POSTGRES = Words(
    "Postgres",
    "BEGIN ISOLATION LEVEL {}",
    "ON CONFLICT (id) DO UPDATE SET",
    "{} ON CONFLICT DO NOTHING".format,
    ("read committed", "repeatable read", "serializable"),
    order="ORDER BY id + 0",
)
MARIADB = Words(
    "MySQL",
    "BEGIN",
    "ON DUPLICATE KEY UPDATE",
    lambda insert: insert.replace("INSERT", "INSERT IGNORE"),
    ("read committed", "repeatable read", "serializable"),
    caught="IntegrityError",
    chooses_index=True,
    keeps_entries=True,
    catches=("unique", "foreign"),
    ids=5,
    first=(2, 4),
    statements=(*USUAL, "swap", "upsert", "part", "part", "move", "less"),
)
NEW_MARIADB = replace(MARIADB, db="MariaDB", levels=("repeatable read",))


@dataclass
class Answer:
    """A server's response to a statement: an error, rows, or the number of changed rows."""

    error: str | None = None
    rows: list | None = None
    changed: int = 0


@dataclass
class Statement:
    """A statement as model source and as SQL. `answer` is the kind of result to record: "row", "number" or ""."""

    lines: list
    sql: str
    answer: str = ""
    row: str | None = None


def condition(draw, words):
    """Return a random condition, both as Django-style filters and as SQL."""
    known = [("id", "", "="), ("v", "", "="), ("v", "__gte", ">="), ("v", "__lt", "<"), ("u", "", "=")]
    django, sql = {}, ["true"]
    for column, suffix, operator in draw.sample(known, draw.choice([0, 1, 1, 2])):
        value = draw.randint(1, words.ids - 1) if column == "id" else draw.randint(0, 2)
        if any(one.startswith(column) for one in django):
            # MariaDB would detect a contradictory condition and read no rows.
            continue
        if words.chooses_index and {"id", "u"} <= {column, *django}:
            # It is unspecified which of two indexes MariaDB uses.
            continue
        django[column + suffix] = value
        sql.append(f"{column} {operator} {value}")
    chain = "".join(f".filter({name}={value})" for name, value in django.items())
    return chain, " AND ".join(sql)


def statement(draw, words, name, has_unique):
    """Return a random statement that assigns its result to the variable `name`."""
    where, sql = condition(draw, words)
    lock, locks = draw.choice([("", ""), ("nowait=True", " NOWAIT"), ("skip_locked=True", " SKIP LOCKED"), ("", "")])
    match draw.choice(words.statements):
        case "first":
            read = f"SELECT id, v, u FROM t WHERE {sql} {words.order} LIMIT 1"
            return Statement([f"{name} = self.t{where}.first()"], read, "row")
        case "lock":
            read = f"SELECT id, v, u FROM t WHERE {sql} {words.order} LIMIT 1 FOR UPDATE{locks}"
            return Statement([f"{name} = self.t{where}.select_for_update({lock}).first()"], read, "row")
        case "count":
            return Statement([f"{name} = self.t{where}.count()"], f"SELECT count(v) FROM t WHERE {sql}", "number")
        case "update":
            column = draw.choice("vvu" if has_unique else "vu")
            value = str(draw.randint(0, 3))
            own, its = draw.choice([(value, value), (f'(F("{column}") + 1) % 4', f"({column} + 1) % 4")])
            if has_unique and column == "u":
                # PostgreSQL's row order is unspecified, and it matters if new values collide with old ones.
                own = its = value
            change = f"UPDATE t SET {column} = {its} WHERE {sql}"
            return Statement([f"{name} = self.t{where}.update({column}={own})"], change, "number")
        case "swap":
            change = f"UPDATE t SET v = (u + 1) % 4, u = v WHERE {sql}"
            return Statement([f'{name} = self.t{where}.update(v=(F("u") + 1) % 4, u=F("v"))'], change, "number")
        case "delete":
            return Statement([f"{name} = self.t{where}.delete()"], f"DELETE FROM t WHERE {sql}", "number")
        case "part":
            part, whole = draw.randint(1, 2), draw.randint(1, words.ids)
            return Statement(
                [f"self.parts.create(id={part}, of={whole})"], f"INSERT INTO parts VALUES ({part}, {whole})"
            )
        case "move":
            old, new = draw.randint(1, words.ids), draw.randint(1, words.ids)
            change = f"UPDATE parts SET of_t = {new} WHERE of_t = {old}"
            return Statement([f"{name} = self.parts.filter(of={old}).update(of={new})"], change, "number")
        case "less":
            whole = draw.randint(1, words.ids)
            return Statement(
                [f"{name} = self.parts.filter(of={whole}).delete()"],
                f"DELETE FROM parts WHERE of_t = {whole}",
                "number",
            )
        case "upsert":
            key, v, u = draw.randint(1, words.ids), draw.randint(0, 3), draw.randint(0, 3)
            insert = f"INSERT INTO t VALUES ({key}, {v}, {u}) {words.replace} v = {v}, u = {u}"
            return Statement(
                [f'{name} = self.t.create(id={key}, v={v}, u={u}, on_conflict="update")'], insert, "number"
            )
    key, v, u = draw.randint(1, words.ids), draw.randint(0, 3), draw.randint(0, 3)
    insert, made = f"INSERT INTO t VALUES ({key}, {v}, {u})", f"self.t.create(id={key}, v={v}, u={u}"
    if draw.random() < 0.4:
        return Statement([f'{name} = {made}, on_conflict="nothing")'], words.ignore(insert), "number")
    return Statement([f"{made})"], insert)


def program(draw, words, level, has_unique):
    """Return a random client program: the source lines of its method, and its statements."""
    lines, found = [], []
    for is_transaction in draw.choice([[True], [True], [False], [False, True], [True, False]]):
        indent = "    " * is_transaction
        if is_transaction:
            lines.append("with self.db.atomic():")
            found.append(Statement([], words.begin.format(level)))
        size = draw.randint(1, 3)
        # Some transactions wrap their last statements in a savepoint.
        inner = range(draw.randrange(size), size) if is_transaction and draw.random() < 0.4 else range(0)
        for number in range(size):
            if inner and number == inner[0]:
                lines += [f"{indent}try:", f"{indent}    with self.db.atomic():"]
                found.append(Statement([], "SAVEPOINT s1"))
                indent += "        "
            name = f"x{len(found)}"
            one = statement(draw, words, name, has_unique)
            found.append(one)
            lines += [indent + line for line in one.lines]
            note = {
                "row": f"{NOTHING} if {name} is None else {name}.id * 16 + {name}.v * 4 + {name}.u",
                "number": name,
            }.get(one.answer)
            if note is not None:
                lines.append(f"{indent}self.told[w].append({note})")
            if inner and number == inner[-1]:
                indent = indent[:-8]
                lines += [f"{indent}except {words.caught}:", f"{indent}    pass"]
                found.append(Statement([], "RELEASE SAVEPOINT s1"))
        if is_transaction:
            found.append(Statement([], "COMMIT"))
    return lines, found


# -- the model side


class Inside:
    """The model side of the comparison: computes the states that can follow each statement."""

    def __init__(self, text, clients, number):
        path = f"<orders {number}>"
        linecache.cache[path] = len(text), None, text.splitlines(keepends=True), path
        scope = {"__name__": "orders"}
        exec(compile(text, path, "exec"), scope)
        self.model, self.clients, self.known = scope["Orders"](), clients, {}
        [self.start] = self.model.initial_states()
        self.is_serializable = "serializable" in text

    def steps(self, state, client):
        """Yield the successor state and the error (or None) of each enabled step of the client's method."""
        for step in self.model.transitions(state):
            if step.action.startswith(f"p{client}_") and repr(step.arguments["w"]) == f"c{client}":
                assert step.fault is None, step.fault
                error = next((one for one in ERRORS if FAILURES[one][1] in step.title), None)
                yield step.state, error

    def after(self, client, state, errors):
        """Return the (state, errors) pairs after a client's next statement, once all clients have settled."""
        key = client, state, errors
        if key not in self.known:
            todo = [self._told(after, client, errors, error) for after, error in self.steps(state, client)]
            assert todo, "the model has no such statement"
            seen, rest = set(todo), set()
            while todo:
                now, told = todo.pop()
                more = [
                    self._told(after, other, told, error)
                    for other in self.clients
                    if not self.is_at_statement(now, other)
                    for after, error in self.steps(now, other)
                ]
                if not more:
                    rest.add((now, told))
                todo += [one for one in more if one not in seen]
                seen.update(more)
            self.known[key] = rest
        return self.known[key]

    @staticmethod
    def _told(state, client, errors, error):
        # Keep only the latest error of each client.
        others = frozenset(one for one in errors if one[0] != client)
        return state, errors if error is None else others | {(client, error)}

    def is_at_statement(self, state, client):
        """Return True if the client has received and recorded its last result."""
        place = _by_name(state["_doing"])[f"c{client}"].name
        return not place.endswith("_waits") and "_step" not in place

    def seen(self, state, errors):
        """Return the observable outcome: each client's results and the committed rows."""
        places, notes, failed = _by_name(state["_doing"]), _by_name(state["told"]), dict(errors)
        clients = tuple(
            (places[f"c{c}"].name.endswith("_waits"), failed.get(c), tuple(notes[f"c{c}"])) for c in self.clients
        )
        rows = tuple((key, row.v, row.u) for key, row in state["t"].items() if row is not None)
        return clients, rows, tuple((key, row.of) for key, row in state["parts"].items() if row is not None)


def _by_name(values):
    return {repr(key): value for key, value in values.items()}


class Play:
    """One interleaving of the clients' statements, executed on the server and in the model."""

    def __init__(self, server, words, inside, programs):
        self.words = words
        self.server, self.inside, self.programs = server, inside, programs
        self.at, self.notes, self.errors = dict.fromkeys(programs, 0), {client: [] for client in programs}, {}
        self.possible = {(inside.start, frozenset())}
        self.story = []
        self.refusals, self.is_over = 0, False
        self.values = {row[2] for row in server.onlooker.ask("SELECT * FROM t")}

    def told(self, client, result):
        """Record the server's response to a client."""
        statement = self.programs[client][self.at[client]]
        self.at[client] += 1
        if result.error:
            self.errors[client] = result.error
            left = [one.sql.partition(" ")[0] for one in self.programs[client][self.at[client] :]]
            is_inside = "RELEASE" in left and "SAVEPOINT" not in left[: left.index("RELEASE")]
            if is_inside and result.error in self.words.catches:
                # The client catches the error and continues after the savepoint.
                self.server.connections[client].ask("ROLLBACK TO SAVEPOINT s1")
                self.at[client] += left.index("RELEASE") + 1
                return
            self.at[client] = len(self.programs[client])
            self.server.connections[client].ask("ROLLBACK")
        elif statement.answer:
            rows = result.rows
            # MariaDB counts an upsert that updates an existing row as two rows.
            changed = min(result.changed, 1) if statement.sql.startswith("INSERT") else result.changed
            number = changed if rows is None else rows[0][0] if rows else NOTHING
            if statement.answer == "row":
                number = rows[0][0] * 16 + rows[0][1] * 4 + rows[0][2] if rows else NOTHING
            self.notes[client].append(number)

    def ready(self):
        """Return the clients that can send a statement, after sending unobservable ones such as BEGIN."""
        found = []
        for client, statements in self.programs.items():
            connection = self.server.connections[client]
            if not connection.is_busy:
                while self.at[client] < len(statements) and statements[self.at[client]].sql.startswith(QUIET):
                    connection.ask(statements[self.at[client]].sql)
                    self.at[client] += 1
                found += [client] if self.at[client] < len(statements) else []
        return found

    def step(self, client):
        """Execute a client's next statement. Return False if no model state matches the server's response."""
        sql = self.programs[client][self.at[client]].sql
        self.server.connections[client].send(sql)
        self.server.settle(self.told)
        clients = tuple(
            (self.server.connections[c].is_busy, self.errors.get(c), tuple(self.notes[c])) for c in self.programs
        )
        rows = [tuple(self.server.onlooker.ask(f"SELECT * FROM {name} ORDER BY id")) for name in ("t", "parts")]
        real = clients, *rows
        after = {one for state, errors in self.possible for one in self.inside.after(client, state, errors)}
        self.possible = {one for one in after if self.inside.seen(*one) == real}
        refusals = sum(error == "serialize" for error in self.errors.values())
        if not self.possible and refusals > self.refusals and self.inside.is_serializable:
            # The server tracks reads per table and page, so it may abort more transactions than the model.
            self.is_over = True
            return True
        self.refusals = refusals
        self.values |= {row[2] for row in rows[0]}
        if not self.possible and self.words.keeps_entries and self.server.connections[client].is_busy:
            # An index briefly keeps deleted entries, and rewriting such a value also locks the next entry.
            self.is_over = self.values != {row[2] for row in rows[0]}
            if self.is_over:
                return True
        self.story.append((client, sql, real))
        if not self.possible:
            self.story += [("the model", self.inside.seen(*one)) for one in after]
        return bool(self.possible)


def orders(most, play):
    """Enumerate up to `most` interleavings depth-first, calling `play` with a choice function for each."""
    chosen = []
    for _ in range(most):
        options, place = [], iter(chosen)

        def choose(some, options=options, place=place):
            # The server decides which client gets a released lock, so a replay may offer fewer options.
            options.append((min(next(place, 0), len(some) - 1), len(some)))
            return some[options[-1][0]]

        play(choose)
        while options and options[-1][0] + 1 == options[-1][1]:
            options.pop()
        if not options:
            return
        chosen = [*(at for at, _ in options[:-1]), options[-1][0] + 1]


def compare(server, words, level, seed, most):
    """Compare the interleavings of one random program on both sides. Return how many ran to completion."""
    draw, clients, played = random.Random(seed), [*server.connections], 0
    has_unique = draw.random() < words.unique
    start = [(key, draw.randint(0, 2), number) for number, key in enumerate(words.first)]
    rows = {key: f"Row(v={v}, u={u})" for key, v, u in start} | {
        key: None for key in range(1, words.ids + 1) if key not in words.first
    }
    text = HEAD.format(
        db=words.db,
        clients=len(clients),
        level=level,
        ids=words.ids,
        rows="{" + ", ".join(f"{key}: {row}" for key, row in sorted(rows.items())) + "}",
        unique=', unique=["u"]' * has_unique,
    )
    programs = {}
    for client in clients:
        lines, programs[client] = program(draw, words, level, has_unique)
        text += f"\n    @autocommit(w=Client)\n    def p{client}(self, w):\n" + "".join(
            f"        {one}\n" for one in lines
        )
    inside = Inside(text, clients, seed)
    server.begin(level, has_unique)

    def play(choose):
        nonlocal played
        server.clear(start)
        one = Play(server, words, inside, programs)
        while not one.is_over and (ready := one.ready()):
            is_same = one.step(choose(ready))
            if not is_same or one.is_over:
                server.give_up()
            if not is_same:
                pytest.fail("\n".join([text, *map(str, one.story)]))
        played += not one.is_over

    orders(most, play)
    return played
