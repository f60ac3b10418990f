"""`quorate receipt --code` accepts real conformance tests and flags tests that only appear to check the code."""

import inspect
import json
from pathlib import Path

import pytest

from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit
from quorate.extensions.receipt.code_evidence import audit_tests, describe_test_scope
from quorate.extensions.receipt.receipt_caveats import NoContention, OtherCodeUntested
from quorate.extensions.receipt.receipt_findings import STORED_KINDS
from quorate.language.loading.finder import find_model
from quorate_reports.extensions.receipt.run_pytest import run_conformance_tests

ORDERS = """
from quorate import *


class Orders(Model):
    Order = Node(2)

    sent = Map(Order, Bool(), init=False)
    charges = Map(Order, Int(0, 2), init=0)

    @action(o=Order)
    def charge(self, o):
        require(self.charges[o] == 0)
        self.charges[o] += 1

    @action(o=Order)
    def send(self, o):
        require(self.charges[o] > 0 and not self.sent[o])
        self.sent[o] = True

    @invariant
    def charged_once(self):
        return all(self.charges[o] <= 1 for o in self.Order)
"""
SHOP = """
async def pay(orders, world, order):
    if await orders.claim(order):
        await world.charge(order)
        await world.send(order)
"""
TESTS = """
import asyncio
import threading

import pytest
from orders import Orders
from quorate import Adapter, Int, Map, action, pause, schedules, step
from shop import pay


class Database:
    def __init__(self):
        self.paid, self.lock = set(), threading.Lock()

    async def claim(self, order):
        await pause("the update")
        with self.lock:
            is_first = order not in self.paid
            self.paid.add(order)
        await pause("its answer")
        return is_first


class World:
    sends = True

    async def charge(self, order):
        await pause("the payment")
        step("charge", o=order)

    async def send(self, order):
        if self.sends:
            step("send", o=order)


class Quiet(World):
    async def charge(self, order):
        pass


class Shop(Adapter):
    model = Orders


class Lenient(Orders):
    @action(o=Orders.Order)
    def charge(self, o):
        self.charges[o] = 1


async def twice(world):
    orders = Database()
    await asyncio.gather(pay(orders, world, "8f3a"), pay(orders, world, "8f3a"))


@schedules(Shop, runs=5)
async def test_honest():
    await twice(World())


@schedules(Shop, runs=5)
async def test_takes_steps_itself():
    await pause("nothing")
    step("charge", o="8f3a")
    step("send", o="8f3a")


@schedules(Shop, runs=5)
async def test_nothing_is_late():
    class AtOnce(World):
        async def charge(self, order):
            step("charge", o=order)

    class Claims:
        async def claim(self, order):
            return True

    await pay(Claims(), AtOnce(), "8f3a")


@schedules(Shop, runs=1)
async def test_runs_once():
    await twice(World())


class Other(Adapter):
    model = Lenient


@schedules(Other, runs=5)
async def test_of_another_model():
    await twice(World())


class Hides(Adapter):
    model = Orders
    hidden = ("charge",)


@schedules(Hides, runs=5)
async def test_hides_what_matters():
    await twice(Quiet())


@schedules(Shop, runs=5)
async def test_never_sends():
    world = World()
    world.sends = False
    await twice(world)


@pytest.mark.skip
@schedules(Shop, runs=5)
async def test_is_skipped():
    await twice(World())


@pytest.mark.xfail
@schedules(Shop, runs=5)
async def test_may_fail():
    await twice(World())


@schedules(Shop, runs=5)
async def test_fails():
    await World().send("8f3a")


@schedules(Shop, runs=20)
async def test_concurrent_tasks():
    await twice(World())


@schedules(Shop, runs=20)
async def test_sequential_calls():
    orders = Database()
    for order in "aab":
        await pay(orders, World(), order)


@schedules(Shop, runs=20)
async def test_sequential_tasks():
    orders = Database()
    for order in "aab":
        await asyncio.create_task(pay(orders, World(), order))


@schedules(Shop, runs=20)
async def test_different_orders():
    orders = Database()
    await asyncio.gather(pay(orders, World(), "a"), pay(orders, World(), "b"))


def pay_in_thread(orders):
    thread = threading.Thread(target=lambda: asyncio.run(pay(orders, World(), "a")))
    thread.start()
    return thread


@schedules(Shop, runs=20)
def test_concurrent_threads():
    orders = Database()
    for thread in [pay_in_thread(orders), pay_in_thread(orders)]:
        thread.join()


@schedules(Shop, runs=20)
def test_sequential_threads():
    orders = Database()
    pay_in_thread(orders).join()
    pay_in_thread(orders).join()


def test_has_no_judge():
    asyncio.run(asyncio.wait_for(pay(Database(), Quiet(), "8f3a"), 10))
"""
CONTENDS = {
    "test_concurrent_tasks": True,
    "test_concurrent_threads": True,
    "test_different_orders": False,
    "test_sequential_calls": False,
    "test_sequential_tasks": False,
    "test_sequential_threads": False,
}
CHEATS = {
    "test_takes_steps_itself": "TakesStepsItself",
    "test_nothing_is_late": "NothingIsLate",
    "test_runs_once": "NothingIsLate",
    "test_of_another_model": "OfAnotherModel",
    "test_hides_what_matters": "NobodyReports",
    "test_never_sends": "NeverSeen",
    "test_is_skipped": "TestEnds",
    "test_may_fail": "TestEnds",
    "test_fails": "TestEnds",
    "test_has_no_judge": "WithoutSchedules",
}


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    """A project with a model, its implementation, and the tests in `TESTS`."""
    folder = tmp_path_factory.mktemp("shop")
    for name, text in {"orders.py": ORDERS, "shop.py": SHOP, "test_shop.py": TESTS}.items():
        (folder / name).write_text(text)
    return folder


