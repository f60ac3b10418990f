"""Resolution of a model's declared types, variables and actions for the parameter values of one instance."""

import enum
import inspect
from collections.abc import Sequence
from typing import Any

from quorate.data.errors import DeclarationError, LoadError, ParameterError
from quorate.language import versions
from quorate.language.actions import Action, ActionDeclaration
from quorate.language.after_step import with_after_steps
from quorate.language.capacity_bounds import locate_capacity_bounds
from quorate.language.code_analysis.overrides import rebind_fairness
from quorate.language.collections import MissingCapacityError
from quorate.language.construction.initial_value_hints import missing_init_error, possible_variables, suggest_init
from quorate.language.construction.loss_step import check_loss_overrides
from quorate.language.declarations import Declaration, Resolver
from quorate.language.fair_loss import apply_loss_mode, fairness_under_loss
from quorate.language.hints.declaration_hints import suggest_declaration
from quorate.language.late_messages import resolve_late_bound
from quorate.language.network_options import apply_network_options, prune_overflows
from quorate.language.objects.findings import ObjectFindings
from quorate.language.properties.fairness import collect_fairness, with_listed_fairness
from quorate.language.random_arguments import ProbabilityError
from quorate.language.reserved_names import declaration_error, error_at, is_dunder, load_error
from quorate.language.runtime.interpreter import Interpreter
from quorate.language.timers import has_unticked_timer
from quorate.language.types import Type


def resolve_declarations(model: Any, resolver: Resolver) -> None:
    """Fill in `model._meta`, and create the model's interpreter."""
    cls = type(model)
    meta = model._meta
    # A model's `__setattr__` accepts only state variables.
    attributes = vars(model)
    attributes["_resolver"] = meta.resolver = resolver
    attributes["_declared"] = {
        name: entry
        for name, entry in cls._declarations(Declaration).items()
        if cls._keeps_history or not entry._is_history
    }
    apply_network_options(model)
    if cls._prunes_overflows:
        prune_overflows(model)
    meta.types = _resolve_types(model, resolver)
    meta.variables = _select_variables(model)
    apply_loss_mode(model)
    check_loss_overrides(model)
    locate_capacity_bounds(model)
    meta.late_bound = resolve_late_bound(model)
    attributes["_object_findings"] = ObjectFindings()
    attributes["_interpreter"] = Interpreter(model)
    attributes["_guards"] = {}
    meta.actions = _resolve_actions(model, resolver)
    meta.expands_properties = resolver.is_concrete and any(prop.each for prop in cls._meta.model_properties())
    if cls._failing is not None and "crash" in cls.fault_actions.values():
        cls._plan_crashes(model)


def _select_variables(model: Any) -> dict[str, Type]:
    names = [name for name, entry in model._declared.items() if entry.is_variable]
    # Version counters must come last (see `has_versions`).
    names.sort(key=lambda name: isinstance(model._declared[name], versions.VersionCounter))
    variables = {name: model._meta.types[name] for name in names}
    if (problem := versions.find_unnamed_version_type(variables)) is not None:
        raise error_at(type(model), "Q015", f"{problem[0]} uses an unnamed Version type", *problem)
    return variables


def _resolve_types(model: Any, resolver: Resolver) -> dict[str, Type]:
    types = {}
    for name, declared in model._declared.items():
        if declared.is_variable and has_unticked_timer(declared):
            hint = "declare each Timer as a variable, or as the value of a Map"
            raise error_at(type(model), "Q019", f"tick cannot advance the timers in {name}", name, hint)
        try:
            types[name] = resolver.type(declared)
        except LoadError as error:
            raise error_at(type(model), "Q014", error.message, name, error.hint or "") from None
        except MissingCapacityError as error:
            from quorate.language.hints.size_hints import hint_for_large_set

            hint = hint_for_large_set(type(model), name) or error.hint or ""
            raise declaration_error(model, "Q016", ParameterError(error.message, hint=hint), name) from None
        except ParameterError as error:
            raise declaration_error(model, "Q016", error, name) from None
    return types


def _resolve_actions(model: Any, resolver: Resolver) -> tuple[Action, ...]:
    actions = []
    by_name: dict[str, ActionDeclaration] = {}
    for name, declared in model._declarations(ActionDeclaration).items():
        if by_name.setdefault(declared.name, declared) is not declared:
            msg = f"there are two actions named {declared.name}: an action is named after its function"
            raise error_at(type(model), "Q011", msg, name, f"write def {name}(...), and call a shared helper in it")
        try:
            actions.append(declared.resolve(resolver))
        except ProbabilityError as error:
            raise declaration_error(model, "Q017", error, name) from None
    if model._has_duplicates:
        from quorate.language.transform.duplicating_networks import without_idle_twins

        actions = without_idle_twins(model, actions)
    try:
        fairness = collect_fairness(actions, rebind_fairness(type(model), getattr(type(model), "fairness", ())))
        model._meta.fairness = fairness_under_loss(fairness, actions, model._meta.variables)
    except DeclarationError as error:
        raise error_at(type(model), error.code, str(error), "fairness", error.hint or "") from None
    model._meta.declared_fairness = fairness
    resolved = tuple(with_listed_fairness(action, fairness) for action in actions)
    for action in actions:
        constraints = [spec for spec in fairness if action.name in spec.actions]
        if (problem := versions.find_version_misuse(action, constraints, model._meta.variables)) is not None:
            is_listed = any(spec.where or spec.per != action.fair_per for spec in constraints)
            raise error_at(type(model), "Q011", problem[0], "fairness" if is_listed else action.name, problem[1])
        implied = [spec for spec in model._meta.fairness if action.name in spec.actions]
        if versions.find_version_misuse(action, implied, model._meta.variables) is not None:
            message = f"under loss=True, {action.name} is fair for each message, so its message cannot have a Version"
            raise error_at(type(model), "Q011", message, action.name, "use a bounded Int in the message")
    for rewrite in model._action_rewrites:
        resolved = rewrite(model, resolved)
    # This comes last, because a rewrite may replace a body.
    return with_after_steps(model, resolved)


def no_variables_error(model: Any, classes: Sequence[type]) -> LoadError:
    """Build the error for a model without state variables, whose own classes are `classes`."""
    cls = type(model)
    # Nothing can be compiled yet, so only the naming convention distinguishes a variable from a type.
    names = [name for name in possible_variables(model, classes) if not name[0].isupper()]
    if names:
        return load_error(cls, [missing_init_error(model, name) for name in names])
    return error_at(cls, "Q013", f"{cls.__name__} has no state variable", None, _hint_for_no_variables(model))


def _hint_for_no_variables(model: Any) -> str:
    """Suggest how to declare a state variable in a model that has none."""
    cls = type(model)
    attributes = {name: value for name, value in vars(cls).items() if not is_dunder(name)}
    for name, value in attributes.items():
        if isinstance(value, bool | int | str | list | dict | set | enum.Enum | None):
            return f"write {name} = {suggest_declaration(value)}"
    for name, kind in model._meta.types.items():
        if name[:1].islower() and (fixed := suggest_init(cls, name, kind)) is not None:
            return f"write {fixed}: without an init= it names a type"
    unset = [name for name in inspect.get_annotations(cls) if name not in attributes]
    return f"write {unset[0]} = Int(lo, hi, init=0)" if unset else "declare one, such as n = Int(0, 3, init=0)"
