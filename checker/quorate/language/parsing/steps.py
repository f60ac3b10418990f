"""Values and steps as reports print them, read back: `take(w1)`, `(row=1, who=p1)`, `{s1, s2: LEADER}`.

What a name means only a type can say: see `quorate.language.parsing.values`.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any

from quorate.data.lenient_parsing import composed, number_meant

ANY = ("...", "…")
"""Stands for any value, or for any steps."""
TOKEN = re.compile(r"[,:=()\[\]{}]|[^,:=()\[\]{}]+")
DEEPEST = 100
CLOSING = {"(": ")", "[": "]", "{": "}"}
WORDS = {"None": None, "True": True, "False": False, **dict.fromkeys(ANY, ...)}


@dataclass(frozen=True)
class PrintedCall:
    """A step, or a record: its name, which a record need not have, and its arguments by position and by name."""

    name: str
    positional: tuple[Any, ...] = ()
    named: tuple[tuple[str, Any], ...] = ()
    text: str = ""

    def __str__(self) -> str:
        return self.text


def value_printed(text: str) -> Any:
    """The value that a text shows: names as texts, `...` as itself, records as `PrintedCall`, the rest in data form
    (see `quorate.data.trace`). Raises ValueError for what is no value."""
    values = _Parser(text).items()
    if len(values) != 1:
        raise ValueError(f"{text!r} is no value")
    return values[0]


def steps_printed(text: str) -> list[Any]:
    """The steps that a text lists: a `PrintedCall`, or `...`, for each. Raises ValueError for a text that is none."""
    steps = [PrintedCall(one, text=one) if isinstance(one, str) else one for one in _Parser(text).items()]
    if not all(one is ... or (isinstance(one, PrintedCall) and one.name.isidentifier()) for one in steps):
        raise ValueError(f"{text!r} is no list of steps")
    return steps


class _Parser:
    """Goes through the tokens of a text."""

    def __init__(self, text: str) -> None:
        # a long line that was copied out of a terminal has line ends in it
        tokens = (" ".join(token.split()) for token in TOKEN.findall(composed(text)))
        self.tokens = [token for token in tokens if token]
        self.at = 0

    def next(self) -> str:
        """The next token, or nothing at the end."""
        return self.tokens[self.at] if self.at < len(self.tokens) else ""

    def take(self, *wanted: str) -> str:
        """Go on behind the next token. Raises ValueError if it is not one of those that are wanted."""
        token = self.next()
        if not token or (wanted and token not in wanted):
            raise ValueError(f"{token or 'the end'} is in the wrong place")
        self.at += 1
        return token

    def items(self) -> list[Any]:
        """All values, between commas."""
        found = []
        while self.next():
            found.append(self.value(0))
            if self.next():
                self.take(",")
        return found

    def value(self, depth: int) -> Any:
        """One value."""
        if depth > DEEPEST:
            raise ValueError("it is nested too deeply")
        begun, token = self.at, self.take()
        if token == "[":
            return [one for _, one in self.inside(token, depth)]
        if token == "{":
            return self.collection(depth)
        if token == "(" or self.next() == "(":
            name = "" if token == "(" else token
            parts = self.inside("(" if name == "" else self.take(), depth)
            if not name and not any(key for key, _ in parts):
                # a tuple
                return [one for _, one in parts]
            positional = tuple(one for key, one in parts if key is None)
            named = tuple((key, one) for key, one in parts if key is not None)
            return PrintedCall(name, positional, named, self.text(begun))
        if token in (*CLOSING.values(), ",", ":", "="):
            raise ValueError(f"{token} is in the wrong place")
        number = number_meant(token)
        return WORDS.get(token, token.strip("'\"")) if number is None else number

    def inside(self, opening: str, depth: int) -> list[tuple[str | None, Any]]:
        """What stands between brackets, each with its name if it has one."""
        found = []
        while self.next() != CLOSING[opening]:
            name = self.take() if self.tokens[self.at + 1 : self.at + 2] == ["="] else None
            if name is not None:
                self.take("=")
            found.append((name, self.value(depth + 1)))
            if self.next() != CLOSING[opening]:
                self.take(",")
        self.take(CLOSING[opening])
        return found

    def collection(self, depth: int) -> dict[str, list[Any]]:
        """A set, or a map, in which several keys may share a value: `{s1, s2: 0}`."""
        keys, pairs = list[Any](), list[list[Any]]()
        while self.next() != "}":
            keys.append(self.value(depth + 1))
            if self.next() == ":":
                self.take()
                value = self.value(depth + 1)
                pairs += [[key, value] for key in keys]
                keys = []
            if self.next() != "}":
                self.take(",")
        self.take("}")
        if pairs and keys:
            raise ValueError(f"{keys[0]} has no value")
        return {"#map": pairs} if pairs else {"#set": keys}

    def text(self, begun: int) -> str:
        """The tokens from one on, as they are printed."""
        text = "".join(f"{token} " if token in ",:" else token for token in self.tokens[begun : self.at])
        return text.rstrip()