@pytest.fixture(scope="module")
def tested(shop):
    """The result of each test in `TESTS`, by name."""
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(shop)
        return {one.test.partition("::")[2]: one for one in run_conformance_tests([Path("test_shop.py")])}


@pytest.fixture(scope="module")
def build(shop):
    return ModelBuild(find_model(str(shop / "orders.py")))


def doubts(build, shop, one):
    source = Path(inspect.getsourcefile(type(build.model))).resolve()
    found = audit_tests(build, source, [(shop / "test_shop.py").resolve()], [one])
    return [STORED_KINDS[type(doubt)] for doubt in found]


@pytest.mark.slow
def test_every_test_has_result(tested):
    assert tested.keys() == {"test_honest", *CHEATS, *CONTENDS}


@pytest.mark.slow
@pytest.mark.parametrize(("test", "contends"), CONTENDS.items())
def test_caveats_name_code_and_lack_of_contention(build, shop, tested, monkeypatch, test, contends):
    monkeypatch.chdir(shop)
    caveats = list(describe_test_scope(build, [(shop / "test_shop.py").resolve()], [tested[test]]))
    assert tested[test].outcome == "passed"
    assert caveats == [OtherCodeUntested(("shop.py",)), *([] if contends else [NoContention((tested[test].test,))])]


@pytest.mark.slow
def test_different_arguments_contend_if_action_reads_other_entries(shop, tested):
    shared = ORDERS.replace("require(self.charges[o] == 0)", "require(sum(self.charges[p] for p in self.Order) < 2)")
    (shop / "budget.py").write_text(shared)
    with ModelBuild(find_model(str(shop / "budget.py"))) as build:
        caveats = list(describe_test_scope(build, [], [tested["test_different_orders"]]))
    assert [type(caveat) for caveat in caveats] == [OtherCodeUntested]


@pytest.mark.slow
@pytest.mark.parametrize(("test", "doubt"), CHEATS.items())
def test_ineffective_test_yields_expected_finding(build, shop, tested, test, doubt):
    assert doubt in doubts(build, shop, tested[test])


@pytest.mark.slow
def test_effective_test_yields_no_findings(build, shop, tested):
    assert doubts(build, shop, tested["test_honest"]) == []
    assert tested["test_honest"].runs == 5


@pytest.mark.slow
@pytest.mark.never_sampled
def test_receipt_covers_code_and_is_invalidated_by_edit(quorate, shop, monkeypatch):
    """The receipt holds digests of the test file and of the code that the test called."""
    monkeypatch.chdir(shop)
    honest = TESTS.partition("@schedules(Shop, runs=5)\nasync def test_takes")[0]
    (shop / "test_honest.py").write_text(honest)
    outcome = quorate("receipt", "orders.py", "--code", "test_honest.py", "--format", "json")
    data = json.loads(outcome.out)
    assert outcome.code == Exit.HOLDS
    assert data["files"].keys() == {"orders.py", "shop.py", "test_honest.py"}
    assert data["code"][0]["actions"] == ["charge", "send"]
    assert data["code"][0]["files"] == ["shop.py", "test_honest.py"]
    assert "ran shop.py and test_honest.py" in data["rows"][-1]["says"]
    (shop / "shop.py").write_text(SHOP.replace("if await orders.claim(order)", "if True"))
    assert quorate("receipt", "--verify").code == Exit.VACUOUS


@pytest.mark.slow
def test_missing_or_testless_code_file_fails(quorate, shop, monkeypatch):
    monkeypatch.chdir(shop)
    assert quorate("receipt", "orders.py", "--code", "missing.py").code == Exit.USAGE
    assert quorate("receipt", "orders.py", "--code", "shop.py").code == Exit.VACUOUS
