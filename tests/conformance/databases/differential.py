"""Differential testing of the database model against a real server, over random schedules of random programs.

After each statement, the server's outcome (each client's results, error and blocking, and the committed rows) must be
one that the model allows. The model is nondeterministic, so the comparison tracks the set of states that still match.
"""

from __future__ import annotations

import linecache
import random
import traceback
from collections.abc import Collection
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from compiled_steps import assume_compiled
from random_transactions import COLUMNS, NO_ROW, Program, Row, Statement, encode_row, generate, literal
from server_drivers import OBSERVER, Driver, Response

from quorate.data.errors import QuorateError
from quorate.extensions.database.frontend.split_transaction import FAILURES

ERRORS = ("unique", "foreign", "busy", "locked", "deadlock", "serialize", "unsaved")
UNOBSERVABLE = ("BEGIN", "SAVEPOINT", "RELEASE")
REFUSAL = "not modeled: this transaction reinserted the id"
"""The diagnostic of the one construct that the model refuses during a search, rather than when it loads."""
COMMITTED_ROWS = "SELECT 0, t.* FROM t UNION ALL SELECT 1, parts.* FROM parts ORDER BY 1, 2"

Errors = tuple[tuple[str, ...], ...]
Configuration = tuple[Any, Errors]
"""A model state, and the errors that each client has received."""


class Outcome(NamedTuple):
    """The observable state: the blocked clients, each client's errors and results, and the committed rows."""

    blocked: tuple[int, ...]
    errors: Errors
    results: tuple[tuple[int, ...], ...]
    t: tuple[Row, ...]
    parts: tuple[Row, ...]

    def __str__(self) -> str:
        return " ".join(f"{name}={value}" for name, value in self._asdict().items())

    @property
    def aborts(self) -> tuple[int, ...]:
        """The number of deadlocks and serialization failures of each client."""
        return tuple(errors.count("deadlock") + errors.count("serialize") for errors in self.errors)


class ModelRunner:
    """The model's side of the comparison. It caches transitions, which the schedules of a program share."""

    def __init__(self, program: Program) -> None:
        path = f"<random transactions {hash(program.source)}>"
        linecache.cache[path] = len(program.source), None, program.source.splitlines(keepends=True), path
        scope: dict[str, Any] = {"__name__": "clients"}
        exec(compile(program.source, path, "exec"), scope)
        self.model, self.clients = assume_compiled(scope["Clients"]()), [*program.clients]
        [state] = self.model.initial_states()
        self.initial: Configuration = state, ((),) * len(self.clients)
        self.transitions: dict[tuple[Any, int], list[tuple[Any, str | None]]] = {}
        self.must_move: set[tuple[Any, int]] = set()
        self.settled: dict[tuple[Configuration, int], dict[Configuration, Outcome]] = {}

    def _transitions(self, state: Any, client: int) -> list[tuple[Any, str | None]]:
        """Return the next state and the error of each enabled step of a client."""
        place = state["_doing"][client].name
        prefix = f"p{client}_" if place == "idle" else place.removesuffix("_waits")
        methods = tuple(f"p{other}_" for other in self.clients)
        transitions = []
        for action in self.model._meta.actions:
            if action.kind == "init" or (action.name.startswith(methods) and not action.name.startswith(prefix)):
                continue
            for arguments, before in self.model._interpreter.choices(action, state):
                if arguments.get("w") == client and (
                    step := self.model._interpreter.run_action(action, arguments, before)
                ):
                    if step.fault is not None:
                        raise ModelFaultError(f"{step.action}: {step.fault}")
                    if step.state is not None:
                        error = next((name for name in ERRORS if FAILURES[name][1] in step.title), None)
                        transitions.append((step.state, error))
                        if action.name not in self.model._plan_dependent_steps:
                            self.must_move.add((state, client))
        return transitions

    def _successors(self, configuration: Configuration, client: int) -> list[Configuration]:
        state, errors = configuration
        if (state, client) not in self.transitions:
            self.transitions[state, client] = self._transitions(state, client)
        return [
            (after, tuple((*old, error) if error and other == client else old for other, old in enumerate(errors, 1)))
            for after, error in self.transitions[state, client]
        ]

    def after_statement(self, start: Configuration, client: int) -> dict[Configuration, Outcome]:
        """Return the configurations in which every client is idle or blocked, after a client's next statement."""
        if (start, client) not in self.settled:
            stack, settled = self._successors(start, client), {}
            visited = set(stack)
            while stack:
                current = stack.pop()
                places = {other: current[0]["_doing"][other].name for other in self.clients}
                # Recording a result commutes with every other step, so one order suffices.
                recording = [other for other, place in places.items() if "_step" in place][:1]
                waiting = [other for other, place in places.items() if place.endswith("_waits")]
                moves = [self._successors(current, other) for other in recording or waiting]
                # A client is blocked unless it has a step that the model does not mark as merely possible.
                if not any((current[0], other) in self.must_move for other in recording or waiting):
                    settled[current] = self._outcome(current, waiting)
                fresh = {after for move in moves for after in move} - visited
                visited |= fresh
                stack += fresh
            self.settled[start, client] = settled
        return self.settled[start, client]

    def _outcome(self, configuration: Configuration, blocked: list[int]) -> Outcome:
        state, errors = configuration
        tables = (
            tuple(
                (key, *(getattr(row, column) for column in columns))
                for key, row in (state[name].items() if name in self.model._meta.variables else ())
                if row is not None
            )
            for name, columns in COLUMNS.items()
        )
        return Outcome(tuple(blocked), errors, tuple(tuple(state["results"][c]) for c in self.clients), *tables)


