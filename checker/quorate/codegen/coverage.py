"""Condition coverage: two bits per site, set by the kernel, that record whether it was ever true and ever false.

The sites are each `require`, `within` and `if` of an action, and each quantifier of a property whose range may be empty
(its first bit means that it had an element, its second that it was evaluated). Quantifiers in action guards are not
tracked: they are the inner loops of the search, and the enclosing `require` already reflects their result.

If a capacity prunes, each send is a site too. Its first bit means that a step which reached it was taken, and its
second that a capacity pruned such a step.
"""

import functools
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from quorate.compiler import ir
from quorate.compiler.ir_walk import once_per_object, walk_ir

SITES_PER_WORD = 32


@dataclass(frozen=True)
class CoveragePlan:
    """The layout of one entry point's coverage bits: the index of its first word, and its sites in order.
    `sends` are those of the sites that mark a send."""

    first_word: int
    sites: tuple[int, ...]
    sends: tuple[int, ...] = ()

    @functools.cached_property
    def words(self) -> int:
        """The number of 64-bit words that the coverage bits occupy."""
        return -(-len(self.sites) // SITES_PER_WORD)

    @functools.cached_property
    def words_with_sends(self) -> list[int]:
        return sorted({self.sites.index(site) // SITES_PER_WORD for site in self.sends})


def plan_coverage(system: ir.System) -> tuple[CoveragePlan, ...]:
    """Return one coverage plan per action, followed by one per property."""
    plans, first = [], 0
    action_sites = [
        [site for kind, site in _part_sites(action) if kind != "quantifier" and system.sites[site].is_written]
        for action in system.actions
    ]
    # Step invariants are not evaluated on every step, so their coverage is not tracked.
    property_sites = [
        [site for _, site in _part_sites(prop)] if not prop.is_step_invariant else [] for prop in system.properties
    ]
    for sites in (*action_sites, *property_sites):
        distinct = tuple(dict.fromkeys(sites))
        sends = tuple(site for site in distinct if system.sites[site].kind == ir.SEND)
        plan = CoveragePlan(first, distinct, sends)
        plans.append(plan)
        first += plan.words
    return tuple(plans)


@once_per_object
def _part_sites(part: ir.ActionIR | ir.PropertyIR) -> list[tuple[str, int]]:
    return list(condition_sites(part.body if isinstance(part, ir.ActionIR) else part.condition))


def condition_sites(part: Any) -> Iterator[tuple[str, int]]:
    """Yield (kind, site) for each guard, branch and possibly empty quantifier in an IR subtree."""
    for node in walk_ir(part):
        if isinstance(node, ir.Guard) and node.kind != "assert":
            yield node.kind, node.site
        if isinstance(node, ir.Branch) and node.site is not None:
            yield "branch", node.site
        if isinstance(node, ir.Fold) and may_be_empty(node):
            yield "quantifier", node.site


def may_be_empty(node: ir.Fold) -> bool:
    """Return True if `node` is an `any` or `all` whose range may be empty."""
    return node.kind in ("any", "all") and any(
        loop.conditions or not isinstance(loop.domain, ir.AllOf) for loop in node.loops
    )


def decode_coverage(plans: tuple[CoveragePlan, ...], words: list[int]) -> Iterator[tuple[int, bool, bool]]:
    """Yield (site, first bit, second bit) for every site in `plans`, read from the coverage `words`."""
    for plan in plans:
        for k, site in enumerate(plan.sites):
            bits = words[plan.first_word + k // SITES_PER_WORD] >> 2 * (k % SITES_PER_WORD)
            yield site, bool(bits & 1), bool(bits & 2)
