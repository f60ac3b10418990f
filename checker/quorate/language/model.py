"""`Model`: a protocol as a class, and its native semantics - CPython running the model's own methods.

This is the reference that every engine is compared with.
"""

from __future__ import annotations

import enum
import functools
import inspect
import itertools
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Any, ClassVar, Self

from quorate.data.errors import DeclarationError, LoadError, ParameterError, UsageError
from quorate.data.trace import Fault
from quorate.language.actions import Action, ActionDeclaration, CutOff, Disabled
from quorate.language.argument_ranges import with_intended_ranges
from quorate.language.collection_arguments import Constants, Contents
from quorate.language.declaration_hints import variable_for
from quorate.language.declarations import Declaration, Resolver, constant
from quorate.language.display_hints import title_of
from quorate.language.enabled import bound_guard
from quorate.language.initial_value_hints import with_first_value
from quorate.language.overrides import bound_fairness, bound_property
from quorate.language.params import Constant, NodeCount, Param, constant_data, growth, unknown_parameter
from quorate.language.properties.base import Property, Violates
from quorate.language.properties.fairness import with_fairness
from quorate.language.properties.probabilistic import Question
from quorate.language.property_templates import refuse_reshaped_variables
from quorate.language.random_arguments import ChanceError
from quorate.language.reserved_names import is_special, refuse_reserved_names, refused
from quorate.language.runtime_errors import fault_of, place_of
from quorate.language.state import State, Transition, data_of
from quorate.language.timers import provide_tick, stands_still
from quorate.language.types import (
    UNSET,
    Compound,
    ModelFault,
    NetworkType,
    NetworkValue,
    Place,
    Type,
    VersionType,
    is_set,
    losses,
    versions_in,
)
from quorate.language.types.versions import choices, counted
from quorate.language.versions import Given, Giver, Version, counters, misused, too_many, without_name

if TYPE_CHECKING:
    from random import Random

SPECIAL_METHODS = {
    "__init__": "declare the variables in the class body, as in n = Int(0, 3, init=0)",
    "__getattribute__": "write a helper method",
    "__setattr__": "write a helper method",
}
"""The special methods that a model must not replace, and what to do instead."""


