"""Differential tests of the PostgreSQL model against a real server, over interleavings of random transactions."""

import select

import pytest

psycopg = pytest.importorskip("psycopg")
pq = psycopg.pq

ERRORS = {"23505": "unique", "23503": "foreign", "55P03": "locked", "40P01": "deadlock", "40001": "serialize"}


class Connection:
    """A client connection that can send a statement without blocking on the result."""

    def __init__(self, address, answers):
        self.answers = answers
        self.pg = pq.PGconn.connect(address.encode())
        assert self.pg.status == pq.ConnStatus.OK, self.pg.error_message
        for setting in ("enable_seqscan=off", "enable_bitmapscan=off", "client_min_messages=error", "jit=off"):
            self.ask(f"SET {setting}")
        self.is_busy = False

    def ask(self, sql):
        """Execute a statement synchronously and return its rows."""
        result = self.pg.exec_(sql.encode())
        assert result.status in (pq.ExecStatus.COMMAND_OK, pq.ExecStatus.TUPLES_OK), (sql, result.error_message)
        return [tuple(int(result.get_value(row, at)) for at in range(result.nfields)) for row in range(result.ntuples)]

    def send(self, sql):
        self.pg.send_query(sql.encode())
        self.is_busy = True

    def answer(self, seconds):
        """Return the result of the pending statement, or None if it is not available within `seconds`."""
        if not select.select([self.pg.socket], [], [], seconds)[0]:
            return None
        self.pg.consume_input()
        if self.pg.is_busy():
            return None
        result = self.pg.get_result()
        while self.pg.get_result() is not None:
            pass
        self.is_busy = False
        if result.status == pq.ExecStatus.FATAL_ERROR:
            state = result.error_field(pq.DiagnosticField.SQLSTATE).decode()
            return self.answers(error=ERRORS.get(state, state))
        rows = [[int(result.get_value(row, at)) for at in range(result.nfields)] for row in range(result.ntuples)]
        return self.answers(rows=rows if result.nfields else None, changed=result.command_tuples)

    def give_up(self):
        """Cancel the pending statement and roll back."""
        if self.is_busy:
            self.pg.get_cancel().cancel()
            while self.answer(1) is None:
                pass
        self.pg.exec_(b"ROLLBACK")


class Server:
    """One connection per client, plus an observer connection."""

    def __init__(self, address, answers, clients):
        self.connections = {client: Connection(address, answers) for client in clients}
        self.onlooker = Connection(address, answers)

    def settle(self, told):
        """Wait until every client has a result or is blocked on a lock, and no deadlock remains."""
        while True:
            for client, one in self.connections.items():
                if one.is_busy and (result := one.answer(0.0005)) is not None:
                    told(client, result)
            busy = {client for client, one in self.connections.items() if one.is_busy}
            if not busy:
                return
            by_pid = {one.pg.backend_pid: client for client, one in self.connections.items()}
            waits = {client: self._blocking(client, by_pid) for client in busy}
            free = set(self.connections) - busy
            while more := {client for client in busy - free if waits[client] and waits[client] <= free}:
                free |= more
            if free == set(self.connections) and not any(self.connections[client].pg.is_busy() == 0 for client in busy):
                return

    def _blocking(self, client, by_pid):
        pid = self.connections[client].pg.backend_pid
        return {by_pid.get(other) for (other,) in self.onlooker.ask(f"SELECT unnest(pg_blocking_pids({pid}))")}

    def give_up(self):
        """Cancel pending statements and roll back all transactions."""
        for one in self.connections.values():
            one.give_up()

    def begin(self, level, has_unique):
        """Set the isolation level and create the tables."""
        for connection in self.connections.values():
            connection.ask(f"SET default_transaction_isolation = '{level}'")
        self.onlooker.ask(
            f"DROP TABLE IF EXISTS parts, t; CREATE TABLE t (id int PRIMARY KEY, v int, u int {'UNIQUE' * has_unique});"
            "CREATE TABLE parts (id int PRIMARY KEY, of_t int REFERENCES t)"
        )

    def clear(self, rows):
        """Reset the tables to `rows`."""
        self.onlooker.ask(f"TRUNCATE t, parts; INSERT INTO t VALUES {', '.join(map(str, rows))}")


LEVELS = ["read committed", "repeatable read", "serializable"]


@pytest.mark.slow_after_first
@pytest.mark.parametrize("level", LEVELS)
@pytest.mark.parametrize("seed", range(5))
def test_model_matches_postgres_with_two_clients(postgres, orders, level, seed):
    server = Server(postgres, orders.Answer, (1, 2))
    assert orders.compare(server, orders.POSTGRES, level, seed, most=20) > 0


@pytest.mark.full
@pytest.mark.parametrize("level", LEVELS)
@pytest.mark.parametrize("seed", range(120, 140))
def test_model_matches_postgres_with_three_clients(postgres, orders, level, seed):
    server = Server(postgres, orders.Answer, (1, 2, 3))
    assert orders.compare(server, orders.POSTGRES, level, seed, most=100) > 0
