"""The two lines of a call: ids and arguments on the second line, and cancellation."""

import json
import logging

import pytest

from quorate import Adapter, Int, Model, Node, NothingCheckedError, Record, UsageError, Var, action, check_log, judged
from quorate.data.errors import Exit


class Desk(Model):
    Worker = Node(2)
    Form = Record(by=Worker, amount=Int(0, 3))
    owner = Var(Worker | None, init=None)
    total = Int(0, 9, init=0)

    @action(w=Worker)
    def take(self, w):
        self.owner = w

    @action(form=Form)
    def file(self, form):
        self.owner = form.by
        self.total += form.amount


class Log(Adapter):
    model = Desk
    logger = "desk"


@pytest.fixture
def check(tmp_path):
    def check_files(*files, adapter=Log):
        paths = [tmp_path / f"{number}.log" for number in range(len(files))]
        time = iter(range(100))
        for path, lines in zip(paths, files, strict=True):
            path.write_text("".join(json.dumps({"time": next(time), **line}) + "\n" for line in lines))
        return check_log(adapter, *paths)

    return check_files


def log(lines):
    for line in lines:
        logging.getLogger("desk").info(line)


def begins(call, name="take", **arguments):
    return {"begins": call, "action": name, "arguments": arguments}


def ends(call, **arguments):
    return {"ends": call, "arguments": arguments}


@pytest.mark.parametrize("given_first", [True, False])
@pytest.mark.parametrize("split", [None, 3])
def test_ids_on_the_last_line_map_to_the_same_nodes(check, given_first, split):
    """Regression: they were mapped only if the line repeated the action."""
    lines = []
    for call, worker in enumerate(["ann", "bob"]):
        lines += [begins(call, **({"w": worker} if given_first else {})), ends(call, w=worker)]
    for owner, code in (("bob", Exit.HOLDS), ("ann", Exit.SAFETY)):
        whole = [*lines, {"state": {"owner": owner}}]
        assert check(*([whole] if split is None else [whole[:split], whole[split:]])).exit_code == code


def test_last_line_may_not_name_another_slice(check):
    class PerWorker(Log):
        per = "Worker"

    assert check([begins(1, w="ann"), ends(1, w="ann")], adapter=PerWorker)
    with pytest.raises(UsageError, match="line 2"):
        check([begins(1, w="ann"), ends(1, w="bob")], adapter=PerWorker)


@pytest.mark.parametrize(("total", "code"), [(2, Exit.HOLDS), (3, Exit.SAFETY)])
def test_both_lines_constrain_a_record(check, total, code):
    """Regression: the last line replaced the whole argument, so the amount was not checked."""
    lines = [begins(1, "file", form={"amount": 2}), ends(1, form={"by": "ann"})]
    assert check([*lines, {"state": {"total": total}}]).exit_code == code


def test_equal_values_may_be_spelled_differently_and_none_is_a_placeholder(check):
    assert check([begins(1, "file", form={"amount": "2"}), ends(1, form={"amount": 2.0})])
    assert check([begins(1, w=None), ends(1, w="ann")])


@pytest.mark.parametrize(
    "lines",
    [
        [begins(1, w="ann"), ends(1, w="bob")],
        [begins(1, "file", form={"amount": 2}), ends(1, form={"amount": 3})],
        [begins(1), {"ends": 1, "action": "file"}],
        [begins(1), {"cancels": 1, "action": "file"}],
        [begins(1), {"cancels": 1, "ends": 1}],
        [begins(1), {"cancels": 1, "state": {"total": 0}}],
    ],
)
def test_contradictory_lines_are_refused(check, lines):
    with pytest.raises(UsageError, match="line 2"):
        check(lines)
    with pytest.raises(UsageError), judged(Log):
        log(lines)


@pytest.mark.parametrize("second", ["cancels", "ends"])
def test_call_is_closed_only_once(check, second):
    with pytest.raises(UsageError, match="line 3"):
        check([begins(1), {"cancels": 1}, {second: 1}])


@pytest.mark.parametrize("lines", [[begins(1), {"cancels": 1}], [begins(1), {"action": None}]])
def test_log_without_a_completed_step_checks_nothing(check, lines):
    with pytest.raises(NothingCheckedError):
        check(lines)
    with pytest.raises(NothingCheckedError), judged(Log):
        log(lines)


def test_cancellation_affects_only_its_slice(check):
    class PerWorker(Log):
        per = "Worker"

    lines = [begins(1, w="ann"), begins(2, w="bob"), {"cancels": 1}]
    assert check([*lines, {"state": {"owner": "bob"}}], adapter=PerWorker)
    assert check([*lines, {"state": {"owner": "ann"}}], adapter=PerWorker).exit_code == Exit.SAFETY


@pytest.mark.parametrize(("total", "code"), [(1, Exit.HOLDS), (2, Exit.SAFETY)])
def test_step_that_two_spans_begin_and_end_happens_once(tmp_path, total, code):
    """Regression: each span also became a call of its own, which could take effect a second time."""
    filing = {"action": "file", "arguments": {"form": {"amount": 1}}}
    events = [{"begins": 1, **filing}, {"ends": 1, **filing}, {"state": {"total": total}}]

    class Spans(Log):
        def observe(self, line):
            return events[int(line["name"])]

    spans = [{"name": str(n), "startTimeUnixNano": f"{n + 1}0", "endTimeUnixNano": f"{n + 1}5"} for n in range(3)]
    (tmp_path / "spans.json").write_text(json.dumps({"resourceSpans": [{"scopeSpans": [{"spans": spans}]}]}))
    assert check_log(Spans, tmp_path / "spans.json").exit_code == code
