"""Differential tests of simulated sockets: each program must observe the same as with Linux's loopback sockets."""

import asyncio
import errno
import os
import select
import selectors
import socket
import socketserver
import struct
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress

import pytest

from quorate import schedules

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the simulation has Linux's socket semantics")

ANY_PORT = ("127.0.0.1", 0)


class Probe(ExitStack):
    """A record of what a program observes, and the owner of its sockets."""

    def __init__(self):
        super().__init__()
        self.seen = []

    def __call__(self, function, *args):
        """Record the result of a call, or its error."""
        try:
            self.seen.append(function(*args))
        except OSError as error:
            self.seen.append((type(error).__name__, errno.errorcode.get(error.errno)))
        except (ValueError, TypeError, KeyError, OverflowError) as error:
            self.seen.append(type(error).__name__)

    def readiness(self, sock):
        """Let packets arrive, then record what poll and select report."""
        time.sleep(0.005)
        poller = select.poll()
        poller.register(sock)
        self.seen.append([events for _, events in poller.poll(0)])
        self.seen.append([bool(ready) for ready in select.select([sock], [sock], [sock], 0)])

    def tcp(self):
        return self.enter_context(socket.socket())

    def udp(self):
        sock = self.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        sock.bind(ANY_PORT)
        return sock

    def listener(self):
        return self.enter_context(socket.create_server(ANY_PORT))

    def connection(self):
        listener = self.listener()
        client = self.enter_context(socket.create_connection(listener.getsockname()))
        return client, self.enter_context(listener.accept()[0])

    def refusing_address(self):
        """Return an address that this test has bound, and on which nothing listens."""
        sock = self.tcp()
        sock.bind(ANY_PORT)
        return sock.getsockname()


def unconnected(see):
    sock = see.tcp()
    see.readiness(sock)
    for call in ((sock.recv, 1), (sock.send, b"x"), (sock.getpeername,), (sock.accept,), (sock.shutdown, 2)):
        see(*call)
    see(lambda: (sock.getsockname(), sock.family, sock.type, sock.proto, sock.gettimeout(), sock.getblocking()))
    for address in ("127.0.0.1", ("127.0.0.1", 70_000), ("127.0.0.1", "80"), (None, 80)):
        see(sock.bind, address)
    sock.close()
    for call in ((sock.fileno,), (sock.recv, 1), (sock.getsockname,), (select.select, [sock], [], [], 0)):
        see(*call)


def listening(see):
    listener = see.listener()
    see(see.tcp().bind, listener.getsockname())
    see(listener.bind, ANY_PORT)
    see(see.enter_context(socket.socket(type=socket.SOCK_DGRAM)).bind, listener.getsockname())
    for timeout in (0, 0.005):
        listener.settimeout(timeout)
        see(listener.accept)
    see.readiness(listener)
    client = see.tcp()
    client.connect(listener.getsockname())
    client.send(b"early")
    see.readiness(listener)
    server, address = listener.accept()
    see(lambda: address == client.getsockname() == server.getpeername())
    see(see.enter_context(server).recv, 9)
    see(client.connect, listener.getsockname())
    waiting = see.tcp()
    waiting.connect(listener.getsockname())
    listener.close()
    see.readiness(waiting)
    see(waiting.recv, 1)


def connecting(see):
    see(see.tcp().connect, see.refusing_address())
    see(see.tcp().connect_ex, see.refusing_address())
    for address in (see.refusing_address(), see.listener().getsockname()):
        sock = see.tcp()
        sock.setblocking(False)
        see(sock.connect, address)
        see.readiness(sock)
        see(sock.getsockopt, socket.SOL_SOCKET, socket.SO_ERROR)
        see(sock.getsockopt, socket.SOL_SOCKET, socket.SO_ERROR)
        see.readiness(sock)
        see(sock.send, b"x")
        see(sock.connect_ex, address)


