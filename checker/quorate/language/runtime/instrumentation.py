"""Instrumentation of a model's functions, so that references and placeholders mean in CPython what they compile to."""

import ast
import sys
from collections.abc import Callable, Sequence
from types import CodeType, FunctionType
from typing import Any
from weakref import WeakKeyDictionary, WeakSet

from quorate.language.code_analysis.call_graph import definition_tree, model_functions, named_functions
from quorate.language.code_analysis.placeholder_reads import PlaceholderReads, ResolveReads
from quorate.language.runtime.references import Dereferencer, reference_names
from quorate.language.source.bytecode import HOOKS, instrument, matches_source, written_code
from quorate.language.transform.generated_functions import generated_tree

_PREPARED_MODELS: WeakSet[type] = WeakSet()
_PLACEHOLDER_NAMES: WeakKeyDictionary[FunctionType, frozenset[str]] = WeakKeyDictionary()
"""The names that each function resolves. A subclass adds one if it gives an inherited constant a placeholder."""
Checks = Callable[[FunctionType, Any], Sequence[ast.NodeTransformer]]
"""A factory of the transformers that add runtime checks to a function of a model class."""
RUNTIME_CHECKS: WeakKeyDictionary[CodeType, Checks] = WeakKeyDictionary()
"""The checks of the code that has any. It keeps them when it is instrumented again."""


def prepare_functions(model: Any) -> None:
    """Instrument the functions of a model instance that have references or read placeholders, once per class."""
    cls = type(model)
    if cls in _PREPARED_MODELS:
        return
    _PREPARED_MODELS.add(cls)
    functions = model_functions(model)
    resolve_placeholders(functions, cls)
    for function in functions:
        if written_code(function) is not function.__code__:
            # The function may come from another process, without its module.
            _install_hooks(function)
        elif reference_names(function, cls):
            instrument_function(function, cls)


def prepare_properties(properties: Sequence[Any], model: Any) -> None:
    """Resolve the placeholders in any properties that a model instance does not declare, such as inferred lemmas."""
    roots = [function for prop in properties for function in prop.functions if function not in _PLACEHOLDER_NAMES]
    if roots:
        resolve_placeholders(named_functions(type(model), roots), type(model))


def resolve_placeholders(functions: Sequence[FunctionType], model: Any) -> None:
    """Make some functions of a model class read values in place of placeholders."""
    reads = PlaceholderReads(model, functions)
    for function in functions:
        resolved = _PLACEHOLDER_NAMES.setdefault(function, frozenset())
        if not reads.names(function) <= resolved:
            _PLACEHOLDER_NAMES[function] = resolved | reads.names(function)
            instrument_function(function, model, RUNTIME_CHECKS.get(function.__code__))


def instrument_function(function: FunctionType, model: Any, checks: Checks | None = None) -> None:
    """Give a function's references and placeholders their meaning, and add any runtime `checks`."""
    tree = definition_tree(function)
    # The compiler reports a file that was edited after its import.
    if tree is not None and (generated_tree(function) or matches_source(function, sys.flags.optimize)):
        _install_hooks(function)
        resolver = ResolveReads(_PLACEHOLDER_NAMES.get(function, ()))
        others = checks(function, model) if checks else ()
        instrument(function, tree, [*others, resolver, Dereferencer(reference_names(function, model))])
        if checks:
            RUNTIME_CHECKS[function.__code__] = checks


def _install_hooks(function: FunctionType) -> None:
    from quorate.language.runtime import runtime_hooks

    function.__globals__[HOOKS] = runtime_hooks
