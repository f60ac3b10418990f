"""The type of a fixed set of strings, as in `Literal["get", "put"]` or `@action(op=["get", "put"])`."""

import enum
import functools
from typing import Any

from quorate.data.errors import DeclarationError


class StringChoice(enum.StrEnum):
    """Base class of the enums that stand for a set of strings. A model writes their members as plain strings."""


@functools.cache
def string_enum(strings: tuple[str, ...]) -> Any:
    """Return the enum of some strings. Raise DeclarationError unless each of them can name a member."""
    for text in strings:
        if not text.isidentifier() or text.startswith("_") or text == "mro":
            hint = "use names that consist of letters, digits and underscores, and begin with a letter"
            raise DeclarationError("Q003", f"the string {text!r} cannot be a value of a state type", hint)
    factory: Any = StringChoice
    return factory("Or".join(text[0].upper() + text[1:] for text in strings), {text: text for text in strings})
