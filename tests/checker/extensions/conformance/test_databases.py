"""Databases under deterministic simulation. Regression: SQLite calls never yielded, so nothing interleaved between a
read and a write, and waiting for a lock always timed out."""

import asyncio
import sqlite3
import threading
import traceback
from contextlib import closing

import pytest
import redis
import redis.asyncio
from sqlalchemy import create_engine, text
from sqlalchemy.ext.asyncio import create_async_engine
from sqlalchemy.pool import StaticPool

from quorate import Adapter, Bool, Model, action, schedules, step
from quorate.data.errors import UsageError


class Till(Model):
    is_open = Bool(init=False)

    @action()
    def begin(self):
        self.is_open = True


class Shop(Adapter):
    model = Till


READ_AND_WRITE = ["select coins from wallet", "update wallet set coins = :left"]
AT_ONCE = ["update wallet set coins = coins - 1"]


def filled(database):
    database.executescript("drop table if exists wallet; create table wallet (coins); insert into wallet values (3)")


def customer(path, statements):
    """Return a coroutine that pays one coin in a separate thread."""

    def pay():
        with closing(sqlite3.connect(path)) as database, database:
            left = None
            for sql in statements:
                row = database.execute(sql, {"left": left} if ":left" in sql else ()).fetchone()
                left = row and row[0] - 1

    return asyncio.to_thread(pay)


def shop(path, statements):
    async def test():
        step("begin")
        with closing(sqlite3.connect(path)) as database:
            filled(database)
            await asyncio.gather(*(customer(path, statements) for _ in range(3)))
            assert database.execute("select coins from wallet").fetchone() == (0,)

    return test


@pytest.mark.slow
def test_read_then_write_loses_update(tmp_path):
    with pytest.raises(AssertionError):
        schedules(Shop, runs=10)(shop(tmp_path / "shop.db", READ_AND_WRITE))()


@pytest.mark.slow
def test_atomic_updates_wait_for_lock(tmp_path):
    schedules(Shop, runs=10)(shop(tmp_path / "shop.db", AT_ONCE))()


@pytest.mark.slow
@pytest.mark.parametrize(("reads_before", "waits"), [(False, True), (True, False)])
def test_locked_database_waits_unless_it_would_deadlock(tmp_path, reads_before, waits):
    """A reader cannot wait for a writer that waits for readers: https://sqlite.org/c3ref/busy_handler.html."""
    path = tmp_path / "shop.db"

    async def test():
        step("begin")
        loop = asyncio.get_running_loop()
        with closing(sqlite3.connect(path)) as writer, closing(sqlite3.connect(path, timeout=3)) as other:
            filled(writer)
            other.isolation_level = None
            other.execute("begin")
            if reads_before:
                other.execute("select coins from wallet").fetchone()
            writer.execute("update wallet set coins = 0")
            began = loop.time()
            with pytest.raises(sqlite3.OperationalError, match="locked"):
                other.execute("update wallet set coins = 1")
            assert (loop.time() - began >= 3) == waits

    schedules(Shop, runs=1)(test)()


def test_in_memory_database_is_restored_for_each_run():
    engine = create_engine("sqlite://", poolclass=StaticPool, connect_args={"check_same_thread": False})
    with closing(sqlite3.connect(":memory:")) as plain, engine.connect() as pooled:
        filled(plain)
        pooled.execute(text("create table seen (number)"))
        pooled.commit()

        async def test():
            step("begin")
            assert plain.execute("select coins from wallet").fetchone() == (3,)
            plain.execute("update wallet set coins = 0")
            with engine.connect() as connection:
                assert connection.execute(text("select * from seen")).all() == []
                connection.execute(text("insert into seen values (1)"))
                connection.commit()

        schedules(Shop, runs=5)(test)()
        assert plain.execute("select coins from wallet").fetchone() == (3,)
    engine.dispose()


@pytest.mark.slow
def test_preexisting_engine_reconnects_in_each_run(tmp_path):
    """Regression: connection threads end with their run, so reusing a pooled connection hung the next run."""
    existing_threads = {*threading.enumerate()}
    engine = create_async_engine(f"sqlite+aiosqlite:///{tmp_path / 'shop.db'}")

    async def count():
        async with engine.begin() as connection:
            await connection.execute(text("create table if not exists runs (number)"))
            await connection.execute(text("insert into runs values (1)"))
            return (await connection.execute(text("select count(*) from runs"))).scalar()

    async def test():
        step("begin")
        assert await count() > 1

    async def outside():
        before = await count()
        schedules(Shop, runs=3)(test)()
        assert await count() == before + 4
        await engine.dispose()

    asyncio.run(outside())
    # A thread may take a moment to exit after it is stopped.
    for thread in {*threading.enumerate()} - existing_threads:
        thread.join(60)
        assert not thread.is_alive()


@pytest.mark.slow
@pytest.mark.parametrize(
    "connect", [lambda: redis.Redis(port=1).ping(), lambda: asyncio.run(redis.asyncio.Redis(port=1).ping())]
)
def test_external_server_is_rejected_with_suggested_fake(connect):
    def test():
        step("begin")
        connect()

    with pytest.raises((UsageError, redis.ConnectionError)) as caught:
        schedules(Shop, runs=1)(test)()
    assert "fakeredis" in "".join(traceback.format_exception(caught.value))
