# ruff: noqa: N802, N803
# mypy: disallow-subclassing-any=False
"""Generated subclasses that wrap a model's actions in additional statements.

An action is normally wrapped by overriding its method. That would also affect methods that call it as a helper, so such
an action keeps its method, and only the body that the engines run as a step is replaced.
"""

import ast
import dataclasses
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from types import FunctionType
from typing import Any

from quorate.language.actions import Action, ActionDeclaration, written_body
from quorate.language.code_analysis.call_graph import class_functions
from quorate.language.model import Model
from quorate.language.reserved_names import error_at
from quorate.language.source.parse_cache import find_function_def, referenced_names
from quorate.language.transform.generated_functions import generated_tree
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
    """Call the base class's implementation of an action."""
    super().ACTION(*ARGUMENTS)  # type: ignore[misc]


@template
def _call_method(self: Any, ARGUMENTS: Any) -> None:
    self.ACTION(*ARGUMENTS)


@template
def _call_function(self: Any, FUNCTION: Any, ARGUMENTS: Any) -> None:
    FUNCTION(self, *ARGUMENTS)


class SubclassBuilder:
    """A builder for a generated subclass of a model. Generated code refers to the model's class as `Base`."""

    def __init__(self, base: type[Model], title: str, names: Mapping[str, Any]) -> None:
        self.base = base
        self.module = GeneratedModule(f"{base.__name__} {title}", {**names, "__name__": base.__module__})
        self.module.bind("Base", base)
        self.members: list[ast.stmt] = []
        self.rewrites: list[ActionRewrite] = []
        """Adjustments to each instance's actions, for changes that depend on parameter values."""
        self.uses = ActionReferenceIndex(base)
        self.wrappers: dict[str, FunctionType] = {}
        """The methods that `wrap` has generated, once the class is built."""
        self._step_bodies: list[ast.stmt] = []

    def wrap(
        self, action: Action, before: list[ast.stmt], after: Sequence[ast.stmt] = (), *, is_helper: bool, doc: str = ""
    ) -> None:
        """Add the statements `before` and `after` around an action's body. They can use its argument names.

        With `is_helper`, they do not run when another method calls the action.
        """
        name, arguments, target = action.name, action_parameters(self.base, action), self._step_bodies
        if not is_helper:
            inner, target = call_inherited.statements(ACTION=name, ARGUMENTS=arguments), self.members
        elif written_body(action.body) is self.base._meta.lookup(name).body:
            inner = _call_method.statements(ACTION=name, ARGUMENTS=arguments)
        else:
            # An earlier transformation has already replaced the step's body.
            function = self.module.bind(f"step_{name}_", written_body(action.body))
            inner = _call_function.statements(FUNCTION=function, ARGUMENTS=arguments)
        docstring: list[ast.stmt] = [ast.Expr(ast.Constant(doc))] if doc else []
        target += _wrapper.statements(
            ACTION=name, ARGUMENTS=arguments, DOCSTRING=docstring, BEFORE=before, INNER=inner, AFTER=list(after)
        )

    def build(self, functions: Sequence[ast.stmt] = ()) -> type[Model]:
        """Create the class, and define `functions` in its module."""
        # The subclass reuses the name of its base, which must not shadow a name that its methods use.
        name = self.base.__name__
        unique = self.module.bind(name if name.isidentifier() else "Model", object())
        classes = _subclass.statements(NAME=unique, MEMBERS=self.members, STEPS=self._step_bodies)
        names = self.module.execute([*classes, *functions])
        result: type[Model] = names[unique]
        result.__name__ = result.__qualname__ = name
        bodies = {key: body for key, body in vars(names["StepBodies_"]).items() if isinstance(body, FunctionType)}
        self.wrappers = {key: body for key, body in vars(result).items() if isinstance(body, FunctionType)} | bodies
        result._action_rewrites = (*self.base._action_rewrites, *self.rewrites, _ActionBodyReplacer(bodies))
        return result


@dataclass(frozen=True)
class _ActionBodyReplacer:
    bodies: Mapping[str, FunctionType]

    def __call__(self, model: Model, actions: tuple[Action, ...]) -> tuple[Action, ...]:
        return tuple(
            dataclasses.replace(action, body=self.bodies[action.name]) if action.name in self.bodies else action
            for action in actions
        )


def action_parameters(model: type[Model], action: Action) -> tuple[str, ...]:
    """Return the parameter names of an action's method. Raise LoadError if they do not match its decorator."""
    received = action.message is not None
    if len(action.arg_names) < received or set(action.arg_names[received:]) != action.arguments.keys():
        expected = ", ".join(["self", *["m"] * received, *action.arguments])
        msg = f"the parameters of {action.name} differ from those of its decorator"
        raise error_at(model, "Q601", msg, action.name, f"write def {action.name}({expected})")
    return action.arg_names


class ActionReferenceIndex:
    """An index of the references that a model's code makes to its own actions."""

    def __init__(self, model: type[Model]) -> None:
        self.helper_calls: dict[str, list[tuple[str, tuple[str, ...] | None]]] = {}
        """The (caller, arguments) pairs per method. Arguments are None unless all are unmodified parameters."""
        self.enabled_queries: set[str] = set()
        """The actions that are passed to `enabled`."""
        actions = model._declarations(ActionDeclaration).keys()
        for function in class_functions(model):
            if not actions.isdisjoint(referenced_names(function.__code__)):
                self._scan_function(generated_tree(function) or find_function_def(function))

    def _scan_function(self, tree: ast.FunctionDef | None) -> None:
        if tree is None:
            # The compiler reports functions without source.
            return
        parameters = {node.arg for node in ast.walk(tree) if isinstance(node, ast.arg)}
        stored = {node.id for node in ast.walk(tree) if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}
        for node in ast.walk(tree):
            match node:
                case ast.Call(ast.Attribute(_, "enabled"), [ast.Attribute(_, name), *_]):
                    self.enabled_queries.add(name)
                case ast.Call(ast.Attribute(ast.Name(owner), name), arguments, keywords) if owner in parameters:
                    passed = tuple(map(ast.unparse, arguments))
                    is_forwarded = not keywords and set(passed) <= parameters - stored
                    self.helper_calls.setdefault(name, []).append((tree.name, passed if is_forwarded else None))
