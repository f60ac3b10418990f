"""The choice of the folder from which suites and proofs reuse results."""

import os
from collections.abc import Iterable
from pathlib import Path

from quorate.host.cache import ResultStore, default_cache_dir


def open_results(sources: Iterable[Path], *, is_fresh: bool) -> ResultStore:
    """Return the store for results about the files `sources`.

    Nothing is stored if the cache is inside their project, where a commit could forge results. A project that contains
    the home directory is exempt, since the default cache is there.
    """
    cache = default_cache_dir().resolve()
    home = Path(os.path.expanduser("~"))  # noqa: PTH111 - `Path.home` raises if there is none
    # Without a home, the path is still "~". It must not be resolved, since that would place it in the project.
    home = home.resolve() if home.is_absolute() else home
    for folder in {source.resolve().parent for source in sources}:
        projects = [folder, *(parent for parent in folder.parents if (parent / ".git").exists())]
        if any(cache.is_relative_to(root) and not home.is_relative_to(root) for root in projects):
            return ResultStore(None, is_fresh)
    return ResultStore(cache, is_fresh)
