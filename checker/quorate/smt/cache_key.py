"""Cache keys for solver results, computed without importing z3."""

from __future__ import annotations

import functools
import os
from pathlib import Path

from quorate.host.cache import source_digest


@functools.cache
def z3_version() -> str:
    """Identify the z3 version by its dist-info directory, because importing z3 takes longer than a small check."""
    from importlib.util import find_spec

    spec = find_spec("z3")
    site_dirs = [] if spec is None else [Path(path).parent for path in spec.submodule_search_locations or ()]
    names = (name for path in site_dirs for name in os.listdir(path))  # noqa: PTH208 - avoids a Path per package
    dist_infos = [name for name in names if name.startswith("z3_solver-") and name.endswith(".dist-info")]
    if len(dist_infos) == 1:
        return dist_infos[0]
    import z3

    return str(z3.get_full_version())


def solver_cache_key(*folders: str) -> str:
    """Return a cache key that changes with the z3 version, the source in `folders` and the packages that it uses."""
    return f"{z3_version()} {source_digest('compiler', 'data', 'smt', 'host', 'language', *folders)}"
