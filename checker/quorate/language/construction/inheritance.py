"""The rules for a model class with several bases.

Python takes each attribute from the first base that has it. That would silently drop the properties, actions and
variables of the other bases, so lists are merged, and two different declarations of one name are an error.
"""

import ast
import enum
import itertools
from collections.abc import Iterator
from pathlib import Path
from types import FunctionType
from typing import Any

from quorate.data.errors import Diagnostic
from quorate.host.frozen_dict import frozendict
from quorate.language.actions import ActionDeclaration
from quorate.language.code_analysis.overrides import LIST_ATTRIBUTES
from quorate.language.construction.metadata import lookup_attribute
from quorate.language.declarations import Declaration, RecordConstant
from quorate.language.node_declarations import NodeConstant
from quorate.language.parameter_assumptions import Assume
from quorate.language.params import Expression, NodeCount, Param
from quorate.language.processes.declarations import Process
from quorate.language.properties.base import Property
from quorate.language.properties.fairness import FairnessSpec
from quorate.language.property_templates import TemplateProperty
from quorate.language.reserved_names import error_at, is_dunder, load_error
from quorate.language.source.locations import class_span, find_declaration
from quorate.language.source.parse_cache import calls_super, find_function_def
from quorate.language.timers import is_generated_tick

CODE = "Q027"

# -- lists


def merge_inherited_lists(model: Any) -> None:
    """Give a class the `properties`, `lemmas` and `fairness` of all its bases, except for a list that it declares.

    Raises LoadError if two bases list different properties of one name, or disagree on a fairness constraint.
    """
    bases = _independent_bases(model)
    for attribute in LIST_ATTRIBUTES:
        if attribute in vars(model):
            continue
        merged: list[Any] = []
        for base in bases:
            merged += [entry for entry in _list_entries(base, attribute) if entry not in merged]
        merged = _without_overridden(model, attribute, merged)
        if attribute == "fairness":
            _check_removed_fairness(model, bases, merged)
        if merged == _list_entries(model, attribute):
            continue
        if not _is_list_attribute(attribute, getattr(model, attribute)):
            message = f"one base of {model.__name__} lists {attribute}, and another uses that name for something else"
            raise error_at(model, CODE, message, None, f"rename {attribute} in the base where it is not a list")
        setattr(model, attribute, merged)


def _check_removed_fairness(model: type, bases: list[type], merged: list[Any]) -> None:
    """Raise LoadError if merging would restore a constraint that one base has removed. Unlike an extra property, an
    extra assumption can hide a violation."""
    for base, entry in itertools.product(bases, merged):
        own = _list_entries(base, "fairness")
        if entry in own or not isinstance(entry, FairnessSpec):
            continue
        inherited = [old for ancestor in base.__mro__ for old in _list_entries(ancestor, "fairness")]
        unfair = set[str]().union(*map(_subjects, inherited)).difference(*map(_subjects, own))
        was_inherited = entry in inherited or not unfair.isdisjoint(entry.actions)
        is_cleared_by_mixin = _is_mixin(base) and not own and isinstance(getattr(base, "fairness", None), list | tuple)
        if was_inherited or is_cleared_by_mixin:
            keeper = next(other for other in bases if entry in _list_entries(other, "fairness"))
            message = f"{base.__name__} removes the fairness of {entry.name}, but {keeper.__name__} keeps it"
            hint = f"choose in {model.__name__}, as in fairness = {base.__name__}.fairness"
            raise error_at(model, CODE, message, None, hint)


def _is_mixin(owner: type) -> bool:
    """Return True for a class that is not a model, and so exists to override the classes after it."""
    return not hasattr(owner, "_declarations")


def inherits_several_lists(model: type) -> bool:
    """Return True if a class, or one that it extends, has two bases that list different properties or fairness."""
    return any(
        len({tuple(map(id, _list_entries(base, attribute))) for base in _independent_bases(owner)} - {()}) > 1
        for owner in model.__mro__
        for attribute in LIST_ATTRIBUTES
    )


def _independent_bases(model: type) -> list[type]:
    """Return the direct bases of a class, without those that another base already extends."""
    bases = model.__bases__
    return [base for base in bases if not any(base in other.__mro__[1:] for other in bases)]


def _is_list_attribute(attribute: str, value: Any) -> bool:
    """Return False if a model uses the name `fairness`, which is not reserved, for a variable or anything else."""
    if attribute != "fairness" or isinstance(value, FairnessSpec):
        return True
    return isinstance(value, list | tuple | set) and (not value or any(isinstance(v, FairnessSpec) for v in value))


