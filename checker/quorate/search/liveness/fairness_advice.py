"""Translation of missing fairness constraints into declarations that a model's author can write."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from quorate.language.actions import Fairness as Strength
from quorate.language.model import Model
from quorate.language.processes.declarations import Process
from quorate.language.properties.fairness import FairnessSpec
from quorate.language.timers import is_generated_tick
from quorate.search.liveness.fairness import FairnessConstraint, FairnessMap, FairnessOracle

FairnessEdits = tuple[tuple[str, tuple[str, ...]], ...]
"""Suggested declarations, each with the names of the methods that need it."""


def suggest_fairness_edits(
    missing: FairnessMap, declared: FairnessMap, model: Model, holds: FairnessOracle
) -> FairnessEdits | None:
    """Return the declarations that add the missing fairness to a model, or None if they cannot be written."""
    transactions: Mapping[str, tuple[str, str]] = getattr(model, "_made_steps", None) or {}
    processes = {name: member for name, member in model._declared.items() if isinstance(member, Process)}
    undecorated = {*transactions, *(step for process in processes.values() for step in process.steps)}
    undecorated |= {action.name for action in model._meta.actions if is_generated_tick(action)}
    entries = getattr(type(model), "fairness", ())
    entries = [item for item in entries if isinstance(item, FairnessSpec)] if isinstance(entries, list | tuple) else []
    listed = {name for entry in entries for name in entry.actions}

    decorators: dict[str, list[str]] = {}
    added, others = [], []
    for name, rule in _merge_step_fairness(
        missing, declared, _method_fairness_options(model, processes, transactions), holds
    ).items():
        if name in listed:
            others.append(f"{rule.format_list_entry(name)} in place of {name}'s entry in fairness")
        elif type(model).fault_actions.get(name) == "restart":
            others.append("a restart after every crash, which --faults does not guarantee,")
        elif name not in undecorated:
            decorators.setdefault(str(rule), []).append(name)
        elif name in declared and not declared[name].group_name:
            # The `fairness` list cannot override the fairness of a transaction.
            return None
        else:
            added.append(rule.format_list_entry(name))
    if added:
        others.insert(0, f"{', '.join(added)} added to fairness" if entries else f"fairness = [{', '.join(added)}]")
    return (*((text, tuple(names)) for text, names in decorators.items()), *((text, ()) for text in others))


MethodOptions = Mapping[str, Mapping[Strength, FairnessMap]]
"""For each process and transaction, the constraints that `fair="weak"` and `fair="strong"` put on its steps."""


def _method_fairness_options(
    model: Model, processes: Mapping[str, Process], transactions: Mapping[str, tuple[str, str]]
) -> MethodOptions:
    actions = {action.name: action for action in model._meta.actions}
    methods: dict[str, dict[Strength, dict[str, FairnessConstraint]]] = {}
    strengths: tuple[Strength, ...] = ("weak", "strong")
    for fair in strengths:
        for name, process in processes.items():
            per = tuple(process.arguments)
            methods.setdefault(name, {})[fair] = {
                step: FairnessConstraint(fair, per, replace(actions[step], fair=fair, fair_per=per, fair_as=name))
                for step in process.steps
            }
        for step, (name, client) in transactions.items():
            if step in getattr(model, "_plan_dependent_steps", ()):
                continue
            methods.setdefault(name, {}).setdefault(fair, {})[step] = FairnessConstraint(fair, (client,))
    return methods


def _merge_step_fairness(
    missing: FairnessMap, declared: FairnessMap, methods: MethodOptions, holds: FairnessOracle
) -> FairnessMap:
    """Replace fairness on single steps with fairness on their process or transaction, where that suffices."""
    tried, result = dict(missing), dict(missing)
    for name, options in methods.items():
        strengths = {missing[step].fair for step in options["weak"] if step in missing}
        for fair, steps in options.items() if strengths else ():
            if (fair == "strong" or "strong" not in strengths) and holds({**declared, **tried, **steps}):
                tried |= steps
                result = {other: constraint for other, constraint in result.items() if other not in steps}
                result[name] = FairnessConstraint(fair)
                break
    return result
