"""Where clocks and locks were put away before a run: in modules, defaults, tables, classes and objects.

They are found through the garbage collector.
"""

from __future__ import annotations

import gc
import sys
import types
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import partial
from threading import Thread
from typing import Any, TypeAlias

Known: TypeAlias = dict[int, Any]
"""What is looked for, and its methods, by identity."""
Counts: TypeAlias = dict[int, tuple[int, int]]
"""How often things are referred to, in all and by known holders, by identity."""
HERE = __name__.rpartition(".")[0]
OF_DATES = ("datetime", "_datetime")
MANY = 200
"""For so many things, asking the garbage collector takes longer than looking at each object."""
NO_HOLDERS = (tuple, list, set, type, types.FrameType, types.ModuleType, types.BuiltinFunctionType, Thread)
"""A list may be one that somebody makes just now, and a thread ends by its own locks."""
WAYS = (tuple, types.BuiltinFunctionType)
"""Those through which others hold a thing."""


@dataclass(frozen=True)
class PutAway:
    """Where a thing was put away, or one of its methods."""

    put: Callable[[Any], None]
    value: Any
    thing: Any
    is_in_module: bool = False

    @property
    def method(self) -> str:
        """The name of the method, if it is one."""
        return "" if self.value is self.thing else self.value.__name__

    def exchange(self, others: Mapping[Any, Any]) -> None:
        """Put there what stands in for it."""
        other = others[self.thing]
        self.put(getattr(other, self.method) if self.method else other)

    def restore(self) -> None:
        """Put the thing there again."""
        self.put(self.value)


@contextmanager
def all_objects() -> Iterator[None]:
    """Let the garbage collector see those, too, that somebody has told it to leave alone."""
    is_frozen = gc.get_freeze_count() > 0
    if is_frozen:
        gc.unfreeze()
    try:
        yield
    finally:
        if is_frozen:
            gc.freeze()


class Holders:
    """Who holds things. To look among all objects takes long, and each test asks.

    So the holders of the first look are kept. What is referred to as often as when they were all, and as often by them,
    has no others. They are kept for good: else something that a test has left open would be closed during another.
    """

    def __init__(self) -> None:
        # lists are no places, where dicts would be
        self._things: list[Any] = []
        self._holders: list[Any] = []
        self._counts: Counts = {}
        self._now: Counts = {}

    def of(self, things: Sequence[Any]) -> list[Any]:
        """The objects that refer to these."""
        held = _references(self._holders, {id(one) for one in self._things})
        self._now = {id(one): (sys.getrefcount(one), held[id(one)]) for one in things}
        # a type is referred to by whatever is of it
        new = [one for one in things if self._counts.get(id(one)) != self._now[id(one)] or isinstance(one, type)]
        return list({id(one): one for one in [*self._holders, *_look_for(new)]}.values())

    def keep(self, things: Sequence[Any], holders: Sequence[Any]) -> None:
        """Know all holders of these, as they have been found now."""
        known = {id(one) for one in self._holders}
        unknown = [one for one in holders if id(one) not in known]
        if not self._things or len(unknown) > MANY:
            self._things += things
            self._holders += unknown
        else:
            others = _references(unknown, self._now)
            self._counts |= {which: count for which, count in self._now.items() if not others[which]}


def _references(holders: Iterable[Any], known: Collection[int]) -> Counter[int]:
    """How often these refer to each known thing."""
    return Counter(which for one in holders for which in map(id, gc.get_referents(one)) if which in known)


def _look_for(things: Sequence[Any]) -> list[Any]:
    """The objects that refer to these. The garbage collector compares each thing with each reference that there is."""
    if not things:
        return []
    if len(things) < MANY:
        return gc.get_referrers(*things)
    is_none = {id(one) for one in things}.isdisjoint
    return [one for one in gc.get_objects() if not is_none(map(id, gc.get_referents(one)))]


