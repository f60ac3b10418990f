"""Splitting of a log into records: lines of text, JSON objects on one or more lines, and elements of JSON arrays."""

import json
import re
from collections import deque
from collections.abc import Generator, Iterable, Iterator
from itertools import chain
from typing import Any

from quorate.data.errors import UsageError
from quorate.host.input import MAX_INPUT_BYTES

MAX_VALUE_CHARS = 250_000_000
"""The size limit for one JSON object, such as a whole trace export. An array of objects has no limit."""
MAX_DEPTH = 100
FIRST_PARSE_CHARS = 65_536
"""An object whose end is not evident from its indentation is parsed at this size, and again whenever it has doubled."""
MAX_GUESSES = 4
"""How often the indentation may wrongly suggest the end of an object. The limit keeps parsing time linear."""
JSON_START = re.compile(r'\s*(?:(?:\[\s*){0,2}\{\s*["}]|\[\s*\]\s*$|\[[ \t]*\n\s*")')
UNDECIDED_START = re.compile(r"\s*(?:(?:\[\s*){0,2}\{|\[|\[\s*\[)\s*$")
NON_SPACE = re.compile(r"\S")
AFTER_VALUE = re.compile(r"[^\S\n]*(?:[\n{\[]|$)")
LINE = re.compile(r"[^\n]*\n|[^\n]+")
LINE_BREAK = re.compile(r"\n\s*")
decode_json = json.JSONDecoder().raw_decode

type Record = tuple[int, str, Any]
"""A record's number, its text on one line, and its value: a dict, the text itself, or None if it is truncated."""


