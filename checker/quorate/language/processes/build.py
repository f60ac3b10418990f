"""The processes of a class as ordinary parts of a model: a variable for where each waits, and its steps."""

from __future__ import annotations

import ast
import dataclasses
import enum
import functools
from collections.abc import Collection, Iterator
from types import FunctionType
from typing import Any

from quorate.data.errors import Diagnostic, LoadError
from quorate.language.actions import ActionDeclaration, action, receive, require
from quorate.language.collection_arguments import Contents, contents_meant
from quorate.language.declarations import Declaration, Message, Union
from quorate.language.processes.declarations import DONE, Process, places_named
from quorate.language.processes.split_generator import GeneratorCutter, place_name
from quorate.language.processes.yield_points import YieldPlace
from quorate.language.random_arguments import Random
from quorate.language.reserved_names import refused
from quorate.language.source.parse_cache import tree_in_text
from quorate.language.transform import process_templates as templates
from quorate.language.transform.errors import StatementMistake
from quorate.language.transform.generated_functions import made_function


def build_processes(model: type) -> None:
    """Give a class the places and steps of its processes. Raises LoadError with all that cannot be meant."""
    mistakes = list[Diagnostic]()
    for name, declared in _processes(model).items():
        mistakes += _overridden_steps(model, declared)
        if not _is_built(model, declared):
            try:
                mistakes += _ProcessBuilder(model, name, declared).build()
            except StatementMistake as mistake:
                mistakes.append(mistake.diagnostic)
    if mistakes:
        found = tuple(dict.fromkeys(mistakes))
        raise LoadError(f"{model.__name__} has {len(found)} mistake{'s' * (len(found) > 1)}", diagnostics=found)


def _is_built(model: type, declared: Process) -> bool:
    """True if a class has the steps of a process already, be it with more in them. A class above that is no model has
    none, and one below another version may have taken them away."""
    return any(getattr(model, step, None) is not None for step in declared.steps)


def _processes(model: type) -> dict[str, Process]:
    """Return the processes of a class by name, and remove the steps of those that it overrides."""
    declarations: dict[str, list[Process]] = {}
    for base in reversed(model.__mro__):
        for name, value in vars(base).items():
            if isinstance(value, Process):
                declarations.setdefault(name, []).append(value)
    processes = {}
    for name, (*overridden, declared) in declarations.items():
        value = getattr(model, name)
        if isinstance(value, FunctionType):
            value = _redeclare(model, name, declared, value)
        elif value is declared and _chooses_differently(model, declared):
            _refuse_lost_overrides(model, declared)
            value = _redeclare(model, name, declared, declared.body)
        for earlier in [*overridden, declared]:
            if earlier is not value:
                _remove_steps(model, earlier, value.steps if isinstance(value, Process) else {})
        if isinstance(value, Process):
            processes[name] = value
    return processes


def _chooses_differently(model: type, declared: Process) -> bool:
    """Return True if a class overrides a type or collection from which an inherited process chooses."""
    return any(getattr(model, name, None) is not domain for name, domain in declared.chooses_from.items())


def _redeclare(model: type, name: str, declared: Process, body: FunctionType) -> Process:
    """Give a class its own copy of an inherited process, whose steps are yet to be built."""
    copy = declared.overridden_by(body)
    setattr(model, name, copy)
    copy.__set_name__(model, name)
    return copy


def _remove_steps(model: type, overridden: Process, kept: Collection[str]) -> None:
    """Hide the steps that a class inherits from a process that it overrides."""
    for step in overridden.steps:
        owner = next((base for base in model.__mro__ if step in vars(base)), model)
        # the class that overrode the process may have given the name another meaning since
        if step not in kept and owner is not model and getattr(owner, str(overridden.name), None) is overridden:
            setattr(model, step, None)


