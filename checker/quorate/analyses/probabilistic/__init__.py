"""How likely is something in a model, and how long does it take?

`mdp_builder.py` makes a Markov decision process of the model; the files that solve it know nothing of models.

SciPy is imported where a matrix is made: it need not be installed.
"""

from importlib.util import find_spec

from quorate.data.errors import UsageError
from quorate.host import shell


def ask_for_scipy() -> None:
    """Raises UsageError if SciPy is not installed."""
    if find_spec("scipy") is None:
        raise UsageError(
            "chances are computed with SciPy, which is not installed",
            hint=shell.join(["pip", "install", "quorate-checker[chance]"]),
        )
