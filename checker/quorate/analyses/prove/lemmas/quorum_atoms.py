"""Conditions on many nodes at once: that something is true of some node, or of a quorum."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from quorate.analyses.prove.lemmas.bound_variables import BoundNames, numbers_of
from quorate.analyses.prove.lemmas.integer_sorts import are_alike, parameters_in
from quorate.analyses.prove.lemmas.type_atoms import VARIABLE, Atom, TypedAtoms, negated, renamed
from quorate.language.types import IntType, NodeType, SetType, Type

ENOUGH = re.compile(r"(\d+ \* )?(?:len|sum)\(.*\) (>=|>) ((?:m\.\w+|[\d +*/()-])*m\.\w+(?:m\.\w+|[\d +*/()-])*)")
"""A count that is compared with something that is computed from parameters."""


def quorums_of(bound: BoundNames, phrases: Iterable[str]) -> dict[Type, list[str]]:
    """For each type of nodes of which a model wants enough: how it says so, with `{}` in the place of the count."""
    computed = {name: parameters_in(value) for name, value in numbers_of(bound.model).items()}
    found: dict[Type, dict[str, None]] = {}
    for kind in (one for one in bound.groups() if isinstance(one, NodeType)):
        size = parameters_in(bound.resolver.count(kind))
        ways = [f"{{}} >= m.{name}" for name, parameters in computed.items() if parameters & size]
        for text in phrases:
            if enough := ENOUGH.fullmatch(text):
                named = {part for name in re.findall(r"m\.(\w+)", enough[3]) for part in computed.get(name, [name])}
                if (named & size or f" in {bound.homes[kind]} " in text) and not named & {*bound.model.variables}:
                    ways.append(f"{enough[1] or ''}{{}} {enough[2]} {enough[3]}")
        # that all have done something is no quorum
        found[kind] = dict.fromkeys(way for way in ways if way not in {f"{{}} >= m.{name}" for name in size})
    return {kind: list(ways) for kind, ways in found.items() if ways}


def about_quorums(typed: TypedAtoms, quorums: dict[Type, list[str]]) -> Iterator[Atom]:
    """That a quorum has come so far with a number, such as a term; if the atoms are rich, also that it has anything
    else in common."""
    bound = typed.bound
    for kind, ways in quorums.items():
        first, *others = bound.groups()[kind]
        common = []
        for text, own in typed.numbers:
            if VARIABLE.findall(text) == [first]:
                marks = [mark for mark, its in typed.numbers if are_alike(its, own) and not VARIABLE.search(mark)]
                common += [f"{mark} <= {text}" for mark in (*bound.values(own), *marks)]
        if typed.rich:
            plain = (one for one in typed.all() if first in one.names and len(one.names) <= 2 and one.weight == 1)
            heard = [text for text, own in typed.cells if isinstance(own, SetType) and own.element == kind]
            common += [f"{one} and {first} not in {text}" for one in common for text in heard if "[" not in text]
            common += [one.text for one in plain if "m." in one.text and not _compares(one, bound)]
        for text in common:
            count = f"sum(1 for one in {bound.homes[kind]} if {renamed(text, {first: 'one'})})"
            # the name of the one that is counted is free again
            again = [renamed(count, {others[0]: first})] if others else []
            yield from (typed.atom(way.format(one), 3.0) for one in dict.fromkeys([*again, count]) for way in ways)


def _compares(atom: Atom, bound: BoundNames) -> bool:
    return bool(re.search(" < | for ", atom.text)) or (
        " == " in atom.text and any(isinstance(bound.types[n], IntType) for n in atom.names)
    )


def about_somebody(typed: TypedAtoms) -> Iterator[Atom]:
    """That something is true of some node; where nodes stand in an order, also of one on this side of a mark."""
    for kind, (first, *_) in typed.bound.groups().items():
        if isinstance(kind, NodeType):
            own = typed.about_one(first)
            sides = [text for text in own if "one.index" in text and " < " in text]
            each = f"for one in {typed.bound.homes[kind]}"
            for text in own:
                if "one.index" not in text:
                    yield typed.atom(f"any({text} {each})", 2.0)
                    for side in (*sides, *map(negated, sides)):
                        yield typed.atom(f"any({text} and {side} {each})", 3.0)
