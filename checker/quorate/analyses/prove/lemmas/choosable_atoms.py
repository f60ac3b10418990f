"""Who counts, or still can: *has voted in this ballot, or may still vote*.

A step that rests on a quorum needs to know that no other quorum can come about later. So for each count of nodes in a
model's text there is a second one, of those who count or still can. Who does neither never will: z3 shows that of each
step, at the size of the model.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from quorate.analyses.prove.lemmas.bound_variables import BoundNames
from quorate.analyses.prove.lemmas.consecution import BreakingSteps
from quorate.analyses.prove.lemmas.truth_table import Instances
from quorate.analyses.prove.lemmas.type_atoms import Atom, TypedAtoms, negated, renamed
from quorate.analyses.prove.lemmas.vocabulary import Clause, Phrase, atoms_of, vocabulary_of
from quorate.analyses.prove.lemmas.work_budget import Effort
from quorate.compiler.build import Build
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.types import NodeType

COUNT = re.compile(r"sum\(1 for one in m\.(\w+) if (.*)\) (>=|>) ([\w.]+)")


@dataclass(frozen=True)
class CountOfNodes:
    """A phrase that counts nodes: `member` says that one counts, the node last. `text` has a place for what else
    counts."""

    member: Phrase
    text: str


def counts_to_come(
    build: Build, phrases: Sequence[Phrase], known: dict[Atom, Property], effort: Effort
) -> Iterator[Phrase]:
    """For phrases that count nodes, the same with those who still can. `known` as in `Vocabulary`."""
    bound = BoundNames(build.model, 1)
    counts = [one for phrase in phrases if (one := _count(bound.model, phrase)) is not None]
    if not counts:
        return
    atoms = atoms_of(TypedAtoms(bound, rich=False), [one.member for one in counts])
    vocabulary = vocabulary_of(build, bound, atoms, known)
    steps = BreakingSteps(Instances(build, vocabulary), (), effort)
    numbers = {one.text: number for number, one in enumerate(vocabulary.conditions)}
    for number in steps.without_formula():
        del numbers[vocabulary.conditions[number].text]
    for count in counts:
        options = count.member.forms(bound)
        if not options or (text := count.member.text.format(*options[0])) not in numbers:
            continue
        *free, node = options[0]
        places = {name: f"{{{place}}}" for place, name in enumerate(free)} | {node: "one"}
        for other, number in numbers.items():
            names = vocabulary.conditions[number].names
            if node not in names or not {*names} <= {*free, node} or other == text or " for " in other:
                continue
            for meant in (True, False):
                clause: Clause = (numbers[text], True), (number, meant)
                if not steps.can_begin(clause):
                    also = renamed(other if meant else negated(other), places)
                    yield Phrase(count.text.replace("...", also), count.member.free[:-1], 4.0)


def _count(model: Model, phrase: Phrase) -> CountOfNodes | None:
    found = COUNT.fullmatch(phrase.text)
    home = model.types.get(found[1]) if found else None
    if found is None or not isinstance(home, NodeType):
        return None
    member = re.sub(r"\bone\b", f"{{{len(phrase.free)}}}", found[2])
    text = f"sum(1 for one in m.{found[1]} if {found[2]} or ...) {found[3]} {found[4]}"
    return CountOfNodes(Phrase(member, (*phrase.free, home)), text)