class Model:
    """A protocol: parameters, state variables, actions and properties, declared in the class body.

    `MyModel(servers=3)` is the protocol at given parameter values (ParameterError if one is unknown or not allowed).
    """

    properties: ClassVar[list[Property]] = []
    # invariants that help to prove the properties, and that a search need not check
    lemmas: ClassVar[list[Property]] = []
    # the actions that are the environment's, and what each of them is: see `with_faults`
    fault_actions: ClassVar[Mapping[str, str]] = {}
    _failing: ClassVar[str | None] = None
    # how generated subclasses adjust the actions of each instance: see `wrappers.py`
    _action_rewrites: ClassVar[tuple[Callable[[Model, tuple[Action, ...]], tuple[Action, ...]], ...]] = ()
    # whether the class body, or that of a base, declares a table or a transaction
    _has_database: ClassVar[bool] = False
    # the same for a process
    _has_processes: ClassVar[bool] = False
    # whether an action type-checks; the package sets it, since the compiler is built on this module
    _compiles: ClassVar[Callable[[Any, Action], bool]]
    expected: ClassVar[Violates | None] = None
    # under which the list of examples has it
    idea: ClassVar[str] = ""

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        refuse_reserved_names(cls, Model)
        for name, cure in SPECIAL_METHODS.items():
            if name in vars(cls):
                raise refused(cls, "Q007", f"{cls.__name__} declares {name}, which every model has already", name, cure)
        if cls._has_database:
            # most models have none, and load nothing of it
            from quorate.language.database.build import build_database

            build_database(cls)
        if cls._has_processes:
            from quorate.language.processes.build import build_processes

            build_processes(cls)
        provide_tick(cls)
        refuse_reshaped_variables(cls)
        for name, counter in counters(cls._declarations(Version)):
            if getattr(vars(cls).get(name), "of", None) is not counter.of:
                setattr(cls, name, counter)

    def __new__(cls, *_: Any, **values: Any) -> Self:
        """Raises LoadError where a decorator has put another `__init__` in place of a model's."""
        if cls.__init__ is not Model.__init__:
            cure = "take @dataclass away: a model has fields of its own"
            raise refused(
                cls, "Q007", f"{cls.__name__} is given an __init__, which every model has already", None, cure
            )
        return super().__new__(cls)

    def __init__(self, **values: Any) -> None:
        declared, counts = self.parameters(), self._node_counts()
        for name in values:
            if name not in declared and name not in counts:
                raise unknown_parameter(type(self).__name__, name, declared)
        in_use = {name: param.check(values.get(name, param.default)) for name, param in declared.items()}
        in_use |= {name: counts[name].check(value) for name, value in values.items() if name not in declared}
        put = object.__setattr__
        put(self, "parameters_in_use", in_use)
        self._resolve(Resolver(in_use, growth(counts, in_use)))
        put(self, "_working", None)
        put(self, "_frozen", False)
        put(self, "_sent", [])
        if not self.variables:
            raise refused(
                type(self), "Q013", f"{type(self).__name__} has no state variable", None, self._first_variable()
            )

    @classmethod
    def chance_questions(cls) -> tuple[Question, ...]:
        """What is asked under `@chance` and `@expected`."""
        return cls._chance_questions()

    def declared_value(self, name: str) -> Any:
        """The value that a variable's `init=` means. Raises ModelFault if it is none of its type."""
        return self._declared_value(name)

    def __repr__(self) -> str:
        values = ", ".join(f"{name}={value}" for name, value in self.parameter_values.items())
        return f"{type(self).__name__}({values})"

    def __reduce__(self) -> tuple[Any, ...]:
        """On its way to another process a model is its class and its parameters."""
        return functools.partial(type(self), **self.parameters_in_use), ()

    def __init_arguments__(self) -> tuple[tuple[Any, ...], dict[str, Any]]:
        """Return the arguments that recreate the model in a spawned process: see `quorate.host.pickler`."""
        return (), dict(self.parameters_in_use)

    def _resolve(self, resolver: Resolver) -> None:
        """Make the declared types concrete."""
        put = object.__setattr__
        put(self, "_resolver", resolver)
        put(self, "_declared", self._declarations(Declaration))
        # its name in earlier releases, unless it is that of a variable
        if not hasattr(type(self), "declarations"):
            put(self, "declarations", self._declared)
        put(self, "types", self._resolve_types(resolver))
        variables = {name: self.types[name] for name, one in self._declared.items() if one.is_variable}
        # those that count versions come last
        ordered = sorted(variables, key=lambda name: isinstance(self._declared[name], Given))
        put(self, "variables", {name: variables[name] for name in ordered})
        if (wrong := without_name(self.variables)) is not None:
            raise refused(type(self), "Q015", f"{wrong[0]} has versions without a name", *wrong)
        put(self, "_guards", {})
        put(self, "actions", self._resolve_actions(resolver))
        put(self, "actions", tuple(with_intended_ranges(self, one, Model._compiles) for one in self.actions))
        self._guards.clear()
        if any(prop.each for prop in type(self).model_properties()):
            put(self, "model_properties", functools.partial(self._promised, resolver))

    parameters_in_use: Mapping[str, Constant]
    _resolver: Resolver
    _declared: Mapping[str, Declaration]
    types: Mapping[str, Type]
    variables: Mapping[str, Type]
    actions: tuple[Action, ...]
    _guards: dict[Any, Any]
    _working: dict[str, Any] | None
    _frozen: bool
    _sent: list[Any]
    _before: State
    _arguments: Mapping[str, Any]

    # -- what the class declares

    @classmethod
    def _declarations(cls, kind: type | tuple[type, ...]) -> dict[str, Any]:
        """Class attributes of a kind, base classes first; one that is declared anew keeps its place."""
        names = dict.fromkeys(name for base in reversed(cls._declaring_classes()) for name in vars(base))
        found = ((name, _looked_up(cls, name)) for name in names)
        return {name: value for name, value in found if isinstance(value, kind)}

    @classmethod
    def _declaring_classes(cls) -> list[type]:
        """List the model's class and its bases except `Model` and `object`, including mixins that follow `Model`."""
        return [base for base in cls.__mro__ if base not in (object, Model)]

    @classmethod
    def lookup(cls, name: str) -> Any:
        """A class attribute as declared; a plain method that overrides an action or property is one of its kind."""
        return _looked_up(cls, name)

    @classmethod
    def parameters(cls) -> dict[str, Param]:
        """The declared parameters by name, in order."""
        return cls._declarations(Param)

    @classmethod
    def _node_counts(cls) -> dict[str, NodeCount]:
        """For each type of nodes that is declared with a plain number, the parameter that this number is."""
        found = {name: getattr(one, "n", None) for name, one in cls._declarations(Declaration).items()}
        return {name: count for name, count in found.items() if isinstance(count, NodeCount)}

    @classmethod
    def model_properties(cls) -> tuple[Property, ...]:
        """The properties: those in the class body, then those listed in `properties`.

        Raises LoadError for a list that holds anything else.
        """
        own = [p for p in cls._own_properties() if p.kind != "constraint"]
        return tuple(p for p in dict.fromkeys([*own, *cls._listed("properties")]) if not isinstance(p, Question))

    @classmethod
    def _chance_questions(cls) -> tuple[Question, ...]:
        """What is asked under `@chance` and `@expected`, in the class body or in `properties`."""
        asked = [*cls._own_properties(), *cls._listed("properties")]
        return tuple(p for p in dict.fromkeys(asked) if isinstance(p, Question))

    @classmethod
    def model_lemmas(cls) -> tuple[Property, ...]:
        """The invariants listed in `lemmas`, less those that are properties. Raises LoadError for anything else."""
        properties = cls.model_properties()
        return tuple(dict.fromkeys(p for p in cls._listed("lemmas") if p not in properties))

    @classmethod
    def _listed(cls, where: str) -> list[Property]:
        """What the class lists under `properties` or `lemmas`."""
        # what a model lists there may be anything
        declared: Any = getattr(cls, where)
        listed: list[Any] = list(declared) if isinstance(declared, list | tuple) else [declared]
        decorators = "@invariant, @eventually and the like" if where == "properties" else "@invariant"
        for listed_one in listed:
            if not isinstance(listed_one, Property) or (where == "lemmas" and listed_one.kind != "invariant"):
                shown = getattr(listed_one, "__name__", None) or getattr(listed_one, "name", repr(listed_one))
                what = "property" if where == "properties" else "invariant"
                message = f"{cls.__name__}.{where} lists {shown}, which is no {what}"
                raise refused(cls, "Q008", message, where, f"list functions under {decorators}")
        return [bound_property(cls, prop) for prop in listed]

    @classmethod
    def _own_properties(cls) -> list[Property]:
        """List the properties that are class attributes."""
        return [bound_property(cls, prop) for prop in cls._declarations(Property).values()]

    @classmethod
    def constraints(cls) -> tuple[Property, ...]:
        """The `@constraint` methods."""
        return tuple(p for p in cls._own_properties() if p.kind == "constraint")

    def _first_variable(self) -> str:
        """What would give the model a state variable."""
        cls = type(self)
        plain = {name: value for name, value in vars(cls).items() if not is_special(name)}
        names = [
            name
            for name, value in plain.items()
            if isinstance(value, bool | int | str | list | dict | set | enum.Enum | None)
        ]
        if names:
            return f"write {names[0]} = {variable_for(plain[names[0]])}"
        for name, kind in self.types.items():
            if name[:1].islower() and (cure := with_first_value(cls, name, kind)) is not None:
                return f"write {cure}: without an init= it names a type"
        bare = [name for name in inspect.get_annotations(cls) if name not in plain]
        return f"write {bare[0]} = Int(lo, hi, init=0)" if bare else "declare one, such as n = Int(0, 3, init=0)"

    def _resolve_types(self, resolver: Resolver) -> dict[str, Type]:
        types = {}
        for name, declared in self._declared.items():
            if declared.is_variable and stands_still(declared):
                cure = "a Timer is a variable of its own, or the value of a Map"
                raise refused(type(self), "Q019", f"the timers in {name} would stand still", name, cure)
            try:
                types[name] = resolver.type(declared)
            except LoadError as error:
                raise refused(type(self), "Q014", error.message, name, error.hint or "") from None
            except ParameterError as error:
                raise self._unfit("Q016", error, name) from None
        return types

    def _promised(self, resolver: Resolver) -> tuple[Property, ...]:
        """The properties, each for every choice of its arguments."""
        found = []
        for prop in type(self).model_properties():
            names, kinds = [name for name, _ in prop.each], [resolver.type(kind) for _, kind in prop.each]
            if any(map(versions_in, kinds)):
                what = f"{prop.name} would ask something of each version, and they have no end"
                raise refused(type(self), "Q011", what, prop.name, "ask it of what holds one, such as a node")
            domains = [kind.values() for kind in kinds]
            choices = [tuple(zip(names, values, strict=True)) for values in itertools.product(*domains)]
            found += [prop.chosen(values) if values else prop for values in choices]
        return tuple(found)

    def _resolve_actions(self, resolver: Resolver) -> tuple[Action, ...]:
        actions, by_name = [], dict[str, ActionDeclaration]()
        for name, declared in self._declarations(ActionDeclaration).items():
            if by_name.setdefault(declared.name, declared) is not declared:
                what = f"there are two actions named {declared.name}: an action has the name of its function"
                raise refused(type(self), "Q011", what, name, f"write def {name}(...), and call a shared helper in it")
            try:
                actions.append(declared.resolve(resolver))
            except ChanceError as error:
                raise self._unfit("Q017", error, name) from None
        try:
            found = with_fairness(actions, bound_fairness(type(self), getattr(type(self), "fairness", ())))
        except DeclarationError as error:
            raise refused(type(self), error.code, str(error), "fairness", error.hint or "") from None
        for action in found:
            if (wrong := misused(action)) is not None:
                is_listed = action.fair_as and (action.fair_per or action.fair_where)
                raise refused(type(self), "Q011", wrong[0], "fairness" if is_listed else action.name, wrong[1])
        for rewrite in self._action_rewrites:
            found = rewrite(self, found)
        return found

    def _unfit(self, code: str, error: ParameterError, name: str) -> ParameterError | LoadError:
        """What is wrong with a declaration at these parameters: if none was set, the model itself is at fault."""
        if any(self.parameters_in_use[key] != param.default for key, param in self.parameters().items()):
            return error
        return refused(type(self), code, error.message, name, error.hint or "change its declaration")

    @property
    def parameter_values(self) -> dict[str, int | bool | str]:
        """The parameter values in use, as plain data."""
        return {name: constant_data(value) for name, value in self.parameters_in_use.items()}

    # -- the model in a state: what `self` is in an action and `m` in a property

    def at(self, state: State, *, frozen: bool = True) -> Any:
        """The model in a state: variables, types, parameters and helpers can be used. `frozen` forbids writes."""
        # a copy, made the short way: this is where Python spends its time when it takes steps
        model = object.__new__(type(self))
        working = dict(zip(self.variables, state._values, strict=True))
        vars(model).update(vars(self), _working=working, _frozen=frozen, _sent=[], _before=state, _arguments={})
        return model

    def _enabled(self, step: Any, /, *arguments: Any, **named: Any) -> bool:
        """True if a step can be taken now: `self.enabled(self.enter, i)`, in properties and conditions.

        A bound does not count: without it the step would be possible. Raises EnabledError for a step of which that can
        only be said once it has changed something.
        """
        return bool(bound_guard(self, step)(*arguments, **named))

    if TYPE_CHECKING:
        enabled = _enabled
    else:

        def __getattr__(self, name):
            # a model may have an `enabled` of its own
            return self._enabled if name == "enabled" else self.__getattribute__(name)

    def _begun(self, state: State, arguments: Mapping[str, Any]) -> Any:
        """The model in a state, for the body of an action to change. Both are as `choices` gives them."""
        working = self.at(state, frozen=False)
        vars(working)["_arguments"] = arguments
        return working

    def _read(self, declared: Declaration) -> Any:
        """The value of a variable, or the resolved type of a named type (called by attribute access)."""
        name = declared.name or ""
        if name not in self.variables:
            kind = self.types[name]
            if isinstance(kind, VersionType) and self._working is not None and not self._frozen:
                return Giver(kind, self._working, self._before, self._arguments)
            return kind
        if self._working is None:
            raise AttributeError(f"{name} is state: use initial_states(), successors(state) or at(state)")
        kind, value = self.variables[name], self._working[name]
        if value is UNSET:
            raise ModelFault("none", f"{name} has no value yet")
        place = None if self._frozen else Place(self._working, self.variables, name)
        if isinstance(kind, NetworkType):
            return NetworkValue(kind, value, place, self._sent)
        return value.at(place) if place is not None and isinstance(value, Compound) else value

    def _write(self, declared: Declaration, value: Any) -> None:
        """Store a variable (called by attribute assignment)."""
        name = declared.name or ""
        if self._working is None or self._frozen or name not in self.variables:
            raise AttributeError(f"{name} cannot be assigned here")
        self._working[name] = self.variables[name].check(value)

    def __setattr__(self, name: str, value: Any) -> None:
        if isinstance(self.lookup(name), Declaration):
            object.__setattr__(self, name, value)
        else:
            raise AttributeError(f"{type(self).__name__} has no state variable {name!r}")

    def _state(self, working: Mapping[str, Any]) -> State:
        return State(self.variables, tuple(working[name] for name in self.variables))

    def state_from_data(self, data: Mapping[str, Any]) -> State:
        """The state that plain data means (the inverse of `State.to_data`).

        Raises UsageError, naming the variable, if it is no state of this model.
        """
        if data.keys() != self.variables.keys():
            wrong = sorted(data.keys() ^ self.variables.keys())
            raise UsageError(f"this is no state of {type(self).__name__}: it differs in {', '.join(wrong)}")
        values = []
        for name, kind in self.variables.items():
            try:
                values.append(kind.from_data(data[name]))
            except (ModelFault, TypeError, ValueError, AttributeError) as error:
                raise UsageError(f"this is no state of {type(self).__name__}: {name}: {error}") from None
        return State(self.variables, tuple(values))

    # -- native semantics

    def initial_states(self) -> list[State]:
        """All initial states, each once, in order."""
        return list(each_initial_state(self))

    def initial_transitions(self, draw: Random | None = None) -> Iterator[Transition]:
        """What makes the initial states, in order: one for each choice of each `@init`'s arguments that is enabled, or
        that a `within` cuts. With `draw` they are drawn at random, without an end, also those that are not enabled.
        Raises LoadError for one that fails, or that leaves a variable without a value."""
        declared: dict[str, Any] = {}
        inits = [action for action in self.actions if action.kind == "init"]
        for name, kind in self.variables.items():
            if self._declared[name].init is ...:
                if not inits:
                    raise LoadError(f"nothing initialises {name}", hint="write a value there, or an @init method")
                declared[name] = kind.unset()
            else:
                try:
                    declared[name] = self._declared_value(name)
                except ModelFault as fault:
                    raise LoadError(f"the init= of {name} does not fit its type: {fault}") from None
        start = State(self.variables, counted(self.variables, self._state(declared)._values))
        if not inits:
            yield self._with_room(Transition("init", {}, start))
            return
        runs = itertools.chain.from_iterable(self._runs(action, start) for action in inits)
        for made in runs if draw is None else self._drawn_runs(inits, start, draw):
            if made.fault is not None:
                raise self._init_failed(made.action, made.fault)
            unset = [name for name in self.variables if made.state is not None and not is_set(made.state[name])]
            if unset:
                message = f"@init {made.action} leaves {unset[0]}, or a part of it, without a value"
                raise refused(
                    type(self), "Q606", message, unset[0], f"assign self.{unset[0]} in it, or give it an init="
                )
            yield self._with_room(made)

    def _with_room(self, made: Transition) -> Transition:
        """What makes an initial state, if it has no more versions than there may be. Raises LoadError."""
        if made.state is not None and made.state._grows and (what := too_many(made.state)) is not None:
            raise LoadError(what, hint="raise the number in Version(...)")
        return made

    def _drawn_runs(self, inits: list[Action], start: State, draw: Random) -> Iterator[Transition]:
        """Steps of some actions without messages, each with arguments drawn at random."""
        while True:
            action = draw.choice(inits)
            kinds = action.arguments.items()
            arguments = {name: kind.unrank(draw.randrange(kind.cardinality)) for name, kind in kinds}
            yield self._run(action, arguments, start) or Transition(action.name, arguments, None)

    @staticmethod
    def _init_failed(name: str, fault: Fault) -> LoadError:
        place = f" at {fault.span.path}:{fault.span.line}" if fault.span else ""
        return LoadError(f"@init {name} fails{place}: {fault.message}", hint="initial states are made without failing")

    def _declared_value(self, name: str) -> Any:
        """The value that a variable's `init=` means. Raises ModelFault if it is none of its type."""
        init = constant(self._declared[name].init, self._resolver)
        return self.variables[name].initial(init)

    def unfit_initial_values(self) -> dict[str, str]:
        """The variables whose `init=` is no value of their type, with the reason."""
        unfit: dict[str, str] = {}
        if not self._resolver.has_values:
            return unfit
        for name in self.variables:
            if self._declared[name].init is not ...:
                try:
                    self._declared_value(name)
                except ModelFault as fault:
                    unfit[name] = str(fault)
        return unfit

    def successors(self, state: State) -> list[Transition]:
        """The steps that can be taken from a state, in order: only those that lead to a next state."""
        return [step for step in self.transitions(state) if step.state is not None]

    def transitions(self, state: State, *, only: str | None = None) -> Iterator[Transition]:
        """All steps from a state in order, or `only` those of one action; also those that are cut or fail."""
        for action in self.actions:
            if action.kind != "init" and only in (None, action.name):
                yield from self._runs(action, state)
        for step, name in losses(self.variables).items():
            kind = self.variables[name]
            assert isinstance(kind, NetworkType)
            for message in kind.messages if only in (None, step) else ():
                for lost in kind.receivable(state[name], message):
                    values = dict(state) | {name: kind.without(state[name], lost)}
                    yield Transition(step, {"m": lost}, self._state(values))

    def _runs(self, action: Action, state: State) -> Iterator[Transition]:
        for arguments, before in self.choices(action, state):
            transition = self._run(action, arguments, before)
            if transition is not None:
                yield transition

    def choices(self, action: Action, state: State) -> Iterator[tuple[dict[str, Any], State]]:
        """The choices of an action's arguments in a state, in order, each with the state its body begins in: the
        message it receives has been taken out."""
        if action.message is None:
            for arguments in self._arguments_of(action, state):
                yield arguments, state
            return
        for name, kind in self.variables.items():
            if not isinstance(kind, NetworkType):
                continue
            for message in (
                one for carried in kind.carries(action.message) for one in kind.receivable(state[name], carried)
            ):
                before = self._state(dict(state) | {name: kind.without(state[name], message)})
                for arguments in self._arguments_of(action, state):
                    yield {action.names[0]: message} | arguments, before

    def _arguments_of(self, action: Action, state: State) -> Iterator[dict[str, Any]]:
        """The choices of an action's arguments in a state, without a message."""
        found: Iterator[dict[str, Any]] = iter(({},))
        for name, kind in action.arguments.items():
            found = self._with_argument(found, name, kind, action.contents.get(name), state)
        return found

    def _with_argument(
        self, chosen: Iterator[dict[str, Any]], name: str, kind: Type, place: Contents | Constants | None, state: State
    ) -> Iterator[dict[str, Any]]:
        """Choices with one more argument: each value of its type, or what is listed in a `place`."""
        if place is None:
            domain = list(choices(kind, self.variables, state._values) if versions_in(kind) else kind.values())
        for known in chosen:
            for value in domain if place is None else place.values(state, kind, known):
                yield {**known, name: value}

    def _run(self, action: Action, arguments: Mapping[str, Any], state: State) -> Transition | None:
        working = self._begun(state, arguments)
        try:
            action.body(working, **arguments)
        except Disabled:
            return None
        except CutOff as cut:
            return Transition(action.name, arguments, None, cut=True, span=place_of(cut))
        except Exception as error:
            if type(error).__module__ == "bdb":
                raise  # the user quits the debugger
            fault = fault_of(error, action.name, self.arguments_data(action, arguments))
            fault = replace(fault, title=title_of(working))
            return Transition(action.name, arguments, None, fault=fault)
        state, sent = self._state(working._working), tuple(working._sent)
        return Transition(
            action.name, arguments, state, sent=sent, title=title_of(working), sql=tuple(vars(working).get("_sql", ()))
        )

    def arguments_data(self, action: Action, arguments: Mapping[str, Any]) -> dict[str, Any]:
        """Arguments of a step as plain data."""
        return {name: data_of(value) for name, value in arguments.items()}


