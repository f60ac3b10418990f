"""Probabilistic model checking: reachability probabilities and expected rewards of Markov decision processes.

Read `analysis.py` first. `mdp_builder.py` turns a model into an MDP; the solvers are independent of models.

SciPy is an optional dependency, so it is imported inside the functions that need it.
"""

from importlib.util import find_spec

from quorate.host.extras import missing_extra_error


def require_scipy() -> None:
    """Raise UsageError if SciPy is not installed."""
    if find_spec("scipy") is None:
        raise missing_extra_error("chance", "computing probabilities")
