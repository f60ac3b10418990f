"""Connect to a Dask cluster for a distributed search."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

from quorate.data.errors import UsageError
from quorate.host.extras import missing_extra_error

if TYPE_CHECKING:
    from concurrent.futures import Executor

CONNECT_TIMEOUT = 10
"""The number of seconds to wait for the scheduler to respond."""
WORKER_TIMEOUT = 60
"""The number of seconds to wait for the first worker to start."""


@contextmanager
def cluster_executor(address: str | None) -> Iterator[Executor | None]:
    """Yield an executor for the Dask scheduler at `address`, or None if there is no address.

    Raises UsageError if Dask is not installed, the scheduler does not respond, or it has no workers.
    """
    if address is None:
        yield None
        return
    try:
        import distributed
    except ImportError:
        raise missing_extra_error("cluster", "--cluster") from None
    import logging

    dask: Any = distributed  # Dask is only partly typed.
    # Silence Dask's verbose logs; failures are reported as a UsageError.
    logging.getLogger("distributed").setLevel(logging.CRITICAL)
    try:
        client = dask.Client(address, timeout=CONNECT_TIMEOUT)
    except (OSError, ValueError) as error:
        raise UsageError(
            f"--cluster {address}: cannot connect to the scheduler ({error})", hint="start one with `dask scheduler`"
        ) from None
    with client:
        try:
            client.wait_for_workers(1, timeout=WORKER_TIMEOUT)
        except TimeoutError:
            raise UsageError(
                f"--cluster {address}: the scheduler has no workers", hint=f"start one with `dask worker {address}`"
            ) from None
        yield client.get_executor(pure=False)
