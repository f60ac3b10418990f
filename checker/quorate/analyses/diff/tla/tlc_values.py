"""Values of TLA+, as TLC prints them."""

from __future__ import annotations

import functools
import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, TypeAlias

from quorate.data.errors import LoadError

Value: TypeAlias = "bool | int | str | tuple[Value, ...] | frozenset[Value] | TlaFunction"
"""A string and a model value are both a text: TLC compares neither with the other. Sequences are tuples."""

TOKEN = re.compile(r'\s*("(?:[^"\\]|\\.)*"|<<|>>|\|->|:>|@@|\.\.|-?\d+(?!\w)|\w+|[{}\[\](),])')


@dataclass(frozen=True)
class TlaFunction:
    """A function, as pairs of an argument and its value. A record is one whose arguments are texts."""

    pairs: frozenset[tuple[Any, Any]]

    def __iter__(self) -> Iterator[tuple[Any, Any]]:
        return iter(self.pairs)


@functools.lru_cache(maxsize=100_000)
def read_value(text: str) -> Value:
    """The value that a text means. Raises LoadError for one that TLC has not written out, such as `[S -> T]`."""
    reader = _ValueReader(text)
    value = reader.value()
    if reader.token:
        raise reader.refusal()
    return value


class _ValueReader:
    """Reads a value from left to right. `token` is the next one, empty at the end."""

    def __init__(self, text: str) -> None:
        self.text, self.end, self.token = text, 0, ""
        self._next()

    def _next(self) -> str:
        """The token, and on to the one after it."""
        taken, found = self.token, TOKEN.match(self.text, self.end)
        if found is None and self.text[self.end :].strip():
            raise self.refusal()
        self.token, self.end = (found[1], found.end()) if found else ("", self.end)
        return taken

    def refusal(self) -> LoadError:
        return LoadError(
            f"TLC prints a value that is not written out: {self.text[:200]}",
            hint="--map FILE.py:FUNCTION leaves the variable out, if the function does not name it",
        )

    def _expect(self, wanted: str) -> None:
        if self._next() != wanted:
            raise self.refusal()

    def value(self) -> Value:
        token = self._next()
        match token:
            case "{":
                return frozenset(self._items("}"))
            case "<<":
                return tuple(self._items(">>"))
            case "[":
                return self._function("|->", ",", "]")
            case "(":
                return self._function(":>", "@@", ")")
            case "TRUE" | "FALSE":
                return token == "TRUE"
        if token.startswith('"'):
            return re.sub(r"\\(.)", r"\1", token[1:-1])
        if not re.fullmatch(r"-?\d+", token):
            if not re.fullmatch(r"\w+", token):
                raise self.refusal()
            return token
        if self.token != "..":
            return int(token)
        self._next()
        return frozenset(range(int(token), int(self._next()) + 1))

    def _items(self, end: str) -> Iterator[Value]:
        while self.token != end:
            yield self.value()
            if self.token != end:
                self._expect(",")
        self._next()

    def _function(self, arrow: str, between: str, end: str) -> TlaFunction:
        pairs = []
        while True:
            argument = self.value()
            self._expect(arrow)
            pairs.append((argument, self.value()))
            if self.token == end:
                self._next()
                return TlaFunction(frozenset(pairs))
            self._expect(between)
