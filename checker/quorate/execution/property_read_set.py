"""Which variables a property reads: those that a reader of its counterexample looks at first."""

from __future__ import annotations

import ast
import types
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from quorate.compiler.source import SourceFunction, Sources
from quorate.data.errors import LoadError
from quorate.data.trace import Trace
from quorate.language.model import Model
from quorate.language.properties.base import Property


def with_claim(trace: Trace, model: Model) -> Trace:
    """The trace with what its property says, and with the variables that this reads, itself or through helpers."""
    declared = (*model.model_properties(), *model.model_lemmas(), *model.constraints(), *model._chance_questions())
    # a property that fails to be evaluated is what the trace is about, too
    name = trace.property if trace.fault is None else trace.fault.action
    prop = next((one for one in declared if one.name == name), None)
    if prop is None:
        return trace
    return replace(trace, property=prop.name, doc=prop.doc, reads=read_by(prop, model))


def read_by(prop: Property, model: Model) -> tuple[str, ...]:
    """The variables that a property reads, itself or through helpers."""
    sources, found = Sources(), set[str]()
    # what has no source that can be read has no variables that stand out
    with suppress(LoadError):
        for condition in prop.conditions or (prop.predicate,):
            function = sources.function(condition)
            found.update(_read(function, set(function.parameters), model, sources, set()))
    return tuple(name for name in model.variables if name in found)


def _read(
    function: SourceFunction, states: set[str], model: Model, sources: Sources, seen: set[types.FunctionType]
) -> Iterator[str]:
    """The names read of the `states`, which are names of parameters that hold the model."""
    if function.code in seen:
        return
    seen.add(function.code)
    for node in function.nodes:
        match node:
            case ast.Attribute(value=ast.Name(id=owner), attr=name) if owner in states:
                helper = getattr(type(model), name, None)
                if isinstance(helper, types.FunctionType):
                    inner = sources.function(helper)
                    yield from _read(inner, {*inner.parameters[:1]}, model, sources, seen)
                else:
                    yield name
            case ast.Call(func=ast.Name(id=name), args=arguments):
                helper = function.code.__globals__.get(name)
                given = [
                    number for number, one in enumerate(arguments) if isinstance(one, ast.Name) and one.id in states
                ]
                if given and isinstance(helper, types.FunctionType):
                    inner = sources.function(helper)
                    yield from _read(inner, {inner.parameters[place] for place in given}, model, sources, seen)
