"""`@schedules` for tests that have only assertions."""

import time
from pathlib import Path

import pytest

from quorate import pause, schedules, step
from quorate.data.errors import UsageError


@pytest.mark.parametrize("decorate", [schedules, schedules(), schedules(runs=50)], ids=["bare", "called", "options"])
def test_failed_assertion_is_reported_with_its_schedule(decorate):
    async def test():
        await pause("the query")
        assert time.monotonic() < 5

    with pytest.raises(AssertionError) as caught:
        decorate(test)()
    assert "the query takes 10 s longer" in caught.value.__notes__[0]
    assert not Path("quorate-out").exists()


def test_steps_are_neither_required_nor_checked():
    runs = []

    @schedules(runs=3)
    def test():
        step("anything")
        runs.append(1)

    test()
    assert len(runs) >= 3


def test_class_that_is_not_an_adapter_is_refused():
    with pytest.raises(UsageError, match="subclass of Adapter"):
        schedules(dict)