def instance(model: Model | type[Model]) -> Model:
    """The model; of a class, that with the default parameters, or those at which a broken variant shows its bug. Raises
    UsageError for anything else."""
    if isinstance(model, type) and issubclass(model, Model):
        return model(**({} if model.expected is None else model.expected.found_at))
    if isinstance(model, Model):
        return model
    raise UsageError(f"this is no model: {model!r}", hint="give a class below quorate.Model, or an instance of one")


def each_initial_state(model: Model) -> Iterator[State]:
    """The initial states, each once, made as one asks for them: there may be millions."""
    seen: set[State] = set()
    for made in model.initial_transitions():
        if made.state is not None and made.state not in seen:
            seen.add(made.state)
            yield made.state


def version_of(model: type[Model], changes: Mapping[str, Any]) -> type[Model]:
    """A subclass that passes for the model itself, with other attributes."""
    names = {"__module__": model.__module__, "__qualname__": model.__qualname__, "__doc__": model.__doc__}
    return type(model.__name__, (model,), {**names, **changes})


def own_classes(model: type[Model]) -> tuple[type, ...]:
    """The class of a model and those that it builds on, without `Model` itself."""
    return model.__mro__[: model.__mro__.index(Model)]


def _looked_up(cls: type, name: str) -> Any:
    """What `Model.lookup` finds, also in a class that has another `lookup`, and is refused for it."""
    for position, base in enumerate(cls.__mro__):
        if name in vars(base):
            value = vars(base)[name]
            if callable(value) and not isinstance(value, ActionDeclaration | Property | Declaration | type):
                for above in cls.__mro__[position + 1 :]:
                    if isinstance(vars(above).get(name), ActionDeclaration | Property):
                        return vars(above)[name].overridden_by(value)
            return value
    return None
