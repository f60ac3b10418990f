"""The read set of a property: the state variables that reports highlight in its counterexamples."""

from __future__ import annotations

import ast
import types
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from quorate.compiler.source import SourceCache, SourceFunction
from quorate.data.errors import LoadError
from quorate.data.trace import Trace
from quorate.language.diagram_variables import diagram_variables
from quorate.language.model import Model
from quorate.language.properties.base import Property


def with_property_info(trace: Trace, model: Model) -> Trace:
    """Return the trace annotated with the docstring, the read set and the diagram variables of its property."""
    declared = (
        *model._meta.model_properties(),
        *model._meta.model_lemmas(),
        *model._meta.constraints(),
        *model._meta.probabilistic_queries(),
    )
    # If evaluating a property failed, the fault names that property.
    name = trace.property if trace.fault is None else trace.fault.action
    prop = next((candidate for candidate in declared if candidate.name == name), None)
    trace = replace(trace, diagram_variables=diagram_variables(model, name))
    if prop is None:
        return trace
    return replace(trace, property=prop.name, doc=prop.doc, reads=variables_read(prop, model))


def variables_read(prop: Property, model: Model) -> tuple[str, ...]:
    """Return the state variables that a property reads, directly or through helpers."""
    sources, names = SourceCache(), set[str]()
    # Without readable source, no variables are highlighted.
    with suppress(LoadError):
        for condition in prop.conditions or (prop.predicate,):
            function = sources.function(condition)
            names.update(_attributes_read(function, set(function.parameters), model, sources, set()))
    return tuple(name for name in model._meta.variables if name in names)


def _attributes_read(
    function: SourceFunction, model_params: set[str], model: Model, sources: SourceCache, seen: set[types.FunctionType]
) -> Iterator[str]:
    """Yield the attributes that a function and its helpers read from the parameters that hold the model."""
    if function.code in seen:
        return
    seen.add(function.code)
    for node in function.nodes:
        match node:
            case ast.Attribute(value=ast.Name(id=owner), attr=name) if owner in model_params:
                helper = getattr(type(model), name, None)
                if isinstance(helper, types.FunctionType):
                    callee = sources.function(helper)
                    yield from _attributes_read(callee, {*callee.parameters[:1]}, model, sources, seen)
                else:
                    yield name
            case ast.Call(func=ast.Name(id=name), args=arguments):
                helper = function.code.__globals__.get(name)
                positions = [
                    i for i, arg in enumerate(arguments) if isinstance(arg, ast.Name) and arg.id in model_params
                ]
                if positions and isinstance(helper, types.FunctionType):
                    callee = sources.function(helper)
                    yield from _attributes_read(callee, {callee.parameters[i] for i in positions}, model, sources, seen)
