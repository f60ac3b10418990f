"""Cache entries for solver results, located without importing z3."""

import functools
import os
from pathlib import Path

from quorate.host.cache import CacheEntry, cache_entry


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


def solver_cache_entry(folder: Path | None, kind: str, *question: object) -> CacheEntry:
    """Return the entry for this version of z3's answer. `question` holds all the data that the query is built from."""
    return cache_entry(folder, kind, z3_version(), *question)
