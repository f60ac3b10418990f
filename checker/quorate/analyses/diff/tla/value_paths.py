"""Places inside the states of a model, at which a specification has other names and shapes for the same thing."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Any

from quorate.analyses.diff.tla.tlc_values import TlaFunction, Value
from quorate.analyses.diff.tla.to_tlc_values import Term, TlaBag, TlaRecord

NOTHING = ("none", "nil", "null", "nobody", "noval", "novalue", "noone", "nothing")
"""Names that specifications give to the absence of a value."""


def plain(name: str) -> str:
    """A name without capitals and underscores: `rm_state` is `rmState`."""
    return re.sub(r"[\W_]", "", name).casefold()


def natural(name: str) -> tuple[Any, ...]:
    """A key for sorting by which `s10` comes after `s2`."""
    return tuple((len(part), part) if part.isdigit() else (0, part) for part in re.split(r"(\d+)", name))


def _alike(one: str, other: str) -> bool:
    """True if one name is a part of the other: `Vote` and `VoteMessage`."""
    return plain(one) in plain(other) or plain(other) in plain(one)


class Position:
    """A place inside the states: a variable, or the elements, keys, values or a field of what stands at another one.

    It learns from the model's values what to expect, and reads the specification's values so. `names` are those that
    the model has here, `theirs` those of the specification, and `known` says which is which once that was found out.
    Records of several types may have the same fields: `doubts` has those that one may be of, by the name of its type in
    the specification, and `types` what was decided.
    """

    def __init__(self) -> None:
        self.kinds = set[type]()
        self.names, self.theirs = set[str](), set[str]()
        self.known = dict[str, str | None]()
        self.parts = dict[Any, Position]()
        self.records = dict[tuple[str | None, tuple[str, ...]], None]()
        self.doubts, self.types = dict[str, list[str]](), dict[str, str]()

    def all(self) -> Iterator[Position]:
        """This place, and all inside it."""
        yield self
        for part in self.parts.values():
            yield from part.all()

    def _part(self, key: Any) -> Position:
        return self.parts.setdefault(key, Position())

    def learn(self, term: Term) -> None:
        """Note a value of the model."""
        self.kinds.add(type(term))
        match term:
            case str():
                self.names.add(term)
            case frozenset() | tuple():
                for item in term:
                    self._part("item").learn(item)
            case TlaBag():
                for item, _ in term.counts:
                    self._part("item").learn(item)
            case TlaFunction():
                for key, item in term:
                    self._part("key").learn(key)
                    self._part("value").learn(item)
            case TlaRecord():
                self.records[term.tag, tuple(name for name, _ in term.fields)] = None
                for name, item in term.fields:
                    self._part((term.tag, name)).learn(item)

    def read(self, value: Value) -> Term:
        """A value of the specification as the model would have it."""
        wrapped = self._wrapped(value)
        if wrapped is not None:
            return wrapped
        match value:
            case bool():
                return value
            case int() if int in self.kinds or not self.names:
                return value
            case int() | str():
                self.theirs.add(str(value))
                return self.known.get(str(value), str(value))
            case frozenset():
                items = frozenset(map(self._part("item").read, value))
                return TlaBag(frozenset((item, 1) for item in items)) if TlaBag in self.kinds else items
            case tuple():
                return self._sequence(value)
            case TlaFunction():
                return self._function(value)

    def _wrapped(self, value: Value) -> TlaRecord | None:
        """A number or name in the record that the model has around it: `Floor \\cup Lift` is `At | Inside` there, each
        with one field."""
        if self.kinds - {type(None)} != {TlaRecord} or not isinstance(value, int | str):
            return None
        fields = {(tag, names[0]): self._part((tag, names[0])) for tag, names in self.records if len(names) == 1}
        if len(fields) < len(self.records):
            return None
        kind = int if isinstance(value, int) else str
        fitting = [place for place, part in fields.items() if kind in part.kinds]
        same = [one for one in fitting if plain(str(value)) in map(plain, fields[one].names)]
        if not fitting:
            return None
        tag, name = (same or fitting)[0]
        return self._filled(tag, (name,), (value,))

    def _sequence(self, value: tuple[Value, ...]) -> Term:
        """A sequence, or what else TLC prints as one: a function of 1..n, and all that is empty."""
        if TlaBag in self.kinds and not value:
            return TlaBag(frozenset())
        if TlaFunction in self.kinds and tuple not in self.kinds:
            return self._function(TlaFunction(frozenset(enumerate(value, 1))))
        if self.kinds == {TlaRecord} and [len(names) for _, names in self.records] == [len(value)]:
            # `<<0, v1>>` where the model gives both a name
            return self._filled(*next(iter(self.records)), value)
        return tuple(map(self._part("item").read, value))

    def _function(self, value: TlaFunction) -> Term:
        if TlaBag in self.kinds:
            read = self._part("item").read
            return TlaBag(frozenset((read(item), times) for item, times in value if isinstance(times, int)))
        record = self._record(value)
        if record is not None:
            return record
        key, item = self._part("key").read, self._part("value").read
        return TlaFunction(frozenset((key(one), item(two)) for one, two in value))

    def _record(self, value: TlaFunction) -> TlaRecord | None:
        """The record of the model that has the same fields. One of several types has its name in a field more."""
        given = {plain(name): item for name, item in value if isinstance(name, str)}
        if len(given) < len(value.pairs):
            return None
        fitting, said = list[tuple[str | None, tuple[str, ...]]](), ""
        for tag, names in self.records:
            more = [item for name, item in given.items() if name not in map(plain, names)]
            if len(given) - len(more) == len(names) and len(more) <= (tag is not None):
                said = str(more[0]) if more else ""
                if (said and self.types.get(said, said) == tag) or plain(said) == plain(tag or "-"):
                    fitting = [(tag, names)]
                    break
                fitting.append((tag, names))
        if len(fitting) > 1 and said and said not in self.types:
            self.doubts[said] = [str(tag) for tag, _ in fitting]
            return TlaRecord(None, (("", value),))
        if len(fitting) != 1:
            return None
        tag, names = fitting[0]
        return self._filled(tag, names, [given[plain(name)] for name in names])

    def decide(self) -> bool:
        """Find out which records are meant by the names of types that are in doubt. True if one is known."""
        left = {said: [one for one in tags if _alike(said, one)] or tags for said, tags in self.doubts.items()}
        self.doubts, before = {}, len(self.types)
        while certain := {said: tags[0] for said, tags in left.items() if len(tags) == 1}:
            self.types |= certain
            left = {
                said: [one for one in tags if one not in certain.values()]
                for said, tags in left.items()
                if said not in certain
            }
        return len(self.types) > before

    def _filled(self, tag: str | None, names: Sequence[str], values: Sequence[Value]) -> TlaRecord:
        """A record of the model with the specification's values."""
        pairs = zip(names, values, strict=True)
        return TlaRecord(tag, tuple((name, self._part((tag, name)).read(value)) for name, value in pairs))
