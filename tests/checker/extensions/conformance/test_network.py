"""Differential tests of the simulated network: each program must observe the same as on a real asyncio loop. Past
differences rejected correct programs and hid real bugs: there were no port conflicts, no backpressure and no client
addresses."""

import asyncio
import errno
import os
import select
import signal
import socket
import ssl
from concurrent.futures import ThreadPoolExecutor

import pytest

from quorate import Adapter, Int, Machine, Model, action, schedules, step

pytestmark = pytest.mark.never_sampled


class Counter(Model):
    n = Int(0, 9, init=0)

    @action()
    def add(self):
        self.n += 1


class Counted(Adapter):
    model = Counter


class Noted(asyncio.Protocol):
    """A protocol that records every callback."""

    def __init__(self, out, *, pauses=False):
        self.out, self.pauses = out, pauses

    def connection_made(self, transport):
        self.transport = transport
        self.out.append("made")
        if self.pauses:
            # Before Python 3.11.4, asyncio starts reading after this callback and ignores a pause made in it.
            asyncio.get_running_loop().call_soon(transport.pause_reading)

    def data_received(self, data):
        self.out.append(data)

    def eof_received(self):
        self.out.append("eof")

    def connection_lost(self, error):
        self.out.append(f"lost {error!r}")


async def port_of(answer, **options):
    server = await asyncio.start_server(answer, "127.0.0.1", 0, **options)
    return server, server.sockets[0].getsockname()[1]


async def reads_nothing(reader, writer):
    try:
        await asyncio.sleep(1)
    finally:
        writer.close()


async def clients_have_addresses(out):
    async def answer(reader, writer):
        clients.add(writer.get_extra_info("peername"))
        writer.write(b"%d" % writer.get_extra_info("peername")[1])
        writer.close()

    clients = set()
    server, port = await port_of(answer)
    for _ in range(2):
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        out.append(int(await reader.read()) == writer.get_extra_info("sockname")[1])
        out.append(writer.get_extra_info("peername") == ("127.0.0.1", port))
        writer.close()
    out.append(len(clients))
    server.close()


async def closing_ends_serve_forever(out):
    server, _ = await port_of(reads_nothing)
    task = asyncio.create_task(server.serve_forever())
    await asyncio.sleep(0.01)
    out.append(server.is_serving())
    server.close()
    out.append([type(one).__name__ for one in await asyncio.gather(task, return_exceptions=True)])
    out.append((len(server.sockets), server.is_serving()))


async def a_port_is_taken_or_nobody_listens(out):
    server, port = await port_of(reads_nothing)
    other = await asyncio.start_server(reads_nothing, "127.0.0.2", port)
    for use in (asyncio.start_server(reads_nothing, "127.0.0.1", port), asyncio.open_connection("127.0.0.3", port)):
        [error] = await asyncio.gather(use, return_exceptions=True)
        out.append((type(error).__name__, errno.errorcode[error.errno]))
    other.close()
    server.close()


async def a_port_may_wait(out):
    server, port = await port_of(reads_nothing, start_serving=False)
    out.append((server.is_serving(), server.sockets[0].family.name))
    await server.start_serving()
    _, writer = await asyncio.open_connection("127.0.0.1", port)
    writer.close()
    server.close()


async def a_protocol_hears_the_end(out):
    loop = asyncio.get_running_loop()
    server = await loop.create_server(lambda: Noted(out), "127.0.0.1", 0)
    transport, _ = await loop.create_connection(asyncio.Protocol, *server.sockets[0].getsockname())
    await asyncio.sleep(0.01)
    transport.write(b"hello")
    await asyncio.sleep(0.01)
    transport.close()
    await asyncio.sleep(0.01)
    server.close()


async def who_pauses_hears_nothing(out):
    loop, paused = asyncio.get_running_loop(), []

    def protocol():
        paused.append(Noted(out, pauses=True))
        return paused[0]

    server = await loop.create_server(protocol, "127.0.0.1", 0)
    transport, _ = await loop.create_connection(asyncio.Protocol, *server.sockets[0].getsockname())
    transport.write(b"hello")
    await asyncio.sleep(0.05)
    out.append("not yet")
    paused[0].transport.resume_reading()
    await asyncio.sleep(0.05)
    transport.close()
    await asyncio.sleep(0.05)
    server.close()


async def who_reads_slowly_holds_up_the_writer(out):
    server, port = await port_of(reads_nothing)
    _, writer = await asyncio.open_connection("127.0.0.1", port)
    writer.write(b"x" * 20_000_000)
    try:
        await asyncio.wait_for(writer.drain(), 0.1)
    except TimeoutError:
        out.append("too slow")
    writer.transport.abort()
    server.close()


async def much_arrives_in_parts(out):
    async def answer(_, writer):
        writer.write(b"x" * 1_000_000)
        await writer.drain()
        writer.close()

    server, port = await port_of(answer)
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    first = await reader.read(1_000_000)
    out.append((len(first) < 1_000_000, len(first) + len(await reader.read())))
    writer.close()
    server.close()


async def after_the_end_nothing_is_written(out):
    async def answer(reader, writer):
        writer.write_eof()
        with pytest.raises(RuntimeError):
            writer.write(b"more")
        out.append(await reader.read())
        writer.close()

    server, port = await port_of(answer)
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    out.append(await reader.read())
    writer.write(b"still here")
    writer.close()
    await asyncio.sleep(0.01)
    server.close()


