"""Every order of the statements of random transactions, on a real server and in the database of a model.

After each statement both sides have to agree on what each client was told (rows, counts, errors, that it waits), and on
what is committed. Where a model leaves a choice, such as whom a deadlock ends, the server must take one of them.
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
"""What a client has in its notes where there was no row."""
USUAL = ("first", "lock", "lock", "count", "update", "update", "update", "delete", "insert", "insert")


@dataclass
class Words:
    """What one database system calls things, and has. There are `ids` in its table, at first the rows `first`."""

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
    """What a server says of a statement: an error, or rows, or how many it has changed."""

    error: str | None = None
    rows: list | None = None
    changed: int = 0


@dataclass
class Statement:
    """One statement: its lines in the model, its SQL, and what is noted of its answer ("row", "number" or "")."""

    lines: list
    sql: str
    answer: str = ""
    row: str | None = None


def condition(draw, words):
    """The same condition in Django's words and in SQL."""
    known = [("id", "", "="), ("v", "", "="), ("v", "__gte", ">="), ("v", "__lt", "<"), ("u", "", "=")]
    django, sql = {}, ["true"]
    for column, suffix, operator in draw.sample(known, draw.choice([0, 1, 1, 2])):
        value = draw.randint(1, words.ids - 1) if column == "id" else draw.randint(0, 2)
        if any(one.startswith(column) for one in django):
            # no row may match: MariaDB sees that, and looks at none
            continue
        if words.chooses_index and {"id", "u"} <= {column, *django}:
            # which of two indexes MariaDB takes is not said
            continue
        django[column + suffix] = value
        sql.append(f"{column} {operator} {value}")
    chain = "".join(f".filter({name}={value})" for name, value in django.items())
    return chain, " AND ".join(sql)


def statement(draw, words, name, has_unique):
    """A random statement, whose answer is called `name`."""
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
                # in which order PostgreSQL takes the rows is not said, and matters if the new values meet old ones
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
    """What one client does: the lines of its method, and its statements."""
    lines, found = [], []
    for is_transaction in draw.choice([[True], [True], [False], [False, True], [True, False]]):
        indent = "    " * is_transaction
        if is_transaction:
            lines.append("with self.db.atomic():")
            found.append(Statement([], words.begin.format(level)))
        size = draw.randint(1, 3)
        # some of the statements of a transaction stand in a savepoint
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


# -- the model's side


class Inside:
    """The states in which the model may be, after what the clients were told."""

    def __init__(self, text, clients, number):
        path = f"<orders {number}>"
        linecache.cache[path] = len(text), None, text.splitlines(keepends=True), path
        scope = {"__name__": "orders"}
        exec(compile(text, path, "exec"), scope)
        self.model, self.clients, self.known = scope["Orders"](), clients, {}
        [self.start] = self.model.initial_states()
        self.is_serializable = "serializable" in text

    def steps(self, state, client):
        """The steps that a client's own method has now, each with the error that ends it, if one does."""
        for step in self.model.transitions(state):
            if step.action.startswith(f"p{client}_") and repr(step.arguments["w"]) == f"c{client}":
                assert step.fault is None, step.fault
                error = next((one for one in ERRORS if FAILURES[one][1] in step.title), None)
                yield step.state, error

    def after(self, client, state, errors):
        """The states after a client's next statement, once all are at rest; with the errors that clients had."""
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
        # the last error of each client counts
        others = frozenset(one for one in errors if one[0] != client)
        return state, errors if error is None else others | {(client, error)}

    def is_at_statement(self, state, client):
        """True if the client has its answer, and has noted it."""
        place = _by_name(state["_doing"])[f"c{client}"].name
        return not place.endswith("_waits") and "_step" not in place

    def seen(self, state, errors):
        """What each client was told, and what is committed."""
        places, notes, failed = _by_name(state["_doing"]), _by_name(state["told"]), dict(errors)
        clients = tuple(
            (places[f"c{c}"].name.endswith("_waits"), failed.get(c), tuple(notes[f"c{c}"])) for c in self.clients
        )
        rows = tuple((key, row.v, row.u) for key, row in state["t"].items() if row is not None)
        return clients, rows, tuple((key, row.of) for key, row in state["parts"].items() if row is not None)


def _by_name(values):
    return {repr(key): value for key, value in values.items()}


class Play:
    """One order of the statements of all clients, on the server and in the model."""

    def __init__(self, server, words, inside, programs):
        self.words = words
        self.server, self.inside, self.programs = server, inside, programs
        self.at, self.notes, self.errors = dict.fromkeys(programs, 0), {client: [] for client in programs}, {}
        self.possible = {(inside.start, frozenset())}
        self.story = []
        self.refusals, self.is_over = 0, False
        self.values = {row[2] for row in server.onlooker.ask("SELECT * FROM t")}

    def told(self, client, result):
        """The server has answered a client."""
        statement = self.programs[client][self.at[client]]
        self.at[client] += 1
        if result.error:
            self.errors[client] = result.error
            left = [one.sql.partition(" ")[0] for one in self.programs[client][self.at[client] :]]
            is_inside = "RELEASE" in left and "SAVEPOINT" not in left[: left.index("RELEASE")]
            if is_inside and result.error in self.words.catches:
                # the error is caught, and what stands behind the savepoint goes on
                self.server.connections[client].ask("ROLLBACK TO SAVEPOINT s1")
                self.at[client] += left.index("RELEASE") + 1
                return
            self.at[client] = len(self.programs[client])
            self.server.connections[client].ask("ROLLBACK")
        elif statement.answer:
            rows = result.rows
            # MariaDB counts a row that is changed instead of a new one twice
            changed = min(result.changed, 1) if statement.sql.startswith("INSERT") else result.changed
            number = changed if rows is None else rows[0][0] if rows else NOTHING
            if statement.answer == "row":
                number = rows[0][0] * 16 + rows[0][1] * 4 + rows[0][2] if rows else NOTHING
            self.notes[client].append(number)

    def ready(self):
        """The clients that have a statement to send. What nobody notices, such as BEGIN, goes with the one behind."""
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
        """A client's next statement. False if the model has no such answers."""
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
            # the server remembers what was read by table and page, and may refuse more
            self.is_over = True
            return True
        self.refusals = refusals
        self.values |= {row[2] for row in rows[0]}
        if not self.possible and self.words.keeps_entries and self.server.connections[client].is_busy:
            # an index keeps for a moment what is gone, and who writes that value again locks the next one, too
            self.is_over = self.values != {row[2] for row in rows[0]}
            if self.is_over:
                return True
        self.story.append((client, sql, real))
        if not self.possible:
            self.story += [("the model", self.inside.seen(*one)) for one in after]
        return bool(self.possible)


def orders(most, play):
    """Play all orders, or the first `most`: `play` is given what chooses, each time otherwise."""
    chosen = []
    for _ in range(most):
        options, place = [], iter(chosen)

        def choose(some, options=options, place=place):
            # who gets a lock that is free is up to the server, so that there may be fewer the next time
            options.append((min(next(place, 0), len(some) - 1), len(some)))
            return some[options[-1][0]]

        play(choose)
        while options and options[-1][0] + 1 == options[-1][1]:
            options.pop()
        if not options:
            return
        chosen = [*(at for at, _ in options[:-1]), options[-1][0] + 1]


def compare(server, words, level, seed, most):
    """Play the orders of one random program. Returns how many there were."""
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
