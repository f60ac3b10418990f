"""User-supplied expressions in the modeling language, evaluated natively in a given state.

The compiler validates each expression first, so code outside the language is never evaluated.
"""

import ast
import enum
import sys
import types
import warnings
from typing import Any

from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.compiler.lowering.bodies import lower_to_fixpoint, new_context
from quorate.compiler.lowering.scope import ModelRef, SharedScope
from quorate.compiler.lowering.values import lower_value
from quorate.compiler.source import SourceCache
from quorate.data.errors import LoadError, UsageError
from quorate.data.trace import Data, Fault
from quorate.host.digest import digest
from quorate.language.model import Model
from quorate.language.runtime.instrumentation import resolve_placeholders
from quorate.language.runtime.runtime_errors import fault_from_exception
from quorate.language.source.parse_cache import register_source
from quorate.language.state import State, value_to_data
from quorate.language.transform.generated_steps import declared_variables
from quorate.language.types import (
    EnumType,
    IntType,
    ModelFault,
    NodeType,
    NodeValue,
    SetValue,
    UntypedSetType,
    to_hashable,
    untyped_sort_key,
)

MODEL_NAMES = ("m", "self")
"""The names by which an expression may refer to the model."""

MAX_QUOTED_LENGTH = 100
"""The maximum number of characters of an expression that an error message quotes."""

MAX_MAGNITUDE = 2**61
MAX_SHIFT = 1000
"""The largest left shift in bits. Python integers are unbounded, so a huge shift could exhaust memory."""


class StateExpression:
    """An expression such as `m.term[s1] > 1` or `{i for i in m.Server if m.role[i] == m.Role.LEADER}`.

    The model is `m` or `self`, and nodes have their printed names. Raises UsageError if the text is not a valid
    expression of the modeling language, or if it refers to something that the model does not define.
    """

    def __init__(self, model: Model, text: str) -> None:
        self.model, self.text = model, " ".join(text.split())
        self._constants = _named_constants(model)
        tree = self._parse()
        parameters = [*MODEL_NAMES, *self._constants]
        source = f"def expression({', '.join(parameters)}):\n    return {self._unparse(tree)}\n"
        filename = f"<expression {digest(source)[:8]}>"
        register_source(source, filename)
        self.function = self._compile(source, filename)
        self._validate()
        resolve_placeholders([self.function], type(model))

    def evaluate(self, state: State) -> Data | Fault:
        """Return the value in a state in data form, or a `Fault` if evaluation fails. There is no time limit."""
        try:
            return _to_data(self.function(**self.evaluation_scope(state)))
        except Exception as error:  # noqa: BLE001 - any error in the expression is reported as a fault
            return fault_from_exception(error, self.text, {})

    def evaluation_scope(self, state: State) -> dict[str, Any]:
        """Return the names that the expression sees in a state, in addition to the globals of the model's module."""
        return dict.fromkeys(MODEL_NAMES, self.model._interpreter.at(state)) | self._constants

    def _compile(self, source: str, filename: str) -> types.FunctionType:
        """Build the function that `source` defines, without executing any code."""
        try:
            with warnings.catch_warnings(action="ignore"):
                compiled = compile(source, filename, "exec")
        except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
            reason = error.msg if isinstance(error, SyntaxError) else "it is nested too deeply"
            raise self._usage_error(f"Python cannot compile it: {reason}", None) from None
        [code] = [constant for constant in compiled.co_consts if isinstance(constant, types.CodeType)]
        module = sys.modules.get(type(self.model).__module__)
        return types.FunctionType(code, {} if module is None else dict(vars(module)))

    def _parse(self) -> ast.expr:
        """Parse the text, rejecting names that start with an underscore so that Python internals are out of reach."""
        try:
            # Suppress Python's syntax warnings; the compiler gives better diagnostics.
            with warnings.catch_warnings(action="ignore"):
                tree = ast.parse(self.text, mode="eval").body
        except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
            reason = (
                error.msg if isinstance(error, SyntaxError) else "it is nested too deeply or has invalid characters"
            )
            raise self._usage_error(f"invalid Python: {reason}", "write it as in a property: m.term[s1] > 1") from None
        for node in ast.walk(tree):
            name = node.attr if isinstance(node, ast.Attribute) else node.id if isinstance(node, ast.Name) else ""
            if name.startswith("_"):
                raise self._usage_error(f"names that start with an underscore, such as {name}, are not allowed", None)
        return tree

    def _unparse(self, tree: ast.expr) -> str:
        """Return the expression on one line, without comments."""
        try:
            return ast.unparse(tree)
        except RecursionError:
            raise self._usage_error("it is nested too deeply", None) from None

    def _validate(self) -> None:
        """Lower the expression with the compiler, and raise UsageError for the first diagnostic."""
        shared = SharedScope(self.model, SourceCache())
        ctx = new_context(shared, pure=True)

        def build() -> Any:
            scope = ctx.scope
            body = scope.function.tree.body[0]
            assert isinstance(body, ast.Return)
            assert body.value is not None
            scope.names |= dict.fromkeys(MODEL_NAMES, ModelRef(0))
            for name, value in self._constants.items():
                kind = value._type if isinstance(value, NodeValue) else EnumType(type(value))
                scope.names[name] = ir.Local(kind, ctx.new_slot(kind))
            expression = lower_value(ctx, body.value)
            if any(_is_oversized_shift(part) for part in walk_ir(expression)):
                raise ctx.error("Q305", f"it shifts a number by more than {MAX_SHIFT} bits", body.value)
            return expression

        try:
            lower_to_fixpoint(ctx, self.function, build)
        except (LoadError, RecursionError) as error:
            reason = error.message if isinstance(error, LoadError) else "it is nested too deeply"
            raise self._usage_error(reason, None) from None
        for diagnostic in shared.diagnostics:
            hint = diagnostic.hint
            if diagnostic.code == "Q203" and not (hint or "").startswith("did you mean"):
                # The usual hint suggests declaring the variable, which does not help in an ad hoc expression.
                hint = f"the variables of the model are {', '.join(declared_variables(self.model))}"
            raise self._usage_error(diagnostic.message, hint)

    def _usage_error(self, reason: str, hint: str | None) -> UsageError:
        text = self.text if len(self.text) <= MAX_QUOTED_LENGTH else f"{self.text[: MAX_QUOTED_LENGTH - 1]}…"
        return UsageError(f"{text} cannot be evaluated: {reason}", hint=hint)


