"""Diagnosis of state explosion, by counting the distinct values of each variable in samples of the BFS levels.

A variable whose values multiply from level to level is the usual cause: an unbounded counter, a log that is never
truncated, or a network that retains unread messages.
"""

from collections import Counter
from collections.abc import Sequence

from quorate.codegen.kernel import Kernel
from quorate.codegen.packing.buffers import join_words
from quorate.codegen.packing.codec import decode_at
from quorate.codegen.packing.layout import occupied_bits
from quorate.data.search_statistics import Growth
from quorate.language.model import Model
from quorate.language.transform.generated_steps import step_label, variable_label
from quorate.language.types import NetworkType, NetworkValue
from quorate.search.engine import ExactSearch

STATES_PER_SAMPLE = 1_000
SAMPLED_LEVELS = 8
EARLY_STATES = 10_000
"""Most variables take a second value within this many states."""


def variable_growth(search: ExactSearch, model: Model) -> tuple[Growth, ...]:
    """Return each variable's number of distinct values by depth, starting with the variable that has the most. Values
    are counted in samples of evenly spaced levels, including the last."""
    last = max(0, len(search.levels) - 1)
    levels = sorted({last * step // max(1, SAMPLED_LEVELS - 1) for step in range(SAMPLED_LEVELS)})
    samples = [_sample_as_ints(search, level) for level in levels]
    depths, sizes = tuple(level + 1 for level in levels), tuple(map(len, samples))
    counts = [dict(_count_distinct_values(search, sample)) for sample in samples]
    rows = []
    for name, _ in search.kernel.system.variables:
        values = tuple(count[name] for count in counts)
        by_message = _count_by_message_type(search.kernel, model, name, samples[-1])
        rows.append(Growth(name, depths, values, sizes, variable_label(model, name), by_message))
    return tuple(sorted(rows, key=lambda row: -max(row.values)))


def _count_by_message_type(kernel: Kernel, model: Model, name: str, sample: list[int]) -> tuple[tuple[str, int], ...]:
    """Return how many values a network takes if it is restricted to each of its message types, largest first."""
    network = model._meta.variables.get(name)
    if not isinstance(network, NetworkType) or len(network.union.options) < 2:
        return ()
    kind = dict(kernel.system.variables)[name]
    contents = {decode_at(kind, state, kernel.layout.offsets[name]) for state in sample}
    # A network lists its messages in a canonical order, so equal parts give equal tuples.
    networks = [list(NetworkValue(network, value)) for value in contents]
    counts = Counter[str]()
    for option in network.union.options:
        parts = {tuple(item for item in messages if item._type.name == option.name) for messages in networks}
        counts[option.describe()] = len(parts)
    return tuple(counts.most_common())


def describe_widest_variable(search: ExactSearch, model: Model | None = None) -> str:
    """Describe the variable with the most distinct values in a sample of the last BFS level."""
    sample = _sample_as_ints(search, -1)
    widest = max(_count_distinct_values(search, sample), key=lambda item: item[1])
    return f"{variable_label(model, widest[0])} takes {widest[1]:,} values in {len(sample):,} sampled states"


def describe_busiest_action(search: ExactSearch, model: Model | None = None) -> str | None:
    actions = search.kernel.system.actions
    steps = dict.fromkeys((action.name for action in actions), 0)
    for action, count in zip(actions, search.step_counts, strict=True):
        steps[action.name] += count
    total, name = sum(steps.values()), max(steps, key=lambda name: steps[name], default=None)
    if not name or not total:
        return None
    return f"{step_label(model, name)} took {steps[name]:,} of the steps ({steps[name] / total:.0%})"


def unchanged_variables(search: ExactSearch) -> tuple[str, ...]:
    """Return the variables with the same value in all discovered states, or none if there is only one state."""
    if sum(search.levels) < 2:
        return ()
    # Usually every variable changes early, which avoids scanning the remaining states.
    candidates = constant_variables(search.kernel, search.varying_bits(EARLY_STATES))
    return candidates and constant_variables(search.kernel, search.varying_bits())


def constant_variables(kernel: Kernel, varying_bits: Sequence[int]) -> tuple[str, ...]:
    bits = join_words(varying_bits)
    return tuple(name for name, shift, mask in _fields(kernel) if not bits >> shift & mask)


def _fields(kernel: Kernel) -> list[tuple[str, int, int]]:
    """Return the name, shift and mask of each variable within a state viewed as one integer."""
    offsets = kernel.layout.offsets
    return [(name, offsets[name], (1 << occupied_bits(kind)) - 1) for name, kind in kernel.system.variables]


def _count_distinct_values(search: ExactSearch, sample: list[int]) -> list[tuple[str, int]]:
    return [(name, len({state >> shift & mask for state in sample})) for name, shift, mask in _fields(search.kernel)]


def _sample_as_ints(search: ExactSearch, level: int) -> list[int]:
    # Test the depth first, because `levels` canonicalizes the whole queue.
    has_states = search.stats.depth or search.levels
    return list(map(join_words, search.sample_level(level, STATES_PER_SAMPLE))) if has_states else []