def _list_entries(owner: type, attribute: str) -> list[Any]:
    """Return the entries of a class's list. An invalid value becomes one entry, which validation reports later."""
    value = getattr(owner, attribute, ())
    if not _is_list_attribute(attribute, value):
        return []
    return list(value) if isinstance(value, list | tuple) else [value]


def _without_overridden(model: type, attribute: str, entries: list[Any]) -> list[Any]:
    """Drop each entry that a subclass of its class has replaced. Raise LoadError if unrelated classes disagree."""
    overridden = []
    listed = [(entry, _first_listed_by(model, attribute, entry)) for entry in entries]
    for (first, first_owner), (second, second_owner) in itertools.combinations(listed, 2):
        shared = _subjects(first) & _subjects(second)
        if not shared or first_owner is second_owner:
            continue
        if issubclass(second_owner, first_owner):
            overridden.append(first)
        elif issubclass(first_owner, second_owner) or _is_same_property(first, second):
            overridden.append(second)
        else:
            subject = f"{attribute} {'for' if attribute == 'fairness' else 'named'} {min(shared)}"
            message = f"{first_owner.__name__} and {second_owner.__name__} list different {subject}"
            raise error_at(model, CODE, message, None, f"write {attribute} = [...] in {model.__name__}")
    return [entry for entry in entries if entry not in overridden]


def _first_listed_by(model: type, attribute: str, entry: Any) -> type:
    return next(base for base in reversed(model.__mro__) if entry in _list_entries(base, attribute))


def _subjects(entry: Any) -> set[str]:
    """Return the names that only one entry of a list may have: that of a property, or those of fair actions."""
    if isinstance(entry, FairnessSpec):
        return set(entry.actions)
    return {entry.name} if isinstance(entry, Property) else set()


# -- declarations


def check_conflicting_declarations(model: Any) -> None:
    """Raise LoadError for each name that two unrelated bases declare differently, unless `model` declares it too."""
    with_faults = _unrelated_definers(model, "fault_actions")
    if len(with_faults) > 1:
        message = f"several bases of {model.__name__} have injected faults"
        raise error_at(model, CODE, message, None, "combine the models first, and apply with_faults to the result")
    names = dict.fromkeys(name for base in reversed(model._declaring_classes()) for name in vars(base))
    conflicts = [conflict for name in names if not is_dunder(name) for conflict in _conflicts(model, name)]
    if conflicts:
        raise load_error(model, conflicts)


def _unrelated_definers(model: Any, name: str) -> list[type]:
    """Return the classes whose definition of `name` no subclass overrides, in method resolution order."""
    definers = [base for base in model._declaring_classes() if name in vars(base)]
    return [base for base in definers if not any(base in other.__mro__[1:] for other in definers)]


def _conflicts(model: Any, name: str) -> Iterator[Diagnostic]:
    winner, *losers = _unrelated_definers(model, name)
    for loser in losers:
        if not _is_conflict(model, name, winner, loser):
            continue
        message = f"{winner.__name__} and {loser.__name__} declare {name} differently"
        declared = find_declaration(loser, name)
        location = "" if declared is None else f" ({Path(declared.path).name}:{declared.node.lineno})"
        message += f", and {model.__name__} would lose {loser.__name__}.{name}{location}"
        hint = f"rename one of them, or declare {name} in {model.__name__}, as in {name} = {winner.__name__}.{name}"
        if _declaration(winner, name) is None and _shared_definition(name, winner, loser) is None:
            # Choosing the helper would still replace the other declaration.
            hint = f"rename {winner.__name__}.{name}"
        yield Diagnostic(CODE, message, class_span(model), hint)


def _is_conflict(model: Any, name: str, winner: type, loser: type) -> bool:
    """Return True if the definition of `name` in `winner` hides a different declaration in `loser` by accident."""
    kept = _declaration(winner, name)
    hidden = _declaration(loser, name)
    if hidden is None and _is_assumption(vars(winner)[name]) and not _is_assumption(vars(loser)[name]):
        # The loser may have removed an inherited assumption, as in `bound = None`.
        return _is_assumption(_shared_definition(name, winner, loser))
    if kept is None or hidden is None:
        return _is_conflict_with_helper(model, name, winner, loser)
    if kept is hidden:
        return False
    if isinstance(hidden, ActionDeclaration) and is_generated_tick(hidden):
        # `add_tick_action` checks that the remaining `tick` advances all timers.
        return False
    if isinstance(kept, Property) and isinstance(hidden, Property):
        return not _is_same_property(kept, hidden) and not calls_super(kept.predicate)
    if _is_mixin(winner) and not isinstance(hidden, Property):
        return False
    if isinstance(kept, ActionDeclaration | Process) and type(kept) is type(hidden):
        if _is_step_of_replaced_process(model, loser, name):
            return False
        if (shared := _shared_definition(name, winner, loser)) is not None:
            # Two overrides of one inherited action combine as Python's methods do, unless that restores fairness.
            return kept.fair is not None and _fairness(hidden) not in (_fairness(kept), _fairness(shared))
        if calls_super(kept.body):
            return False
    return bool(_structure(kept) != _structure(hidden))


