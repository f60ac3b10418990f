"""Lemma templates that count the nodes which have voted or can still vote (choosability).

A step that relies on a quorum must know that no conflicting quorum can form later. Each node count in the model's
source therefore gets a variant that also counts the nodes which can still qualify. z3 checks, at the model's size, that
no step makes an uncounted node counted.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from quorate.analyses.prove.lemmas.bound_variables import BoundVariables
from quorate.analyses.prove.lemmas.consecution import ConsecutionChecker
from quorate.analyses.prove.lemmas.truth_table import CompiledVocabulary
from quorate.analyses.prove.lemmas.type_atoms import Atom, AtomGenerator, negate, rename_variables
from quorate.analyses.prove.lemmas.vocabulary import AtomTemplate, Clause, build_vocabulary, collect_atoms
from quorate.analyses.prove.lemmas.work_budget import WorkBudget
from quorate.compiler.build import ModelBuild
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.types import NodeType

NODE_COUNT = re.compile(r"sum\(1 for one in m\.(\w+) if (.*)\) (>=|>) ([\w.]+(?: // 2)?)")


@dataclass(frozen=True)
class NodeCountTemplate:
    """A template for an atom that counts the nodes satisfying `member`, whose last variable is the node. `source` has
    `...` where an alternative condition can be inserted."""

    member: AtomTemplate
    source: str


def choosable_templates(
    build: ModelBuild, templates: Sequence[AtomTemplate], cache: dict[Atom, Property], budget: WorkBudget
) -> Iterator[AtomTemplate]:
    """Yield variants of the node-counting templates that also count nodes which may yet satisfy the condition."""
    bound = BoundVariables(build.model, 1)
    counts = [parsed for template in templates if (parsed := _parse_node_count(bound.model, template)) is not None]
    if not counts:
        return
    atoms = collect_atoms(AtomGenerator(bound, rich=False), [count.member for count in counts])
    vocabulary = build_vocabulary(build, bound, atoms, cache)
    checker = ConsecutionChecker(CompiledVocabulary(build, vocabulary), (), budget)
    indices = {atom.text: index for index, atom in enumerate(vocabulary.atoms)}
    for index in checker.unencodable_atoms():
        del indices[vocabulary.atoms[index].text]
    for count in counts:
        bindings = count.member.bindings(bound)
        if not bindings or (member := count.member.text.format(*bindings[0])) not in indices:
            continue
        *free, node = bindings[0]
        renaming = {name: f"{{{position}}}" for position, name in enumerate(free)} | {node: "one"}
        for other, index in indices.items():
            names = vocabulary.atoms[index].names
            if node not in names or not {*names} <= {*free, node} or other == member or " for " in other:
                continue
            for positive in (True, False):
                clause: Clause = (indices[member], True), (index, positive)
                if not checker.can_become_true(clause):
                    disjunct = rename_variables(other if positive else negate(other), renaming)
                    yield AtomTemplate(count.source.replace("...", disjunct), count.member.free[:-1], 4.0)


def _parse_node_count(model: Model, template: AtomTemplate) -> NodeCountTemplate | None:
    match = NODE_COUNT.fullmatch(template.text)
    node_type = model._meta.types.get(match[1]) if match else None
    if match is None or not isinstance(node_type, NodeType):
        return None
    member = re.sub(r"\bone\b", f"{{{len(template.free)}}}", match[2])
    source = f"sum(1 for one in m.{match[1]} if {match[2]} or ...) {match[3]} {match[4]}"
    return NodeCountTemplate(AtomTemplate(member, (*template.free, node_type)), source)
