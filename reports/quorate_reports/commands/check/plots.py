"""Small bar charts as inline SVG. Labels are left to the surrounding HTML, so that they do not scale with the chart."""

from collections.abc import Sequence
from dataclasses import dataclass

from markupsafe import Markup

MAX_BARS = 160
PLOT_HEIGHT = 100


@dataclass(frozen=True)
class DepthHistogram:
    """A bar chart of new states per BFS depth, with a one-sentence summary and the values for its axis labels."""

    svg: Markup
    summary: str
    tallest: int
    last: int


def depth_histogram(levels: Sequence[int]) -> DepthHistogram | None:
    """Plot the number of new states at each depth, or return None if there are fewer than two depths.

    Adjacent depths share a bar if there are more than `MAX_BARS`.
    """
    if len(levels) < 2:
        return None
    bin_size = -(-len(levels) // MAX_BARS)
    bins = [(start + 1, levels[start : start + bin_size]) for start in range(0, len(levels), bin_size)]
    tallest = max(sum(counts) for _, counts in bins)
    bars = []
    for index, (first, counts) in enumerate(bins):
        states = sum(counts)
        height = max(1.0, PLOT_HEIGHT * states / tallest)
        last = first + len(counts) - 1
        label = f"depth {first}" if first == last else f"depths {first} to {last}"
        bars.append(
            f'<rect x="{index * 10 + 1}" y="{PLOT_HEIGHT - height:.1f}" width="8" height="{height:.1f}">'
            f"<title>{label}: {states:,} states</title></rect>"
        )
    widest = levels.index(max(levels)) + 1
    summary = f"{len(levels):,} levels; peak of {max(levels):,} states at depth {widest:,}"
    svg = Markup(
        f'<svg class="plot" viewBox="0 0 {len(bins) * 10} {PLOT_HEIGHT}" preserveAspectRatio="none" role="img" '
        f'aria-label="{summary}">{"".join(bars)}</svg>'
    )
    return DepthHistogram(svg, summary, tallest, len(levels))


def proportion_bar(value: int, maximum: int) -> Markup:
    """Draw `value` as an unlabeled horizontal bar whose full width represents `maximum`."""
    width = 100 * value / maximum if maximum else 0
    bar = f'<rect x="0" y="0" width="{max(width, 0.8):.1f}" height="10"/>' if value else ""
    return Markup(
        f'<svg class="bar" viewBox="0 0 100 10" preserveAspectRatio="none" aria-hidden="true">'
        f'<rect class="ground" x="0" y="0" width="100" height="10"/>{bar}</svg>'
    )
