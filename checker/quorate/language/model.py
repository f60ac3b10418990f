"""The `Model` base class and the reference semantics, in which CPython executes the model's methods.

Every engine is tested against this implementation.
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
from quorate.extension_table import BUILD_DATABASE, load_hook
from quorate.language import versions
from quorate.language.actions import Action, ActionDeclaration, StepDisabled, StepPruned
from quorate.language.argument_ranges import disambiguate_ranges
from quorate.language.collection_arguments import ConstantsDomain, StateDomain
from quorate.language.declaration_hints import suggest_declaration
from quorate.language.declarations import Declaration, Resolver, resolve_constant
from quorate.language.diagram_variables import declared_diagram_variables
from quorate.language.display_hints import recorded_step_title, recorded_title_parts
from quorate.language.enabled import bound_guard
from quorate.language.initial_value_hints import suggest_init
from quorate.language.lemma_uses import check_uses
from quorate.language.overrides import rebind_fairness, rebind_property
from quorate.language.params import Constant, NodeCount, Param, capacity_scale, constant_to_data, unknown_parameter
from quorate.language.properties.base import ExpectedViolation, Property
from quorate.language.properties.fairness import apply_fairness
from quorate.language.properties.probabilistic import MdpQuery
from quorate.language.property_templates import check_template_variables
from quorate.language.random_arguments import ProbabilityError
from quorate.language.reserved_names import check_reserved_names, error_at, is_dunder
from quorate.language.runtime_errors import exception_span, fault_from_exception
from quorate.language.state import State, Transition, value_to_data
from quorate.language.timers import add_tick_action, has_unticked_timer
from quorate.language.types import (
    UNSET,
    Compound,
    ModelFault,
    NetworkType,
    NetworkValue,
    StatePath,
    Type,
    VersionType,
    is_initialized,
    loss_actions,
    version_types,
)
from quorate.language.types.versions import init_version_counters, live_arg_values

if TYPE_CHECKING:
    from random import Random

FORBIDDEN_METHODS = {
    "__init__": "declare the variables in the class body, as in n = Int(0, 3, init=0)",
    "__getattribute__": "write a helper method",
    "__setattr__": "write a helper method",
}
"""The special methods that a model must not override, each with a hint."""


class Model:
    """The base class of all models. The class body declares parameters, state variables, actions and properties.

    `MyModel(servers=3)` sets parameter values, and raises ParameterError if one is unknown or out of range.
    """

    properties: ClassVar[list[Property]] = []
    # Auxiliary invariants for proofs. A search need not check them.
    lemmas: ClassVar[list[Property]] = []
    # The environment's actions, each with the kind of fault that it injects (see `with_faults`).
    fault_actions: ClassVar[Mapping[str, str]] = {}
    _failing: ClassVar[str | None] = None
    # The maps of timers whose entries pause while their node is down (see `faults/paused_timers.py`).
    _paused_timers: ClassVar[tuple[str, ...]] = ()
    # Adjustments that generated subclasses apply to each instance's actions (see `wrappers.py`).
    _action_rewrites: ClassVar[tuple[Callable[[Model, tuple[Action, ...]], tuple[Action, ...]], ...]] = ()
    # True if the class or a base declares a table or a transaction.
    _has_database: ClassVar[bool] = False
    # True if the class or a base declares a process.
    _has_processes: ClassVar[bool] = False
    # True if the class or a base declares a history variable.
    _has_history: ClassVar[bool] = False
    # False if instances omit history variables and skip their updates (see `history/`).
    _keeps_history: ClassVar[bool] = True
    # The lemmas that a search checks as properties (see `with_selected_lemmas`).
    _selected_lemmas: ClassVar[tuple[Property, ...]] = ()
    # True for a scenario whose generated steps evaluate one of those lemmas, and may therefore read history.
    _watches_lemma: ClassVar[bool] = False
    _class_with_history: ClassVar[type[Model]]
    # Tests whether an action type-checks. Injected by `quorate/__init__.py`, since the compiler imports this module.
    _compiles: ClassVar[Callable[[Any, Action], bool]]
    expected: ClassVar[ExpectedViolation | None] = None
    # The heading under which the list of examples shows this model.
    idea: ClassVar[str] = ""

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        check_reserved_names(cls, Model)
        for name, hint in FORBIDDEN_METHODS.items():
            if name in vars(cls):
                raise error_at(cls, "Q007", f"{cls.__name__} cannot override {name}", name, hint)
        # Most models have one base, so `inheritance` is imported lazily.
        if len(cls.__bases__) > 1:
            from quorate.language.inheritance import merge_inherited_lists

            merge_inherited_lists(cls)
        # User input, which `_property_list` validates later.
        declared: Any = cls.properties
        listed = declared if isinstance(declared, list | tuple) else [declared]
        properties = [prop for prop in (*cls._declarations(Property).values(), *listed) if isinstance(prop, Property)]
        for prop in properties:
            prop._extend_model(cls, properties)
        if cls._has_database:
            load_hook(BUILD_DATABASE)(cls)
        if cls._has_processes:
            from quorate.language.processes.build import build_processes

            build_processes(cls)
        if any(vars(base).get("_has_history") for base in cls.__mro__):
            from quorate.language.history.erasure import wrap_history_updates

            cls._has_history = True
            cls._keeps_history = any(vars(base).get("_keeps_history") for base in cls._declaring_classes())
            wrap_history_updates(cls)
        add_tick_action(cls)
        check_template_variables(cls)
        for name, counter in versions.declare_version_counters(cls._declarations(versions.Version)):
            if getattr(vars(cls).get(name), "of", None) is not counter.of:
                setattr(cls, name, counter)
        if len(cls.__bases__) > 1:
            from quorate.language.inheritance import check_conflicting_declarations

            # This comes last, because a member that was generated for this class replaces those of its bases.
            check_conflicting_declarations(cls)

    def __new__(cls, *_: Any, **values: Any) -> Self:
        """Raise LoadError if a decorator such as `@dataclass` has replaced `__init__`."""
        if cls.__init__ is not Model.__init__:
            hint = "remove @dataclass; a model declares its own fields"
            msg = f"{cls.__name__} has a generated __init__, which a model cannot override"
            raise error_at(cls, "Q007", msg, None, hint)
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
        self._resolve_declarations(Resolver(in_use, capacity_scale(counts, in_use)))
        put(self, "_working", None)
        put(self, "_frozen", False)
        put(self, "_sent", [])
        if not self.variables:
            msg = f"{type(self).__name__} has no state variable"
            raise error_at(type(self), "Q013", msg, None, self._hint_for_no_variables())
        declared_diagram_variables(self)

    @classmethod
    def chance_questions(cls) -> tuple[MdpQuery, ...]:
        """Return the probabilistic queries declared with `@chance` and `@expected`."""
        return cls._probabilistic_queries()

    def declared_value(self, name: str) -> Any:
        """Return the `init=` value of the variable `name`. Raise ModelFault if it is outside the variable's type."""
        return self._initial_value(name)

    def __repr__(self) -> str:
        values = ", ".join(f"{name}={value}" for name, value in self.parameter_values.items())
        return f"{type(self).__name__}({values})"

    def __reduce__(self) -> tuple[Any, ...]:
        """Pickle a model as its class and parameter values."""
        return functools.partial(type(self), **self.parameters_in_use), ()

    def __init_arguments__(self) -> tuple[tuple[Any, ...], dict[str, Any]]:
        """Return the arguments that recreate the model in a spawned process: see `quorate.host.pickler`."""
        return (), dict(self.parameters_in_use)

    def _resolve_declarations(self, resolver: Resolver) -> None:
        """Resolve the declared types, variables and actions for this instance's parameter values."""
        put = object.__setattr__
        put(self, "_resolver", resolver)
        declared = self._declarations(Declaration).items()
        put(
            self, "_declared", {name: entry for name, entry in declared if self._keeps_history or not entry._is_history}
        )
        # Legacy alias of `_declared`, unless the model uses that name itself.
        if not hasattr(type(self), "declarations"):
            put(self, "declarations", self._declared)
        put(self, "types", self._resolve_types(resolver))
        variables = {name: self.types[name] for name, entry in self._declared.items() if entry.is_variable}
        # Version counters must come last (see `has_versions`).
        ordered = sorted(variables, key=lambda name: isinstance(self._declared[name], versions.VersionCounter))
        put(self, "variables", {name: variables[name] for name in ordered})
        if (problem := versions.find_unnamed_version_type(self.variables)) is not None:
            raise error_at(type(self), "Q015", f"{problem[0]} uses an unnamed Version type", *problem)
        put(self, "_guards", {})
        put(self, "actions", self._resolve_actions(resolver))
        put(self, "actions", tuple(disambiguate_ranges(self, entry, Model._compiles) for entry in self.actions))
        self._guards.clear()
        if resolver.is_concrete and any(prop.each for prop in type(self).model_properties()):
            put(self, "model_properties", functools.partial(self._instantiate_properties, resolver))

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

    # -- class-level declarations

    @classmethod
    def _declarations(cls, kind: type | tuple[type, ...]) -> dict[str, Any]:
        """Return the class attributes of type `kind`, base classes first. An override keeps its position."""
        names = dict.fromkeys(name for base in reversed(cls._declaring_classes()) for name in vars(base))
        attributes = ((name, _lookup_attribute(cls, name)) for name in names)
        return {name: value for name, value in attributes if isinstance(value, kind)}

    @classmethod
    def _declaring_classes(cls) -> list[type]:
        """List the model's class and its bases except `Model` and `object`, including mixins that follow `Model`."""
        return [base for base in cls.__mro__ if base not in (object, Model)]

    @classmethod
    def lookup(cls, name: str) -> Any:
        """Return the class attribute `name`. A plain method that overrides an action or property is wrapped as one."""
        return _lookup_attribute(cls, name)

    @classmethod
    def parameters(cls) -> dict[str, Param]:
        """Return the declared parameters by name, in declaration order."""
        return cls._declarations(Param)

    @classmethod
    def _node_counts(cls) -> dict[str, NodeCount]:
        """Return the implicit parameters that set the number of nodes, one for each literal such as `Node(3)`."""
        sizes = {name: getattr(declared, "n", None) for name, declared in cls._declarations(Declaration).items()}
        return {name: count for name, count in sizes.items() if isinstance(count, NodeCount)}

    @classmethod
    def model_properties(cls) -> tuple[Property, ...]:
        """Return the properties declared in the class body, followed by those listed in `properties`.

        Raises LoadError if the list contains anything but properties.
        """
        props = [p for p in cls._attribute_properties() if p.kind != "constraint"]
        props += cls._property_list("properties")
        return tuple(p for p in dict.fromkeys(props) if not isinstance(p, MdpQuery))

    @classmethod
    def _probabilistic_queries(cls) -> tuple[MdpQuery, ...]:
        declared = [*cls._attribute_properties(), *cls._property_list("properties")]
        return tuple(p for p in dict.fromkeys(declared) if isinstance(p, MdpQuery))

    @classmethod
    def model_lemmas(cls) -> tuple[Property, ...]:
        """Return the invariants in `lemmas` that are not also properties. Raise LoadError for any other entry, and
        for an unknown name in `uses`."""
        properties = cls.model_properties()
        lemmas = tuple(dict.fromkeys(p for p in cls._property_list("lemmas") if p not in properties))
        check_uses(cls, (*properties, *lemmas))
        return lemmas

    @classmethod
    def _property_list(cls, attribute: str) -> list[Property]:
        """Validate and return the entries of the class attribute `properties` or `lemmas`."""
        # User input, so it may have any type.
        declared: Any = getattr(cls, attribute)
        listed: list[Any] = list(declared) if isinstance(declared, list | tuple) else [declared]
        decorators = "a property decorator such as @invariant" if attribute == "properties" else "@invariant"
        for entry in listed:
            if not isinstance(entry, Property) or (attribute == "lemmas" and entry.kind != "invariant"):
                label = getattr(entry, "__name__", None) or getattr(entry, "name", repr(entry))
                noun = "a property" if attribute == "properties" else "an invariant"
                message = f"{cls.__name__}.{attribute} lists {label}, which is not {noun}"
                raise error_at(cls, "Q008", message, attribute, f"decorate it with {decorators}")
        return [rebind_property(cls, prop) for prop in listed]

    @classmethod
    def _attribute_properties(cls) -> list[Property]:
        """Return the properties that are declared as class attributes."""
        return [rebind_property(cls, prop) for prop in cls._declarations(Property).values()]

    @classmethod
    def constraints(cls) -> tuple[Property, ...]:
        """Return the state constraints declared with `@constraint`."""
        return tuple(p for p in cls._attribute_properties() if p.kind == "constraint")

    def _hint_for_no_variables(self) -> str:
        """Suggest how to declare a state variable in a model that has none."""
        cls = type(self)
        attributes = {name: value for name, value in vars(cls).items() if not is_dunder(name)}
        for name, value in attributes.items():
            if isinstance(value, bool | int | str | list | dict | set | enum.Enum | None):
                return f"write {name} = {suggest_declaration(value)}"
        for name, kind in self.types.items():
            if name[:1].islower() and (fixed := suggest_init(cls, name, kind)) is not None:
                return f"write {fixed}: without an init= it names a type"
        unset = [name for name in inspect.get_annotations(cls) if name not in attributes]
        return f"write {unset[0]} = Int(lo, hi, init=0)" if unset else "declare one, such as n = Int(0, 3, init=0)"

    def _resolve_types(self, resolver: Resolver) -> dict[str, Type]:
        types = {}
        for name, declared in self._declared.items():
            if declared.is_variable and has_unticked_timer(declared):
                hint = "declare each Timer as a variable, or as the value of a Map"
                raise error_at(type(self), "Q019", f"tick cannot advance the timers in {name}", name, hint)
            try:
                types[name] = resolver.type(declared)
            except LoadError as error:
                raise error_at(type(self), "Q014", error.message, name, error.hint or "") from None
            except ParameterError as error:
                raise self._declaration_error("Q016", error, name) from None
        return types

    def _instantiate_properties(self, resolver: Resolver) -> tuple[Property, ...]:
        """Return the properties, expanding each quantified one into an instance per choice of arguments."""
        instances = []
        for prop in type(self).model_properties():
            names, kinds = [name for name, _ in prop.each], [resolver.type(kind) for _, kind in prop.each]
            if any(map(version_types, kinds)):
                msg = f"{prop.name} cannot be quantified over an unbounded Version type"
                raise error_at(type(self), "Q011", msg, prop.name, "quantify over the nodes that hold the versions")
            domains = [kind.values() for kind in kinds]
            choices = [tuple(zip(names, values, strict=True)) for values in itertools.product(*domains)]
            instances += [prop.chosen(values) if values else prop for values in choices]
        return tuple(instances)

    def _resolve_actions(self, resolver: Resolver) -> tuple[Action, ...]:
        actions, by_name = [], dict[str, ActionDeclaration]()
        for name, declared in self._declarations(ActionDeclaration).items():
            if by_name.setdefault(declared.name, declared) is not declared:
                msg = f"there are two actions named {declared.name}: an action is named after its function"
                raise error_at(type(self), "Q011", msg, name, f"write def {name}(...), and call a shared helper in it")
            try:
                actions.append(declared.resolve(resolver))
            except ProbabilityError as error:
                raise self._declaration_error("Q017", error, name) from None
        try:
            resolved = apply_fairness(actions, rebind_fairness(type(self), getattr(type(self), "fairness", ())))
        except DeclarationError as error:
            raise error_at(type(self), error.code, str(error), "fairness", error.hint or "") from None
        for action in resolved:
            if (problem := versions.find_version_misuse(action)) is not None:
                is_listed = action.fair_as and (action.fair_per or action.fair_filter)
                raise error_at(type(self), "Q011", problem[0], "fairness" if is_listed else action.name, problem[1])
        for rewrite in self._action_rewrites:
            resolved = rewrite(self, resolved)
        return resolved

    def _declaration_error(self, code: str, error: ParameterError, name: str) -> ParameterError | LoadError:
        """Return a LoadError for an invalid declaration if all parameters are defaults, otherwise `error`."""
        if any(self.parameters_in_use[key] != param.default for key, param in self.parameters().items()):
            return error
        return error_at(type(self), code, error.message, name, error.hint or "change its declaration")

    @property
    def parameter_values(self) -> dict[str, int | bool | str]:
        """The parameter values of this instance, as JSON-compatible data."""
        return {name: constant_to_data(value) for name, value in self.parameters_in_use.items()}

    # -- the model bound to a state: `self` in an action, `m` in a property

    def at(self, state: State, *, frozen: bool = True) -> Any:
        """Return a copy of the model whose variables read from `state`. With `frozen`, writes are forbidden."""
        # Copy by hand: this is the hot spot when Python executes steps.
        model = object.__new__(type(self))
        working = dict(zip(self.variables, state._values, strict=True))
        vars(model).update(vars(self), _working=working, _frozen=frozen, _sent=[], _before=state, _arguments={})
        return model

    def _enabled(self, step: Any, /, *arguments: Any, **keywords: Any) -> bool:
        """Return True if a step is enabled in the current state: `self.enabled(self.enter, i)`.

        `within` bounds are ignored. Raises `EnabledError` if the guard cannot be evaluated without changing the state.
        """
        return bool(bound_guard(self, step)(*arguments, **keywords))

    if TYPE_CHECKING:
        enabled = _enabled
        # Generated for a model with timers, with a database, or with a `linearizable` register or store.
        tick: Any
        db: Any
        invoke_read: Callable[..., None]
        invoke_write: Callable[..., None]
        invoke_cas: Callable[..., None]
        return_read: Callable[..., None]
        return_write: Callable[..., None]
        return_cas: Callable[..., None]
    else:

        def __getattr__(self, name):
            # Only a fallback, because a model may define its own `enabled`.
            return self._enabled if name == "enabled" else self.__getattribute__(name)

    def _begin_step(self, state: State, arguments: Mapping[str, Any]) -> Any:
        """Return a writable copy of the model for an action's body. Its arguments come from `live_arg_values`."""
        working = self.at(state, frozen=False)
        vars(working)["_arguments"] = arguments
        return working

    def _read(self, declared: Declaration) -> Any:
        """Return a variable's value or a named type's resolved type. Called by `Declaration.__get__`."""
        name = declared.name or ""
        if name not in self.variables:
            if declared._is_history:
                raise AttributeError(f"{name} is a history variable, which only lemmas can read")
            kind = self.types[name]
            if isinstance(kind, VersionType) and self._working is not None and not self._frozen:
                return versions.VersionAllocator(kind, self._working, self._before, self._arguments)
            return kind
        if self._working is None:
            raise AttributeError(f"{name} is a state variable: use initial_states(), successors(state) or at(state)")
        kind, value = self.variables[name], self._working[name]
        if value is UNSET:
            raise ModelFault("none", f"{name} has no value yet")
        lvalue = None if self._frozen else StatePath(self._working, self.variables, name)
        if isinstance(kind, NetworkType):
            return NetworkValue(kind, value, lvalue, self._sent)
        return value.at(lvalue) if lvalue is not None and isinstance(value, Compound) else value

    def _write(self, declared: Declaration, value: Any) -> None:
        """Check and store a variable's value. Called by `Declaration.__set__`."""
        name = declared.name or ""
        if self._working is None or self._frozen or name not in self.variables:
            raise AttributeError(f"{name} cannot be assigned here")
        self._working[name] = self.variables[name].check(value)

    def __setattr__(self, name: str, value: Any) -> None:
        if isinstance(self.lookup(name), Declaration):
            object.__setattr__(self, name, value)
        else:
            raise AttributeError(f"{type(self).__name__} has no state variable {name!r}")

    def _make_state(self, working: Mapping[str, Any]) -> State:
        return State(self.variables, tuple(working[name] for name in self.variables))

    def state_from_data(self, data: Mapping[str, Any]) -> State:
        """Build a state from JSON-compatible data. This is the inverse of `State.to_data`.

        Raises UsageError, naming the variable, if `data` is not a state of this model.
        """
        if data.keys() != self.variables.keys():
            mismatched = sorted(data.keys() ^ self.variables.keys())
            # Generated variables are listed only if none of the user's differ.
            names = [name for name in mismatched if not name.startswith("_")] or mismatched
            raise UsageError(f"not a state of {type(self).__name__}: the variables differ in {', '.join(names)}")
        values = []
        for name, kind in self.variables.items():
            try:
                values.append(kind.from_data(data[name]))
            except (ModelFault, TypeError, ValueError, AttributeError) as error:
                raise UsageError(f"not a state of {type(self).__name__}: {name}: {error}") from None
        return State(self.variables, tuple(values))

    # -- reference semantics

    def initial_states(self) -> list[State]:
        """Return the distinct initial states in a deterministic order."""
        return list(iter_initial_states(self))

    def initial_transitions(self, draw: Random | None = None) -> Iterator[Transition]:
        """Yield a transition for each choice of `@init` arguments that is enabled or pruned by `within`.

        With the random generator `draw`, yield an endless sample that includes disabled choices. Raises LoadError if an
        `@init` fails or leaves a variable unassigned.
        """
        declared: dict[str, Any] = {}
        inits = [action for action in self.actions if action.kind == "init"]
        for name, kind in self.variables.items():
            if self._declared[name].init is ...:
                if not inits:
                    hint = "set its init= to a value, or add an @init method"
                    raise LoadError(f"{name} is never initialized", hint=hint)
                declared[name] = kind.uninitialized_value()
            else:
                try:
                    declared[name] = self._initial_value(name)
                except ModelFault as fault:
                    raise LoadError(f"the init= of {name} does not fit its type: {fault}") from None
        start = State(self.variables, init_version_counters(self.variables, self._make_state(declared)._values))
        if not inits:
            yield self._check_version_slots(Transition("init", {}, start))
            return
        steps = itertools.chain.from_iterable(self._action_transitions(action, start) for action in inits)
        for step in steps if draw is None else self._sample_initial_steps(inits, start, draw):
            if step.fault is not None:
                raise self._init_error(step.action, step.fault)
            unset = [name for name in self.variables if step.state is not None and not is_initialized(step.state[name])]
            if unset:
                message = f"@init {step.action} leaves {unset[0]}, or a part of it, unassigned"
                hint = f"assign self.{unset[0]} in it, or give it an init="
                raise error_at(type(self), "Q606", message, unset[0], hint)
            yield self._check_version_slots(step)

    def _check_version_slots(self, step: Transition) -> Transition:
        """Return an initial transition, or raise LoadError if its state has too many distinct `Version` values."""
        if (
            step.state is not None
            and step.state._has_versions
            and (msg := versions.check_version_slots(step.state)) is not None
        ):
            raise LoadError(msg, hint="increase the number of slots in Version(...)")
        return step

    def _sample_initial_steps(self, inits: list[Action], start: State, rng: Random) -> Iterator[Transition]:
        """Endlessly yield transitions of random `@init` actions with random arguments."""
        while True:
            action = rng.choice(inits)
            kinds = action.arguments.items()
            arguments = {name: kind.unrank(rng.randrange(kind.cardinality)) for name, kind in kinds}
            yield self._run_action(action, arguments, start) or Transition(action.name, arguments, None)

    @staticmethod
    def _init_error(name: str, fault: Fault) -> LoadError:
        where = f" at {fault.span.path}:{fault.span.line}" if fault.span else ""
        return LoadError(
            f"@init {name} fails{where}: {fault.message}", hint="use require(...) to exclude these arguments"
        )

    def _initial_value(self, name: str) -> Any:
        init = resolve_constant(self._declared[name].init, self._resolver)
        return self.variables[name].initial(init)

    def unfit_initial_values(self) -> dict[str, str]:
        """Return an error message for each variable whose `init=` value is outside its type."""
        unfit: dict[str, str] = {}
        if not self._resolver.is_concrete:
            return unfit
        for name in self.variables:
            if self._declared[name].init is not ...:
                try:
                    self._initial_value(name)
                except ModelFault as fault:
                    unfit[name] = str(fault)
        return unfit

    def successors(self, state: State) -> list[Transition]:
        """Return the transitions from `state` that reach a next state, in a deterministic order."""
        return [step for step in self.transitions(state) if step.state is not None]

    def transitions(self, state: State, *, only: str | None = None) -> Iterator[Transition]:
        """Yield all transitions from `state`, including pruned and failing ones. `only` selects one action by name."""
        for action in self.actions:
            if action.kind != "init" and only in (None, action.name):
                yield from self._action_transitions(action, state)
        for step, name in loss_actions(self.variables).items():
            kind = self.variables[name]
            assert isinstance(kind, NetworkType)
            for message in kind.messages if only in (None, step) else ():
                for lost in kind.receivable(state[name], message):
                    values = dict(state) | {name: kind.consume(state[name], lost)}
                    yield Transition(step, {"m": lost}, self._make_state(values))

    def _action_transitions(self, action: Action, state: State) -> Iterator[Transition]:
        for arguments, before in self.choices(action, state):
            transition = self._run_action(action, arguments, before)
            if transition is not None:
                yield transition

    def choices(self, action: Action, state: State) -> Iterator[tuple[dict[str, Any], State]]:
        """Yield each choice of an action's arguments, paired with the state after consuming any received message."""
        if action.message is None:
            for arguments in self._argument_choices(action, state):
                yield arguments, state
            return
        for name, kind in self.variables.items():
            if not isinstance(kind, NetworkType):
                continue
            carried = kind.carried_types(action.message)
            for message in (msg for option in carried for msg in kind.receivable(state[name], option)):
                before = self._make_state(dict(state) | {name: kind.consume(state[name], message)})
                for arguments in self._argument_choices(action, state):
                    yield {action.arg_names[0]: message} | arguments, before

    def _argument_choices(self, action: Action, state: State) -> Iterator[dict[str, Any]]:
        """Yield each choice of an action's arguments in `state`, excluding the received message."""
        bindings: Iterator[dict[str, Any]] = iter(({},))
        for name, kind in action.arguments.items():
            bindings = self._extend_choices(bindings, name, kind, action.contents.get(name), state)
        return bindings

    def _extend_choices(
        self,
        bindings: Iterator[dict[str, Any]],
        name: str,
        kind: Type,
        source: StateDomain | ConstantsDomain | None,
        state: State,
    ) -> Iterator[dict[str, Any]]:
        """Extend each partial choice of arguments with every possible value of the argument `name`."""
        if source is None:
            domain = list(
                live_arg_values(kind, self.variables, state._values) if version_types(kind) else kind.values()
            )
        for binding in bindings:
            for value in domain if source is None else source.values(state, kind, binding):
                yield {**binding, name: value}

    def _run_action(self, action: Action, arguments: Mapping[str, Any], state: State) -> Transition | None:
        working = self._begin_step(state, arguments)
        try:
            action.body(working, **arguments)
        except StepDisabled:
            return None
        except StepPruned as pruned:
            return Transition(action.name, arguments, None, cut=True, span=exception_span(pruned))
        except Exception as error:
            if type(error).__module__ == "bdb":
                raise  # the user is quitting the debugger
            fault = fault_from_exception(error, action.name, self.arguments_data(action, arguments))
            fault = replace(fault, title=recorded_step_title(working))
            return Transition(action.name, arguments, None, fault=fault)
        state, sent = self._make_state(working._working), tuple(working._sent)
        return Transition(
            action.name,
            arguments,
            state,
            sent=sent,
            title=recorded_step_title(working),
            sql=tuple(vars(working).get("_sql", ())),
            title_parts=recorded_title_parts(working),
        )

    def arguments_data(self, action: Action, arguments: Mapping[str, Any]) -> dict[str, Any]:
        """Convert the arguments of a step to JSON-compatible data."""
        return {name: value_to_data(value) for name, value in arguments.items()}


