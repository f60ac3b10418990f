"""What can be said of a model: conditions over its state and some bound variables.

They come from the types of the state (`atoms`), and from the model's own text (`phrases`).
"""

from __future__ import annotations

import hashlib
import itertools
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, TypeAlias

from quorate.analyses.prove.lemmas.bound_variables import BoundNames, scope_of
from quorate.analyses.prove.lemmas.type_atoms import VARIABLE, Atom, TypedAtoms, renamed
from quorate.compiler.build import Build
from quorate.data.errors import LoadError
from quorate.data.results import FoundLemma
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.source.parse_cache import run_text
from quorate.language.types import Type

MOST_CONDITIONS = 400
"""How many conditions from types there may be. Of more, the easiest to read are taken."""
Literal: TypeAlias = tuple[int, bool]
"""The number of a condition, and whether it is meant as it stands, or negated."""
Clause: TypeAlias = tuple[Literal, ...]
"""A disjunction, true for all values of its variables."""
HEADER = "from quorate import invariant\n\n\n"


@dataclass(frozen=True)
class Phrase:
    """A condition out of the model's text, with a place `{0}` for each free variable, which have these types. One
    that is `rich` is said with the richer words only."""

    text: str
    free: tuple[Type, ...]
    weight: float = 1.0
    rich: bool = False

    def forms(self, names: BoundNames) -> list[tuple[str, ...]]:
        """All choices of different variables for the free ones."""
        options = [[name for name, own in names.types.items() if own == kind] for kind in self.free]
        return [form for form in itertools.product(*options) if len(set(form)) == len(form)]


class Vocabulary:
    """Some `conditions` about a model.

    Those that differ in the names of their variables only have one of the `shapes`. `uses` says for each which, and the
    variables that it has in the place of those of the shape. For each shape, `properties` has whether it is ever true,
    as a property that can be compiled.
    """

    def __init__(self, names: BoundNames, atoms: Iterable[Atom], known: dict[Atom, Property]) -> None:
        """`known` has what earlier vocabularies said of the model, and gets what is new."""
        self.model, self.names = names.model, names
        found: dict[str, Atom] = {}
        for one in atoms:
            found.setdefault(one.text, one)
        self.conditions = tuple(found.values())
        self.shapes: list[Atom] = []
        self.uses = list(self._uses())
        self.properties = self._properties(known)

    @property
    def bound(self) -> Mapping[str, Type]:
        """The types of the bound variables."""
        return self.names.types

    def _uses(self) -> Iterator[tuple[int, tuple[str, ...]]]:
        shapes: dict[str, tuple[int, list[str]]] = {}
        for one in self.conditions:
            order = list(dict.fromkeys(name for name in VARIABLE.findall(one.text) if name in one.names))
            places = {name: f"<{place} {self.names.homes[self.bound[name]]}>" for place, name in enumerate(order)}
            shape, names = shapes.setdefault(renamed(one.text, places), (len(self.shapes), order))
            if shape == len(self.shapes):
                self.shapes.append(one)
            yield shape, tuple(order[names.index(name)] for name in self.shapes[shape].names)

    def renamings(self) -> list[list[int | None]]:
        """For each way to rename bound variables of a type among each other: which condition becomes which."""
        numbers = {_ordered(one.text): number for number, one in enumerate(self.conditions)}
        groups, made = list(self.names.groups().values()), []
        for form in itertools.product(*map(itertools.permutations, groups)):
            new = dict(zip(itertools.chain(*groups), itertools.chain(*form), strict=True))
            made.append([numbers.get(_ordered(renamed(one.text, new))) for one in self.conditions])
        return made

    def _properties(self, known: dict[Atom, Property]) -> list[Property]:
        new, lines = [one for one in self.shapes if one not in known], ["from quorate import invariant"]
        for number, one in enumerate(new, len(known)):
            loops = " ".join(self.names.loops(one.names)) or "for nobody in range(1)"
            lines += ["@invariant", f"def condition_{number}(m):", f"    return any({one.text} {loops})"]
        made = properties_from("\n".join(lines) + "\n", f"conditions of {self.model}", self.names.scope)
        known |= zip(new, made, strict=True)
        return [known[one] for one in self.shapes]


def vocabulary_of(build: Build, names: BoundNames, atoms: Iterable[Atom], known: dict[Atom, Property]) -> Vocabulary:
    """The vocabulary of some conditions, without those that the compiler refuses out of their place."""

    def compiles(*properties: Property) -> bool:
        with suppress(LoadError):
            return bool(build.system(properties))
        return False

    made = Vocabulary(names, atoms, known)
    if compiles(*made.properties):
        return made
    fit = list(map(compiles, made.properties))
    return Vocabulary(
        names, (one for one, (shape, _) in zip(made.conditions, made.uses, strict=True) if fit[shape]), known
    )


def atoms_of(typed: TypedAtoms, phrases: Iterable[Phrase]) -> list[Atom]:
    """The conditions that types bring, and some phrases with all choices of variables."""
    plain = dict.fromkeys(typed.all())
    easiest = {*sorted(plain, key=lambda one: one.weight)[:MOST_CONDITIONS]}
    told = [one for one in phrases if typed.rich or not one.rich]
    said = (typed.atom(one.text.format(*form), one.weight) for one in told for form in one.forms(typed.bound))
    return [*(one for one in plain if one in easiest), *said]


def properties_from(text: str, what: str, scope: Mapping[str, Any]) -> list[Property]:
    """The properties that a piece of Python declares with `@invariant`. `what` it is, error messages say."""
    # the compiler reads the text of a place once
    place = f"<{what} {hashlib.sha256(text.encode()).hexdigest()[:8]}>"
    found = run_text(text, place, {**scope, "__name__": place}).values()
    return [value for value in found if isinstance(value, Property)]


def read_lemmas(model: Model, texts: Iterable[FoundLemma]) -> list[Property]:
    """Lemmas that were found for a model, as properties."""
    whole = HEADER + "\n\n".join(one.source for one in texts)
    return properties_from(whole, f"lemmas found for {type(model).__name__}", scope_of(model))


def _ordered(text: str) -> str:
    """The sides of an equation of two of a kind in one order."""
    left, equals, right = text.partition(" == ")
    return f"{min(left, right)} == {max(left, right)}" if equals and not re.search(r" (and|or|for|in) ", text) else text
