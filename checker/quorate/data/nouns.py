"""English noun phrases for the names that a model gives its types, from `Server` to `N` and `RM`."""

import re
import unicodedata

WORD = re.compile(r"A+(?!a)0*|[Aax0][ax0]*")
"""A word of an identifier, such as `TLS` or `Client` in `TLSClient`. It matches the results of `_character_class`."""
VOWEL_LETTER_NAMES = "AEFHILMNORSX"
"""The letters whose names start with a vowel sound: "an N", but "a P"."""
VOWEL_SOUND = re.compile(r"[aio]|e(?!u)|u(?!ni(?![nmd])|[^aeiounp][aeiou])|hour|honest|honor", re.IGNORECASE)
"""The start of a word that takes "an": "an update", but "a user" and "a unit"."""
SINGULAR_ENDINGS = ("ss", "us", "is", "alias")
IRREGULAR_PLURALS = {"child": "children", "person": "people", "leaf": "leaves", "vertex": "vertices"}


def name_words(name: str) -> list[str]:
    """Split an identifier into lower-case words. An abbreviation keeps its capitals.

    >>> name_words("TLSClient"), name_words("resource_manager")
    (['TLS', 'client'], ['resource', 'manager'])
    """
    classes = "".join(map(_character_class, name))
    words = [name[match.start() : match.end()] for match in WORD.finditer(classes)]
    return [word if word.isupper() else word.lower() for word in words] or [name]


def _character_class(char: str) -> str:
    """Return `A` for upper case, `a` for lower case, `0` for a digit, `x` for no case, and `_` for a separator."""
    if char == "_" or not f"a{char}".isidentifier():
        return "_"
    return {"Lu": "A", "Lt": "A", "Ll": "a", "Nd": "0"}.get(unicodedata.category(char), "x")


def with_article(phrase: str) -> str:
    """Precede a phrase with "a" or "an", according to the pronunciation of its first word."""
    # Decomposition separates a vowel from its accent.
    word = unicodedata.normalize("NFD", name_words(phrase)[0])
    is_spelled = len(word) == 1 or (word.isupper() and (len(word) <= 3 or not re.search("[AEIOU]", word)))
    is_vowel = word[:1].upper() in VOWEL_LETTER_NAMES if is_spelled else VOWEL_SOUND.match(word)
    return f"{'an' if is_vowel else 'a'} {phrase}"


def is_abbreviation(name: str) -> bool:
    """Return True for a name such as `N`, `RM` or `Tx`, which does not read as a noun."""
    return len(name) <= 2 or name.isupper()


def is_plural(name: str) -> bool:
    last = name_words(name)[-1]
    return len(last) > 2 and last.endswith("s") and not last.endswith(SINGULAR_ENDINGS)


def node_noun(name: str, *, is_literal: bool = False) -> str:
    """Return the noun for one node of the named type: "resource manager", or "RM node" for an abbreviation.

    If `is_literal`, the name is spelled as in the model: "ResourceManager".
    """
    if is_abbreviation(name) or is_plural(name):
        return f"{name} node"
    return name if is_literal else " ".join(name_words(name))


def plural_node_noun(name: str) -> str:
    """Return the noun for several nodes of the named type: "resource managers", or "RM nodes"."""
    return " ".join(name_words(name)) if is_plural(name) else plural_noun(node_noun(name))


def plural_noun(noun: str) -> str:
    """Return the plural of a noun phrase by inflecting its head: "vote requests", "replies in transit"."""
    subject, preposition, place = noun.partition(" in ")
    if preposition:
        return plural_noun(subject) + preposition + place
    head, space, last = noun.rpartition(" ")
    if last in IRREGULAR_PLURALS:
        return head + space + IRREGULAR_PLURALS[last]
    if re.search(r"[^aeiou]y$", last):
        return f"{noun[:-1]}ies"
    return f"{noun}es" if last.endswith(("s", "x", "z", "ch", "sh")) else f"{noun}s"


def pluralize(number: int, noun: str, plural: str | None = None) -> str:
    """Format a count with its noun: `1 state`, `1,146 states`. Pass `plural` for an irregular noun."""
    return f"{number:,} {noun}" if number == 1 else f"{number:,} {plural or noun + 's'}"
