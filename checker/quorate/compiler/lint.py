"""`lint`: all that is wrong with a model's text, and what is hardly meant. Nothing is explored."""

from __future__ import annotations

import ast
import dis
import enum
from collections.abc import Iterator, Mapping
from inspect import CO_VARARGS, CO_VARKEYWORDS
from types import CodeType, FunctionType
from typing import Any

from quorate.compiler import ir
from quorate.compiler.check_declarations import forgotten_init
from quorate.compiler.compile import compile_model
from quorate.compiler.ir_walk import asserts, read, written
from quorate.compiler.never_enabled import impossible
from quorate.data.errors import Diagnostic, LoadError, QuorateError, Span
from quorate.language.actions import ActionDeclaration
from quorate.language.loading.finder import find_models
from quorate.language.model import Model, own_classes
from quorate.language.params import Constant
from quorate.language.reserved_names import is_special
from quorate.language.source.locations import declaration, tested_names
from quorate.language.source.parse_cache import names_in, text_of
from quorate.language.types import NetworkType
from quorate.language.types.networks import losses


def lint(spec: str) -> tuple[Diagnostic, ...]:
    """The mistakes and warnings of the models that `spec` means (as for `find_models`), in the order of the
    source.

    Raises LoadError if there is no such model, ParameterError if the default parameters make no model.
    """
    found: dict[Diagnostic, None] = {}
    try:
        models = find_models(spec)
    except LoadError as error:
        return _diagnostics_of(error)
    for model in models:
        found |= dict.fromkeys(lint_model(model))
    return tuple(sorted(found, key=_order))


def lint_model(model: type[Model]) -> tuple[Diagnostic, ...]:
    """The mistakes of a model, or if it has none, its warnings: at its default parameters, and at others where those
    leave out a branch of the text."""
    try:
        instance = model()
        remarks = warnings(instance, compile_model(instance))
    except LoadError as error:
        return _diagnostics_of(error)
    hidden = dict.fromkeys(one for values in _other_parameters(model) for one in _mistakes_at(model, values))
    return tuple(hidden) or remarks


def _mistakes_at(model: type[Model], values: Mapping[str, Constant]) -> Iterator[Diagnostic]:
    """The mistakes in branches that read the parameters which have these values: all else was compiled already."""
    try:
        compile_model(model(**values))
    except LoadError as error:
        for one in error.diagnostics:
            if one.span is not None and any(names & values.keys() for names in _branches_around(one.span)):
                yield one
    except QuorateError:
        # not all values of parameters go together
        return


def _other_parameters(model: type[Model]) -> Iterator[dict[str, Constant]]:
    """Values of parameters with which branches are taken that the default values leave out."""
    read = {name for owner in own_classes(model) for name in tested_names(owner)}
    asked = {name: param for name, param in model.parameters().items() if name in read}
    switches = {name: not param.default for name, param in asked.items() if isinstance(param.default, bool)}
    if len(switches) > 1:
        yield dict(switches)
    for name, param in asked.items():
        if isinstance(param.default, enum.Enum):
            others: list[Constant] = [one for one in type(param.default) if one is not param.default]
        elif name in switches:
            others = [switches[name]]
        else:
            near = (param.minimum, param.default - 1, param.default + 1, param.maximum)
            others = [one for one in dict.fromkeys(near) if one is not None and one != param.default]
        yield from ({name: other} for other in others)


def _branches_around(span: Span) -> Iterator[set[str]]:
    """The names that are asked for in the tests of the branches around a place."""
    for test, around in text_of(span.path).branches:
        if (around.lineno, around.col_offset) <= (span.line, span.column) <= (around.end_lineno, around.end_col_offset):
            yield {node.attr for node in ast.walk(test) if isinstance(node, ast.Attribute)}


def _diagnostics_of(error: LoadError) -> tuple[Diagnostic, ...]:
    if not error.diagnostics:
        raise error
    return error.diagnostics


def warnings(model: Model, system: ir.System) -> tuple[Diagnostic, ...]:
    """What can be checked but is hardly meant. `system` is the model compiled with all its properties."""
    of_model = [*forgotten_init(model), *_unused(model, system), *_never_called(model)]
    of_actions = [*_never_enabled(model, system), *_late_guards(model, system)]
    of_actions += idle_actions(model, system).values()
    return tuple(sorted(dict.fromkeys([*of_model, *of_actions]), key=_order))


def _order(diagnostic: Diagnostic) -> tuple[str, int, int]:
    span = diagnostic.span
    return (span.path, span.line, span.column) if span is not None else ("", 0, 0)


def _unused(model: Model, system: ir.System) -> Iterator[Diagnostic]:
    """Variables that no action writes, or that nothing reads."""
    writes = written(tuple(action.body for action in system.actions))
    reads = read((system.actions, system.properties, system.temporal, system.constraints))
    asked = {name for function in _asked(model) for name in names_in(function.__code__)}
    for number, (name, kind) in enumerate(model.variables.items()):
        # what an @init chooses, and nothing changes, is a constant of each behaviour
        chosen = model._declared[name].init is ...
        # a broken variant has the variables of the protocol that it breaks
        is_inherited = model.expected is not None and name not in vars(type(model))
        if model._declared[name].hidden or is_inherited:
            continue
        if number not in writes and not chosen:
            verb = "nothing is ever sent through it" if isinstance(kind, NetworkType) else "no action writes it"
            what = f"{name} is never written: {verb}"
            yield _warning("Q901", what, _place(model, name), "make a constant a Param; or write it")
        if number not in reads and name not in asked:
            what = f"{name} is never read: no action and no property asks for it"
            yield _warning("Q902", what, _place(model, name), "take it out, or state a property of it")


