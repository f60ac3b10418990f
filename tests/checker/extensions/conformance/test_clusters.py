"""Clusters on simulated sockets: faults, machine crashes, isolation from the real network, and PySyncObj."""

import _socket
import asyncio
import os
import re
import select
import socket
import ssl
import subprocess
import sys
import threading
import time
import traceback
from contextlib import suppress
from functools import partial

import pytest
import redis

from quorate import Machine, UsageError, schedules
from quorate.extensions.conformance.simulation.threads.scheduler import NO_PREEMPTION
from quorate.extensions.conformance.simulation.virtual_time import real_function

pytestmark = pytest.mark.slow_after_first


def outcomes(program, **options):
    """Return the results of `program` over all runs."""
    results = set()
    schedules(**options)(lambda: results.add(program()))()
    return results


def udp(address):
    sock = socket.socket(type=socket.SOCK_DGRAM)
    sock.bind(address)
    return sock


def receive_all(sock):
    received = b""
    try:
        while select.select([sock], [], [], 1)[0] and (data := sock.recv(9)):
            received += data
    except ConnectionResetError:
        return b"reset"
    return received


@pytest.mark.parametrize(
    ("fault", "expected"), [("loss", b"b"), ("duplication", b"aab"), ("reordering", b"ba"), ("disconnection", b"reset")]
)
def test_message_faults_apply_to_tcp_and_udp(fault, expected):
    def exchange(sender, receiver):
        sender.send(b"a")
        time.sleep(0.01)
        if not select.select([sender], [], [], 0)[0]:
            sender.send(b"b")
        return receive_all(receiver)

    def over_udp():
        with udp(("a", 1)) as sender, udp(("b", 1)) as receiver:
            sender.connect(("b", 1))
            return exchange(sender, receiver)

    def over_tcp():
        with socket.create_server(("b", 1)) as server, socket.create_connection(("b", 1)) as sender:
            return exchange(sender, server.accept()[0])

    options = {"runs": 25, "longest": 0, "faults": [fault]}
    assert {b"ab", expected} <= outcomes(over_tcp, **options)
    assert (expected in outcomes(over_udp, **options)) == (fault != "disconnection")
    assert outcomes(over_tcp, runs=10, longest=0.1) == {b"ab"}


def test_socket_pairs_have_no_faults():
    def program():
        sender, receiver = socket.socketpair()
        sender.send(b"a")
        return receiver.recv(9)

    assert outcomes(program, runs=20, faults=["loss", "duplication", "disconnection"]) == {b"a"}


def test_crash_stops_threads_resets_connections_and_frees_ports():
    def program():
        events = []

        def tick():
            try:
                time.sleep(0.7)
                events.append("tick")
            finally:
                events.append("cleanup")

        def serve():
            with socket.create_server(("a", 1)) as server:
                events.append("listening")
                threading.Thread(target=tick).start()
                server.accept()[0].recv(1)

        machine = Machine("a")
        machine.start_thread(serve)
        time.sleep(0.1)
        with socket.create_server(("b", 1)), socket.create_connection(("a", 1)) as client:
            machine.crash_and_restart()
            # The name of a crashed node does not lead to another node with the same port.
            with pytest.raises(ConnectionRefusedError):
                socket.create_connection(("a", 1))
            with pytest.raises(ConnectionResetError):
                client.recv(1)
            time.sleep(0.1)
            socket.create_connection(("a", 1)).close()
        return tuple(events)

    assert outcomes(program, runs=1) == {("listening", "listening")}


def test_thread_stops_when_it_crashes_its_own_machine():
    def program():
        events, machine = [], Machine("a")
        machine.start_thread(lambda: (events.append("before"), machine.crash(), events.append("after")))
        time.sleep(1)
        return tuple(events)

    assert outcomes(program, runs=1) == {("before",)}


def test_crash_fault_restarts_a_threaded_machine():
    def program():
        starts = []

        def announce():
            starts.append(time.monotonic())
            udp(("a", 1)).sendto(b"up", ("b", 1))
            time.sleep(100)

        with udp(("b", 1)):
            Machine("a").start_thread(announce)
            time.sleep(10)
        return len(starts)

    assert {1, 2} <= outcomes(program, runs=20, longest=0, faults=["crash"])


def test_crashed_datagram_endpoint_receives_nothing():
    @schedules(runs=1)
    async def test():
        received, machine = [], Machine("a")

        class Inbox(asyncio.DatagramProtocol):
            def datagram_received(self, data, addr):
                received.append(data)

        async def serve():
            await asyncio.get_running_loop().create_datagram_endpoint(Inbox, ("a", 1))
            await asyncio.sleep(100)

        machine.start(serve)
        with udp(("b", 1)) as sock:
            for data in (b"up", b"down", b"up again"):
                await asyncio.sleep(0.6)
                sock.sendto(data, ("a", 1))
                await asyncio.sleep(0.1)
                if data == b"up":
                    machine.crash_and_restart()
        assert received == [b"up", b"up again"]

    test()


