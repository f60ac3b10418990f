"""A parser for values and steps as reports print them: `take(w1)`, `(row=1, who=p1)`, `{s1, s2: LEADER}`.

Names stay strings, because resolving them needs a type: see `quorate.language.parsing.values`.
"""

import re
from dataclasses import dataclass
from typing import Any

from quorate.data.lenient_parsing import normalize_name, parse_int

WILDCARDS = ("...", "…")
"""The tokens that match any value or any sequence of steps."""
TOKEN = re.compile(r"[,:=()\[\]{}]|[^,:=()\[\]{}]+")
MAX_DEPTH = 100
CLOSING_BRACKETS = {"(": ")", "[": "]", "{": "}"}
KEYWORDS = {"None": None, "True": True, "False": False, **dict.fromkeys(WILDCARDS, ...)}


@dataclass(frozen=True)
class ParsedCall:
    """A parsed step or record: its name (empty for an anonymous record), its arguments, and its source `text`."""

    name: str
    positional: tuple[Any, ...] = ()
    named: tuple[tuple[str, Any], ...] = ()
    text: str = ""

    def __str__(self) -> str:
        return self.text


def parse_printed_value(text: str) -> Any:
    """Parse one value, or raise ValueError. Names become strings, records become `ParsedCall`, wildcards become `...`,
    and everything else is in data form (see `quorate.data.trace`)."""
    values = _ValueParser(text).parse_list()
    if len(values) != 1:
        raise ValueError(f"{text!r} is not a single value")
    return values[0]


def parse_printed_steps(text: str) -> list[Any]:
    """Parse a comma-separated list of steps into a `ParsedCall` or `...` for each, or raise ValueError."""
    steps = [ParsedCall(step, text=step) if isinstance(step, str) else step for step in _ValueParser(text).parse_list()]
    if not all(step is ... or (isinstance(step, ParsedCall) and step.name.isidentifier()) for step in steps):
        raise ValueError(f"{text!r} is not a list of steps")
    return steps


class _ValueParser:
    """A recursive descent parser for printed values."""

    def __init__(self, text: str) -> None:
        # A long line copied from a terminal may contain line breaks.
        tokens = (" ".join(token.split()) for token in TOKEN.findall(normalize_name(text)))
        self.tokens = [token for token in tokens if token]
        self.position = 0

    def peek(self) -> str:
        """Return the next token without consuming it, or "" at the end."""
        return self.tokens[self.position] if self.position < len(self.tokens) else ""

    def consume(self, *expected: str) -> str:
        """Consume and return the next token. Raise ValueError at the end, or if `expected` is given and excludes it."""
        token = self.peek()
        if not token or (expected and token not in expected):
            raise ValueError(f"unexpected {token or 'end of input'}")
        self.position += 1
        return token

    def parse_list(self) -> list[Any]:
        values = []
        while self.peek():
            values.append(self.parse_value(0))
            if self.peek():
                self.consume(",")
        return values

    def parse_value(self, depth: int) -> Any:
        if depth > MAX_DEPTH:
            raise ValueError("it is nested too deeply")
        start, token = self.position, self.consume()
        if token == "[":
            return [item for _, item in self.parse_bracketed(token, depth)]
        if token == "{":
            return self.parse_set_or_map(depth)
        if token == "(" or self.peek() == "(":
            name = "" if token == "(" else token
            parts = self.parse_bracketed("(" if name == "" else self.consume(), depth)
            if not name and not any(key for key, _ in parts):
                # Parentheses without any names are a tuple.
                return [item for _, item in parts]
            positional = tuple(item for key, item in parts if key is None)
            named = tuple((key, item) for key, item in parts if key is not None)
            return ParsedCall(name, positional, named, self.text_since(start))
        if token in (*CLOSING_BRACKETS.values(), ",", ":", "="):
            raise ValueError(f"unexpected {token}")
        number = parse_int(token)
        return KEYWORDS.get(token, token.strip("'\"")) if number is None else number

    def parse_bracketed(self, opening: str, depth: int) -> list[tuple[str | None, Any]]:
        """Parse items up to the closing bracket into (keyword, value) pairs, with None for a missing keyword."""
        items = []
        while self.peek() != CLOSING_BRACKETS[opening]:
            name = self.consume() if self.tokens[self.position + 1 : self.position + 2] == ["="] else None
            if name is not None:
                self.consume("=")
            items.append((name, self.parse_value(depth + 1)))
            if self.peek() != CLOSING_BRACKETS[opening]:
                self.consume(",")
        self.consume(CLOSING_BRACKETS[opening])
        return items

    def parse_set_or_map(self, depth: int) -> dict[str, list[Any]]:
        """Parse a set, or a map in which several keys may share a value, as in `{s1, s2: 0}`."""
        keys, pairs = list[Any](), list[list[Any]]()
        while self.peek() != "}":
            keys.append(self.parse_value(depth + 1))
            if self.peek() == ":":
                self.consume()
                value = self.parse_value(depth + 1)
                pairs += [[key, value] for key in keys]
                keys = []
            if self.peek() != "}":
                self.consume(",")
        self.consume("}")
        if pairs and keys:
            raise ValueError(f"{keys[0]} has no value")
        return {"#map": pairs} if pairs else {"#set": keys}

    def text_since(self, start: int) -> str:
        """Return the tokens consumed since index `start`, with normalized spacing."""
        text = "".join(f"{token} " if token in ",:" else token for token in self.tokens[start : self.position])
        return text.rstrip()