async def writing_to_nobody_fails_the_second_time(out):
    async def answer(_, writer):
        writer.close()

    server, port = await port_of(answer)
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    await reader.read()
    try:
        for _ in range(3):
            writer.write(b"anybody there?")
            await writer.drain()
            out.append("written")
            await asyncio.sleep(0.01)
    except ConnectionError:
        out.append("nobody")
    writer.close()
    server.close()


async def tls_is_for_both(out):
    server, port = await port_of(reads_nothing)
    with pytest.raises(ConnectionResetError):
        await asyncio.open_connection("127.0.0.1", port, ssl=ssl._create_unverified_context())
    server.close()


async def names_of_services(out):
    for host, port, options in (("127.0.0.1", "http", {}), ("::1", 80, {"family": socket.AF_INET6})):
        found = await asyncio.get_running_loop().getaddrinfo(host, port, type=socket.SOCK_STREAM, **options)
        out.append((found[0][0].name, found[0][4]))


async def signals(out):
    loop, stop = asyncio.get_running_loop(), asyncio.Event()
    out.append(loop.remove_signal_handler(signal.SIGUSR1))
    loop.add_signal_handler(signal.SIGUSR1, stop.set)
    os.kill(os.getpid(), signal.SIGUSR1)
    await stop.wait()
    out.append(loop.remove_signal_handler(signal.SIGUSR1))
    before = signal.signal(signal.SIGUSR2, lambda number, _: out.append(number))
    signal.raise_signal(signal.SIGUSR2)
    signal.signal(signal.SIGUSR2, before)


async def the_end_can_be_seen(out):
    """Poll the socket for EOF, as connection pools do before they reuse a connection."""

    def is_readable():
        return bool(select.select([writer.get_extra_info("socket")], [], [], 0)[0])

    async def answer(reader, writer):
        await reader.readline()
        writer.close()

    server, port = await port_of(answer)
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    out.append(is_readable())
    writer.write(b"enough\n")
    out.append((await reader.read(), is_readable()))
    writer.close()
    server.close()


async def deadlines(out):
    loop = asyncio.get_running_loop()
    end, is_over = loop.time() + 0.001, asyncio.Event()

    def look():
        if loop.time() <= end:
            loop.call_at(end, look)
        else:
            is_over.set()

    loop.call_at(end, look)
    await is_over.wait()
    while loop.time() < end + 0.001:
        await asyncio.sleep(0)


PROGRAMS = [
    clients_have_addresses,
    closing_ends_serve_forever,
    a_port_is_taken_or_nobody_listens,
    a_port_may_wait,
    a_protocol_hears_the_end,
    who_pauses_hears_nothing,
    who_reads_slowly_holds_up_the_writer,
    much_arrives_in_parts,
    after_the_end_nothing_is_written,
    writing_to_nobody_fails_the_second_time,
    tls_is_for_both,
    names_of_services,
    the_end_can_be_seen,
    deadlines,
]


def on_asyncio(program):
    seen = []
    asyncio.run(program(seen))
    return seen


def in_a_schedule(program):
    seen = []

    async def test():
        step("add")
        seen.clear()
        await program(seen)

    schedules(Counted, runs=1)(test)()
    return seen


@pytest.mark.slow_after_first
@pytest.mark.parametrize("program", PROGRAMS, ids=lambda one: one.__name__)
def test_simulated_network_matches_asyncio(program):
    # Use a new thread, which has no event loop left over from earlier tests.
    with ThreadPoolExecutor(1) as threads:
        real = threads.submit(on_asyncio, program).result()
    assert in_a_schedule(program) == real


def test_simulated_signals_match_asyncio():
    assert in_a_schedule(signals) == on_asyncio(signals)


def test_signal_reaches_only_target_machine():
    """Each machine acts as a process: it has its own signal handlers and terminates if it has none."""

    async def test():
        ended = []

        async def worker(name, listens):
            stop = asyncio.Event()
            if listens:
                asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
            try:
                await asyncio.wait_for(stop.wait(), 60)
            finally:
                ended.append(name)

        step("add")
        machines = [Machine(name) for name in ("old", "new", "careless")]
        for machine in machines:
            machine.start(worker(machine.name, machine.name != "careless"))
        await asyncio.sleep(1)
        machines[2].send_signal(signal.SIGTERM)
        machines[0].send_signal(signal.SIGTERM)
        await asyncio.sleep(1)
        assert ended == ["old"]
        machines[1].crash()

    schedules(Counted, runs=3)(test)()


def test_server_may_reraise_signal_after_shutdown():
    """uvicorn does this to report the cause to its parent. The test must keep running."""

    async def server():
        stop = asyncio.Event()
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
        await stop.wait()
        asyncio.get_running_loop().remove_signal_handler(signal.SIGTERM)
        signal.raise_signal(signal.SIGTERM)

    async def test():
        step("add")
        task = asyncio.create_task(server())
        await asyncio.sleep(1)
        os.kill(os.getpid(), signal.SIGTERM)
        await task

    schedules(Counted, runs=1)(test)()


def test_connections_are_routed_by_host_name():
    async def test():
        async def serve(name):
            async def answer(_, writer):
                writer.write(name.encode())
                writer.close()

            await asyncio.start_server(answer, name, 7000)

        async def ask(host):
            reader, writer = await asyncio.open_connection(host, 7000)
            answer = await reader.read()
            writer.close()
            return answer

        step("add")
        await serve("node1")
        assert await ask("production") == b"node1"
        await serve("node2")
        assert [await ask("node1"), await ask("node2")] == [b"node1", b"node2"]

    schedules(Counted, runs=1)(test)()
