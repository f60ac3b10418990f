"""`judged` in ordinary tests: steps from threads started in the block are monitored one at a time."""

import asyncio
import logging
from concurrent.futures import ThreadPoolExecutor
from threading import Barrier, Thread

import pytest

from quorate import Adapter, Int, Model, action, during, judged, require, step
from quorate.data.errors import NothingCheckedError
from quorate.extensions.conformance.adapter import NotAsTheModel


class Wallet(Model):
    coins = Int(0, 3, init=3)

    @action(left=Int(0, 3))
    def pay(self, left):
        require(self.coins > 0)
        self.coins -= 1
        require(left == self.coins)


class Bank(Adapter):
    model = Wallet


def test_steps_from_other_threads_are_monitored():
    with judged(Bank):
        thread = Thread(target=step, args=["pay", {"coins": 2}])
        thread.start()
        thread.join()
    with pytest.raises(NotAsTheModel), judged(Bank), ThreadPoolExecutor() as pool:
        pool.submit(step, "pay", {"coins": 1}).result()


@pytest.mark.parametrize("customers", [2, 3])
def test_concurrent_steps_are_serialized(customers):
    """Regression: most such runs missed the violation, and one raised KeyError."""
    barrier = Barrier(customers)

    def pay():
        with during("pay") as op:
            barrier.wait()
            op.left = 2

    async def all_pay():
        await asyncio.gather(*(asyncio.to_thread(pay) for _ in range(customers)))

    for _ in range(20):
        with pytest.raises(NotAsTheModel), judged(Bank):
            asyncio.run(all_pay())


def pay_in_a_thread():
    thread = Thread(target=step, args=["pay"])
    thread.start()
    thread.join()


def test_thread_steps_are_ignored_when_two_blocks_are_active():
    with pytest.raises(NothingCheckedError), judged(Bank), pytest.raises(NothingCheckedError), judged(Bank):
        pay_in_a_thread()


class Logged(Bank):
    logger = "bank"

    def observe(self, line):
        return line


def log(*lines):
    for line in lines:
        logging.getLogger("bank").info(line)


def test_logged_step_may_span_two_lines():
    begins = [{"begins": name, "action": "pay"} for name in "ab"]
    with judged(Logged):
        log(*begins, {"ends": "b", "arguments": {"left": 1}}, {"ends": "a", "arguments": {"left": 2}})
    with pytest.raises(NotAsTheModel, match="coins"), judged(Logged):
        log(begins[0], {"ends": "a", "arguments": {"left": 1}})
