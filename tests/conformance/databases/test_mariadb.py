"""Differential tests of the InnoDB model against a real MariaDB, over interleavings of random transactions."""

import re
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import closing

import pytest

pymysql = pytest.importorskip("pymysql")

ERRORS = {1062: "unique", 1452: "foreign", 1451: "foreign", 1205: "locked", 1213: "deadlock", 1020: "serialize"}


class Connection:
    """A client connection that sends statements from its own thread, so that the caller does not block."""

    def __init__(self, address, answers):
        self.answers, self.thread, self.sent = answers, ThreadPoolExecutor(1), None
        flags = pymysql.constants.CLIENT
        # As in Django, UPDATE counts matched rows rather than changed rows.
        self.db = pymysql.connect(
            unix_socket=address,
            autocommit=True,
            ssl_disabled=True,
            client_flag=flags.FOUND_ROWS | flags.MULTI_STATEMENTS,
        )

    def ask(self, sql):
        """Execute a statement synchronously and return its rows."""
        with self.db.cursor() as cursor:
            cursor.execute(sql)
            return cursor.fetchall()

    def send(self, sql):
        self.sent = self.thread.submit(self._told, sql)

    def _told(self, sql):
        with self.db.cursor() as cursor:
            try:
                cursor.execute(sql)
            except pymysql.Error as error:
                return self.answers(error=ERRORS.get(error.args[0], error.args))
            return self.answers(rows=[*cursor.fetchall()] if cursor.description else None, changed=cursor.rowcount)

    @property
    def is_busy(self):
        return self.sent is not None

    def answer(self):
        """Return the result of the pending statement, or None if it is not available yet."""
        if self.sent is None or not self.sent.done():
            return None
        result, self.sent = self.sent.result(), None
        return result

    def close(self):
        """Wait for the pending statement, then stop the thread and disconnect."""
        self.thread.shutdown()
        self.db.close()


class Server:
    """One connection per client, plus an observer connection."""

    def __init__(self, address, answers, clients):
        self.connections = {client: Connection(address, answers) for client in clients}
        self.onlooker = Connection(address, answers)

    def settle(self, told):
        """Wait until every client has a result or is blocked on a lock."""
        calm = 0
        while calm < 2:
            for client, one in self.connections.items():
                if (result := one.answer()) is not None:
                    calm = 0
                    told(client, result)
            busy = [one.sent for one in self.connections.values() if one.is_busy]
            if not busy:
                return
            [(_, _, status)] = self.onlooker.ask("SHOW ENGINE INNODB STATUS")
            waiting = len(re.findall("HAS BEEN WAITING", status))
            if waiting == len(busy):
                calm += 1
            else:
                calm = 0
            wait(busy, 0.0005, "FIRST_COMPLETED")

    def give_up(self):
        """Cancel pending statements and roll back all transactions."""
        for one in self.connections.values():
            if one.is_busy:
                self.onlooker.ask(f"KILL QUERY {one.db.thread_id()}")
                one.sent.result()
                one.answer()
            one.ask("ROLLBACK")

    def close(self):
        for one in (self.onlooker, *self.connections.values()):
            one.close()

    def begin(self, level, has_unique):
        """Set the isolation level and create the tables."""
        for connection in self.connections.values():
            connection.ask(f"SET SESSION TRANSACTION ISOLATION LEVEL {level}")
        for sql in (
            "CREATE DATABASE IF NOT EXISTS orders",
            "DROP TABLE IF EXISTS orders.parts, orders.t",
            f"CREATE TABLE orders.t (id int PRIMARY KEY, v int, u int {'UNIQUE' * has_unique})",
            "CREATE TABLE orders.parts (id int PRIMARY KEY, of_t int REFERENCES t (id))",
        ):
            self.onlooker.ask(sql)
        for connection in (self.onlooker, *self.connections.values()):
            connection.ask("USE orders")

    def clear(self, rows):
        """Reset the tables to `rows`. DELETE would leave unpurged rows that interfere with later inserts."""
        self.onlooker.ask("SET foreign_key_checks = 0")
        self.onlooker.ask("TRUNCATE parts")
        self.onlooker.ask("TRUNCATE t")
        self.onlooker.ask(f"INSERT INTO t VALUES {', '.join(map(str, rows))}")


LEVELS = ["read committed", "repeatable read", "serializable"]


def play(address, orders, clients, level, seed, most, *, is_new=False):
    with closing(Server(address, orders.Answer, clients)) as server:
        for connection in server.connections.values():
            # Snapshot isolation is on by default since MariaDB 11.6.
            connection.ask(f"SET innodb_snapshot_isolation = {int(is_new)}")
        assert orders.compare(server, orders.NEW_MARIADB if is_new else orders.MARIADB, level, seed, most) > 0


@pytest.mark.slow
@pytest.mark.parametrize("level", LEVELS)
@pytest.mark.parametrize("seed", range(3))
def test_model_matches_mariadb_with_two_clients(mariadb, orders, level, seed):
    play(mariadb, orders, (1, 2), level, seed, most=10)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("seed", [*range(3), *(pytest.param(seed, marks=pytest.mark.full) for seed in range(100, 120))])
def test_model_matches_mariadb_with_snapshot_isolation(mariadb, orders, seed):
    play(mariadb, orders, (1, 2), "repeatable read", seed, most=10, is_new=True)


@pytest.mark.full
@pytest.mark.parametrize("level", LEVELS)
@pytest.mark.parametrize("seed", range(100, 120))
def test_model_matches_mariadb_with_three_clients(mariadb, orders, level, seed):
    play(mariadb, orders, (1, 2, 3), level, seed, most=40)
