"""Translation of missing fairness constraints into declarations that a model's author can write."""

from collections.abc import Mapping
from dataclasses import replace

from quorate.language.model import Model
from quorate.language.processes.declarations import Process
from quorate.language.properties.fairness import FairnessSpec
from quorate.language.timers import is_generated_tick
from quorate.language.transform.generated_steps import plan_dependent_steps, transaction_steps
from quorate.search.liveness.fairness_inference import Constraints, FairnessOracle, redeclared

FairnessEdits = tuple[tuple[str, tuple[str, ...]], ...]
"""Suggested declarations, each with the names of the methods that need it."""


def suggest_fairness_edits(missing: Constraints, model: Model, holds: FairnessOracle) -> FairnessEdits | None:
    """Return the declarations that add the missing fairness to a model, or None if they cannot be written."""
    transactions = transaction_steps(model)
    processes = {name: member for name, member in model._declared.items() if isinstance(member, Process)}
    undecorated = {*transactions, *(step for process in processes.values() for step in process.steps)}
    undecorated |= {action.name for action in model._meta.actions if is_generated_tick(action)}
    entries = getattr(type(model), "fairness", ())
    entries = [item for item in entries if isinstance(item, FairnessSpec)] if isinstance(entries, list | tuple) else []
    listed = {name: entry for entry in entries for name in entry.actions}

    decorators: dict[str, list[str]] = {}
    added, others = [], []
    declared = model._meta.fairness
    options = _method_fairness_options(model, processes, transactions)
    for rule in _merge_step_fairness(missing, declared, options, holds):
        name = rule.name
        if name in listed and len(listed[name].actions) > 1:
            others.append(f"{_as_list_entry(rule)} added to fairness, and {name} taken out of its group,")
        elif name in listed:
            others.append(f"{_as_list_entry(rule)} in place of {name}'s entry in fairness")
        elif type(model).fault_actions.get(name) == "restart":
            others.append("a restart after every crash, which --faults does not guarantee,")
        elif name not in undecorated:
            decorators.setdefault(_as_decorator_arguments(rule), []).append(name)
        elif any(constraint.name == name for constraint in declared):
            # The `fairness` list cannot override the fairness of a transaction.
            return None
        else:
            added.append(_as_list_entry(rule))
    if added:
        others.insert(0, f"{', '.join(added)} added to fairness" if entries else f"fairness = [{', '.join(added)}]")
    return (*((text, tuple(names)) for text, names in decorators.items()), *((text, ()) for text in others))


def _as_decorator_arguments(rule: FairnessSpec) -> str:
    per = ", ".join(f'"{name}"' for name in rule.per)
    return f'fair="{rule.strength}"' + (f", fair_per=({per},)" if per else "")


def _as_list_entry(rule: FairnessSpec) -> str:
    per = ", ".join(f'"{argument}"' for argument in rule.per)
    suffix = f", per=({per})" if len(rule.per) > 1 else f", per={per}" if per else ""
    return f'{rule.strength}("{rule.name}"{suffix})'


def _method_fairness_options(
    model: Model, processes: Mapping[str, Process], transactions: Mapping[str, tuple[str, str]]
) -> Mapping[str, Constraints]:
    """Return, for each process and transaction, the constraints that `fair="weak"` puts on its steps."""
    methods = {
        name: [FairnessSpec("weak", tuple(process.steps), tuple(process.arguments), process=name)]
        for name, process in processes.items()
    }
    for step, (name, client) in transactions.items():
        if step not in plan_dependent_steps(model):
            methods.setdefault(name, []).append(FairnessSpec("weak", (step,), (client,)))
    return methods


def _merge_step_fairness(
    missing: Constraints, declared: Constraints, methods: Mapping[str, Constraints], holds: FairnessOracle
) -> Constraints:
    """Replace fairness on single steps with fairness on their process or transaction, where that suffices."""
    tried = missing
    suggested = missing
    for name, weak_option in methods.items():
        steps = {step for constraint in weak_option for step in constraint.actions}
        replaced = [rule for rule in missing if rule.name in steps]
        if not replaced:
            continue
        strong_option = [replace(constraint, strength="strong") for constraint in weak_option]
        needs_strong = any(rule.strength == "strong" for rule in replaced)
        for option in [strong_option] if needs_strong else [weak_option, strong_option]:
            changes = [*(rule for rule in tried if rule not in replaced), *option]
            if holds(redeclared(declared, changes)):
                tried = changes
                on_method = FairnessSpec(option[0].strength, (name,))
                suggested = [*(rule for rule in suggested if rule not in replaced), on_method]
                break
    return suggested