def _is_oversized_shift(node: Any) -> bool:
    if not isinstance(node, ir.Operate) or node.operator != "lshift":
        return False
    amount = node.arguments[1].type
    return isinstance(amount, IntType) and amount.hi > MAX_SHIFT


def _named_constants(model: Model) -> dict[str, Any]:
    """Map the printed names of a model's nodes and enum members to their values. The first of two values with the same
    name wins, and a global of the model's module hides an enum member."""
    scope = vars(sys.modules.get(type(model).__module__, types.ModuleType("")))
    nodes = [value for kind in model._meta.types.values() if isinstance(kind, NodeType) for value in kind.values()]
    declared = [*scope.values(), *(value for owner in type(model).__mro__ for value in vars(owner).values())]
    members = [member for cls in declared if isinstance(cls, type) and issubclass(cls, enum.Enum) for member in cls]
    names = [(repr(node), node) for node in nodes]
    names += [(member.name, member) for member in members if member.name not in scope]
    return dict(reversed([(name, value) for name, value in names if name.isidentifier() and name not in MODEL_NAMES]))


def _to_data(value: Any) -> Data:
    """Convert a value to data form, including Python collections that a state cannot hold."""
    match value:
        case int() if abs(value) > MAX_MAGNITUDE:
            raise ModelFault("overflow", "the value exceeds 2**61")
        case SetValue(_type=UntypedSetType()) | set() | frozenset():
            # Use the element order of the modeling language's sets.
            return {
                "#set": [_to_data(item) for item in sorted(value, key=lambda item: untyped_sort_key(to_hashable(item)))]
            }
        case list() | tuple():
            return [_to_data(item) for item in value]
        case dict():
            return {"#map": [[_to_data(key), _to_data(item)] for key, item in value.items()]}
        case enum.Enum():
            return value.name
    return value_to_data(value)
