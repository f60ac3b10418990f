"""Processes and transactions through the Python API."""

from jobs import JobQueue
from shop import Atomic, Shop

import quorate


def test_process():
    trace = quorate.check(JobQueue()).verdict.trace
    assert [step.action for step in trace.steps] == [None, "take", "time_out", "take", "charge", "charge"]


def test_transaction():
    assert quorate.check(Shop()).verdict.name == "violated"
    assert quorate.check(Atomic()).verdict.name == "holds"
