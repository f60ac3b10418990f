"""The predicate language of lemma search: atoms over a model's state and bound variables, and clauses of them.

Atoms come from the types of the state (`type_atoms`) and from the model's source (`source_atoms`).
"""

import hashlib
import itertools
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from quorate.analyses.prove.lemmas.bound_variables import BoundVariables, enum_globals
from quorate.analyses.prove.lemmas.type_atoms import BOUND_VARIABLE, Atom, AtomGenerator, rename_variables
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.data.results import FoundLemma
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.source.parse_cache import exec_source
from quorate.language.types import Type

MAX_TYPE_ATOMS = 400
"""The maximum number of type-derived atoms. If there are more, the most readable are kept."""
Literal = tuple[int, bool]
"""The index of an atom and its polarity (False means negated)."""
Clause = tuple[Literal, ...]
"""A disjunction of literals, universally quantified over its bound variables."""
LEMMA_IMPORTS = "from quorate import invariant\n\n\n"


@dataclass(frozen=True)
class AtomTemplate:
    """An atom extracted from a model's source, with placeholders `{0}`, `{1}`, ... for variables of the `free` types. A
    `rich` template is used only in rich vocabularies."""

    text: str
    free: tuple[Type, ...]
    weight: float = 1.0
    rich: bool = False

    def bindings(self, variables: BoundVariables) -> list[tuple[str, ...]]:
        """Return every way to fill the placeholders with distinct bound variables."""
        options = [[name for name, sort in variables.types.items() if sort == kind] for kind in self.free]
        return [names for names in itertools.product(*options) if len(set(names)) == len(names)]


class Vocabulary:
    """The `atoms` from which lemmas are built.

    Atoms that are equal up to variable renaming share one representative in `shapes`. `shape_uses` gives each atom's
    shape index and the variables that replace the shape's own. `properties` holds each shape as a compilable,
    existentially quantified property.
    """

    def __init__(self, variables: BoundVariables, atoms: Iterable[Atom], cache: dict[Atom, Property]) -> None:
        """`cache` holds the properties that earlier vocabularies built for this model, and receives the new ones."""
        self.model, self.variables = variables.model, variables
        unique: dict[str, Atom] = {}
        for atom in atoms:
            unique.setdefault(atom.text, atom)
        self.atoms = tuple(unique.values())
        self.shapes: list[Atom] = []
        self.shape_uses = list(self._group_atoms_by_renaming())
        self.properties = self._shape_properties(cache)

    @property
    def bound(self) -> Mapping[str, Type]:
        """The type of each quantified variable, by name."""
        return self.variables.types

    def _group_atoms_by_renaming(self) -> Iterator[tuple[int, tuple[str, ...]]]:
        shapes: dict[str, tuple[int, list[str]]] = {}
        for atom in self.atoms:
            order = list(dict.fromkeys(name for name in BOUND_VARIABLE.findall(atom.text) if name in atom.names))
            slots = {name: f"<{i} {self.variables.domains[self.bound[name]]}>" for i, name in enumerate(order)}
            shape, names = shapes.setdefault(rename_variables(atom.text, slots), (len(self.shapes), order))
            if shape == len(self.shapes):
                self.shapes.append(atom)
            yield shape, tuple(order[names.index(name)] for name in self.shapes[shape].names)

    def atom_permutations(self) -> list[list[int | None]]:
        """For each type-preserving permutation of the variables, return the image of each atom (None if absent)."""
        indices = {_normalize_equality(atom.text): index for index, atom in enumerate(self.atoms)}
        groups, images = list(self.variables.by_type().values()), []
        for permuted in itertools.product(*map(itertools.permutations, groups)):
            perm = dict(zip(itertools.chain(*groups), itertools.chain(*permuted), strict=True))
            images.append([indices.get(_normalize_equality(rename_variables(atom.text, perm))) for atom in self.atoms])
        return images

    def _shape_properties(self, cache: dict[Atom, Property]) -> list[Property]:
        new, lines = [shape for shape in self.shapes if shape not in cache], ["from quorate import invariant"]
        for number, shape in enumerate(new, len(cache)):
            loops = " ".join(self.variables.for_clauses(shape.names)) or "for nobody in range(1)"
            lines += ["@invariant", f"def condition_{number}(m):", f"    return any({shape.text} {loops})"]
        properties = load_properties("\n".join(lines) + "\n", f"conditions of {self.model}", self.variables.scope)
        cache |= zip(new, properties, strict=True)
        return [cache[shape] for shape in self.shapes]


def build_vocabulary(
    build: ModelBuild, bound: BoundVariables, atoms: Iterable[Atom], cache: dict[Atom, Property]
) -> Vocabulary:
    """Build a vocabulary, dropping the atoms that do not compile outside their original context."""

    def compiles(*properties: Property) -> bool:
        with suppress(LoadError):
            return bool(build.system(properties))
        return False

    full = Vocabulary(bound, atoms, cache)
    if compiles(*full.properties):
        return full
    ok = list(map(compiles, full.properties))
    return Vocabulary(bound, (a for a, (shape, _) in zip(full.atoms, full.shape_uses, strict=True) if ok[shape]), cache)


def collect_atoms(factory: AtomGenerator, templates: Iterable[AtomTemplate]) -> list[Atom]:
    """Return the most readable type-derived atoms, followed by every instantiation of `templates`."""
    from_types = dict.fromkeys(factory.all_atoms())
    easiest = {*sorted(from_types, key=lambda atom: atom.weight)[:MAX_TYPE_ATOMS]}
    enabled = [template for template in templates if factory.rich or not template.rich]
    extracted = (factory.to_atom(t.text.format(*args), t.weight) for t in enabled for args in t.bindings(factory.bound))
    return [*(atom for atom in from_types if atom in easiest), *extracted]


def load_properties(source: str, description: str, scope: Mapping[str, Any]) -> list[Property]:
    """Execute Python source and return the properties it declares. `description` names it in error messages."""
    # The compiler caches source by file name, so the name must depend on the content.
    filename = f"<{description} {hashlib.sha256(source.encode()).hexdigest()[:8]}>"
    values = exec_source(source, filename, {**scope, "__name__": filename}).values()
    return [value for value in values if isinstance(value, Property)]


def load_lemmas(model: Model, lemmas: Iterable[FoundLemma]) -> list[Property]:
    source = LEMMA_IMPORTS + "\n\n".join(lemma.source for lemma in lemmas)
    return load_properties(source, f"lemmas found for {type(model).__name__}", enum_globals(model))


def _normalize_equality(text: str) -> str:
    """Sort the operands of a simple equality, so that `a == b` and `b == a` have the same source."""
    left, equals, right = text.partition(" == ")
    return f"{min(left, right)} == {max(left, right)}" if equals and not re.search(r" (and|or|for|in) ", text) else text