def _never_called(model: Model) -> Iterator[Diagnostic]:
    """Methods that look like a step or an invariant, and that nothing calls: a decorator is missing."""
    for method in _uncalled(model):
        name = method.__name__
        if _is_step(method.__code__):
            what = f"{name} changes the state or asks for something, and nothing calls it"
            yield _warning("Q906", what, _place(model, name), "write @action() above it; or take it out")
        elif _is_condition(model, method.__code__):
            what = f"{name} looks at the state, and nothing calls it"
            yield _warning("Q907", what, _place(model, name), "write @invariant above it; or take it out")


def forgotten(model: Model) -> list[str]:
    """The names of the methods that look like invariants, but for the decorator."""
    return [one.__name__ for one in _uncalled(model) if _is_condition(model, one.__code__)]


def _uncalled(model: Model) -> list[FunctionType]:
    """The methods of a model that are neither steps nor properties, and that none of those calls, by their names."""
    own = own_classes(type(model))
    # what is overridden counts too: a variant of a model may need less than the model
    everything = [value for base in own for name, value in vars(base).items() if not is_special(name)]
    methods = {value for value in everything if isinstance(value, FunctionType)}
    functions: list[Any] = [*methods, *(value.body for value in everything if isinstance(value, ActionDeclaration))]
    functions += [value.fget for value in everything if isinstance(value, property) and value.fget is not None]
    for prop in (*model.model_properties(), *model.model_lemmas(), *model.constraints()):
        functions += prop.functions
    questions = model._chance_questions()
    functions += _asked(model)
    called = {name for function in functions for name in names_in(function.__code__)}
    called |= {question.name for question in questions} | {question.counted for question in questions}
    called |= {function.__name__ for prop in model.model_properties() for function in prop.functions}
    used = called | {action.name for action in model.actions} | {prop.name for prop in model.model_properties()}
    # a plain method that overrides a transaction is one
    used |= {name for base in type(model).__mro__ for name, one in vars(base).items() if hasattr(one, "overridden_by")}
    found = [one for one in methods if one.__name__ not in used and getattr(type(model), one.__name__, None) is one]
    return sorted(found, key=lambda method: method.__name__)


def _asked(model: Model) -> list[FunctionType]:
    """The functions of the questions of chance: their conditions, and what they count."""
    found = [function for question in model._chance_questions() for function in (question.predicate, question.reward)]
    return [function for function in found if isinstance(function, FunctionType)]


def _is_condition(model: Model, code: CodeType) -> bool:
    """True if a function's code is like that of an invariant: it is given the model alone, and reads the state."""
    takes_more = code.co_argcount != 1 or code.co_kwonlyargcount or code.co_flags & (CO_VARARGS | CO_VARKEYWORDS)
    return not (takes_more or _is_step(code)) and not model.variables.keys().isdisjoint(names_in(code))


def _is_step(code: CodeType) -> bool:
    """True if a function's code has a guard, or sets something else than a name."""
    sets = any(step.opname in ("STORE_ATTR", "STORE_SUBSCR") for step in dis.get_instructions(code))
    return sets or not {"require", "within"}.isdisjoint(code.co_names)


def _place(model: Model, name: str) -> Span | None:
    place = declaration(type(model), name)
    return None if place is None else place.span()


def _never_enabled(model: Model, system: ir.System) -> Iterator[Diagnostic]:
    """Actions that the types alone forbid."""
    for action in system.actions:
        for guard in impossible(model, action):
            what = f"{action.name} can never happen: this is false for every value that the types allow"
            yield _warning("Q903", what, system.sites[guard.site].span, "compare with a value that it can have")


def idle_actions(model: Model, system: ir.System) -> dict[str, Diagnostic]:
    """Actions that leave everything as it is, by name. One with an assert looks whether something is true."""
    found = {}
    for action in system.actions:
        if not written(action.body) and not asserts(action.body) and action.name not in losses(model.variables):
            what = f"{action.name} changes nothing: it only says when it is possible"
            cure = "write what the step changes; or take it out"
            found[action.name] = _warning("Q908", what, _place(model, action.name), cure)
    return found


def _late_guards(model: Model, system: ir.System) -> Iterator[Diagnostic]:
    """A `require` that reads what the same step has written above it."""
    names = list(model.variables)
    for action in system.actions:
        changed: set[int] = set()
        for statement in _flat(action.body):
            if isinstance(statement, ir.Guard) and statement.kind == "require":
                for number in sorted(read(statement.condition) & changed):
                    what = f"this asks for {names[number]} as {action.name} has written it above, not as it was before"
                    span = system.sites[statement.site].span
                    yield _warning("Q904", what, span, "move it above the write, if the value before the step is meant")
            changed |= written(statement)


def _flat(body: tuple[ir.Statement, ...]) -> Iterator[ir.Statement]:
    for statement in body:
        if isinstance(statement, ir.Block):
            yield from _flat(statement.body)
        else:
            yield statement


def _warning(code: str, message: str, span: Span | None, hint: str) -> Diagnostic:
    return Diagnostic(code, message, span, hint, "warning")
