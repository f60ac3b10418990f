"""Migration of trace files of version 1, which call the nodes of some module-level types n1, n2, … or party.

The files of Quorate 1.4 to 1.6 list the current names in `node_labels`. Earlier files and ITF exports do not, and two
types can share the name n1, so their nodes can be renamed only with the model's types.
"""

import re
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace
from typing import Any

from quorate.data.trace import Data, Trace
from quorate.execution.trace_model import model_for_trace
from quorate.language.loading.property_selection import renamed_properties
from quorate.language.model import Model
from quorate.language.types import ModelFault, NetworkType, Type, loss_actions

FORMER_NODE_NAME = re.compile(r"\b(n[1-9][0-9]*|party)\b")


def apply_node_labels(data: Any, labels: Mapping[str, str], path: str = "") -> Any:
    """Replace the strings in JSON data by their `labels`, whose keys are strings or paths such as "/steps/0/node"."""
    match data:
        case str():
            return labels.get(path) or labels.get(data, data)
        case list():
            return [apply_node_labels(item, labels, f"{path}/{index}") for index, item in enumerate(data)]
        case dict():
            return {key: apply_node_labels(item, labels, f"{path}/{key}") for key, item in data.items()}
    return data


def mark_former_node_names(trace: Trace) -> Trace:
    """Mark a trace for `with_current_node_names` if it mentions a name that may have changed."""
    texts = map(repr, (trace.property, trace.fault, *trace.steps))
    return replace(trace, has_former_node_names=any(map(FORMER_NODE_NAME.search, texts)))


def with_current_node_names(trace: Trace, model: Model) -> Trace:
    """Rename the nodes in the parts of a marked trace that a replay reads: its property, steps and fault."""
    if not trace.has_former_node_names:
        return trace
    meta = model_for_trace(model, trace)._meta
    argument_types = {action.name: action.arg_types for action in meta.actions}
    losses = loss_actions(meta.variables)
    steps = []
    for step in trace.steps:
        action = step.action or ""
        kinds: Mapping[str, Type] = argument_types.get(action, {})
        if isinstance(network := meta.variables.get(losses.get(action, "")), NetworkType):
            kinds = dict.fromkeys(step.arguments, network.union)
        arguments = _renamed_values(step.arguments, kinds)
        steps.append(replace(step, arguments=arguments, state=_renamed_values(step.state, meta.variables)))
    names = renamed_properties(meta.model_properties())
    fault = trace.fault
    if fault is not None:
        arguments = _renamed_values(fault.arguments, argument_types.get(fault.action, {}))
        fault = replace(fault, action=names.get(fault.action, fault.action), arguments=arguments)
    name = names.get(trace.property or "", trace.property)
    return replace(trace, property=name, steps=tuple(steps), fault=fault, has_former_node_names=False)


def _renamed_values(values: Mapping[str, Data], kinds: Mapping[str, Type]) -> dict[str, Data]:
    renamed = dict(values)
    for name in values.keys() & kinds.keys():
        # The model may have changed since the trace was saved. The replay reports a value that no longer fits.
        with suppress(ModelFault, TypeError, ValueError, AttributeError, KeyError):
            value = kinds[name].from_data(values[name])  # accepts the former names too
            renamed[name] = kinds[name].to_data(value)
    return renamed