class HidingPlaces:
    """Where things of a kind are put away."""

    def __init__(self) -> None:
        self._holders, self._further = Holders(), Holders()

    def of(self, things: Sequence[Any], ours: Sequence[Any] = ()) -> list[PutAway]:
        """All places of these things, but for what is `ours`."""
        known: Known = {id(thing): thing for thing in things}
        holders = self._holders.of(things)
        # `datetime.now` is another object whenever somebody asks for it
        methods = [one for one in holders if isinstance(one, types.BuiltinMethodType) and id(one.__self__) in known]
        methods = [one for one in methods if one.__name__ != "__new__"]
        no_types = {id(one) for one in things if not isinstance(one, type)}
        # types are in many tuples, and hardly ever in the defaults of a function; what asks has one with all things
        tuples = [one for one in holders if type(one) is tuple and not no_types.isdisjoint(map(id, one))]
        tuples = [one for one in tuples if len(one) != len(things)]
        ways = [*methods, *tuples]
        further = self._further.of(ways)
        known |= {id(one): one for one in methods}
        ignored = {id(one) for one in (known, *ours)}

        def places(holders: Sequence[Any]) -> tuple[list[PutAway], list[Any]]:
            """The places that these have, and those of them that have one."""
            found, having = list[PutAway](), list[Any]()
            for holder in holders:
                # each object refers to its type
                if id(holder) in ignored or id(type(holder)) in known or isinstance(holder, NO_HOLDERS):
                    continue
                if its := list(_in_object(holder, known)):
                    # an object refers to what is in it until somebody asks for its dict, which does so from then on
                    both = [holder, getattr(holder, "__dict__", holder)]
                    ignored.update(map(id, both))
                    found += its
                    having += both
            return found, having

        (direct, holders), (indirect, further) = places(holders), places(further)
        self._holders.keep(things, ways + holders)
        self._further.keep(ways, further)
        return direct + indirect


def _put_away(put: Callable[[Any], None], value: Any, known: Known, *, is_in_module: bool = False) -> PutAway:
    owner = getattr(value, "__self__", None)
    is_method = isinstance(value, types.BuiltinMethodType) and id(owner) in known
    return PutAway(put, value, owner if is_method else value, is_in_module)


def _in_defaults(function: types.FunctionType, known: Known) -> Iterator[PutAway]:
    before = function.__defaults__ or ()

    def put(at: int, value: Any) -> None:
        defaults = function.__defaults__ or ()
        after = (*defaults[:at], value, *defaults[at + 1 :])
        function.__defaults__ = before if [*map(id, after)] == [*map(id, before)] else after

    for at, value in enumerate(before):
        if id(value) in known:
            yield _put_away(partial(put, at), value, known)


def _in_object(holder: Any, known: Known) -> Iterator[PutAway]:
    if isinstance(holder, dict):
        module = str(holder.get("__name__")) if "__spec__" in holder else ""
        # whoever pickles a date looks it up in its module, and what is here knows the real functions
        if module in OF_DATES or module.startswith(HERE):
            return
        for key, value in list(holder.items()):
            if id(value) in known:
                owner = _class_with(holder, key)
                put = partial(holder.__setitem__, key) if owner is None else partial(_set_in_class, owner, key)
                yield _put_away(put, value, known, is_in_module=bool(module))
    elif isinstance(holder, types.FunctionType):
        yield from _in_defaults(holder, known)
    elif isinstance(holder, types.CellType):
        if id(holder.cell_contents) in known:
            yield _put_away(partial(setattr, holder, "cell_contents"), holder.cell_contents, known)
    elif not type(holder).__module__.startswith(HERE):
        yield from _in_object(getattr(holder, "__dict__", {}), known)
        for name, slot in _slots(type(holder)):
            value = getattr(holder, name, None)
            if id(value) in known:
                with suppress(AttributeError, TypeError):
                    # some cannot be written to
                    slot.__set__(holder, value)
                    yield _put_away(partial(slot.__set__, holder), value, known)


def _set_in_class(owner: type, name: str, value: Any) -> None:
    """Functions of C are no methods there, and what stands in for them must not be either."""
    setattr(owner, name, staticmethod(value) if isinstance(value, types.FunctionType) else value)


def _slots(kind: type) -> Iterator[tuple[str, types.MemberDescriptorType]]:
    for one in kind.__mro__:
        for name, slot in vars(one).items():
            if isinstance(slot, types.MemberDescriptorType):
                yield name, slot


def _class_with(names: dict[str, Any], name: str) -> type | None:
    """The class that these are the names of: it has to hear of a change."""
    if "__module__" not in names:
        return None
    # what Python puts there knows it; asking the garbage collector takes long
    owners = [getattr(one, "__objclass__", None) for one in names.values()] or gc.get_referrers(names)
    return next((one for one in owners if isinstance(one, type) and vars(one).get(name) is names[name]), None)
