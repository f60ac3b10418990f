"""The sorting of a counterexample by round, so that one term ends before the next begins."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any

from quorate.analyses.simulate.shrink import WalkFailure, recover_steps, repeat_step
from quorate.codegen.kernel import Kernel
from quorate.compiler import ir
from quorate.execution.conditions import ConditionError, violated_constraint
from quorate.language.inspection.sparse_networks import fits_kernel
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.search.cover.plan import CoverPlan, type_of
from quorate.search.cover.round_plan import choose_round_variables


def sort_by_round(
    model: Model, kernel: Kernel, plan: CoverPlan, failure: WalkFailure, is_over: Callable[[], bool]
) -> WalkFailure:
    """Return the failure with its steps sorted by round, if they then lead to the same state.

    A replay confirms that, so the steps need not be known to commute. A step that fails, or that violates a step
    invariant, is not part of the path, and stays last.
    """
    if not choose_round_variables(plan) or is_over():
        return failure
    start, steps = recover_steps(model, kernel, failure.path)
    rounds = list(_rounds_of(steps, plan))
    states = [start]
    with suppress(ConditionError):
        for position in sorted(range(len(steps)), key=rounds.__getitem__):
            step = repeat_step(model, states[-1], steps[position])
            if step is None or step.state is None or not _is_storable(model, step.state) or is_over():
                return failure
            if not step.state._is_identical(states[-1]):
                states.append(step.state)
    path = list(map(kernel.codec.encode, states))
    return replace(failure, path=path) if path[-1] == tuple(failure.path[-1]) else failure


def _is_storable(model: Model, state: State) -> bool:
    return violated_constraint(model, state) is None and fits_kernel(model, state)


def _rounds_of(steps: Sequence[Transition], plan: CoverPlan) -> Iterator[int]:
    """Yield the value of the actor's round variable after each step. A step without one follows the previous step."""
    variables = choose_round_variables(plan)
    # The handlers of different message types may share a name, but they name their actor in the same way.
    actors = {action.name: (action, actor) for action, actor in zip(plan.system.actions, plan.actors, strict=True)}
    current = 0
    for step in steps:
        action, actor = actors[step.action]
        if actor is not None and (cell := variables.get(type_of(actor))) is not None:
            assert step.state is not None
            with suppress(AttributeError, KeyError):
                entry = step.state[plan.system.variables[cell.variable][0]][_evaluate(actor, action, step)]
                current = entry if cell.part is None else entry._component(cell.part)
        yield current


def _evaluate(actor: ir.Expr, action: ir.ActionIR, step: Transition) -> Any:
    """Return the value of an expression that depends only on the arguments of a step."""
    match actor:
        case ir.Local(_, slot):
            return step.arguments[next(choice.name for choice in action.choices if choice.slot == slot)]
        case ir.Field(_, record, name):
            return _evaluate(record, action, step)._component(name)
        case ir.Convert(_, value):
            return _evaluate(value, action, step)
    return None