def reading(see):
    client, server = see.connection()
    see(server.recv, 1, socket.MSG_DONTWAIT)
    see.readiness(server)
    client.sendall(b"one two")
    client.sendall(b" three\nfour")
    see.readiness(server)
    see(server.recv, 3, socket.MSG_PEEK)
    see(server.recv, 0)
    see(server.recvfrom, 2)
    see(server.recv_into, bytearray(2))
    see(server.recv, 6, socket.MSG_WAITALL)
    client.shutdown(socket.SHUT_WR)
    see(client.send, b"x")
    with server.makefile("rb") as file:
        see(file.readlines)
    see.readiness(server)
    see(server.send, b"still open")
    server.shutdown(socket.SHUT_WR)
    for sock in (client, server):
        see.readiness(sock)
        see(sock.recv, 99)
        see(sock.recv, 99)


def writing_to_a_closed_peer(see):
    client, server = see.connection()
    server.close()
    for _ in range(3):
        see.readiness(client)
        see(client.send, b"x")
    see(client.recv, 1)


def closing_with_unread_data(see):
    for first_call in ("recv", "send"):
        client, server = see.connection()
        client.send(b"unread")
        see.readiness(server)
        server.close()
        see.readiness(client)
        see(getattr(client, first_call), 1 if first_call == "recv" else b"x")
        see.readiness(client)
        for call in ((client.recv, 1), (client.send, b"x"), (client.getpeername,)):
            see(*call)


def closing_without_lingering(see):
    client, server = see.connection()
    server.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    server.close()
    see.readiness(client)
    see(client.recv, 1)


def dropping_the_last_reference(see):
    listener = see.listener()
    client = see.enter_context(socket.create_connection(listener.getsockname()))
    with pytest.warns(ResourceWarning) if type(listener) is socket.socket else ExitStack():
        listener.accept()
    see(client.recv, 1)


def backpressure(see):
    client, server = see.connection()
    client.setblocking(False)
    sent = 0
    with suppress(BlockingIOError):
        while True:
            sent += client.send(bytes(2**20))
    see(lambda: select.select([], [client], [], 0)[1])
    see(lambda: len(server.recv(sent, socket.MSG_WAITALL)) == sent)
    see.readiness(client)


def datagrams(see):
    sender, receiver = see.udp(), see.udp()
    address = receiver.getsockname()
    receiver.setblocking(False)
    see(receiver.recv, 9)
    see.readiness(receiver)
    see(sender.send, b"x")
    see(sender.listen)
    see(sender.sendto, bytes(65_508), address)
    for payload in (b"", b"truncated", bytes(65_507)):
        see(sender.sendto, payload, address)
        see.readiness(receiver)
        see(lambda: receiver.recvfrom(5, socket.MSG_PEEK)[1] == sender.getsockname())
        see(receiver.recv, 5)
    receiver.connect(see.udp().getsockname())
    sender.sendto(b"from a stranger", address)
    see.readiness(receiver)
    see.readiness(sender)
    sender.connect(address)
    see(sender.send, b"refused")
    see.readiness(sender)
    see(sender.recv, 1)
    see.readiness(sender)


def wakeups(see):
    first, second = map(see.enter_context, socket.socketpair())
    reading_end, writing_end = os.pipe()
    see(first.send, b"now")
    see(second.recv, 9, socket.MSG_DONTWAIT)
    for kind in (selectors.DefaultSelector, selectors.PollSelector, selectors.SelectSelector):
        with kind() as selector:
            selector.register(second, selectors.EVENT_READ, lambda: second.recv(9))
            selector.register(reading_end, selectors.EVENT_READ, lambda: os.read(reading_end, 9))
            see(selector.select, 0.001)
            for wake in (lambda: first.send(b"pair"), lambda: os.write(writing_end, b"pipe")):
                (timer := threading.Timer(0.002, wake)).start()
                see(lambda: [(key.data(), events) for key, events in selector.select()])
                timer.join()
    threading.Timer(0.002, os.close, [writing_end]).start()
    see(os.read, reading_end, 1)
    os.close(reading_end)
    first.close()
    see(second.recv, 1)


def poll_objects(see):
    sock = see.udp()
    for poller in (select.poll(), see.enter_context(select.epoll())):
        see(poller.unregister, sock)
        see(poller.modify, sock, select.POLLIN)
        see(poller.register, sock, select.POLLIN)
        see(poller.register, sock, select.POLLIN)
        see(poller.poll, 0)
        poller.modify(sock, select.POLLOUT)
        see(lambda poller=poller: poller.poll() == [(sock.fileno(), select.POLLOUT)])


