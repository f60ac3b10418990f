"""The explorer as a web application: pages to read, for one host name, refused to other origins."""

from __future__ import annotations

import asyncio
import contextlib
import ipaddress
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from typing import Any

from starlette.applications import Starlette
from starlette.middleware import Middleware
from starlette.requests import Request
from starlette.responses import HTMLResponse, PlainTextResponse, Response
from starlette.routing import Route

from quorate.data.errors import InternalError, UsageError
from quorate_reports.commands.explore.limited_worker import BoundedAnswers
from quorate_reports.commands.explore.page import Background, PageRequest, answered, refusal_html
from quorate_reports.html.interactive_walk import ModelExplorer

SECONDS = 2.0
"""The processor time that one answer may take."""
LOOPBACK = ("localhost", "127.0.0.1", "[::1]")
HEADERS = {
    "Cache-Control": "no-store",
    "Content-Security-Policy": "frame-ancestors 'none'",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "X-Content-Type-Options": "nosniff",
}


@dataclass(frozen=True)
class HostNames:
    """The values of the header `Host` that mean this server.

    A name of another site that was made to point here (DNS rebinding) is none of them. A server that listens on all
    addresses is also known by any address, which no site can take for a name. The port may be any: `ssh -L`, a
    container and an editor forward another one.
    """

    known: frozenset[str]
    any_address: bool

    @classmethod
    def of(cls, address: str, asked: str) -> HostNames:
        """The names of a server that listens at an address, by the host that was asked for."""
        bound = ipaddress.ip_address(address)
        own = f"[{address}]" if bound.version == 6 else address
        names = {own, asked.lower(), *(LOOPBACK if bound.is_loopback or bound.is_unspecified else ())}
        return cls(frozenset(names), bound.is_unspecified)

    def has(self, host: str) -> bool:
        """True if a header names this server."""
        name = re.sub(r":\d*$", "", host.lower())
        return name in self.known or (self.any_address and _is_address(name))


def _is_address(name: str) -> bool:
    try:
        ipaddress.ip_address(name.removeprefix("[").removesuffix("]"))
    except ValueError:
        return False
    return True


class SameOrigin:
    """Answers 403 to whatever does not come from the server's own pages, or from a reader who follows an address."""

    def __init__(self, app: Any, names: HostNames) -> None:
        self.app, self.names = app, names

    async def __call__(self, scope: Any, receive: Any, send: Any) -> None:
        """Handle one request."""
        if scope["type"] == "http":
            refusal = self._refusal(Request(scope))
            if refusal is not None:
                await PlainTextResponse(f"{refusal}\n", 403, HEADERS)(scope, receive, send)
                return
        await self.app(scope, receive, send)

    def _refusal(self, request: Request) -> str | None:
        headers = request.headers
        host = headers.get("host", "")
        if not self.names.has(host):
            return "this server does not go by that name"
        origin = headers.get("origin")
        if origin is not None and origin.lower() != f"http://{host.lower()}":
            return "requests of other origins are refused"
        foreign = headers.get("sec-fetch-site", "none") not in ("none", "same-origin")
        if foreign and (headers.get("sec-fetch-mode"), headers.get("sec-fetch-dest")) != ("navigate", "document"):
            return "requests of other sites are refused"
        return None


@contextlib.contextmanager
def explorer_app(
    walker: ModelExplorer, background: Callable[[], Background | None], names: HostNames, *, seconds: float = SECONDS
) -> Iterator[Starlette]:
    """The application, while this lasts. It is read only: no request changes anything, the address says it all. An
    answer that takes more than so many seconds of processor time is refused."""
    answers = BoundedAnswers(partial(answered, walker), seconds)

    async def respond(request: Request) -> Response:
        path, expression = (request.query_params.get(name, "").strip() for name in ("path", "eval"))
        asked = PageRequest(request.url.path == "/", path, expression, background())
        try:
            found = await asyncio.to_thread(answers.ask, asked)
        except InternalError as error:
            found = 500, refusal_html(walker, error)
        if found is None:
            hint = "let the expression range over less" if expression else "try a smaller model"
            refusal = UsageError(f"this takes more than {seconds:g} s, or too much memory", hint=hint)
            found = 503, refusal_html(walker, refusal)
        return HTMLResponse(found[1], found[0], HEADERS)

    with contextlib.closing(answers):
        routes = [Route("/", respond), Route("/beside", respond)]
        app = Starlette(routes=routes, middleware=[Middleware(SameOrigin, names=names)])
        # a server that ends does not wait for an answer
        app.state.end_answers = answers.close
        yield app
