"""Node names that text and diagrams display differently from how data stores them.

Up to version 1.3, most node types outside a class body had no name, so their nodes were n1, n2, …. Saved traces and
users' programs depend on these names. They therefore remain the value, and only the display follows the type's name.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Mapping
from typing import Any, TypeVar

T = TypeVar("T")


class NodeName(str):
    """A node's name in data form, such as "n1", with the `label` that reports display, such as "s1"."""

    label: str


def node_name(name: str, label: str) -> str:
    """Return a string that equals `name`, and is displayed as `label`."""
    if name == label:
        return name
    text = NodeName(name)
    text.label = label
    return text


def label_of(text: str) -> str:
    return text.label if isinstance(text, NodeName) else text


def labeled(value: T) -> T:
    """Return a trace, or any part of one, with each node's name replaced by its label."""
    return _map_strings(value, lambda text, _: label_of(text))


def collect_labels(data: Any) -> dict[str, str]:
    """Return the labels in JSON data, by name. Two types can share a name, so exceptions are keyed by their path."""
    strings: dict[str, str] = {}
    _map_strings(data, lambda text, path: strings.setdefault(path, text))
    labels = {str(text): text.label for text in strings.values() if isinstance(text, NodeName)}
    exceptions = {path: text for path, text in strings.items() if labels.get(text, text) != label_of(text)}
    return labels | {path: label_of(text) for path, text in exceptions.items()}


def restore_labels(data: T, labels: Mapping[str, str]) -> T:
    """Attach the result of `collect_labels` to the same data after it was saved."""
    return _map_strings(data, lambda text, path: node_name(text, labels.get(path) or labels.get(text, text)))


def _map_strings(value: T, transform: Callable[[str, str], str], path: str = "") -> T:
    """Apply `transform` to each string and its path, such as "/steps/0/node". Unchanged parts are not copied."""
    whole: Any = value
    parts: dict[Any, Any]
    if isinstance(whole, str):
        return transform(whole, path)  # type: ignore[return-value]
    if isinstance(whole, list | tuple):
        parts = dict(enumerate(whole))
    elif isinstance(whole, dict):
        parts = whole
    elif dataclasses.is_dataclass(whole):
        parts = vars(whole)
    else:
        return value
    mapped = {key: _map_strings(part, transform, f"{path}/{key}") for key, part in parts.items()}
    if all(mapped[key] is part for key, part in parts.items()):
        return value
    rebuild: Any = type(whole)
    copy: T = rebuild(mapped.values()) if isinstance(whole, list | tuple) else rebuild(**mapped)
    return copy
