"""The base class for dataclasses without fields."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Fieldless:
    """A value that carries nothing but its type. Instances are equal exactly if their classes are the same.

    Subclasses need no `@dataclass`, which slows down the import.
    """