def as_model_instance(model: Model | type[Model]) -> Model:
    """Return a model instance, instantiating a class with its defaults or, for a broken variant, with the parameters
    that expose its bug. Raise UsageError for anything but a model."""
    if isinstance(model, type) and issubclass(model, Model):
        return model(**({} if model.expected is None else model.expected.found_at))
    if isinstance(model, Model):
        return model
    raise UsageError(f"{model!r} is not a model", hint="pass a subclass of quorate.Model, or an instance of one")


def declared_parameters(model: Model) -> dict[str, Param]:
    """Return a model's parameters by name, including the implicit ones of literal node counts."""
    return {**model.parameters(), **model._node_counts()}


def iter_initial_states(model: Model) -> Iterator[State]:
    """Yield the distinct initial states lazily, since there may be millions."""
    seen: set[State] = set()
    for step in model.initial_transitions():
        if step.state is not None and step.state not in seen:
            seen.add(step.state)
            yield step.state


def derive_model(model: type[Model], overrides: Mapping[str, Any]) -> type[Model]:
    """Create a subclass with the same name, module and docstring as `model` and the given attributes."""
    identity = {"__module__": model.__module__, "__qualname__": model.__qualname__, "__doc__": model.__doc__}
    return type(model.__name__, (model,), {**identity, **overrides})


def with_history(model: Model) -> Model:
    """Return the model with its history variables and their updates, or `model` itself if it omits none.

    A model omits its history by default, so an analysis sees history only if it calls this function.
    """
    cls = type(model)
    if cls._keeps_history:
        return model
    if "_class_with_history" not in vars(cls):
        cls._class_with_history = derive_model(cls, {"_keeps_history": True})
    return cls._class_with_history(**model.parameters_in_use)


def user_classes(model: type[Model]) -> tuple[type, ...]:
    """Return a model's class, base models and mixins in MRO order, without markers such as `Generic` and `ABC`."""
    return tuple(base for base in model._declaring_classes() if base.__module__ not in ("typing", "abc"))


def _lookup_attribute(cls: type, name: str) -> Any:
    """Look up a class attribute like `Model.lookup`. This works even if the model shadows that method."""
    for position, base in enumerate(cls.__mro__):
        if name in vars(base):
            value = vars(base)[name]
            if callable(value) and not isinstance(value, ActionDeclaration | Property | Declaration | type):
                for ancestor in cls.__mro__[position + 1 :]:
                    if isinstance(vars(ancestor).get(name), ActionDeclaration | Property):
                        return vars(ancestor)[name].overridden_by(value)
            return value
    return None