class ModelFaultError(Exception):
    """An exception or a type violation in a step of the model."""


class ServerRunner:
    """The server's side of the comparison: the clients of a program, during one schedule."""

    def __init__(self, driver: Driver, program: Program) -> None:
        self.driver, self.program = driver, program
        self.remaining = {client: [*statements] for client, statements in program.clients.items()}
        self.results: dict[int, list[int]] = {client: [] for client in program.clients}
        self.errors: dict[int, list[str]] = {client: [] for client in program.clients}
        self.rows: dict[tuple[int, str], Row | None] = {}
        self.log: list[str] = []

    def ready_clients(self) -> list[int]:
        """Return the clients that can send a statement, after sending unobservable ones such as BEGIN."""
        idle = [client for client in self.remaining if client not in self.driver.pending]
        for client in idle:
            statements = self.remaining[client]
            while statements:
                if statements[0].sql.startswith(UNOBSERVABLE):
                    self._execute(client, statements[0].sql)
                elif not statements[0].source or self.rows[client, statements[0].source]:
                    break
                del statements[0]
        return [client for client in idle if self.remaining[client]]

    def _execute(self, client: int, sql: str) -> None:
        self.log.append(f"p{client}: {sql}")
        self.driver.execute(client, sql)

    def step(self, client: int) -> Outcome:
        """Send a client's next statement, and return the outcome once every client is idle or blocked."""
        statement = self.remaining[client][0]
        sql = statement.sql.format(*map(literal, self.rows.get((client, statement.source)) or ()))
        self.log.append(f"p{client}: {sql}")
        self.driver.send(client, sql, self._receive)
        if client in self.driver.pending:
            self.log.append(f"    p{client} is blocked")
        rows = self.driver.execute(OBSERVER, COMMITTED_ROWS)
        while self.driver.catch_up(self._receive):
            rows = self.driver.execute(OBSERVER, COMMITTED_ROWS)
        return Outcome(
            tuple(sorted(self.driver.pending)),
            tuple(map(tuple, self.errors.values())),
            tuple(map(tuple, self.results.values())),
            *(tuple(row[1:] for row in rows if row[0] == table) for table in (0, 1)),
        )

    def _receive(self, client: int, response: Response) -> None:
        statement, rows = self.remaining[client].pop(0), response.rows
        if statement.fallback and response.error in ("unique", "foreign"):
            self.errors[client].append(response.error)
            self._execute(client, "ROLLBACK TO SAVEPOINT s2")
            self.remaining[client][:0] = statement.fallback
        elif response.error:
            self.log.append(f"    p{client} fails: {response.error}")
            self._handle_error(client, response.error)
        elif statement.result == "found":
            if rows:
                self.results[client].append(0)
            elif statement.fallback:
                self.remaining[client][:0] = statement.fallback
            else:
                # get_or_create raises the error of its INSERT again.
                self._handle_error(client, self.errors[client].pop())
        elif statement.if_no_row == "unsaved" and not response.changed:
            self._handle_error(client, "unsaved")
        elif statement.if_no_row and not response.changed:
            self.remaining[client].insert(0, Statement(statement.if_no_row, source=statement.source))
        elif statement.result:
            if statement.result == "row":
                self.rows[client, statement.target] = rows[0] if rows else None
                result = encode_row(rows[0]) if rows else NO_ROW
            elif statement.result == "value":
                result = rows[0][0]
            else:
                result = len(rows) if statement.result == "length" else response.changed
            self.log.append(f"    p{client} gets {result}")
            self.results[client].append(result)

    def _handle_error(self, client: int, error: str) -> None:
        """Continue after the enclosing savepoint if the client catches the error, and otherwise end its method."""
        self.errors[client].append(error)
        statements = self.remaining[client]
        verbs = [statement.sql.partition(" ")[0] for statement in statements]
        is_nested = "RELEASE" in verbs and "SAVEPOINT" not in verbs[: verbs.index("RELEASE")]
        if is_nested and (self.program.database != "mariadb" or error in ("unique", "foreign")):
            self._execute(client, "ROLLBACK TO SAVEPOINT s1")
            del statements[: verbs.index("RELEASE")]
        else:
            self._execute(client, "ROLLBACK")
            statements.clear()


