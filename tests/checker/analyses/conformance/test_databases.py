"""Databases in a schedule. SQLite answered at once, so that nothing ever happened between a read and a write, and who
found the file locked waited in vain."""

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
    """Pays a coin from a thread of its own."""

    def pay():
        with closing(sqlite3.connect(path)) as database, database:
            left = None
            for sql in statements:
                found = database.execute(sql, {"left": left} if ":left" in sql else ()).fetchone()
                left = found and found[0] - 1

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
def test_customers_who_read_and_write_lose_an_update(tmp_path):
    with pytest.raises(AssertionError):
        schedules(Shop, runs=10)(shop(tmp_path / "shop.db", READ_AND_WRITE))()


@pytest.mark.slow
def test_customers_who_pay_at_once_wait_for_one_another(tmp_path):
    schedules(Shop, runs=10)(shop(tmp_path / "shop.db", AT_ONCE))()


@pytest.mark.slow
@pytest.mark.parametrize(("reads_before", "waits"), [(False, True), (True, False)])
def test_a_locked_file_is_waited_for_unless_that_could_last_for_ever(tmp_path, reads_before, waits):
    """Who has read cannot wait for a writer that waits for the readers: https://sqlite.org/c3ref/busy_handler.html."""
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


def test_a_database_in_memory_begins_each_run_as_it_was_before_the_test():
    engine = create_engine("sqlite://", poolclass=StaticPool, connect_args={"check_same_thread": False})
    with closing(sqlite3.connect(":memory:")) as plain, engine.connect() as pooled:
        filled(plain)
        pooled.execute(text("create table seen (number)"))
        pooled.commit()

        async def test():
            step("begin")
            assert plain.execute("select coins from wallet").fetchone() == (3,)
            plain.execute("update wallet set coins = 0")
            with engine.connect() as one:
                assert one.execute(text("select * from seen")).all() == []
                one.execute(text("insert into seen values (1)"))
                one.commit()

        schedules(Shop, runs=5)(test)()
        assert plain.execute("select coins from wallet").fetchone() == (3,)
    engine.dispose()


@pytest.mark.slow
def test_an_engine_that_was_made_before_the_test_connects_anew_in_each_run(tmp_path):
    """Its connections have threads, which end with their run. From the second run on everybody waited for them."""
    others = {*threading.enumerate()}
    engine = create_async_engine(f"sqlite+aiosqlite:///{tmp_path / 'shop.db'}")

    async def count():
        async with engine.begin() as one:
            await one.execute(text("create table if not exists runs (number)"))
            await one.execute(text("insert into runs values (1)"))
            return (await one.execute(text("select count(*) from runs"))).scalar()

    async def test():
        step("begin")
        assert await count() > 1

    async def outside():
        before = await count()
        schedules(Shop, runs=3)(test)()
        assert await count() == before + 4
        await engine.dispose()

    asyncio.run(outside())
    # a thread that has been told to end may take a moment
    for thread in {*threading.enumerate()} - others:
        thread.join(60)
        assert not thread.is_alive()


@pytest.mark.slow
@pytest.mark.parametrize(
    "connect", [lambda: redis.Redis(port=1).ping(), lambda: asyncio.run(redis.asyncio.Redis(port=1).ping())]
)
def test_a_server_outside_is_refused_with_what_to_use_instead(connect):
    def test():
        step("begin")
        connect()

    with pytest.raises((UsageError, redis.ConnectionError)) as caught:
        schedules(Shop, runs=1)(test)()
    assert "fakeredis" in "".join(traceback.format_exception(caught.value))
