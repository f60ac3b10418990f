"""The code behind an adapter, as tests drive it: one step after the other. Its methods may be coroutines."""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

from quorate.analyses.conformance.adapter import Adapter


class DrivenCode:
    """A fresh program. What its adapter awaits runs on one event loop until `teardown`, as in a service."""

    def __init__(self, adapter: type[Adapter]) -> None:
        self._loop: asyncio.Runner | None = None
        self._code = adapter()

    def do(self, action: str, arguments: Mapping[str, Any]) -> None:
        """Have the code take a step."""
        self._awaited(getattr(self._code, action)(**arguments))

    def state(self) -> Mapping[str, Any]:
        """What can be seen of its state."""
        seen: Mapping[str, Any] = self._awaited(self._code.state())
        return seen

    def teardown(self) -> None:
        """End the code, and what it has left on its loop."""
        end: Callable[[], Any] = self._code.teardown
        try:
            self._awaited(end())
        finally:
            if self._loop is not None:
                self._loop.close()

    def _awaited(self, answer: Any) -> Any:
        if not inspect.isawaitable(answer):
            return answer
        self._loop = self._loop or asyncio.Runner()
        return self._loop.run(_wait_for(answer))


async def _wait_for(answer: Awaitable[Any]) -> Any:
    return await answer
