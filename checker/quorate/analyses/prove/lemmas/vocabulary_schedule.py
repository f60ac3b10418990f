"""The vocabularies that lemmas are looked for in, in turn: plain words, then more words, then more nodes."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from quorate.analyses.prove.lemmas.bound_variables import BoundNames
from quorate.analyses.prove.lemmas.choosable_atoms import counts_to_come
from quorate.analyses.prove.lemmas.integer_sorts import parameters_in
from quorate.analyses.prove.lemmas.linear_invariants import balances
from quorate.analyses.prove.lemmas.quorum_atoms import about_quorums, about_somebody, quorums_of
from quorate.analyses.prove.lemmas.samples import Sample, larger_sizes, samples_of, with_room
from quorate.analyses.prove.lemmas.source_atoms import phrases_of
from quorate.analyses.prove.lemmas.type_atoms import Atom, TypedAtoms
from quorate.analyses.prove.lemmas.vocabulary import Vocabulary, atoms_of, vocabulary_of
from quorate.analyses.prove.lemmas.work_budget import Effort
from quorate.analyses.prove.reachability import Spaces
from quorate.compiler.build import Build
from quorate.language.properties.base import Property
from quorate.language.types import IntType, NodeType

VARIABLES = 3
"""How many nodes of a type a lemma speaks of, unless the model has more."""


def vocabularies(
    build: Build, fixed: Collection[str], spaces: Spaces, effort: Effort
) -> Iterator[tuple[list[Sample], Vocabulary, bool]]:
    """Each vocabulary with the states that it is about, and whether it speaks of votes to come. The numbers that are
    `fixed` never grow."""
    known, phrases = dict[Atom, Property](), phrases_of(build.model)
    nodes = {*build.model._node_counts(), *fixed}
    # where votes are counted, three ballots let one say much that is not true of four
    size = with_room(build, VARIABLES, nodes, IntType)
    to_come = list(counts_to_come(size, phrases, known, effort))
    said: list[list[Atom]] = []
    samples: list[Sample] = []
    for most, rich, has_room in (
        (VARIABLES, False, False),
        (VARIABLES, True, False),
        (VARIABLES, True, True),
        (4, True, False),
    ):
        size = with_room(size, most, fixed, NodeType) if has_room else size
        typed = TypedAtoms(BoundNames(size.model, most), rich=rich)
        quorums = quorums_of(typed.bound, [one.text for one in phrases])
        atoms = [
            *atoms_of(typed, [*phrases, *to_come]),
            *([] if to_come and not rich else about_quorums(typed, quorums)),
        ]
        somebody = list(about_somebody(typed)) if rich else []
        if atoms + somebody in said:
            continue
        said.append(atoms + somebody)
        if not samples or samples[0].build is not size:
            voting = {name for kind in quorums for name in parameters_in(typed.bound.resolver.count(kind))}
            samples = samples_of(size, list(larger_sizes(size, fixed, sorted(voting))), spaces, effort)
        sums = list(balances(typed, somebody, samples, effort)) if rich else []
        yield samples, vocabulary_of(size, typed.bound, [*atoms, *somebody, *sums], known), bool(to_come)
