"""Differential tests of schedules that random programs rarely reach. Rows 2 and 4 start with the keys 0 and 1."""

from contextlib import closing

import pytest
from differential import ModelRunner, ServerRunner
from random_transactions import scripted
from server_drivers import DRIVERS

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]


def insert(row, key):
    return f"create(id={row}, v=0, u={key})", f"INSERT INTO t VALUES ({row}, 0, {'NULL' if key is None else key})"


def upsert(row, key):
    sql = f"INSERT INTO t VALUES ({row}, 1, {key}) ON DUPLICATE KEY UPDATE v = 1, u = {key}"
    return f"create(id={row}, v=1, u={key}, on_conflict='update')", sql


def lock(column, value, *, skip=False):
    sql = f"SELECT * FROM t WHERE {column} = {value} FOR UPDATE{' SKIP LOCKED' * skip}"
    return f"filter({column}={value}).select_for_update(skip_locked={skip}).first()", sql


COMMIT = None
SKIPPING_SCAN = lock("v", 3, skip=True)

# Each schedule is a list of (client, statement), with the clients that are blocked at its end.
SCHEDULES = {
    "unique search locks the gap below its key": ([(1, lock("u", 0)), (2, insert(5, None))], (2,)),
    "unique search that waits for the row holds that gap": (
        [(1, lock("id", 2)), (3, lock("u", 0)), (2, insert(5, None))],
        (2, 3),
    ),
    "request for an uncommitted key covers that gap": (
        [(1, insert(1, 3)), (2, lock("u", 3)), (3, insert(5, 2))],
        (2, 3),
    ),
    "id search that skips its row locks the next gap": (
        [(1, lock("id", 2)), (2, lock("id", 2, skip=True)), (1, insert(3, 3))],
        (1,),
    ),
    "scan does not lock the gap below a skipped row": ([(1, lock("id", 4)), (2, SKIPPING_SCAN), (1, insert(3, 3))], ()),
    "scan locks the gap below other rows": ([(1, lock("id", 4)), (2, SKIPPING_SCAN), (1, insert(1, 3))], (1,)),
    "upsert keeps its place in the queue": (
        [(3, lock("id", 2)), (1, upsert(3, 0)), (2, lock("id", 2)), (3, COMMIT)],
        (2,),
    ),
    "upsert does not claim its id again": (
        [(2, lock("id", 2)), (1, upsert(3, 0)), (3, lock("id", 3)), (2, COMMIT)],
        (),
    ),
}


@pytest.fixture
def driver(mariadb):
    pytest.importorskip("pymysql")
    with closing(DRIVERS["mariadb"](mariadb)) as connected:
        yield connected


@pytest.mark.parametrize("name", SCHEDULES)
def test_model_includes_the_schedule(driver, name):
    schedule, blocked = SCHEDULES[name]
    clients = sorted({client for client, _ in schedule})
    transactions = [[sql for owner, sql in schedule if owner == client and sql is not COMMIT] for client in clients]
    program = scripted("repeatable read", ["unique", "nulls"], transactions, "mariadb")
    model, server = ModelRunner(program), ServerRunner(driver, program)
    driver.load(program)
    driver.reset()
    candidates = [model.initial]
    try:
        for client, _ in schedule:
            assert client in server.ready_clients()
            actual = server.step(client)
            allowed = {new: seen for old in candidates for new, seen in model.after_statement(old, client).items()}
            assert actual in allowed.values(), "\n".join(server.log)
            candidates = [new for new, seen in allowed.items() if seen == actual]
    finally:
        driver.abort()
    assert actual.blocked == blocked
