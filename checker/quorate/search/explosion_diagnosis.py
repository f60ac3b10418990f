"""Finds the variables that make a state space large, by the values that each takes, level by level.

A variable whose values multiply from level to level is what makes a space explode: a counter without an end, a log that
nothing truncates, a network that keeps what nobody reads.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from quorate.codegen.kernel import Kernel
from quorate.codegen.packing.layout import WORD, own_bits
from quorate.data.results import Growth
from quorate.search.results import Explored

SAMPLE = 1_000
LEVELS = 8
SOON = 10_000
"""The states among which most variables take a second value."""


def growth(search: Explored) -> tuple[Growth, ...]:
    """The variables of the model, the one with most values first.

    Levels are sampled, at most `SAMPLE` states each and `LEVELS` of them, evenly, the last one among them.
    """
    last = max(0, len(search.levels) - 1)
    chosen = sorted({last * step // max(1, LEVELS - 1) for step in range(LEVELS)})
    samples = [_sample(search, level) for level in chosen]
    depths, sizes = tuple(level + 1 for level in chosen), tuple(map(len, samples))
    counts = [dict(_values(search, sample)) for sample in samples]
    found = [
        Growth(name, depths, tuple(count[name] for count in counts), sizes)
        for name, _ in search.kernel.system.variables
    ]
    return tuple(sorted(found, key=lambda item: -max(item.values)))


def widest(search: Explored) -> str:
    """The variable that takes most values in the last level, and how many, as text."""
    sample = _sample(search, -1)
    found = max(_values(search, sample), key=lambda item: item[1])
    return f"{found[0]} takes {found[1]:,} values in {len(sample):,} states"


def busiest(search: Explored) -> str | None:
    """The action that took most steps, and its share, as text."""
    actions = search.kernel.system.actions
    taken = dict.fromkeys((action.name for action in actions), 0)
    for action, count in zip(actions, search.steps, strict=True):
        taken[action.name] += count
    total, name = sum(taken.values()), max(taken, key=lambda name: taken[name], default=None)
    return f"{name} took {taken[name]:,} of the steps ({taken[name] / total:.0%})" if name and total else None


def unchanged(search: Explored) -> tuple[str, ...]:
    """The variables that have one value in all states found, where there are several states."""
    if sum(search.levels) < 2:
        return ()
    # usually all variables change early, and the other states need not be read
    left = constant(search.kernel, search.variation(SOON))
    return left and constant(search.kernel, search.variation())


def constant(kernel: Kernel, variation: Sequence[int]) -> tuple[str, ...]:
    """The variables of which no bit is set in `variation`, the words of a state."""
    bits = _number(variation)
    return tuple(name for name, shift, mask in _parts(kernel) if not bits >> shift & mask)


def _number(words: Iterable[int]) -> int:
    """A state as one number."""
    return sum(word << position * WORD for position, word in enumerate(words))


def _parts(kernel: Kernel) -> list[tuple[str, int, int]]:
    """The name, shift and mask of each variable in a state taken as one number."""
    firsts = kernel.layout.firsts
    return [(name, firsts[name], (1 << own_bits(kind)) - 1) for name, kind in kernel.system.variables]


def _values(search: Explored, sample: list[int]) -> list[tuple[str, int]]:
    """The number of different values that each variable takes in some states."""
    return [(name, len({state >> shift & mask for state in sample})) for name, shift, mask in _parts(search.kernel)]


def _sample(search: Explored, level: int) -> list[int]:
    """States of a level, each as one number, evenly chosen."""
    return [_number(state) for state in search.sample(level, SAMPLE)] if search.levels else []
