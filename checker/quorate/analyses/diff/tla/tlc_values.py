"""TLA+ values, and a parser for the syntax in which TLC prints them."""

import functools
import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from quorate.data.errors import LoadError

type TlaValue = bool | int | str | tuple[TlaValue, ...] | frozenset[TlaValue] | TlaFunction
"""A TLA+ value. Strings and model values are both `str`, since TLC never compares the two. Sequences are tuples."""

TOKEN = re.compile(r'\s*("(?:[^"\\]|\\.)*"|<<|>>|\|->|:>|@@|\.\.|-?\d+(?!\w)|\w+|[{}\[\](),])')


@dataclass(frozen=True)
class TlaFunction:
    """A TLA+ function as a set of (argument, value) pairs. A record is a function on strings."""

    pairs: frozenset[tuple[Any, Any]]

    def __iter__(self) -> Iterator[tuple[Any, Any]]:
        return iter(self.pairs)


@functools.lru_cache(maxsize=100_000)
def parse_tla_value(text: str) -> TlaValue:
    """Parse a value printed by TLC. Raises LoadError for one that TLC did not enumerate, such as `[S -> T]`."""
    parser = _TlaValueParser(text)
    value = parser.parse_value()
    if parser.token:
        raise parser.error()
    return value


class _TlaValueParser:
    """A recursive descent parser. `token` is the lookahead, which is empty at the end of the input."""

    def __init__(self, text: str) -> None:
        self.text, self.position, self.token = text, 0, ""
        self._advance()

    def _advance(self) -> str:
        current, match = self.token, TOKEN.match(self.text, self.position)
        if match is None and self.text[self.position :].strip():
            raise self.error()
        self.token, self.position = (match[1], match.end()) if match else ("", self.position)
        return current

    def error(self) -> LoadError:
        return LoadError(
            f"cannot parse a value that TLC did not enumerate: {self.text[:200]}",
            hint="use --map FILE.py:FUNCTION with a function that omits this variable",
        )

    def _expect(self, expected: str) -> None:
        if self._advance() != expected:
            raise self.error()

    def parse_value(self) -> TlaValue:
        token = self._advance()
        match token:
            case "{":
                return frozenset(self._parse_items("}"))
            case "<<":
                return tuple(self._parse_items(">>"))
            case "[":
                return self._parse_function("|->", ",", "]")
            case "(":
                return self._parse_function(":>", "@@", ")")
            case "TRUE" | "FALSE":
                return token == "TRUE"
        if token.startswith('"'):
            return re.sub(r"\\(.)", r"\1", token[1:-1])
        if not re.fullmatch(r"-?\d+", token):
            if not re.fullmatch(r"\w+", token):
                raise self.error()
            return token
        if self.token != "..":
            return int(token)
        self._advance()
        return frozenset(range(int(token), int(self._advance()) + 1))

    def _parse_items(self, closing: str) -> Iterator[TlaValue]:
        while self.token != closing:
            yield self.parse_value()
            if self.token != closing:
                self._expect(",")
        self._advance()

    def _parse_function(self, arrow: str, separator: str, closing: str) -> TlaFunction:
        pairs = []
        while True:
            argument = self.parse_value()
            self._expect(arrow)
            pairs.append((argument, self.parse_value()))
            if self.token == closing:
                self._advance()
                return TlaFunction(frozenset(pairs))
            self._expect(separator)
