"""Simulation tests that fail. `test_users.py` replays the schedules that they reported."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

from quorate import Adapter, Bool, Map, Model, Node, action, pause, require, schedules, step


class Orders(Model):
    Order = Node(2)
    charged = Map(Order, Bool(), init=False)

    @action(o=Order)
    def charge(self, o):
        require(not self.charged[o])
        self.charged[o] = True


class Shop(Adapter):
    model = Orders


async def pay(paid, order):
    await pause("the query")
    if order not in paid:
        step("charge", o=order)
        await pause("the update")
        paid.add(order)


def pay_in_thread(paid, order):
    if order not in paid:
        step("charge", o=order)
        paid.add(order)


@schedules(Shop)
async def double_click():
    paid = set()
    first = asyncio.create_task(pay(paid, "8f3a"))
    await asyncio.sleep(1)
    await pay(paid, "8f3a")
    await first


@schedules(Shop)
def two_threads():
    paid = set()
    with ThreadPoolExecutor() as pool:
        for _ in range(2):
            pool.submit(pay_in_thread, paid, "8f3a")
