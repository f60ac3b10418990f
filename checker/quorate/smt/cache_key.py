"""What the answers of z3 depend on, beside the question. z3 itself is not loaded for it."""

from __future__ import annotations

import functools
import os
from pathlib import Path

from quorate.host.cache import source_digest


@functools.cache
def z3_version() -> str:
    """The version of z3, as the name of what its installer left beside it: to import z3 takes longer than a check."""
    from importlib.util import find_spec

    spec = find_spec("z3")
    places = [] if spec is None else [Path(place).parent for place in spec.submodule_search_locations or ()]
    names = (name for place in places for name in os.listdir(place))  # noqa: PTH208 - a path object for each package
    found = [name for name in names if name.startswith("z3_solver-") and name.endswith(".dist-info")]
    if len(found) == 1:
        return found[0]
    import z3

    return str(z3.get_full_version())


def answered_by_z3(*folders: str) -> str:
    """All that an answer of z3 depends on, beside the question: its version, and the code in `folders` that asked, with
    what that is made of."""
    return f"{z3_version()} {source_digest('compiler', 'data', 'smt', 'host', 'language', *folders)}"
