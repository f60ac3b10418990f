"""Shape inference for a model's values, used to convert TLA+ values to the model's names and structure."""

import re
from collections.abc import Iterator, Sequence
from typing import Any

from quorate.analyses.diff.tla.tlc_values import TlaFunction, TlaValue
from quorate.analyses.diff.tla.to_tlc_values import Term, TlaBag, TlaRecord

NULL_NAMES = ("none", "nil", "null", "nobody", "noval", "novalue", "noone", "nothing")
"""Normalized names that specifications commonly use for an absent value."""


def fold_name(name: str) -> str:
    """Fold case and remove punctuation, so that `rm_state` matches `rmState`."""
    return re.sub(r"[\W_]", "", name).casefold()


def natural_sort_key(name: str) -> tuple[Any, ...]:
    """Return a sort key that orders `s2` before `s10`."""
    return tuple((len(part), part) if part.isdigit() else (0, part) for part in re.split(r"(\d+)", name))


def _names_overlap(a: str, b: str) -> bool:
    """Return True if either normalized name contains the other, as with `Vote` and `VoteMessage`."""
    return fold_name(a) in fold_name(b) or fold_name(b) in fold_name(a)


class ValueShape:
    """The inferred shape of the values at one path in a state: a variable, or its elements, keys, values or fields.

    `learn` infers the shape from the model's values, and `convert` applies it to the specification's. `name_map` maps
    the `spec_names` seen at this path to `model_names` once they are matched. Several record types may have the same
    fields: `ambiguous` lists the possible tags for a specification's type name, and `tag_map` the resolved ones.
    """

    def __init__(self) -> None:
        self.term_types = set[type]()
        self.model_names, self.spec_names = set[str](), set[str]()
        self.name_map = dict[str, str | None]()
        self.children = dict[Any, ValueShape]()
        self.records = dict[tuple[str | None, tuple[str, ...]], None]()
        self.ambiguous, self.tag_map = dict[str, list[str]](), dict[str, str]()

    def walk(self) -> Iterator[ValueShape]:
        """Yield this shape and all of its descendants."""
        yield self
        for child in self.children.values():
            yield from child.walk()

    def _child(self, key: Any) -> ValueShape:
        return self.children.setdefault(key, ValueShape())

    def learn(self, term: Term) -> None:
        """Update the shape with one value of the model."""
        self.term_types.add(type(term))
        match term:
            case str():
                self.model_names.add(term)
            case frozenset() | tuple():
                for item in term:
                    self._child("item").learn(item)
            case TlaBag():
                for item, _ in term.counts:
                    self._child("item").learn(item)
            case TlaFunction():
                for key, item in term:
                    self._child("key").learn(key)
                    self._child("value").learn(item)
            case TlaRecord():
                self.records[term.tag, tuple(name for name, _ in term.fields)] = None
                for name, item in term.fields:
                    self._child((term.tag, name)).learn(item)

    def convert(self, value: TlaValue) -> Term:
        """Convert a value of the specification to the model's representation."""
        wrapped = self._wrap_scalar(value)
        if wrapped is not None:
            return wrapped
        match value:
            case bool():
                return value
            case int() if int in self.term_types or not self.model_names:
                return value
            case int() | str():
                self.spec_names.add(str(value))
                return self.name_map.get(str(value), str(value))
            case frozenset():
                items = frozenset(map(self._child("item").convert, value))
                return TlaBag(frozenset((item, 1) for item in items)) if TlaBag in self.term_types else items
            case tuple():
                return self._convert_sequence(value)
            case TlaFunction():
                return self._convert_function(value)

    def _wrap_scalar(self, value: TlaValue) -> TlaRecord | None:
        """Wrap a number or name in a one-field record if the model does, as in a union such as `At | Inside`."""
        if self.term_types - {type(None)} != {TlaRecord} or not isinstance(value, int | str):
            return None
        fields = {(tag, names[0]): self._child((tag, names[0])) for tag, names in self.records if len(names) == 1}
        if len(fields) < len(self.records):
            return None
        kind = int if isinstance(value, int) else str
        options = [key for key, child in fields.items() if kind in child.term_types]
        exact = [key for key in options if fold_name(str(value)) in map(fold_name, fields[key].model_names)]
        if not options:
            return None
        tag, name = (exact or options)[0]
        return self._build_record(tag, (name,), (value,))

    def _convert_sequence(self, value: tuple[TlaValue, ...]) -> Term:
        """Convert a sequence, which is also how TLC prints a function on 1..n and any empty function or bag."""
        if TlaBag in self.term_types and not value:
            return TlaBag(frozenset())
        if TlaFunction in self.term_types and tuple not in self.term_types:
            return self._convert_function(TlaFunction(frozenset(enumerate(value, 1))))
        if self.term_types == {TlaRecord} and [len(names) for _, names in self.records] == [len(value)]:
            # The specification has a tuple such as `<<0, v1>>` where the model has a record.
            return self._build_record(*next(iter(self.records)), value)
        return tuple(map(self._child("item").convert, value))

    def _convert_function(self, value: TlaFunction) -> Term:
        if TlaBag in self.term_types:
            convert = self._child("item").convert
            return TlaBag(frozenset((convert(item), times) for item, times in value if isinstance(times, int)))
        record = self._convert_record(value)
        if record is not None:
            return record
        key, item = self._child("key").convert, self._child("value").convert
        return TlaFunction(frozenset((key(k), item(v)) for k, v in value))

    def _convert_record(self, value: TlaFunction) -> TlaRecord | None:
        """Convert a function to the model's record with the same fields. One extra field may hold the type tag."""
        fields = {fold_name(name): item for name, item in value if isinstance(name, str)}
        if len(fields) < len(value.pairs):
            return None
        candidates, label = list[tuple[str | None, tuple[str, ...]]](), ""
        for tag, names in self.records:
            extra = [item for name, item in fields.items() if name not in map(fold_name, names)]
            if len(fields) - len(extra) == len(names) and len(extra) <= (tag is not None):
                label = str(extra[0]) if extra else ""
                if (label and self.tag_map.get(label, label) == tag) or fold_name(label) == fold_name(tag or "-"):
                    candidates = [(tag, names)]
                    break
                candidates.append((tag, names))
        if len(candidates) > 1 and label and label not in self.tag_map:
            self.ambiguous[label] = [str(tag) for tag, _ in candidates]
            return TlaRecord(None, (("", value),))
        if len(candidates) != 1:
            return None
        tag, names = candidates[0]
        return self._build_record(tag, names, [fields[fold_name(name)] for name in names])

    def resolve_tags(self) -> bool:
        """Resolve ambiguous type tags by name similarity and elimination. Return True if any was resolved."""
        pending = {name: [t for t in tags if _names_overlap(name, t)] or tags for name, tags in self.ambiguous.items()}
        self.ambiguous, before = {}, len(self.tag_map)
        while resolved := {name: tags[0] for name, tags in pending.items() if len(tags) == 1}:
            self.tag_map |= resolved
            pending = {
                name: [t for t in tags if t not in resolved.values()]
                for name, tags in pending.items()
                if name not in resolved
            }
        return len(self.tag_map) > before

    def _build_record(self, tag: str | None, names: Sequence[str], values: Sequence[TlaValue]) -> TlaRecord:
        """Build a record of the model from the specification's field values."""
        pairs = zip(names, values, strict=True)
        return TlaRecord(tag, tuple((name, self._child((tag, name)).convert(value)) for name, value in pairs))