@dataclass
class Report:
    """The counts of a run, and the shortest disagreement of each program that has one.

    `ambiguous_steps` counts the steps at which the model allowed an outcome besides the server's. `loose_steps` counts
    those at which such an outcome has the same deadlock victims and serialization failures as the server's.
    """

    programs: int = 0
    schedules: int = 0
    failed_schedules: int = 0
    refused_schedules: int = 0
    steps: int = 0
    ambiguous_steps: int = 0
    loose_steps: int = 0
    disagreements: list[str] = field(default_factory=list)
    rejections: list[str] = field(default_factory=list)

    def __str__(self) -> str:
        steps = max(self.steps, 1)
        return (
            f"{self.schedules} schedules of {self.programs} programs: {self.failed_schedules} schedules of "
            f"{len(self.disagreements)} programs disagree, and {len(self.rejections)} programs do not build.\n"
            f"The model refuses {self.refused_schedules} schedules that reinsert an id still in the snapshot.\n"
            f"The model allows more than the server did at {self.ambiguous_steps / steps:.1%} of {self.steps} steps, "
            f"and at {self.loose_steps / steps:.1%} apart from deadlock victims and serialization failures."
        )


def run_schedule(server: ServerRunner, model: ModelRunner, rng: random.Random, report: Report) -> list[str]:
    """Run one random schedule. Return its log if the model lacks the server's outcome, and otherwise no lines."""
    candidates, client = [model.initial], None
    # Long runs of one client reach the schedules in which a transaction fits between two statements of another.
    stickiness = rng.choice([0, 0, 0.5])
    while ready := server.ready_clients():
        client = client if client in ready and rng.random() < stickiness else rng.choice(ready)
        actual = server.step(client)
        try:
            allowed = {key: value for old in candidates for key, value in model.after_statement(old, client).items()}
        except ModelFaultError as fault:
            if REFUSAL in str(fault):
                report.refused_schedules += 1
                return []
            return [*server.log, f"server: {actual}", f"model:  fails in {fault}"]
        candidates = [configuration for configuration, outcome in allowed.items() if outcome == actual]
        others = set(allowed.values()) - {actual}
        if not candidates:
            return [*server.log, f"server: {actual}", *sorted(f"model:  {other}" for other in others or ["no step"])]
        report.steps += 1
        report.ambiguous_steps += bool(others)
        report.loose_steps += any(other.aborts == actual.aborts for other in others)
    return []


def compare(
    driver: Driver,
    database: str,
    features: Collection[str],
    *,
    seed: int,
    schedules: int,
    per_program: int,
    level: str | None = None,
) -> Report:
    """Run about `schedules` schedules, `per_program` for each of the programs with seeds from `seed` upward."""
    report = Report()
    for program_seed in range(seed, seed + -(-schedules // per_program)):
        compare_program(driver, generate(database, program_seed, features, level), program_seed, per_program, report)
    return report


def compare_program(driver: Driver, program: Program, seed: int, schedules: int, report: Report) -> None:
    """Run random schedules of one program, and add their results to `report`."""
    heading = f"# seed {seed}, features {','.join(sorted(program.features))}\n{program.source}"
    report.programs += 1
    try:
        model = ModelRunner(program)
    except QuorateError as error:
        report.rejections.append(f"{heading}\ndoes not build: {''.join(traceback.format_exception_only(error))}")
        return
    driver.load(program)
    rng, logs = random.Random(seed), []
    for _ in range(schedules):
        driver.reset()
        try:
            logs.append(run_schedule(ServerRunner(driver, program), model, rng, report))
        finally:
            driver.abort()
    report.schedules += schedules
    if failures := [log for log in logs if log]:
        report.failed_schedules += len(failures)
        report.disagreements.append("\n".join([heading, *program.schema, *program.inserts, *min(failures, key=len)]))
