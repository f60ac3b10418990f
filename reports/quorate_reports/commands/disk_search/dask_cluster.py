"""The workers of a Dask cluster, on which a search is done."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

from quorate.data.errors import UsageError
from quorate.host import shell

if TYPE_CHECKING:
    from concurrent.futures import Executor

PATIENCE = 10
"""How many seconds a scheduler may take to answer."""
START = 60
"""How many seconds the first worker may take to start."""


@contextmanager
def workers_of(address: str | None) -> Iterator[Executor | None]:
    """An executor on the workers that the scheduler at an address has; None without an address.

    Raises UsageError if Dask is not installed, or nobody answers.
    """
    if address is None:
        yield None
        return
    try:
        import distributed
    except ImportError:
        raise UsageError(
            "--cluster needs Dask", hint=shell.join(["pip", "install", "quorate-checker[cluster]"])
        ) from None
    import logging

    dask: Any = distributed  # only parts of it have types
    # it says at length what we say in a sentence
    logging.getLogger("distributed").setLevel(logging.CRITICAL)
    try:
        client = dask.Client(address, timeout=PATIENCE)
    except (OSError, ValueError) as error:
        raise UsageError(f"--cluster {address}: no scheduler answers ({error})", hint="dask scheduler") from None
    with client:
        try:
            client.wait_for_workers(1, timeout=START)
        except TimeoutError:
            raise UsageError(
                f"--cluster {address}: the scheduler has no workers", hint=f"dask worker {address}"
            ) from None
        yield client.get_executor(pure=False)
