"""Probabilistic model checking: reachability probabilities and expected rewards of Markov decision processes.

Read `analysis.py` first. `mdp_builder.py` turns a model into an MDP; the solvers are independent of models.

SciPy is an optional dependency, so it is imported inside the functions that need it.
"""

from importlib.util import find_spec

from quorate.data.errors import UsageError
from quorate.host import shell


def require_scipy() -> None:
    """Raise UsageError if SciPy is not installed."""
    if find_spec("scipy") is None:
        raise UsageError(
            "computing probabilities requires SciPy, which is not installed",
            hint=shell.join_command(["pip", "install", "quorate-checker[chance]"]),
        )
