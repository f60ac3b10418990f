"""Wording for the scope of a verdict: the parameter values that a proof covers, and the limits that stayed fixed."""

import re
import textwrap
from collections.abc import Collection, Sequence

from quorate.data.errors import join_names
from quorate.data.nouns import is_plural, node_noun, plural_node_noun, pluralize
from quorate.data.proof_scope import ParameterRange, ProofScope, ScopeLimit
from quorate_reports.text.console import TextPage
from quorate_reports.text.values import printable

MAX_LINES = 2
MAX_TABLE_WIDTH = 60
"""The width to which a constant table is cut. JSON has all of it."""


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
    nodes = {limit.name: limit for limit in scope.fixed_nodes if not limit.is_implied}
    values = [f"{printable(name)}={value}" for name, value in scope.fixed if name not in nodes]
    fixed = join_names([*values, *map(format_limit, nodes.values())])
    return f"{format_scope(scope)} with {fixed}" if scope.free and fixed else format_scope(scope)


def format_limit(limit: ScopeLimit) -> str:
    """Format a limit as `MAX_TERM=2`, `3 servers`, `term in 0..2` or `len(log) <= 3`."""
    name = printable(limit.name)
    match limit.kind:
        case "constant":
            text = printable(str(limit.value))
            return f"{name}={text if len(text) <= MAX_TABLE_WIDTH else text[: MAX_TABLE_WIDTH - 1] + '…'}"
        case "nodes":
            return pluralize(limit.value, node_noun(name), plural_node_noun(name)) if name else f"Node({limit.value})"
        case "range":
            return f"{name} in {limit.value[0]}..{limit.value[1]}"
        case "capacity":
            return f"len({name}) <= {limit.value}"


def format_limits(
    limits: Sequence[ScopeLimit], width: int | None = None, title: str = "Given", *, keeps_lengths: bool = False
) -> str:
    """Return a line that lists the limits, or "" if there are none.

    With a `width`, it omits those that the parameters imply, and is cut to wrap into at most two lines.
    `keeps_lengths` never cuts a capacity, because a proof for any size may have unrolled that sequence.
    """
    shown = [limit for limit in limits if width is None or not limit.is_implied]
    count = len(shown)
    while True:
        rest = [f"{count - len(shown)} more (see -v)"] if len(shown) < count else []
        line = f"{title}: {', '.join([*map(format_limit, shown), *rest])}"
        optional = [limit for limit in shown if not keeps_lengths or limit.kind not in ("capacity", "nodes")]
        if width is None or not optional or len(textwrap.wrap(line, width, subsequent_indent="  ")) <= MAX_LINES:
            return line if count else ""
        # The numbers of nodes are the last to go.
        shown.remove(next((limit for limit in reversed(optional) if limit.kind != "nodes"), optional[-1]))


def write_limits(
    page: TextPage, limits: Sequence[ScopeLimit], *, verbose: bool = False, keeps_lengths: bool = False
) -> None:
    if line := format_limits(limits, None if verbose else page.width - 2, keeps_lengths=keeps_lengths):
        page.line(line, indent=2, hang=2)


def unstated_node_counts(limits: Sequence[ScopeLimit], parameters: Collection[str]) -> list[ScopeLimit]:
    """Return the node counts among the limits, except those that are set by name, as in `Server=3`."""
    return [limit for limit in limits if limit.kind == "nodes" and limit.name not in parameters]


def _format_node_range(entry: ParameterRange) -> str:
    nodes = _node_noun(entry)
    if entry.maximum is None:
        return f"{entry.minimum} or more {nodes}"
    return f"{entry.minimum} to {entry.maximum} {nodes}"


def _node_noun(entry: ParameterRange) -> str:
    return counted_nodes(printable(entry.name)) if entry.is_node_count else ""


def counted_nodes(name: str) -> str:
    """Return the plural noun for the nodes that a type or parameter counts, or "" for a name such as `n` or `size`."""
    if name[:1].isupper():
        return plural_node_noun(name)
    counted = re.sub(r"^(n|num|number_of|max)_|_count$", "", name)
    if name.endswith("_count"):
        return plural_node_noun(counted)
    return counted.replace("_", " ") if is_plural(counted) else ""
