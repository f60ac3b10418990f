"""Wording for the parameter values that a proof covers."""

from __future__ import annotations

import re

from quorate.data.errors import join_names
from quorate.data.nouns import is_plural, plural_node_noun
from quorate.data.proof_scope import ParameterRange, ProofScope
from quorate_reports.text.values import printable


def format_scope(scope: ProofScope) -> str:
    """Describe the free parameters of a proof, as in "for any number of servers and any max_term"."""
    if not scope.free:
        return "for runs of any length"
    counts = [entry for entry in scope.free if _node_noun(entry)]
    unlimited = [_node_noun(entry) for entry in counts if not entry.is_restricted]
    parts = [f"any number of {join_names(unlimited)}"] if unlimited else []
    parts += [_format_node_range(entry) for entry in counts if entry.is_restricted]
    others = [entry for entry in scope.free if entry not in counts]
    parts += [printable(str(entry) if entry.is_restricted else f"any {entry.name}") for entry in others]
    conditions = f", if {printable(join_names(scope.conditions))}" if scope.conditions else ""
    return f"for {join_names(parts)}{conditions}"


def format_full_scope(scope: ProofScope) -> str:
    """Describe a proof's free and fixed parameters, as in "for any rounds with servers=3"."""
    fixed = join_names([f"{printable(name)}={value}" for name, value in scope.fixed])
    return f"{format_scope(scope)} with {fixed}" if scope.free and fixed else format_scope(scope)


def _format_node_range(entry: ParameterRange) -> str:
    nodes = _node_noun(entry)
    if entry.maximum is None:
        return f"{entry.minimum} or more {nodes}"
    return f"{entry.minimum} to {entry.maximum} {nodes}"


def _node_noun(entry: ParameterRange) -> str:
    """Return the plural noun for the nodes that a type or parameter counts, or "" for a name such as `n` or `size`."""
    if not entry.is_node_count:
        return ""
    name = printable(entry.name)
    if name[:1].isupper():
        return plural_node_noun(name)
    counted = re.sub(r"^(n|num|number_of|max)_|_count$", "", name)
    if name.endswith("_count"):
        return plural_node_noun(counted)
    return counted.replace("_", " ") if is_plural(counted) else ""
