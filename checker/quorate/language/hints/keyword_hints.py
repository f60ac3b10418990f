"""Errors for unknown keywords of declarations and decorators. The valid keywords come from the real signature."""

import inspect
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from quorate.data.errors import DeclarationError, did_you_mean, join_names
from quorate.host.signatures import signature_of
from quorate.language.hints.foreign_names import advise_on_keyword

DELIVERY_MODELS = (
    "`Network(Ping)` may lose, duplicate and reorder messages",
    "`Network(Ping, duplicates=False)` is a bag, which only reorders them",
    '`Network(Ping, order="fifo")` has a queue for each link',
)
OTHER_KEYWORDS = {
    "arguments": "gives the type of a parameter of the method, as in `w=Worker`",
    "each": "quantifies the property over a type, as in `w=Worker`",
    "fields": "gives the type of a field",
}
"""The meaning of a keyword that a `**` parameter collects, by the name of that parameter."""


class CalleeKeywords:
    """The keywords that a class or function of the language takes."""

    def __init__(self, callee: Callable[..., Any]) -> None:
        self.name = callee.__name__
        self.is_class = isinstance(callee, type)
        self.parameters = _parameters(callee)
        # The name of the `**` parameter, if there is one.
        self.collector = next((item.name for item in self.parameters if item.kind is item.VAR_KEYWORD), None)
        named = [item for item in self.parameters if item.kind in (item.POSITIONAL_OR_KEYWORD, item.KEYWORD_ONLY)]
        self.accepted = [item.name for item in named]
        # A function's operands, such as the decorated method, are written by position.
        self.listed = [item.name for item in named if self.is_class or not self._is_operand(item)]

    def _is_operand(self, parameter: inspect.Parameter) -> bool:
        if parameter.kind is parameter.KEYWORD_ONLY:
            return False
        return parameter is self.parameters[0] or parameter.default is parameter.empty

    def undeclared(self, keywords: Iterable[str]) -> list[str]:
        """Return the keywords that the signature does not name. A `**` parameter may still collect them."""
        return [keyword for keyword in keywords if keyword not in self.accepted]

    def advice(self, keyword: str) -> str | None:
        """Return what replaces a keyword from another tool, or None if the keyword is not a known guess."""
        return advise_on_keyword(self.name, keyword, self.listed)

    def error(self, unknown: Sequence[str]) -> DeclarationError:
        """Build the error for the `unknown` keywords of one call. Its hint lists the valid keywords."""
        message = f"{self.name} takes no {' or '.join(f'{keyword}=' for keyword in unknown)}"
        fixes = [self.advice(keyword) or did_you_mean(keyword, self.listed) for keyword in unknown]
        sentences = [*dict.fromkeys(filter(None, fixes)), self._describe()]
        if self.name == "Network":
            sentences.append(f"it has three delivery models: {'; '.join(DELIVERY_MODELS)}")
        return DeclarationError(self._code(), message, _join_sentences(sentences))

    def _code(self) -> str:
        if self.collector == "each":
            return "Q008"
        is_decorator = self.collector == "arguments" or "predicate" in self.accepted
        return "Q011" if is_decorator else "Q015"

    def _describe(self) -> str:
        listing = join_names([f"{keyword}=" for keyword in self.listed])
        meaning = OTHER_KEYWORDS.get(self.collector or "")
        if not listing:
            return "remove the keywords" if meaning is None else f"a keyword of {self.name} {meaning}"
        subject = f"the keywords of {self.name} are" if len(self.listed) > 1 else f"the keyword of {self.name} is"
        return f"{subject} {listing}" if meaning is None else f"{subject} {listing}; any other keyword {meaning}"


def _parameters(callee: Callable[..., Any]) -> list[inspect.Parameter]:
    if isinstance(callee, type):
        # The signature of the class itself is the `(*args, **kwargs)` of its metaclass.
        constructor = inspect.getattr_static(callee, "__init__")
        return list(signature_of(constructor).parameters.values())[1:]
    return list(signature_of(callee).parameters.values())


def _join_sentences(sentences: Sequence[str]) -> str:
    """Join the sentences of a hint, which starts in lower case and has no final period."""
    text = sentences[0]
    for sentence in sentences[1:]:
        separator = " " if text.endswith("?") else ". "
        text += separator + sentence[0].upper() + sentence[1:]
    return text
