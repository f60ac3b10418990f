# ruff: noqa: N802, N803
# mypy: disallow-subclassing-any=False
"""Generated subclasses that surround the actions of a model with more statements.

An action is normally wrapped by overriding its method. That would also affect other methods that call it as a helper,
so such an action keeps its method, and only the body that the engines run as a step is replaced.
"""

from __future__ import annotations

import ast
import dataclasses
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from types import FunctionType
from typing import Any

from quorate.language.actions import Action, ActionDeclaration
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.reserved_names import refused
from quorate.language.source.parse_cache import names_in, tree_in_text
from quorate.language.transform.generated_functions import tree_of
from quorate.language.transform.modules import GeneratedModule
from quorate.language.transform.templates import Block, template

ActionRewrite = Callable[[Model, tuple[Action, ...]], tuple[Action, ...]]


@template
def _subclass(Base: Any, MEMBERS: Block, STEPS: Block) -> None:
    class NAME(Base):
        MEMBERS()

    class StepBodies_:
        STEPS()


@template
def _wrapper(DOCSTRING: Block, BEFORE: Block, INNER: Block, AFTER: Block) -> None:
    def ACTION(self: Any, *ARGUMENTS: Any) -> None:
        DOCSTRING()
        BEFORE()
        INNER()
        AFTER()


@template
def call_inherited(ARGUMENTS: Any) -> None:
    """Run the body that the base class has for an action."""
    super().ACTION(*ARGUMENTS)  # type: ignore[misc]


@template
def _call_method(self: Any, ARGUMENTS: Any) -> None:
    self.ACTION(*ARGUMENTS)


@template
def _call_function(self: Any, FUNCTION: Any, ARGUMENTS: Any) -> None:
    FUNCTION(self, *ARGUMENTS)


class Subclass:
    """A subclass of a model under construction. Generated code refers to the model's class as `Base`."""

    def __init__(self, base: type[Model], title: str, names: Mapping[str, Any]) -> None:
        self.base = base
        self.module = GeneratedModule(f"{base.__name__} {title}", {**names, "__name__": base.__module__})
        self.module.bind("Base", base)
        self.members: list[ast.stmt] = []
        self.rewrites: list[ActionRewrite] = []
        """Adjustments to the actions of each instance, for what depends on its parameters."""
        self.uses = ActionUses(base)
        self._steps: list[ast.stmt] = []

    def wrap(
        self, action: Action, before: list[ast.stmt], after: Sequence[ast.stmt] = (), *, is_helper: bool, doc: str = ""
    ) -> None:
        """Run statements before and after each step of an action. They refer to its arguments by their own names.

        With `is_helper`, they do not run when another method calls the action.
        """
        name, arguments, target = action.name, parameters_of(self.base, action), self._steps
        if not is_helper:
            inner, target = call_inherited.statements(ACTION=name, ARGUMENTS=arguments), self.members
        elif action.body is self.base.lookup(name).body:
            inner = _call_method.statements(ACTION=name, ARGUMENTS=arguments)
        else:
            # an earlier transformation has replaced the step already
            function = self.module.bind(f"step_{name}_", action.body)
            inner = _call_function.statements(FUNCTION=function, ARGUMENTS=arguments)
        docstring: list[ast.stmt] = [ast.Expr(ast.Constant(doc))] if doc else []
        target += _wrapper.statements(
            ACTION=name, ARGUMENTS=arguments, DOCSTRING=docstring, BEFORE=before, INNER=inner, AFTER=list(after)
        )

    def build(self, functions: Sequence[ast.stmt] = ()) -> type[Model]:
        """Create the class, and define `functions` in its module."""
        # the class takes the name of its base, which must not hide a name that its methods use
        name = self.base.__name__
        unique = self.module.bind(name if name.isidentifier() else "Model", object())
        classes = _subclass.statements(NAME=unique, MEMBERS=self.members, STEPS=self._steps)
        names = self.module.run([*classes, *functions])
        result: type[Model] = names[unique]
        result.__name__ = result.__qualname__ = name
        bodies = {key: body for key, body in vars(names["StepBodies_"]).items() if isinstance(body, FunctionType)}
        result._action_rewrites = (*self.base._action_rewrites, *self.rewrites, _ReplaceBodies(bodies))
        return result


@dataclass(frozen=True)
class _ReplaceBodies:
    bodies: Mapping[str, FunctionType]

    def __call__(self, model: Model, actions: tuple[Action, ...]) -> tuple[Action, ...]:
        return tuple(
            dataclasses.replace(action, body=self.bodies[action.name]) if action.name in self.bodies else action
            for action in actions
        )


def parameters_of(model: type[Model], action: Action) -> tuple[str, ...]:
    """Return the parameters of an action's method. Raises LoadError unless they are those that it declares."""
    received = action.message is not None
    if len(action.names) < received or set(action.names[received:]) != action.arguments.keys():
        wanted = ", ".join(["self", *["m"] * received, *action.arguments])
        what = f"the parameters of {action.name} differ from those of its decorator"
        raise refused(model, "Q601", what, action.name, f"write def {action.name}({wanted})")
    return action.names


class ActionUses:
    """How the code of a model refers to its own actions."""

    def __init__(self, model: type[Model]) -> None:
        self.called: dict[str, list[tuple[str, tuple[str, ...] | None]]] = {}
        """The calls of each action as a helper: the caller, and the arguments if all are its unchanged parameters."""
        self.queried: set[str] = set()
        """The actions that are passed to `enabled`."""
        actions = model._declarations(ActionDeclaration).keys()
        for function in _functions_of(model):
            if not actions.isdisjoint(names_in(function.__code__)):
                self._scan(tree_of(function) or tree_in_text(function))

    def _scan(self, tree: ast.FunctionDef | None) -> None:
        if tree is None:
            # the compiler refuses a function without source
            return
        parameters = {node.arg for node in ast.walk(tree) if isinstance(node, ast.arg)}
        stored = {node.id for node in ast.walk(tree) if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}
        for node in ast.walk(tree):
            match node:
                case ast.Call(ast.Attribute(_, "enabled"), [ast.Attribute(_, name), *_]):
                    self.queried.add(name)
                case ast.Call(ast.Attribute(ast.Name(owner), name), arguments, keywords) if owner in parameters:
                    passed = tuple(map(ast.unparse, arguments))
                    is_forwarded = not keywords and set(passed) <= parameters - stored
                    self.called.setdefault(name, []).append((tree.name, passed if is_forwarded else None))


def _functions_of(model: type[Model]) -> Iterator[FunctionType]:
    """Yield the methods and properties of a model, and the module-level functions that they refer to."""
    pending: list[Any] = [value for base in model._declaring_classes() for value in vars(base).values()]
    seen = set[FunctionType]()
    while pending:
        value = pending.pop()
        if isinstance(value, ActionDeclaration):
            pending.append(value.body)
        elif isinstance(value, Property):
            pending += value.functions
        elif isinstance(value, staticmethod | property):
            pending.append(value.fget if isinstance(value, property) else value.__func__)
        elif isinstance(value, list):
            pending += [entry for entry in value if isinstance(entry, Property)]
        elif isinstance(value, FunctionType) and value not in seen:
            seen.add(value)
            yield value
            pending += map(value.__globals__.get, names_in(value.__code__))
