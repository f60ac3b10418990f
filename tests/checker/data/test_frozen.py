"""`@frozen` behaves as `@dataclass(frozen=True)` does."""

import copy
import dataclasses
import inspect
import pickle
from typing import ClassVar

import pytest

from quorate.data.frozen import FEW, changeable, frozen


class Shown:
    def __repr__(self):
        return "shown"


class Point:
    x: int
    y: tuple[int, ...] = (1, 2)
    seen: list[int] = dataclasses.field(default_factory=list, compare=False)
    note: str = dataclasses.field(default="", repr=False, compare=False)


class Own(Shown):
    x: int = 0


class Empty:
    pass


def twice(cls):
    """The class made frozen by us, and by the standard library."""
    body = {name: value for name, value in vars(cls).items() if name not in ("__dict__", "__weakref__")}
    standard = dataclasses.dataclass(frozen=True, repr=cls is not Own)
    return frozen(type(cls.__name__, cls.__bases__, body)), standard(cls)


MADE = {cls.__name__: twice(cls) for cls in (Point, Own, Empty)}


@pytest.mark.parametrize(
    ("name", "arguments"),
    [("Point", [(1,), (1, (3,)), (1, (3,), [4], "n"), (2,)]), ("Own", [(), (1,), (0,)]), ("Empty", [()])],
)
def test_values_are_equal_hashed_and_shown_alike(name, arguments):
    ours, theirs = MADE[name]
    assert [repr(ours(*one)) for one in arguments] == [repr(theirs(*one)) for one in arguments]
    for one in arguments:
        for other in arguments:
            equal = theirs(*one) == theirs(*other)
            assert (ours(*one) == ours(*other)) == equal
            assert not equal or hash(ours(*one)) == hash(ours(*other))
            assert dataclasses.asdict(ours(*one)) == dataclasses.asdict(theirs(*one))
    assert ours(*arguments[0]) != theirs(*arguments[0])


def test_each_value_has_a_list_of_its_own():
    ours, _ = MADE["Point"]
    assert ours(1).seen is not ours(1).seen


def test_nothing_can_be_changed_but_in_a_copy():
    ours, _ = MADE["Point"]
    point = ours(x=1)
    with pytest.raises(dataclasses.FrozenInstanceError):
        point.x = 2
    with pytest.raises(dataclasses.FrozenInstanceError):
        del point.x
    with pytest.raises(TypeError):
        ours()
    assert dataclasses.replace(point, x=2) == ours(2)
    assert copy.copy(point) == point


def test_a_value_of_a_module_can_be_pickled():
    from quorate.data.errors import Span
    from quorate.data.verdict import Cut

    cut = Cut("x < 3", 2, Span("a.py", 1, 2, 3, 4))
    assert pickle.loads(pickle.dumps(cut)) == cut


def test_a_changeable_class_is_like_a_plain_dataclass():
    @changeable
    class Tally:
        count: int
        seen: list[int] = dataclasses.field(default_factory=list)

    one, other = Tally(1), Tally(2)
    one.seen.append(5)
    one.count += 1
    assert (one, other) == (Tally(2, [5]), dataclasses.replace(one, seen=[]))
    assert one != other
    with pytest.raises(TypeError, match="unhashable"):
        hash(one)


def test_the_first_values_and_the_later_ones_are_made_alike():
    @frozen
    class Checked:
        name: str
        seen: list[int] = dataclasses.field(default_factory=list)
        size: int = 3

        def __post_init__(self):
            self.seen.append(self.size)

    for _ in range(2 * FEW):
        assert list(vars(Checked("a")).items()) == [("name", "a"), ("seen", [3]), ("size", 3)]
        assert vars(Checked(size=5, name="b", seen=[1])) == {"name": "b", "seen": [1, 5], "size": 5}
        with pytest.raises(TypeError, match="name"):
            Checked()
        assert list(inspect.signature(Checked).parameters) == ["name", "seen", "size"]


@pytest.mark.parametrize("is_asked_first", [False, True])
def test_a_class_that_inherits_is_a_dataclass_before_and_after_its_first_value(is_asked_first):
    @frozen
    class Plain:
        x: int
        y: int = 2

    @frozen
    class More(Plain):
        limit: ClassVar[int] = 9
        z: int = 3

    if is_asked_first:
        assert dataclasses.is_dataclass(More)
    assert (Plain(1), More(1)) == (Plain(1, 2), More(1, 2, 3))
    assert dataclasses.astuple(More(1, z=4)) == (1, 2, 4)
    assert [(field.name, field.type) for field in dataclasses.fields(Plain)] == [("x", int), ("y", int)]