def _is_conflict_with_helper(model: Any, name: str, winner: type, loser: type) -> bool:
    """Decide a conflict in which one side is a plain method or constant. It is one if `loser` loses a property, or a
    declaration or condition that `winner` does not know."""
    helper = vars(winner)[name]
    if isinstance(helper, FunctionType) and calls_super(helper):
        return False
    hidden = _declaration(loser, name)
    if isinstance(hidden, Property):
        # Removing a bound can hide no violation.
        return not (_is_mixin(winner) and helper is None and _is_assumption(hidden))
    if _is_mixin(winner) or _shared_definition(name, winner, loser) is not None:
        return False
    if isinstance(hidden, ActionDeclaration):
        return not is_generated_tick(hidden) and not _is_step_of_replaced_process(model, loser, name)
    replaced = vars(loser)[name]
    properties = [*model._declarations(Property).values(), *_list_entries(model, "properties")]
    conditions: list[Any] = [
        function for prop in properties if isinstance(prop, Property) for function in prop.functions
    ]
    conditions += [entry.where for entry in _list_entries(model, "fairness") if getattr(entry, "where", None)]
    is_condition = any(function is replaced for function in conditions)
    return isinstance(hidden, Declaration) or (is_condition and _structure(helper) != _structure(replaced))


def _shared_definition(name: str, first: type, second: type) -> Any:
    """Return the definition of `name` that both classes inherit, or None."""
    shared = (base for base in first.__mro__[1:] if issubclass(second, base) and name in vars(base))
    return next((lookup_attribute(base, name) for base in shared), None)


def _is_assumption(value: Any) -> bool:
    return isinstance(value, Assume) or (isinstance(value, Property) and value.kind == "constraint")


def _fairness(declaration: Any) -> tuple[object, object]:
    return getattr(declaration, "fair", None), getattr(declaration, "fair_per", ())


def _declaration(owner: type, name: str) -> Any:
    """Return what a class declares as `name`, or None for a plain method or constant, which Python's rules cover."""
    value = vars(owner)[name]
    if isinstance(value, FunctionType):
        inherited = (vars(base).get(name) for base in owner.__mro__)
        overridden = next((member for member in inherited if isinstance(member, Property)), None)
        return None if overridden is None else overridden.overridden_by(value)
    is_declaration = isinstance(value, Declaration | Expression | ActionDeclaration | Property | enum.EnumMeta)
    return value if is_declaration else None


def _is_step_of_replaced_process(model: type, owner: type, step: str) -> bool:
    processes = ((name, value) for name, value in vars(owner).items() if isinstance(value, Process))
    return any(step in process.steps and getattr(model, name) is not process for name, process in processes)


def _is_same_property(first: Any, second: Any) -> bool:
    return isinstance(first, Property) and _structure(first) == _structure(second)


def _structure(value: Any) -> Any:
    """Describe a declaration so that two which were written alike compare equal."""
    match value:
        case NodeCount():
            return value.name, value.default
        case Param():
            # A parameter is resolved by name, so the bases share it even if their defaults differ.
            return value.name, type(value.default).__name__
        case enum.EnumMeta():
            members: list[enum.Enum] = list(value)
            return value.__name__, _structure(members)
        case enum.Enum():
            return type(value).__name__, value.name, value.value
        case FunctionType():
            tree = None if value.__closure__ else find_function_def(value)
            return value if tree is None else (value.__module__, ast.dump(tree))
        case TemplateProperty():
            return value.name, value.rule, _structure(value.applied)
        case Property() if type(value) is Property:
            return value.kind, value.name, str(value.formula), _structure((value.functions, value.each))
        case Process():
            return _structure((value.body, value.arguments, value.fair, value.durable))
        case Declaration() | Expression() | ActionDeclaration() | RecordConstant() | NodeConstant():
            return type(value), _structure(vars(value))
        case dict() | frozendict():
            return [(_structure(key), _structure(item)) for key, item in value.items()]
        case list() | tuple():
            return [_structure(item) for item in value]
    return value
