"""A network compares as a set, or the comparison fails. In version 1.4.0, a network never equaled a collection."""

import pytest

from quorate import check
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

SOURCE = """\
from collections import Counter
from dataclasses import dataclass
from quorate import *
N = Node(1)
{message}

def same(left, right):
    return left == right

class Mail(Model):
    M = M
    net = Network(M, {options})
    saved = Set(M, init=set())
    queue = Seq(M, 1, init=[])

    @action(n=N, yes=Bool())
    def send(self, n, yes):
        require(len(self.net) < 2)
        self.net.send(self.M(src=n, dst=n, yes=yes))

    @action(n=N)
    def save(self, n):
        self.saved.add(self.M(src=n, dst=n, yes=True))

    @invariant
    def compares(self):
        return {condition}
"""
MESSAGE = "M = Message(src=N, dst=N, yes=Bool())"
DATACLASS = "@dataclass(frozen=True)\nclass M:\n    src: N\n    dst: N\n    yes: bool"


@pytest.fixture
def checked(tmp_path):
    def run(condition, options="", message=MESSAGE):
        path = tmp_path / "mail.py"
        path.write_text(SOURCE.format(condition=condition, options=options, message=message))
        return check(find_model(str(path)))

    return run


@pytest.mark.parametrize("message", [MESSAGE, DATACLASS], ids=["message", "dataclass"])
@pytest.mark.parametrize("other", ["set()", "frozenset()", "self.saved", "{self.M(src=n, dst=n, yes=True) for n in N}"])
def test_the_default_network_compares_as_its_set_of_messages(checked, other, message):
    operators = ["==", "!=", "<", "<=", ">", ">="]
    tests = [*(f"NET {op} {other}" for op in operators), *(f"{other} {op} NET" for op in operators)]
    tests += [f"same(NET, {other})", f"NET in [{other}]", f"(local := NET) == {other}"]
    results = f"[{', '.join(tests)}]"
    condition = f"{results.replace('NET', 'self.net')} == {results.replace('NET', 'set(self.net)')}"
    checked(condition, "loss=True", message).assert_holds()


@pytest.mark.parametrize("options", ["loss=True", "duplicates=False, capacity=2", "order='fifo', capacity=2"])
@pytest.mark.parametrize(
    "condition",
    ["self.net != []", "self.net != 0", "Counter() != self.net", "not same((), self.net)", "self.queue != self.net"],
)
def test_any_other_collection_is_an_error(checked, condition, options):
    assert "query the network with `in`, len()" in checked(condition, options).trace.fault.message


def test_the_messages_of_one_type_must_be_collected_first(checked):
    assert "pass the iterator to set" in checked("self.net.of(self.M) != set()", "loss=True").trace.fault.message
    [tautology] = checked("(set(self.net.of(self.M)) == set()) == (len(self.net) == 0)", "loss=True").properties
    assert tautology.verdict.name == "holds"
