"""Translation of missing fairness into declarations that the author of a model can write."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from quorate.language.actions import Fairness as Strength
from quorate.language.model import Model
from quorate.language.processes.declarations import Process
from quorate.language.properties.fairness import FairTogether
from quorate.language.timers import lets_time_pass
from quorate.search.liveness.fairness import Demand, Demands, Trials

Changes = tuple[tuple[str, tuple[str, ...]], ...]
"""Declarations, each with the names of the methods that need it."""


def declarations(lacking: Demands, declared: Demands, model: Model, holds: Trials) -> Changes | None:
    """Return the declarations that give a model the fairness it lacks, or None if they cannot be written."""
    transactions: Mapping[str, tuple[str, str]] = getattr(model, "_made_steps", None) or {}
    processes = {name: one for name, one in model._declared.items() if isinstance(one, Process)}
    undecorated = {*transactions, *(step for one in processes.values() for step in one.steps)}
    undecorated |= {action.name for action in model.actions if lets_time_pass(action)}
    entries = getattr(type(model), "fairness", ())
    entries = [one for one in entries if isinstance(one, FairTogether)] if isinstance(entries, list | tuple) else []
    listed = {name for entry in entries for name in entry.actions}

    decorators: dict[str, list[str]] = {}
    added, others = [], []
    for name, demand in _by_method(lacking, declared, _methods(model, processes, transactions), holds).items():
        if name in listed:
            others.append(f"{demand.in_list(name)} in place of {name}'s entry in fairness")
        elif type(model).fault_actions.get(name) == "restart":
            others.append("a restart after every crash, which --faults does not guarantee,")
        elif name not in undecorated:
            decorators.setdefault(str(demand), []).append(name)
        elif name in declared and not declared[name].together:
            # the list cannot override the fairness of a transaction
            return None
        else:
            added.append(demand.in_list(name))
    if added:
        others.insert(0, f"{', '.join(added)} added to fairness" if entries else f"fairness = [{', '.join(added)}]")
    return (*((text, tuple(names)) for text, names in decorators.items()), *((text, ()) for text in others))


Methods = Mapping[str, Mapping[Strength, Demands]]
"""For each process and transaction, what `fair="weak"` and `fair="strong"` on it demand of its steps."""


def _methods(model: Model, processes: Mapping[str, Process], transactions: Mapping[str, tuple[str, str]]) -> Methods:
    actions = {action.name: action for action in model.actions}
    methods: dict[str, dict[Strength, dict[str, Demand]]] = {}
    strengths: tuple[Strength, ...] = ("weak", "strong")
    for fair in strengths:
        for name, process in processes.items():
            per = tuple(process.arguments)
            methods.setdefault(name, {})[fair] = {
                step: Demand(fair, per, replace(actions[step], fair=fair, fair_per=per, fair_as=name))
                for step in process.steps
            }
        for step, (name, client) in transactions.items():
            methods.setdefault(name, {}).setdefault(fair, {})[step] = Demand(fair, (client,))
    return methods


def _by_method(lacking: Demands, declared: Demands, methods: Methods, holds: Trials) -> Demands:
    """Replace demands on single steps by one on their process or transaction, where that is enough."""
    tried, result = dict(lacking), dict(lacking)
    for name, options in methods.items():
        asked = {lacking[step].fair for step in options["weak"] if step in lacking}
        for fair, steps in options.items() if asked else ():
            if (fair == "strong" or "strong" not in asked) and holds({**declared, **tried, **steps}):
                tried |= steps
                result = {other: demand for other, demand in result.items() if other not in steps}
                result[name] = Demand(fair)
                break
    return result
