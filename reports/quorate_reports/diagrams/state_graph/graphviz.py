"""Rendering of DOT source with the optional Graphviz program `dot`."""

import shutil

from quorate.data.errors import UsageError
from quorate_reports.diagrams.png import require_png_size


def has_graphviz() -> bool:
    return shutil.which("dot") is not None


def render_dot(dot: str, file_type: str) -> bytes:
    """Render DOT source as "svg" or "png". Raise UsageError if Graphviz is missing or fails, or a PNG is too large."""
    if not has_graphviz():
        raise UsageError(
            f"rendering a graph as {file_type.upper()} needs the Graphviz program `dot`, which was not found",
            hint="install graphviz (apt-get install graphviz), or use --format dot, json or graphml",
        )
    if file_type == "png":
        require_png_size(render_dot(dot, "svg").decode(errors="replace"))
    import graphviz

    try:
        # Pass the input in one piece. Source.pipe streams it by line and leaves a zombie if `dot` exits early.
        return bytes(graphviz.pipe("dot", file_type, dot.encode(), quiet=True))
    except (graphviz.ExecutableNotFound, graphviz.CalledProcessError, OSError) as error:
        stderr = getattr(error, "stderr", None) or str(error)
        reason = " ".join((stderr.decode(errors="replace") if isinstance(stderr, bytes) else stderr).split())[:200]
        raise UsageError(f"Graphviz cannot render this graph: {reason}", hint="use --format dot instead") from None
