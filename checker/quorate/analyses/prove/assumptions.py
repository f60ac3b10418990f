"""The assumptions of a proof: the bounds that it rests on, and the step failures that it does not exclude."""

from __future__ import annotations

import dataclasses
import operator
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from quorate.analyses.prove.proof_cache import PROVED
from quorate.compiler import ir
from quorate.compiler.compile import compile_inits
from quorate.compiler.ir_walk import nodes
from quorate.data.results import PossibleFailure, ProofBound, PropertyResult
from quorate.data.verdict import Proof
from quorate.language.declarations import Node
from quorate.language.model import Model
from quorate.language.params import Computed, Param
from quorate.smt.statements import SymbolicStep


@dataclass(frozen=True)
class Assumptions:
    """The assumptions that the proofs of one induction share."""

    bounds: tuple[ProofBound, ...] = ()
    failures: tuple[PossibleFailure, ...] = ()

    def qualify(self, proof: Proof) -> Proof:
        """Return the proof with these assumptions recorded, if it succeeded."""
        if proof.status not in PROVED:
            return proof
        bounds = dict.fromkeys(bound.condition for bound in self.bounds if not bound.lifted_by)
        kinds = dict.fromkeys(failure.kind for failure in self.failures)
        return dataclasses.replace(proof, bounds=tuple(bounds), possible_failures=tuple(kinds))

    def qualify_all(self, results: Iterable[PropertyResult]) -> tuple[PropertyResult, ...]:
        """Return the results with these assumptions recorded in their proofs."""
        return tuple(dataclasses.replace(one, proof=one.proof and self.qualify(one.proof)) for one in results)

    def __or__(self, other: Assumptions) -> Assumptions:
        """Return the assumptions of both. A bound stays lifted only if neither is restricted by it."""
        bounds = dict.fromkeys((*self.bounds, *other.bounds))
        restricting = {(bound.condition, bound.span) for bound in bounds if not bound.lifted_by}
        return Assumptions(
            tuple(one for one in bounds if not one.lifted_by or (one.condition, one.span) not in restricting),
            tuple(dict.fromkeys((*self.failures, *other.failures))),
        )


def unchecked_assumptions(model: Model, system: ir.System, steps: Iterable[SymbolicStep]) -> Assumptions:
    """Return the assumptions of a fixed-size proof that did not try to exclude step failures."""
    sites = ((step.action.name, system.sites[site]) for step in steps for site, _ in step.faults)
    failures = tuple(PossibleFailure(action, site.kind, site.span) for action, site in sites)
    return Assumptions(bounds_of(model, system), failures)


def constraint_clauses(system: ir.System) -> list[ir.PropertyIR]:
    """Return the top-level conjuncts of all constraints, each under the name of its constraint."""
    return [
        dataclasses.replace(constraint, condition=clause)
        for constraint in system.constraints
        for clause in _conjuncts(constraint.condition)
    ]


def _conjuncts(condition: ir.Expr) -> Sequence[ir.Expr]:
    return condition.arguments if isinstance(condition, ir.Lazy) and condition.operator == "and" else [condition]


def bounds_of(
    model: Model,
    system: ir.System,
    free: Collection[str] = (),
    goals: Sequence[ir.PropertyIR] = (),
    clauses: Sequence[ir.PropertyIR] | None = None,
) -> tuple[ProofBound, ...]:
    """Return every `within` of a system, and the constraints that `clauses` belong to (all by default).

    A bound is lifted if it only sets upper limits, each by a `free` parameter that occurs nowhere else in the steps or
    the `goals`: then any finite run stays within the bound once these parameters are large enough.
    """
    systems = [system, *([compile_inits(model)] if any(action.kind == "init" for action in model.actions) else [])]
    guards = [(node, one) for one in systems for node in nodes(one.actions) if _is_within(node)]
    conditions = [*(guard.condition for guard, _ in guards), *(one.condition for one in constraint_clauses(system))]
    as_limit = Counter(name for condition in conditions for name in _limits(condition) or ())
    uses = Counter(_other_uses(model, (*(one.actions for one in systems), system.constraints, *goals)))
    liftable = {name for name in free if uses[name] == as_limit[name]}

    places: dict[ProofBound, list[ir.Expr]] = {}
    for guard, owner in guards:
        span = owner.sites[guard.site].span
        places.setdefault(ProofBound("within", span.text() or "within(...)", span), []).append(guard.condition)
    for clause in constraint_clauses(system) if clauses is None else clauses:
        places.setdefault(ProofBound("constraint", clause.name), []).append(clause.condition)
    bounds = []
    for bound, parts in places.items():
        names = _all_limits(parts)
        is_lifted = names is not None and liftable.issuperset(names)
        bounds.append(dataclasses.replace(bound, lifted_by=tuple(dict.fromkeys(names or ())) if is_lifted else ()))
    return tuple(bounds)


def _is_within(node: Any) -> bool:
    return isinstance(node, ir.Guard) and node.kind == "within"


def _other_uses(model: Model, parts: tuple[Any, ...]) -> Iterator[str]:
    """Yield a parameter's name for each use in the IR, as a number of nodes or as an initial value."""
    for node in nodes(parts):
        if isinstance(node, ir.Const):
            yield from _parameters(node.source)
    for declared in model._declared.values():
        yield from _parameters(declared.n if isinstance(declared, Node) else declared.init)


def _parameters(constant: Any) -> list[str]:
    if isinstance(constant, Computed):
        return [*_parameters(constant.left), *_parameters(constant.right)]
    return [str(constant)] if isinstance(constant, Param) else []


def _limits(condition: ir.Expr) -> list[str] | None:
    """Return the parameters of a condition that consists of `x < parameter` and the like; None for any other."""
    match condition:
        case ir.Lazy(_, "and", arguments):
            return _all_limits(arguments)
        case ir.Fold(kind="all", element=element):
            return _limits(element)
        case ir.Operate(_, "lt" | "le", (_, limit)) | ir.Operate(_, "gt" | "ge", (limit, _)):
            return _growing(limit)
        case _:
            return None


def _all_limits(conditions: Iterable[ir.Expr]) -> list[str] | None:
    limits = list(map(_limits, conditions))
    return None if None in limits else [name for names in limits for name in names or ()]


def _growing(limit: Any) -> list[str] | None:
    """Return the parameter of a limit that is a parameter plus or minus a number; None for any other."""
    match limit:
        case Param():
            return [str(limit)]
        case ir.Const(source=inner) | ir.Convert(value=inner):
            return _growing(inner)
        case ir.Operate(_, "add" | "sub", (inner, ir.Const(source=None))):
            return _growing(inner)
        case Computed(function=operator.add | operator.sub, left=inner, right=int()):
            return _growing(inner)
        case _:
            return None
