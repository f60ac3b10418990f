"""The order in which lemma search tries vocabularies: basic atoms, then rich atoms, then more node variables."""

from collections.abc import Collection, Iterator, Sequence

from quorate.analyses.prove.lemmas.bound_variables import BoundVariables
from quorate.analyses.prove.lemmas.choosable_atoms import choosable_templates
from quorate.analyses.prove.lemmas.integer_sorts import parameters_in
from quorate.analyses.prove.lemmas.linear_invariants import linear_equalities
from quorate.analyses.prove.lemmas.nested_atoms import has_wide_option, nested_atoms
from quorate.analyses.prove.lemmas.quorum_atoms import existential_atoms, quorum_atoms, quorum_thresholds
from quorate.analyses.prove.lemmas.quorum_tests import quorum_templates
from quorate.analyses.prove.lemmas.samples import StateSample, collect_samples, grow_to_fit, larger_instances
from quorate.analyses.prove.lemmas.source_atoms import extract_templates
from quorate.analyses.prove.lemmas.type_atoms import Atom, AtomGenerator
from quorate.analyses.prove.lemmas.vocabulary import Vocabulary, build_vocabulary, collect_atoms
from quorate.analyses.prove.lemmas.work_budget import WorkBudget
from quorate.analyses.prove.reachability import StateSpaceCache
from quorate.compiler.build import ModelBuild
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import Predicate
from quorate.language.types import IntType, NodeType

NODE_VARIABLES = 3
"""The number of bound variables per node type. Only the last vocabulary uses more."""


def vocabulary_schedule(
    build: ModelBuild,
    fixed: Collection[str],
    spaces: StateSpaceCache,
    budget: WorkBudget,
    conditions: Sequence[Predicate] = (),
) -> Iterator[tuple[list[StateSample], Vocabulary, bool]]:
    """Yield (state samples, vocabulary, flag) for increasingly expressive vocabularies, never increasing the `fixed`
    parameters. The flag is True if some atoms count the nodes that can still join a quorum. The atoms of
    `conditions` are included like those of the invariants."""
    cache, templates = dict[Atom, Property](), extract_templates(build.model, conditions)
    templates += quorum_templates(build, templates)
    nodes = {*build.model._meta.node_counts(), *fixed}
    # In voting protocols, many clauses hold with three ballots but fail with four.
    sized = grow_to_fit(build, NODE_VARIABLES, nodes, IntType)
    choosable = list(choosable_templates(sized, templates, cache, budget))
    tried: list[list[Atom]] = []
    samples: list[StateSample] = []
    for max_nodes, rich, grow_nodes in (
        (NODE_VARIABLES, False, False),
        (NODE_VARIABLES, True, False),
        (NODE_VARIABLES, True, True),
        (4, True, False),
    ):
        sized = grow_to_fit(sized, max_nodes, fixed, NodeType) if grow_nodes else sized
        generator = AtomGenerator(BoundVariables(sized.model, max_nodes), rich=rich)
        quorums = quorum_thresholds(generator.bound, [template.text for template in templates])
        atoms = [
            *collect_atoms(generator, [*templates, *choosable]),
            *(nested_atoms(generator) if rich or has_wide_option(generator) else []),
            *([] if choosable and not rich else quorum_atoms(generator, quorums)),
        ]
        existential = list(existential_atoms(generator)) if rich else []
        if atoms + existential in tried:
            continue
        tried.append(atoms + existential)
        if not samples or samples[0].build is not sized:
            voting = {name for kind in quorums for name in parameters_in(generator.bound.resolver.node_count(kind))}
            samples = collect_samples(sized, list(larger_instances(sized, fixed, sorted(voting))), spaces, budget)
        linear = list(linear_equalities(generator, existential, samples, budget)) if rich else []
        yield samples, build_vocabulary(sized, generator.bound, [*atoms, *existential, *linear], cache), bool(choosable)
