"""Lenient parsing of user-supplied integers, booleans, names and enum members."""

import enum
import re
import unicodedata
from collections.abc import Iterable
from typing import Any

INTEGER_PATTERN = re.compile(r"([+-]?)([0-9]{1,3}(?:,[0-9]{3})+|[0-9]+(?:_[0-9]+)*)(?:\.0)?")
"""Matches `3`, `-3`, `20,000`, `1_000` and `3.0`, but not `3.000`, whose dot may be a thousands separator."""
MAX_DIGITS = 4000
"""A limit below Python's own limit on converting strings to integers."""


def normalize_name(text: str) -> str:
    """Apply NFKC normalization, as Python does to identifiers.

    >>> normalize_name("ho\\u0308he")
    'höhe'
    """
    return text if text.isascii() else unicodedata.normalize("NFKC", text)


def normalize_if_identifier(text: str) -> str:
    """Normalize text that may be a name, and leave a phrase, such as the message of an assertion, unchanged."""
    return normalize_name(text) if text.isidentifier() else text


def parse_int(value: object) -> int | None:
    """Convert a number or a string to an integer, or return None if it denotes no integer.

    >>> [parse_int(value) for value in (3, 3.0, "20,000", "-1_000", " 7 ", True, 1.5, "1.000")]
    [3, 3, 20000, -1000, 7, None, None, None]
    """
    if isinstance(value, str):
        match = INTEGER_PATTERN.fullmatch(normalize_name(value).replace("\N{MINUS SIGN}", "-").strip())
        return None if match is None or len(match[2]) > MAX_DIGITS else int(match[1] + match[2].replace(",", ""))
    if isinstance(value, bool) or not isinstance(value, int | float):
        return None
    return int(value) if value == value // 1 else None


def parse_bool(value: object) -> bool | None:
    """Convert a number or a string to a boolean, or return None if it denotes no boolean.

    >>> [parse_bool(value) for value in (True, "False", "true", 1, 0.0, "yes", 2)]
    [True, False, True, True, False, None, None]
    """
    if isinstance(value, str):
        return {"true": True, "false": False, "1": True, "0": False}.get(value.strip().lower())
    return bool(value) if isinstance(value, int | float) and value in (0, 1) else None


def match_name(text: str, names: Iterable[str]) -> str | None:
    """Return the name that equals `text`, or else the only case-insensitive match, or else None.

    >>> [match_name(text, ["LEADER", "leader", "FOLLOWER"]) for text in ("leader", "follower", "Leader", "lead")]
    ['leader', 'FOLLOWER', None, None]
    """
    candidates, normalized = list(names), normalize_name(text).strip()
    if normalized in candidates:
        return normalized
    matches = [name for name in candidates if name.casefold() == normalized.casefold()]
    return matches[0] if len(matches) == 1 else None


def match_enum_member(enum_type: type[enum.Enum], value: Any) -> str | None:
    """Return the name of the member whose name or value matches `value`, ignoring case, or None."""
    if isinstance(value, enum_type):
        return value.name
    if isinstance(value, enum.Enum):
        # The implementation under test defines its own enum.
        return match_enum_member(enum_type, value.name) or match_enum_member(enum_type, value.value)
    if isinstance(value, str):
        text = value.removeprefix(f"{enum_type.__name__}.")
        if text in enum_type.__members__:
            return enum_type[text].name
    names = {str(member.value): member.name for member in enum_type}
    if str(value) in names:
        return names[str(value)]
    by_name = match_name(text, enum_type.__members__) if isinstance(value, str) else None
    by_value = match_name(str(value), names) if by_name is None else None
    return by_name or (None if by_value is None else names[by_value])


def ascii_hint(char: str) -> str | None:
    """Suggest an ASCII replacement for a typographic character pasted from a document or web page."""
    if not char or char.isascii():
        return None
    replacements = {**dict.fromkeys("“”„«»", '"'), **dict.fromkeys("‘’‚‹›", "'"), **dict.fromkeys("‐‑‒–—−", "-")}
    replacement = replacements.get(char) or unicodedata.normalize("NFKC", char)
    if replacement.isspace() or not replacement.isprintable():
        return "replace this non-ASCII or invisible character with a plain space"
    return f"write {replacement} in place of {char}" if replacement.isascii() else None
