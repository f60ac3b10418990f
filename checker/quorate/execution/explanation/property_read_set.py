"""The read set of a property: the state variables that reports highlight in its counterexamples."""

from dataclasses import replace

from quorate.data.property_kinds import state_count
from quorate.data.trace import Trace
from quorate.language.actions import ActionDeclaration
from quorate.language.code_analysis.call_graph import CallGraph
from quorate.language.diagram_variables import diagram_variables
from quorate.language.model import Model
from quorate.language.properties.base import Property


def with_property_info(trace: Trace, model: Model) -> Trace:
    """Return the trace annotated with the docstring, the read set and the diagram variables of its property."""
    meta = model._meta
    # Listing the lemmas is slow, and seldom necessary.
    groups = meta.model_properties, meta.model_lemmas, meta.constraints, meta.probabilistic_queries
    declared = (prop for group in groups for prop in group())
    # If evaluating a property failed, the fault names that property.
    name = trace.property if trace.fault is None else trace.fault.action
    prop = next((candidate for candidate in declared if candidate.name == name), None)
    trace = replace(trace, diagram_variables=diagram_variables(model, name))
    if prop is None:
        return trace
    return replace(trace, property=prop.name, doc=prop.doc, reads=variables_read(prop, model))


def variables_read(prop: Property, model: Model) -> tuple[str, ...]:
    """Return the state variables that a property reads, directly or through helpers."""
    # A property names an action only in `enabled`, which does not run the action's body.
    calls = CallGraph(type(model), skip=(ActionDeclaration,))
    names = calls.model_attributes(prop.conditions, model_count=state_count(prop.kind))
    return tuple(name for name in model._meta.variables if name in names)
