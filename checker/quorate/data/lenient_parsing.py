"""What people mean who spell a number, a truth or a name in their own way."""

from __future__ import annotations

import enum
import re
import unicodedata
from collections.abc import Iterable
from typing import Any

NUMBER = re.compile(r"([+-]?)([0-9]{1,3}(?:,[0-9]{3})+|[0-9]+(?:_[0-9]+)*)(?:\.0)?")
"""A whole number: `3`, `-3`, `20,000`, `1_000`, and `3.0`. More zeros might be thousands."""
LONGEST = 4000
"""The most digits of a number: Python reads no more."""


def composed(text: str) -> str:
    """A text as Python reads names: with each letter in one piece, and no special form of it.

    >>> composed("ho\\u0308he")
    'höhe'
    """
    return text if text.isascii() else unicodedata.normalize("NFKC", text)


def number_meant(given: object) -> int | None:
    """The whole number that a number or a text means, or None.

    >>> [number_meant(one) for one in (3, 3.0, "20,000", "-1_000", " 7 ", True, 1.5, "1.000")]
    [3, 3, 20000, -1000, 7, None, None, None]
    """
    if isinstance(given, str):
        match = NUMBER.fullmatch(composed(given).replace("\N{MINUS SIGN}", "-").strip())
        return None if match is None or len(match[2]) > LONGEST else int(match[1] + match[2].replace(",", ""))
    if isinstance(given, bool) or not isinstance(given, int | float):
        return None
    return int(given) if given == given // 1 else None


def truth_meant(given: object) -> bool | None:
    """What is true or false in a text, or as a number; None if it is neither.

    >>> [truth_meant(one) for one in (True, "False", "true", 1, 0.0, "yes", 2)]
    [True, False, True, True, False, None, None]
    """
    if isinstance(given, str):
        return {"true": True, "false": False, "1": True, "0": False}.get(given.strip().lower())
    return bool(given) if isinstance(given, int | float) and given in (0, 1) else None


def name_meant(given: str, names: Iterable[str]) -> str | None:
    """The one of some names that a text means, whatever its case; None if it is none of them, or may be several.

    >>> [name_meant(one, ["LEADER", "leader", "FOLLOWER"]) for one in ("leader", "follower", "Leader", "lead")]
    ['leader', 'FOLLOWER', None, None]
    """
    known, wanted = list(names), composed(given).strip()
    if wanted in known:
        return wanted
    near = [name for name in known if name.casefold() == wanted.casefold()]
    return near[0] if len(near) == 1 else None


def member_meant(members: type[enum.Enum], given: Any) -> str | None:
    """The name of the member of an enumeration that its name means, or its value, whatever the case."""
    if isinstance(given, members):
        return given.name
    if isinstance(given, enum.Enum):
        # code has one of its own
        return member_meant(members, given.name) or member_meant(members, given.value)
    if isinstance(given, str):
        text = given.removeprefix(f"{members.__name__}.")
        if text in members.__members__:
            return members[text].name
    values = {str(member.value): member.name for member in members}
    if str(given) in values:
        return values[str(given)]
    named = name_meant(text, members.__members__) if isinstance(given, str) else None
    valued = name_meant(str(given), values) if named is None else None
    return named or (None if valued is None else values[valued])


def plain_letter(letter: str) -> str | None:
    """The cure for a letter that came with a text out of a document or a web page."""
    if not letter or letter.isascii():
        return None
    plain = {**dict.fromkeys("“”„«»", '"'), **dict.fromkeys("‘’‚‹›", "'"), **dict.fromkeys("‐‑‒–—−", "-")}
    meant = plain.get(letter) or unicodedata.normalize("NFKC", letter)
    if meant.isspace() or not meant.isprintable():
        return "write a plain space there: this one was pasted from elsewhere"
    return f"write {meant} in place of {letter}" if meant.isascii() else None
