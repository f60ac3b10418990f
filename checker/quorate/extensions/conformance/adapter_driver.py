"""Step-by-step execution of the code under test through its adapter, whose methods may be coroutines."""

import asyncio
import inspect
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

from quorate.extensions.conformance.adapter import Adapter


class AdapterDriver:
    """A fresh instance of the code under test. Its coroutines share one event loop until `teardown`."""

    def __init__(self, adapter: type[Adapter]) -> None:
        self._runner: asyncio.Runner | None = None
        self._adapter = adapter()

    def call_action(self, action: str, arguments: Mapping[str, Any]) -> None:
        self._await_if_needed(getattr(self._adapter, action)(**arguments))

    def state(self) -> Mapping[str, Any]:
        observed: Mapping[str, Any] = self._await_if_needed(self._adapter.state())
        return observed

    def teardown(self) -> None:
        """Shut down the code and cancel the tasks that remain on its event loop."""
        teardown: Callable[[], Any] = self._adapter.teardown
        try:
            self._await_if_needed(teardown())
        finally:
            if self._runner is not None:
                self._runner.close()

    def _await_if_needed(self, result: Any) -> Any:
        if not inspect.isawaitable(result):
            return result
        self._runner = self._runner or asyncio.Runner()
        return self._runner.run(_as_coroutine(result))


async def _as_coroutine(awaitable: Awaitable[Any]) -> Any:
    return await awaitable
