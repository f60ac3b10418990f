"""Export of state graphs as JSON and GraphML (Brandes et al., "GraphML Progress Report", 2001)."""

import json
from typing import Any
from xml.etree import ElementTree

from quorate.analyses.show.results import StateEdge, StateGraph, StateNode
from quorate_reports.text.values import format_call, format_value, printable

FORMAT_NAME = "quorate-graph"
FORMAT_VERSION = 1


def graph_to_data(graph: StateGraph, *, reproduce: str) -> dict[str, Any]:
    """Convert a graph to JSON-compatible data with the fields of `StateGraph`, `StateNode` and `StateEdge`."""
    return {
        "format": FORMAT_NAME,
        "version": FORMAT_VERSION,
        "model": graph.model,
        "parameters": dict(graph.parameters),
        "group_by": list(graph.group_by),
        "around": graph.around,
        "radius": graph.radius,
        "inevitable_after": graph.inevitable_after,
        "lassos": list(graph.lassos),
        "notes": list(graph.notes),
        "states": graph.states,
        "steps": graph.steps,
        "nodes": [_node_to_data(node) for node in graph.nodes],
        "edges": [_edge_to_data(edge) for edge in graph.edges],
        "reproduce": reproduce,
    }


def graph_to_json(graph: StateGraph, *, reproduce: str) -> str:
    return json.dumps(graph_to_data(graph, reproduce=reproduce), indent=2, ensure_ascii=False) + "\n"


def _node_to_data(node: StateNode) -> dict[str, Any]:
    fault = node.fault
    return {
        "id": node.id,
        "depth": node.depth,
        "flags": dict(node.flags),
        "states": node.states,
        "state": None if node.state is None else dict(node.state),
        "group": None if node.group is None else list(node.group),
        "violates": list(node.violates),
        "fault": None if fault is None else {"kind": fault.kind, "message": fault.message},
        "step": node.step,
        "others": dict(node.others),
    }


def _edge_to_data(edge: StateEdge) -> dict[str, Any]:
    return {
        "source": edge.source,
        "target": edge.target,
        "action": edge.action,
        "arguments": None if edge.arguments is None else dict(edge.arguments),
        "steps": edge.steps,
        "flags": sorted(edge.flags),
        "violates": list(edge.violates),
    }


GRAPHML_NODE_KEYS = {
    "label": "string", "depth": "int", "flags": "string", "states": "int", "state": "string", "group": "string",
    "violates": "string",
}  # fmt: skip
GRAPHML_EDGE_KEYS = {
    "label": "string", "action": "string", "arguments": "string", "steps": "int", "flags": "string",
    "violates": "string",
}  # fmt: skip


def graph_to_graphml(graph: StateGraph) -> str:
    """Serialize a graph as GraphML. Model values are JSON strings; flags and names are space-separated.

    The `label` attribute is human-readable: a state's variables, or a step's action call.
    """
    root = ElementTree.Element("graphml", xmlns="http://graphml.graphdrawing.org/xmlns")
    for domain, keys in (("node", GRAPHML_NODE_KEYS), ("edge", GRAPHML_EDGE_KEYS)):
        for name, attr_type in keys.items():
            ElementTree.SubElement(
                root, "key", {"id": f"{domain}_{name}", "for": domain, "attr.name": name, "attr.type": attr_type}
            )
    parent = ElementTree.SubElement(root, "graph", id=printable(graph.model), edgedefault="directed")
    for node in graph.nodes:
        data = _node_to_data(node)
        values = {name: data[name] for name in ("depth", "states")}
        values |= {name: None if data[name] is None else json.dumps(data[name]) for name in ("state", "group")}
        values |= {"label": _node_label(node), "flags": " ".join(node.flags), "violates": " ".join(node.violates)}
        _add_data_elements(ElementTree.SubElement(parent, "node", id=node.id), "node", GRAPHML_NODE_KEYS, values)
    for number, edge in enumerate(graph.edges, start=1):
        action = edge.label or edge.action
        name = printable(action) if edge.arguments is None else format_call(action, edge.arguments)
        values = {"label": name, "action": edge.action, "steps": edge.steps, "flags": " ".join(sorted(edge.flags))}
        values["arguments"] = None if edge.arguments is None else json.dumps(dict(edge.arguments))
        values["violates"] = " ".join(edge.violates)
        element = ElementTree.SubElement(parent, "edge", id=f"e{number}", source=edge.source, target=edge.target)
        _add_data_elements(element, "edge", GRAPHML_EDGE_KEYS, values)
    ElementTree.indent(root)
    # ASCII with character references stays valid in any output encoding.
    return str(ElementTree.tostring(root, encoding="us-ascii", xml_declaration=True), "ascii") + "\n"


def _node_label(node: StateNode) -> str:
    if node.fault is not None:
        return f"fails: {printable(node.fault.message)}"
    if node.state is not None:
        return ", ".join(f"{printable(name)}: {format_value(value)}" for name, value in node.state.items())
    return ", ".join(format_value(value) for value in node.group or ())


def _add_data_elements(element: ElementTree.Element, domain: str, keys: dict[str, str], values: dict[str, Any]) -> None:
    """Append a `<data>` child to `element` for each non-empty value, in the order of `keys`."""
    for name in keys:
        if values[name] not in (None, ""):
            # XML does not allow control characters.
            ElementTree.SubElement(element, "data", key=f"{domain}_{name}").text = printable(str(values[name]))
