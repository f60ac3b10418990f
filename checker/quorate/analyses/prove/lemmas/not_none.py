"""Guesses for the lemmas that rule out a use of None: the value is present whenever an action gets to use it."""

import itertools
from collections.abc import Collection, Iterator
from contextlib import suppress

from quorate.analyses.prove.assumptions import is_unwrapping
from quorate.analyses.prove.lemmas.clause_to_python import format_lemma
from quorate.analyses.prove.lemmas.ir_to_python import NoSourceError, PythonWriter, SourceScope, tidy
from quorate.analyses.prove.lemmas.source_atoms import FREE_MARKER, unparse
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.data.proof_results import PossibleFailure
from quorate.data.results import FoundLemma

VARIABLE_NAMES = "ijklvwx"


def not_none_lemmas(
    build: ModelBuild, failures: Collection[PossibleFailure], taken: Collection[str]
) -> list[FoundLemma]:
    """Return a lemma for each of the `failures` that is a use of None. Their names avoid the `taken` ones."""
    writer = PythonWriter(build)
    system = writer.system
    places = {(failure.action, failure.span) for failure in failures if failure.kind == "none"}
    names = (name for number in itertools.count(1) if (name := f"not_none_{number}") not in taken)
    lemmas: dict[str, FoundLemma] = {}
    for action in system.actions:
        for node, scope in writer.expressions(action):
            if is_unwrapping(node) and (action.name, system.sites[node.site].span) in places:
                with suppress(NoSourceError):
                    lemma = _lemma(writer, next(names), node.value, scope)
                    lemmas.setdefault(lemma.condition, lemma)
    return list(lemmas.values())


def _lemma(writer: PythonWriter, name: str, optional: ir.Expr, scope: SourceScope) -> FoundLemma:
    if len(scope.loops) > len(VARIABLE_NAMES):
        raise NoSourceError

    def source(text: str) -> str:
        return FREE_MARKER.sub(lambda marker: VARIABLE_NAMES[int(marker[1])], unparse(tidy(text)))

    value = writer.write(optional, scope)
    given = source(" and ".join(scope.conditions)) if scope.conditions else ""
    loops = [f"for {source(variable)} in {source(domain)}" for variable, domain in _needed_loops(scope, value)]
    return format_lemma(name, given, source(f"{value} is not None"), loops)


def _needed_loops(scope: SourceScope, value: str) -> Iterator[tuple[str, str]]:
    """Yield the loops whose variable occurs in the lemma, or that need not have any iteration."""
    text = " ".join((value, *scope.conditions, *(source for _, _, source in scope.loops)))
    for variable, domain, source in scope.loops:
        if variable in text or not isinstance(domain, ir.AllOf):
            yield variable, source