def socketserver_with_asyncio_client(see):
    class Shout(socketserver.StreamRequestHandler):
        def handle(self):
            self.wfile.write(self.rfile.read().upper())

    async def ask():
        reader, writer = await asyncio.open_connection(*server.server_address)
        writer.write(b"ab" * 300_000)
        await writer.drain()
        writer.write_eof()
        answer = await reader.read()
        writer.close()
        return answer == b"AB" * 300_000

    with socketserver.ThreadingTCPServer(ANY_PORT, Shout) as server:
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        see(asyncio.run, ask())
        server.shutdown()


def asyncio_server_with_socket_client(see):
    async def shout(reader, writer):
        writer.write((await reader.readline()).upper())
        writer.close()

    def ask(address):
        with socket.create_connection(address, timeout=500) as sock, sock.makefile("rb") as file:
            sock.sendall(b"hello\n")
            return file.read()

    async def main(**where):
        async with await asyncio.start_server(shout, **where) as server:
            return await asyncio.to_thread(ask, server.sockets[0].getsockname())

    see(asyncio.run, main(host="127.0.0.1", port=0))
    see(asyncio.run, main(sock=see.listener()))


def sockets_in_an_event_loop(see):
    async def main():
        loop, listener, client = asyncio.get_running_loop(), see.listener(), see.tcp()
        listener.setblocking(False)
        client.setblocking(False)
        await loop.sock_connect(client, listener.getsockname())
        server, _ = await loop.sock_accept(listener)
        await loop.sock_sendall(client, b"one two")
        first = await loop.sock_recv(server, 4)
        await loop.sock_sendall(client, b" three")
        reader, writer = await asyncio.open_connection(sock=server)
        client.close()
        rest = await reader.read()
        writer.close()
        return first, rest

    see(asyncio.run, main())


def datagram_endpoints(see):
    class Inbox(asyncio.DatagramProtocol, asyncio.Queue):
        def datagram_received(self, data, addr):
            self.put_nowait((data, addr))

        def error_received(self, exc):
            self.put_nowait(type(exc))

        def connection_lost(self, exc):
            self.put_nowait(exc)

    async def main():
        loop = asyncio.get_running_loop()
        server, requests = await loop.create_datagram_endpoint(Inbox, ANY_PORT)
        client, replies = await loop.create_datagram_endpoint(Inbox, remote_addr=server.get_extra_info("sockname"))
        client.sendto(b"ping")
        ping, address = await requests.get()
        server.sendto(b"pong", address)
        seen = [ping, address == client.get_extra_info("sockname"), (await replies.get())[0]]
        server.close()
        seen.append(await requests.get())
        client.sendto(b"anyone?")
        seen.append(await replies.get())
        client.close()
        return [*seen, await replies.get()]

    see(asyncio.run, main())


TIMED_PROGRAMS = [
    unconnected,
    listening,
    connecting,
    reading,
    writing_to_a_closed_peer,
    closing_with_unread_data,
    closing_without_lingering,
    backpressure,
    datagrams,
    poll_objects,
]
"""The programs that expect packets to arrive within milliseconds."""
UNTIMED_PROGRAMS = [
    dropping_the_last_reference,
    wakeups,
    socketserver_with_asyncio_client,
    asyncio_server_with_socket_client,
    sockets_in_an_event_loop,
    datagram_endpoints,
]


def observe(program):
    with Probe() as see:
        program(see)
    return see.seen


@pytest.mark.slow_after_first
@pytest.mark.parametrize("program", TIMED_PROGRAMS + UNTIMED_PROGRAMS, ids=lambda program: program.__name__)
def test_simulated_sockets_match_loopback_sockets(program):
    # Use a new thread, so that `asyncio.run` leaves the event loop of this one alone.
    with ThreadPoolExecutor(1) as threads:
        real = threads.submit(observe, program).result()

    @schedules(runs=1 if program in TIMED_PROGRAMS else 5, longest=0.1)
    def test():
        assert observe(program) == real

    test()
