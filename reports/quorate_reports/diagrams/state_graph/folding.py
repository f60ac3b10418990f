"""Reduction of the graph around a trace to the trace itself, with its side branches as counts."""

from collections import Counter
from dataclasses import replace

from quorate.analyses.show.results import StateGraph


def fold_side_branches(graph: StateGraph) -> StateGraph:
    """Return the states and steps of the trace and the steps that fail in its last state. Every other step that changes
    a state of the trace is counted in that state's `others`. A graph of groups is returned unchanged."""
    others = {node.id: Counter(node.others) for node in graph.nodes if node.step is not None}
    if not others:
        return graph
    last = max(graph.nodes, key=lambda node: -1 if node.step is None else node.step).id
    edges = []
    for edge in graph.edges:
        if "trace" in edge.flags or ("fault" in edge.flags and edge.source == last):
            edges.append(edge)
        elif edge.source in others and edge.source != edge.target:
            others[edge.source][edge.action] += 1
    labels = {edge.action: edge.label for edge in graph.edges if edge.label}
    targets = {edge.target for edge in edges}
    nodes = []
    for node in graph.nodes:
        if node.id in others or node.id in targets:
            counts: Counter[str] = Counter()
            for action, count in others.get(node.id, Counter()).items():
                counts[labels.get(action, action)] += count
            nodes.append(replace(node, others=dict(counts.most_common())))
    return replace(graph, nodes=tuple(nodes), edges=tuple(edges), radius=0)