def _refuse_lost_overrides(model: type, declared: Process) -> None:
    """Raise LoadError if rebuilding the steps of a process would discard a method that overrides one of them."""
    for base in model.__mro__:
        for step in declared.steps:
            if isinstance(vars(base).get(step), FunctionType):
                what = f"the steps of {declared.name} are rebuilt here, which would discard {base.__name__}.{step}"
                raise refused(model, "Q615", what, step, f"override {step} in a subclass of {model.__name__}")
        if vars(base).get(str(declared.name)) is declared:
            return


def _overridden_steps(model: type, declared: Process) -> Iterator[Diagnostic]:
    """Methods that take the place of a single step. One that calls it by super() only says when it is possible."""
    for step in declared.steps:
        method = vars(model).get(step)
        if isinstance(method, FunctionType) and "super" not in method.__code__.co_names:
            what = f"{step} is a step of {declared.name}, and this method would take its place"
            cure = f"write {declared.name} anew, or give the method another name"
            if (tree := tree_in_text(method)) is None:
                raise refused(model, "Q615", what, step, cure)
            yield StatementMistake("Q615", what, tree, method.__code__.co_filename, cure).diagnostic


class _ProcessBuilder:
    """Builds the parts of one process."""

    def __init__(self, model: type, name: str, declared: Process) -> None:
        self.model, self.name, self.declared = model, name, declared
        self.path = declared.body.__code__.co_filename
        tree = tree_in_text(declared.body)
        if tree is None:
            what = f"the source of {name} cannot be found in {self.path}"
            raise refused(model, "Q610", what, name, "a model is compiled from its text: write it in a .py file")
        self.tree = tree
        self.parameters = [one.arg for one in tree.args.args]
        others = tree.args.posonlyargs or tree.args.kwonlyargs or tree.args.vararg or tree.args.kwarg
        if others or self.parameters[1:] != [*declared.arguments]:
            wanted = ", ".join(["self", *declared.arguments])
            what = f"{name} has other arguments than its decorator"
            raise StatementMistake("Q610", what, tree, self.path, f"write def {name}({wanted})")

    def build(self) -> list[Diagnostic]:
        """Put all parts into the class; what the author has to change."""
        cutter = GeneratorCutter(self.tree, self.path, self.name)
        mistakes = [mistake.diagnostic for mistake in cutter.forgotten()]
        mistakes += [mistake.diagnostic for mistake in self._taken_names(cutter)]
        labels = [*cutter.places, *([DONE] if cutter.ends else [])]
        places = places_named(self.name, tuple(labels))
        self.names = {"require_": require, **{place_name(label): places(label) for label in labels}}
        self.declared.places, self.declared.init = places, places(cutter.first)
        # who waits at one place only is always there
        self.declared.hidden = len(labels) == 1
        if not mistakes:
            for label, place in cutter.places.items():
                location = cutter.location(place.node)
                begins = templates.start_at.statements(place.node, LOCATION=location, PLACE=place_name(label))
                self._put_step(place, [*begins, *cutter.steps[label]])
        return mistakes

    def _taken_names(self, cutter: GeneratorCutter) -> Iterator[StatementMistake]:
        """Places whose names the model has already: a step is a part of it, and called by its place."""
        # what every model has in its instances is only annotated
        reserved = {name for base in self.model.__mro__ for name in vars(base).get("__annotations__", ())}
        for label, place in cutter.places.items():
            if getattr(self.model, label, None) is not None or label in reserved:
                what = f"a step cannot be called {label}: the model already has something of that name"
                yield cutter.mistake("Q611", what, place.node, f"choose another one, such as {self.name}_{label}")

    def _put_step(self, place: YieldPlace, body: list[ast.stmt]) -> None:
        """The step that begins at a place, as an action."""
        chosen = {name: self._kind(kind) for name, kind in place.chosen}
        if messages_in(chosen.get("")):
            chosen["m" if "m" not in self.parameters else "message"] = chosen.pop("")
        elif "" in chosen:
            cure = f'write j = yield "{place.label}", {ast.unparse(place.chosen[0][1])}'
            raise StatementMistake("Q611", "the choice has no name here", place.node, self.path, cure)
        received = [name for name, kind in chosen.items() if messages_in(kind)]
        if received not in ([], [*chosen][:1]):
            cure = "choose only one message, and choose it first"
            raise StatementMistake(
                "Q611", f"{received[-1]} is a message, and must come first", place.node, self.path, cure
            )
        me, *index = self.parameters
        parameters = (me, *received, *index, *(name for name in chosen if name not in received))
        arguments: dict[str, Any] = {**self.declared.arguments, **chosen}
        step = action
        if received:
            step = functools.partial(receive, message := arguments.pop(received[0]))
            if index:
                body[1:1] = self._addressed(place.node, received[0], messages_in(message))
        tree = templates.step.function(place.node, LABEL=place.label, PARAMETERS=parameters, BODY=body)
        self.declared.steps[place.label] = made_function(tree, self.declared.body, self.names)
        made: ActionDeclaration = step(**arguments)(self.declared.steps[place.label])
        if fair := self.declared.fair:
            # a process that can go on does, wherever it is
            made = dataclasses.replace(made, fair=fair, fair_per=tuple(self.declared.arguments), fair_as=self.name)
        setattr(self.model, place.label, made)

    def _addressed(self, where: ast.stmt, message: str, kinds: tuple[Message, ...]) -> list[ast.stmt]:
        """Return the guard that a received message is not addressed to another node of the process's type."""
        me, node = self.parameters
        addressed = [kind for kind in kinds if kind.fields.get("dst") is self.declared.arguments[node]]
        if len(addressed) == len(kinds):
            return templates.addressed_to.statements(where, MESSAGE=message, NODE=node)
        guards = (
            templates.addressed_if.statements(where, SELF=me, MESSAGE=message, KIND=str(kind.name), NODE=node)
            for kind in addressed
        )
        return [statement for guard in guards for statement in guard]

    def _kind(self, node: ast.expr) -> Any:
        """The domain of a choice: a type, or a collection of the state."""
        place, keys = node, list[str]()
        while isinstance(place, ast.Subscript):
            keys.insert(0, ast.unparse(place.slice))
            place = place.value
        match place:
            case ast.Attribute(ast.Name(me), name) if me == self.parameters[0]:
                found = self.declared.chooses_from[name] = getattr(self.model, name, None)
                if isinstance(found, Declaration) and found.is_variable:
                    contents = Contents(found, tuple(keys))
                    if contents.element is not None and {*keys} <= {*self.declared.arguments}:
                        return contents
                elif isinstance(found, Declaration | Random | type) and not keys:
                    return found
            case ast.Name(name):
                # an Enum class or a table of the module
                found = _outer_value(self.declared.body, name)
                if not keys and (listed := contents_meant(found, has_state=False)):
                    return listed
                if not keys and isinstance(found, enum.EnumMeta):
                    return found
        cure = "choose from a type of the model, such as self.Job, or from a collection in its state"
        raise StatementMistake("Q611", f"nothing can be chosen from {ast.unparse(node)}", node, self.path, cure)


def _outer_value(function: FunctionType, name: str) -> Any:
    """Return the value of a name in the closure or module of a function; None if it is a local variable."""
    code = function.__code__
    if name in code.co_freevars:
        return (function.__closure__ or ())[code.co_freevars.index(name)].cell_contents
    return None if name in (*code.co_varnames, *code.co_cellvars) else function.__globals__.get(name)


def messages_in(kind: Any) -> tuple[Message, ...]:
    """The messages that a type is, one or one of several; none if it is another type."""
    options = kind.options if isinstance(kind, Union) else (kind,)
    messages = tuple(one for one in options if isinstance(one, Message))
    return messages if len(messages) == len(options) else ()
