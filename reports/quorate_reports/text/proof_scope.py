"""Wording for the parameter values that a proof covers."""

from __future__ import annotations

import re

from quorate.data.errors import join_names
from quorate.data.proof_scope import ParameterRange, ProofScope
from quorate_reports.text.values import printable


def format_scope(scope: ProofScope) -> str:
    """Describe the free parameters of a proof, as in "for any number of servers and any max_term"."""
    if not scope.free:
        return "for runs of any length"
    counts = [entry for entry in scope.free if entry.is_node_count]
    unlimited = [plural_node_name(printable(entry.name)) for entry in counts if not entry.is_restricted]
    parts = [f"any number of {join_names(unlimited)}"] if unlimited else []
    parts += [_format_node_range(entry) for entry in counts if entry.is_restricted]
    others = [entry for entry in scope.free if not entry.is_node_count]
    parts += [printable(str(entry) if entry.is_restricted else f"any {entry.name}") for entry in others]
    conditions = f", if {printable(join_names(scope.conditions))}" if scope.conditions else ""
    return f"for {join_names(parts)}{conditions}"


def format_full_scope(scope: ProofScope) -> str:
    """Describe a proof's free and fixed parameters, as in "for any rounds with servers=3"."""
    fixed = join_names([f"{printable(name)}={value}" for name, value in scope.fixed])
    return f"{format_scope(scope)} with {fixed}" if scope.free and fixed else format_scope(scope)


def _format_node_range(entry: ParameterRange) -> str:
    nodes = plural_node_name(printable(entry.name))
    if entry.maximum is None:
        return f"{entry.minimum} or more {nodes}"
    return f"{entry.minimum} to {entry.maximum} {nodes}"


def plural_node_name(name: str) -> str:
    """Turn a type name such as `ResourceManager` into a plural noun. A parameter such as `servers` already is one."""
    if len(name) <= 2 or name.isupper():
        # An abbreviation such as `N` or `RM` has no natural plural.
        return f"{name} nodes"
    if not name[:1].isupper():
        return name
    noun = re.sub(r"(?<=[a-z0-9])(?=[A-Z])|_", " ", name).lower()
    if noun.endswith("y") and noun[-2:-1] not in "aeiou":
        return f"{noun[:-1]}ies"
    return f"{noun}es" if noun.endswith(("s", "x", "ch", "sh")) else f"{noun}s"