class RecordStream:
    """A lazy iterator over the records of a log. Raises UsageError for malformed JSON.

    A record is numbered by its first line or, from the first array on, by its position; `unit` names the choice. Once
    `is_text_log` is set, only a line that is a whole object counts as JSON.
    """

    def __init__(self, source: Iterable[str], name: str) -> None:
        """`source` yields lines, and may yield a long line in pieces of `MAX_INPUT_BYTES` characters."""
        self.name, self.unit, self.is_text_log = name, "line", False
        self._source, self._peeked = iter(source), deque[str]()
        self._line = self._elements = 0
        self._buffer, self._offset, self._indent = "", 0, 0

    def __iter__(self) -> Iterator[Record]:
        peeked, source = self._peeked, self._source
        while (line := peeked.popleft() if peeked else next(source, None)) is not None:
            self._line += 1
            text = line.rstrip("\r\n")
            if text[:1] == "{":
                # Fast path for JSON Lines.
                try:
                    value, end = decode_json(text)
                except ValueError, RecursionError:
                    end = 0
                if end == len(text):
                    if end > 2 * MAX_DEPTH:
                        self._limit_depth(text, value)
                    yield self._line, text, value
                    continue
            first = text.lstrip()[:1]
            if first and first in "{[" and self._starts_json(line):
                yield from self._read_values(line)
            elif len(line) >= MAX_INPUT_BYTES:
                raise UsageError(f"{self.name}, line {self._line}, is longer than {MAX_INPUT_BYTES:,} characters")
            elif first:
                yield self._line, text, text

    def close(self) -> None:
        if isinstance(self._source, Generator):
            self._source.close()

    def _starts_json(self, line: str) -> bool:
        """Decide whether a line that starts with a bracket begins JSON, looking at the next lines if necessary."""
        if self.is_text_log:
            return line.lstrip()[0] == "{" and JSON_START.match(line) is not None
        index = 0
        while UNDECIDED_START.match(line):
            if index == len(self._peeked):
                following = next(self._source, None)
                if following is None:
                    return False
                self._peeked.append(following)
            line, index = line + self._peeked[index], index + 1
        return JSON_START.match(line) is not None

    def _read_values(self, line: str) -> Iterator[Record]:
        """Yield the records of the JSON values that start on `line`, up to the end of the line that closes the last."""
        self._load(line)
        while (match := NON_SPACE.search(self._buffer, self._offset)) is not None:
            self._offset = match.start()
            if match[0] == "[":
                yield from self._read_array(may_nest=True)
                self._end_value()
            else:
                record = self._line, *self._read_value()
                self._end_value()
                yield record

    def _end_value(self) -> None:
        """Require another value or the end of the line, and put back any later lines, which may be text."""
        match = AFTER_VALUE.match(self._buffer, self._offset)
        if match is None:
            raise self._invalid("unexpected text after a value")
        if match[0].endswith("\n") and match.end() < len(self._buffer):
            self._peeked.extendleft(reversed(LINE.findall(self._buffer, match.end())))
            self._load("")

    def _read_array(self, *, may_nest: bool) -> Iterator[Record]:
        """Yield the elements of an array one at a time. Zipkin nests them: it returns an array of spans per trace."""
        self._offset += 1
        while (char := self._next_char()) != "]":
            if char == "[" and may_nest:
                yield from self._read_array(may_nest=False)
            else:
                text, value = self._read_value()
                self.unit, self._elements = "element", self._elements + 1
                yield self._elements, text, value if isinstance(value, dict) else text
            if (char := self._next_char()) not in ",]":
                raise self._invalid("expected ',' or ']' after an element")
            self._offset += char == ","
        self._offset += 1

    def _next_char(self) -> str:
        """Advance to the next character of an array that is not white space, and return it."""
        while (match := NON_SPACE.search(self._buffer, self._offset)) is None:
            self._line += self._buffer.count("\n", self._offset)
            line = self._next_line()
            if line is None:
                raise self._invalid("the log ends inside an array")
            self._load(line)
        self._line += self._buffer.count("\n", self._offset, match.start())
        self._offset = match.start()
        return match[0]

    def _read_value(self) -> tuple[str, Any]:
        """Return the text and the value at the current offset. The value is None if the log ends inside it."""
        guesses = MAX_GUESSES
        while True:
            buffer, start = self._buffer, self._offset
            try:
                value, self._offset = decode_json(buffer, start)
            except json.JSONDecodeError as error:
                # An error in a line that is incomplete may disappear with the rest of that line.
                is_at_end = NON_SPACE.search(buffer, error.pos) is None and "control character" not in error.msg
                if not is_at_end and buffer.find("\n", error.pos) >= 0:
                    self._line += buffer.count("\n", start, error.pos)
                    raise self._invalid(f"{error.msg.removesuffix(' at')}, at column {error.colno}") from None
                if self._extend(trust_indent=guesses > 0):
                    guesses -= 1
                    continue
                value, self._offset = None, len(buffer)
            except ValueError as error:
                raise self._invalid(str(error)) from None
            except RecursionError:
                raise self._too_deep() from None
            text = buffer[start : self._offset]
            self._limit_depth(text, value)
            self._line += text.count("\n")
            return LINE_BREAK.sub(" ", text) if "\n" in text else text, value

    def _extend(self, *, trust_indent: bool) -> bool:
        """Append lines to the buffer until the current value may be complete. Return False at the end of the log."""
        parts = [self._buffer[self._offset :]]
        size = len(parts[0])
        if size > MAX_VALUE_CHARS:
            message = f"{self.name}, line {self._line}: a JSON object is longer than {MAX_VALUE_CHARS:,} characters"
            raise UsageError(message, hint="split the export into several files")
        target = max(2 * size, FIRST_PARSE_CHARS)
        while size < target and (line := self._next_line()) is not None:
            parts.append(line)
            size += len(line)
            if trust_indent and line[: self._indent + 1].strip():
                break
        if len(parts) > 1:
            self._buffer, self._offset = "".join(parts), 0
        return len(parts) > 1

    def _load(self, line: str) -> None:
        self._buffer, self._offset, self._indent = line, 0, len(line) - len(line.lstrip())

    def _next_line(self) -> str | None:
        return self._peeked.popleft() if self._peeked else next(self._source, None)

    def _limit_depth(self, text: str, value: Any) -> None:
        """Refuse deep nesting here, because the parser's own limit depends on the Python version."""
        if text.count("[") + text.count("{") > MAX_DEPTH:
            level = [value] if isinstance(value, dict | list) else []
            for _ in range(MAX_DEPTH):
                children = chain.from_iterable(item.values() if isinstance(item, dict) else item for item in level)
                level = [child for child in children if child.__class__ in (dict, list)]
                if not level:
                    return
            raise self._too_deep()

    def _too_deep(self) -> UsageError:
        message = f"{self.name}, line {self._line}: the JSON is nested too deeply, over {MAX_DEPTH} levels"
        return UsageError(message, hint="remove the deeply nested field from the log")

    def _invalid(self, reason: str) -> UsageError:
        hint = "write JSON objects one after another, or an array of objects"
        return UsageError(f"{self.name}, line {self._line}: invalid JSON: {reason}", hint=hint)
