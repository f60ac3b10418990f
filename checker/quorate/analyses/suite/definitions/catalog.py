"""The fingerprints of a model's properties, assertions and bounds."""

import ast
from collections.abc import Iterable, Sequence
from types import FunctionType

from quorate.analyses.suite.claim import Fingerprinted
from quorate.analyses.suite.definitions.meaning import ModelSource
from quorate.data.proof_results import ProofBound
from quorate.language.capacity_bounds import capacity_bounds, pruning_networks


def property_fingerprints(source: ModelSource, names: Iterable[str]) -> dict[str, Fingerprinted]:
    """Return the fingerprint of each named property, lemma or instance of a quantified property."""
    metadata = type(source.model)._meta
    declared = {prop.name: prop for prop in (*metadata.model_lemmas(), *metadata.model_properties())}
    # Baselines have the fingerprint of an instance with the former names of its nodes.
    former_names = {prop.name: prop._former_name for prop in source.model._meta.model_properties()}
    fingerprints = {}
    for name in names:
        base, _, arguments = (former_names.get(name) or name).partition("(")
        # A result such as `deadlock` has no declaration.
        fingerprints[name] = source.fingerprint(name, declared.get(name) or (declared.get(base, base), arguments))
    return fingerprints


def bound_fingerprints(
    source: ModelSource, restricting: Sequence[ProofBound] | None = None
) -> tuple[Fingerprinted, ...]:
    """Return the fingerprints of a model's bounds: all, or those that are `restricting` a proof."""
    metadata = source.model._meta
    lines = {bound.span.line for bound in restricting or () if bound.span is not None}
    conditions = {bound.condition for bound in restricting or ()}

    def is_selected(statement: ast.stmt) -> bool:
        return restricting is None or any(statement.lineno <= line <= (statement.end_lineno or line) for line in lines)

    bounds = source.bounds(is_selected)
    for constraint in metadata.constraints():
        if restricting is None or constraint.name in conditions:
            bounds.append(source.fingerprint(f"the constraint {constraint.name}", constraint))
    late = metadata.late_bound
    if late is not None and (restricting is None or late.span.line in lines):
        limit = vars(source.model._declared[late.network])["late"]
        bounds.append(source.fingerprint(f"the bound late={limit}", ("late", limit)))
    for name, span in capacity_bounds(source.model).items():
        if restricting is None or span.line in lines:
            capacity = vars(source.model._declared[name])["capacity"]
            capacity = pruning_networks(source.model)[name].capacity if capacity is None else capacity
            bounds.append(source.fingerprint(f"the bound capacity={capacity} of {name}", ("capacity", name, capacity)))
    # Some bounds, such as those of timers, exist only in compiled form.
    return tuple(bounds) or (Fingerprinted.of_text("a bound"),)


def bound_name(function: FunctionType, statement: ast.stmt) -> str:
    return f"the bound {ast.unparse(statement)} in {function.__name__}"


def assertion_name(function: FunctionType, statement: ast.stmt) -> str:
    return f"the assertion {_assertion_text(statement)} in {function.__name__}"


def _assertion_text(statement: ast.stmt) -> str:
    match statement:
        case ast.Assert(msg=ast.Constant(message)):
            return repr(message)
        case ast.Assert(test):
            return f"`{ast.unparse(test)}`"
    return f"`{ast.unparse(statement)}`"
