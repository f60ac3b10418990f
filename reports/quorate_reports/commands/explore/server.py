"""The explorer as a read-only Starlette application that rejects unknown hosts and cross-origin requests."""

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
from quorate.language.loading.importer import loaded_files
from quorate_reports.commands.check.watch import read_files
from quorate_reports.commands.explore.limited_worker import LimitedWorker
from quorate_reports.commands.explore.page import CheckStatus, PageRequest, handle_request, render_error_page
from quorate_reports.html.interactive_walk import ModelExplorer

MAX_TIME = 2.0
"""The CPU time, in seconds, that one request may use."""
LOOPBACK_HOSTS = ("localhost", "127.0.0.1", "[::1]")
SECURITY_HEADERS = {
    "Cache-Control": "no-store",
    "Content-Security-Policy": "frame-ancestors 'none'",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "X-Content-Type-Options": "nosniff",
}


@dataclass(frozen=True)
class AllowedHosts:
    """The `Host` header values that this server accepts, as a defense against DNS rebinding.

    A server that listens on all interfaces also accepts any IP address, since an address cannot be rebound. The port is
    ignored, because `ssh -L`, containers and editors forward from other ports.
    """

    names: frozenset[str]
    allows_any_ip: bool

    @classmethod
    def for_listener(cls, address: str, host: str) -> AllowedHosts:
        """Return the allowed hosts for a server bound to the IP `address`; `host` is the value of `--host`."""
        bound = ipaddress.ip_address(address)
        literal = f"[{address}]" if bound.version == 6 else address
        names = {literal, host.lower(), *(LOOPBACK_HOSTS if bound.is_loopback or bound.is_unspecified else ())}
        return cls(frozenset(names), bound.is_unspecified)

    def allows(self, host: str) -> bool:
        name = re.sub(r":\d*$", "", host.lower())
        return name in self.names or (self.allows_any_ip and _is_ip_address(name))


def _is_ip_address(name: str) -> bool:
    try:
        ipaddress.ip_address(name.removeprefix("[").removesuffix("]"))
    except ValueError:
        return False
    return True


class SameOriginMiddleware:
    """ASGI middleware that responds with 403 to all but same-origin requests and top-level navigations."""

    def __init__(self, app: Any, names: AllowedHosts) -> None:
        self.app, self.hosts = app, names

    async def __call__(self, scope: Any, receive: Any, send: Any) -> None:
        if scope["type"] == "http":
            reason = self._rejection_reason(Request(scope))
            if reason is not None:
                await PlainTextResponse(f"{reason}\n", 403, SECURITY_HEADERS)(scope, receive, send)
                return
        await self.app(scope, receive, send)

    def _rejection_reason(self, request: Request) -> str | None:
        headers = request.headers
        host = headers.get("host", "")
        if not self.hosts.allows(host):
            return "the Host header is not allowed"
        origin = headers.get("origin")
        if origin is not None and origin.lower() != f"http://{host.lower()}":
            return "cross-origin requests are refused"
        is_cross_site = headers.get("sec-fetch-site", "none") not in ("none", "same-origin")
        if is_cross_site and (headers.get("sec-fetch-mode"), headers.get("sec-fetch-dest")) != ("navigate", "document"):
            return "cross-site requests are refused"
        return None


@contextlib.contextmanager
def explorer_app(
    explorer: ModelExplorer, status: Callable[[], CheckStatus | None], names: AllowedHosts, *, seconds: float = MAX_TIME
) -> Iterator[Starlette]:
    """Yield the web application, and stop its worker process on exit. The application is stateless: the URL determines
    the page. A request that needs more than `seconds` of CPU time gets a 503 response."""
    worker = LimitedWorker(partial(handle_request, explorer), seconds)
    sources = loaded_files()

    async def respond(request: Request) -> Response:
        path, expression = (request.query_params.get(name, "").strip() for name in ("path", "eval"))
        edited = tuple(file.name for file, text in read_files(sources).items() if text != sources[file])
        page_request = PageRequest(request.url.path == "/", path, expression, status(), edited)
        try:
            response = await asyncio.to_thread(worker.call, page_request)
        except InternalError as error:
            response = 500, render_error_page(explorer, error, page_request)
        if response is None:
            hint = "try a cheaper expression" if expression else "try a smaller model"
            too_costly = UsageError(f"the request needs more than {seconds:g} s or too much memory", hint=hint)
            response = 503, render_error_page(explorer, too_costly, page_request)
        return HTMLResponse(response[1], response[0], SECURITY_HEADERS)

    with contextlib.closing(worker):
        routes = [Route("/", respond), Route("/beside", respond)]
        app = Starlette(routes=routes, middleware=[Middleware(SameOriginMiddleware, names=names)])
        # Shutdown calls this, so that it does not wait for a request in progress.
        app.state.stop_worker = worker.close
        yield app