def test_polling_without_blocking_lets_time_pass():
    def program():
        with udp(("a", 1)) as sock:
            threading.Timer(5, sock.sendto, [b"x", ("a", 1)]).start()
            while not select.select([sock], [], [], 0)[0]:
                pass
            return round(time.monotonic())

    assert outcomes(program, runs=1) == {5}


def test_deadlock_report_names_the_blocked_call():
    def wait_for_nothing():
        udp(("a", 1)).recv(1)

    with pytest.raises(AssertionError, match="deadlock: the test waits in wait_for_nothing"):
        outcomes(wait_for_nothing, runs=1)


def test_slow_model_check_is_not_taken_for_a_blocked_thread(monkeypatch):
    monkeypatch.setattr("quorate.extensions.conformance.simulation.threads.scheduler.WATCHDOG_INTERVAL", 0.3)

    def check_slowly():
        with NO_PREEMPTION:
            real_function("sleep")(0.7)

    def program():
        (thread := threading.Thread(target=check_slowly)).start()
        thread.join()
        return "finished"

    assert outcomes(program, runs=1) == {"finished"}


def test_connection_from_an_earlier_run_is_reset():
    kept = []

    def program():
        kept.extend(socket.socketpair())
        return receive_all(kept[0])

    assert b"reset" in outcomes(program, runs=3)


def test_real_listener_is_unreachable():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        with pytest.raises(ConnectionRefusedError):
            outcomes(partial(socket.create_connection, listener.getsockname()), runs=1)
        assert select.select([listener], [], [], 0)[0] == []


def test_database_client_without_server_is_refused_even_if_caught():
    def program():
        with suppress(Exception):
            redis.Redis(port=1).ping()

    with pytest.raises(UsageError, match="real sockets"):
        outcomes(program, runs=1)


class CustomSocket(socket.socket):
    pass


UNSUPPORTED = {
    "real sockets": lambda listener: _socket.socket().connect(listener.getsockname()),
    "real descriptors": lambda listener: select.select([listener], [], [], 0),
    "subclasses of socket": lambda _: CustomSocket(),
    "TLS": lambda _: ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).wrap_socket(socket.socket(), server_side=True),
    "other than TCP and UDP": lambda _: socket.socket(type=socket.SOCK_RAW),
    "multicast": lambda _: udp(("a", 1)).setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, bytes(8)),
    "MSG_OOB": lambda _: socket.socket().recv(1, socket.MSG_OOB),
    "socket.dup": lambda _: socket.socket().dup(),
    "os.read on a socket": lambda _: os.read((sock := socket.socket()).fileno(), sock.proto + 1),
}
if sys.platform == "linux":
    UNSUPPORTED |= {
        "Unix sockets": lambda _: socket.socket(socket.AF_UNIX).bind("own.sock"),
        "poll events": lambda _: select.epoll().register(socket.socket(), select.EPOLLIN | select.EPOLLET),
    }


@pytest.mark.parametrize("feature", UNSUPPORTED)
def test_unsupported_socket_use_is_refused_at_its_line(feature):
    use = UNSUPPORTED[feature]
    with socket.create_server(("127.0.0.1", 0)) as listener:
        with pytest.raises(UsageError, match=feature) as refusal:
            outcomes(partial(use, listener), runs=1)
        assert select.select([listener], [], [], 0)[0] == []
    assert use.__code__.co_firstlineno in [line for _, line in traceback.walk_tb(refusal.tb)]


@pytest.mark.full
def test_pysyncobj_before_the_fix_elects_two_leaders(repository, tmp_path):
    """Run the guide's example with the faulty release, and replay its failure in a new process."""
    page = (repository / "docs" / "how-to" / "test-a-cluster.md").read_text(encoding="utf-8")
    (tmp_path / "test_cluster.py").write_text(re.findall(r"```python\n(.*?)```", page, re.DOTALL)[0])
    install = [sys.executable, "-m", "pip", "install", "-q", "--target", "faulty", "pysyncobj==0.3.15"]
    subprocess.run(install, check=True)

    def report(**variables):
        path = os.pathsep.join(filter(None, ["faulty", os.environ.get("PYTHONPATH")]))
        command = [sys.executable, "-m", "pytest", "-q", "--tb=short", "test_cluster.py"]
        environment = os.environ | variables | {"PYTHONPATH": path}
        return subprocess.run(command, env=environment, capture_output=True, encoding="utf-8", check=False).stdout

    found = report(PYTHONHASHSEED="1")
    replayed = report(PYTHONHASHSEED="2", QUORATE_SCHEDULE=re.findall(r"QUORATE_SCHEDULE=(\S+)", found)[0])
    quoted = re.findall(r"^E +\d+ +(become_leader.*)$", page, re.MULTILINE)
    assert len(quoted) == 2
    assert all(line in output for line in quoted for output in (found, replayed))
