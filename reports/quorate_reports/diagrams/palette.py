"""The fonts and the light and dark color themes of all diagrams and HTML reports."""

from dataclasses import dataclass

FONT = "system-ui,DejaVu Sans,Helvetica,Arial,sans-serif"
MONO_FONT = "ui-monospace,DejaVu Sans Mono,Menlo,Consolas,monospace"


@dataclass(frozen=True)
class Palette:
    """A color theme, by role: `node` for steps of nodes, `shared` for variables, `bad` for violations.

    `paper` is the page background and `ground` the background of diagrams and cards. `x_fill` is the fill behind `x`.
    """

    paper: str
    ground: str
    text: str
    soft: str
    line: str
    tint: str
    node: str
    node_fill: str
    shared: str
    shared_fill: str
    bad: str
    bad_fill: str
    good: str
    good_fill: str
    warn: str
    warn_fill: str
    milestone: str


def blend(background: str, color: str, opacity: float) -> str:
    """Return the `#rrggbb` color that results from painting `color` over `background` with the given opacity."""
    pairs = zip(bytes.fromhex(background[1:]), bytes.fromhex(color[1:]), strict=True)
    return f"#{bytes(round(below + (above - below) * opacity) for below, above in pairs).hex()}"


LIGHT = Palette(
    paper="#fbfbfa", ground="#ffffff", text="#1d2125", soft="#5b636b", line="#c3c8ce", tint="#f5f6f8",
    node="#4a6fb5", node_fill="#e8eefc", shared="#80868b", shared_fill="#eef0f2",
    bad="#b3261e", bad_fill="#fbe9e7", good="#137333", good_fill="#e6f4ea", warn="#9a5700", warn_fill="#fdf1dc",
    milestone="#6639ba",
)  # fmt: skip
DARK = Palette(
    paper="#111416", ground="#181b1f", text="#e4e7ea", soft="#a3abb3", line="#4a5158", tint="#1f2327",
    node="#8aa8e6", node_fill="#24304a", shared="#9aa0a6", shared_fill="#303438",
    bad="#f5a19a", bad_fill="#4d1f1c", good="#81c995", good_fill="#17381f", warn="#f0b35a", warn_fill="#45340f",
    milestone="#c3a6ff",
)  # fmt: skip

SHADES = ("#98a1ab", "#f0b23e", "#3578d8", "#1fa58c", "#c070c8", "#a5764a", "#54bfe8", "#e3cb2c", "#62b455")
"""The colors that distinguish the values of a variable in both themes. Red is reserved for violations."""
SHADE_COUNT = len(SHADES)
