"""Schedule tests: two customers share one coin. The two unguarded ones must fail."""

import asyncio
import threading
from contextlib import nullcontext

from quorate import Adapter, Int, Model, action, require, schedules, step


class Purse(Model):
    coins = Int(0, 1, init=1)

    @action()
    def pay(self):
        require(self.coins > 0)
        self.coins -= 1


class Bank(Adapter):
    model = Purse


class Account:
    def __init__(self):
        self.coins = 1

    def pay(self, lock):
        with lock:
            if self.coins > 0:
                step("pay")
                self.coins -= 1

    async def pay_later(self, lock, delay):
        await asyncio.sleep(delay)
        async with lock:
            if self.coins > 0:
                await asyncio.sleep(0.002)
                step("pay")
                self.coins -= 1


def pay_in_threads(lock):
    account = Account()
    customers = [threading.Thread(target=account.pay, args=[lock]) for _ in range(2)]
    for customer in customers:
        customer.start()
    for customer in customers:
        customer.join()


async def pay_in_tasks(lock):
    account = Account()
    await asyncio.gather(account.pay_later(lock, 0), account.pay_later(lock, 0.001))


@schedules(Bank)
def test_threads_unguarded():
    pay_in_threads(nullcontext())


@schedules(Bank)
def test_threads_locked():
    pay_in_threads(threading.Lock())


@schedules(Bank)
async def test_tasks_unguarded():
    await pay_in_tasks(nullcontext())


@schedules(Bank)
async def test_tasks_locked():
    await pay_in_tasks(asyncio.Lock())


@schedules(Bank)
async def test_connection_has_a_descriptor():
    """Clients poll it to detect a closed connection."""
    async with await asyncio.start_server(lambda _, writer: writer.close(), "shop", 80):
        _, writer = await asyncio.open_connection("shop", 80)
        assert writer.get_extra_info("socket").fileno() > 0
        writer.close()
    step("pay")
