"""Atoms that quantify over nodes: a condition holds for some node, or for a quorum."""

import re
from collections.abc import Iterable, Iterator

from quorate.analyses.prove.lemmas.bound_variables import BoundVariables, derived_integers
from quorate.analyses.prove.lemmas.integer_sorts import is_same_sort, parameters_in
from quorate.analyses.prove.lemmas.type_atoms import BOUND_VARIABLE, Atom, AtomGenerator, negate, rename_variables
from quorate.analyses.prove.parameterized.parametric_model import protocol_settings
from quorate.language.types import IntType, NodeType, SetType, Type

CONSTANT_PART = r"(?:m\.\w+|len(?=\(m\.[^\Wa-z_]\w*\))|[\d +*/()-])"
QUORUM_TEST = re.compile(rf"(\d+ \* )?(?:len|sum)\(.*\) (>=|>) ({CONSTANT_PART}*m\.\w+{CONSTANT_PART}*)")
"""A comparison of a count with an expression over the model's constants."""


def quorum_thresholds(bound: BoundVariables, sources: Iterable[str]) -> dict[Type, list[str]]:
    """Return the quorum tests for each node type, as format strings with `{}` in place of the node count."""
    computed = {name: parameters_in(value) for name, value in derived_integers(bound.model).items()}
    thresholds: dict[Type, dict[str, None]] = {}
    for kind in (kind for kind in bound.by_type() if isinstance(kind, NodeType)):
        size = parameters_in(bound.resolver.node_count(kind))
        tests = [f"{{}} >= m.{name}" for name, parameters in computed.items() if parameters & size]
        variables = bound.model._meta.variables
        sets = [
            name for name, declared in variables.items() if isinstance(declared, SetType) and declared.element == kind
        ]
        # A quorum size may be a parameter of its own, as in `len(m.acks) >= m.w`.
        set_sizes = tuple(f"len(m.{name}) >= m.{size}" for name in sets for size in protocol_settings(bound.model))
        for text in sources:
            if match := QUORUM_TEST.fullmatch(text):
                named = {part for name in re.findall(r"m\.(\w+)", match[3]) for part in computed.get(name, [name])}
                counts_nodes = named & size or f" in {bound.domains[kind]} " in text or text.startswith(set_sizes)
                if counts_nodes and named.isdisjoint(variables):
                    tests.append(f"{match[1] or ''}{{}} {match[2]} {match[3]}")
        # A test for all nodes is not a quorum test.
        thresholds[kind] = dict.fromkeys(test for test in tests if test not in {f"{{}} >= m.{name}" for name in size})
    return {kind: list(tests) for kind, tests in thresholds.items() if tests}


def quorum_atoms(atoms: AtomGenerator, quorums: dict[Type, list[str]]) -> Iterator[Atom]:
    """Yield atoms stating that a quorum has reached some value of a counter, such as a term. Rich vocabularies also get
    atoms stating that a quorum satisfies any other simple condition."""
    bound = atoms.bound
    for kind, tests in quorums.items():
        first, *others = bound.by_type()[kind]
        conds = []
        for text, sort in atoms.integers:
            if BOUND_VARIABLE.findall(text) == [first]:
                caps = [
                    term
                    for term, peer in atoms.integers
                    if is_same_sort(peer, sort) and not BOUND_VARIABLE.search(term)
                ]
                conds += [f"{term} <= {text}" for term in (*bound.terms(sort), *caps)]
        if atoms.rich:
            simple = (a for a in atoms.all_atoms() if first in a.names and len(a.names) <= 2 and a.weight == 1)
            sets = [text for text, sort in atoms.cells if isinstance(sort, SetType) and sort.element == kind]
            conds += [f"{test} and {first} not in {text}" for test in conds for text in sets if "[" not in text]
            conds += [a.text for a in simple if "m." in a.text and not _is_relational(a, bound)]
        for text in conds:
            count = f"sum(1 for one in {bound.domains[kind]} if {rename_variables(text, {first: 'one'})})"
            # The counted variable is now bound by the sum, so its name can be reused.
            variants = [rename_variables(count, {others[0]: first})] if others else []
            yield from (atoms.to_atom(test.format(n), 3.0) for n in dict.fromkeys([*variants, count]) for test in tests)


def _is_relational(atom: Atom, bound: BoundVariables) -> bool:
    return bool(re.search(" < | for ", atom.text)) or (
        " == " in atom.text and any(isinstance(bound.types[n], IntType) for n in atom.names)
    )


def existential_atoms(atoms: AtomGenerator) -> Iterator[Atom]:
    """Yield atoms stating that some node satisfies a condition, optionally among those below or above an index."""
    for kind, (first, *_) in atoms.bound.by_type().items():
        if isinstance(kind, NodeType):
            conditions = atoms.node_conditions(first)
            sides = [text for text in conditions if "one.index" in text and " < " in text]
            loop = f"for one in {atoms.bound.domains[kind]}"
            for text in conditions:
                if "one.index" not in text:
                    yield atoms.to_atom(f"any({text} {loop})", 2.0)
                    for side in (*sides, *map(negate, sides)):
                        yield atoms.to_atom(f"any({text} and {side} {loop})", 3.0)
