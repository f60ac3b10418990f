"""Context managers that start real database servers in a temporary folder, listening on Unix sockets."""

import os
import pwd
import shutil
import subprocess
import tempfile
import threading
from contextlib import contextmanager
from pathlib import Path


class MissingServerError(Exception):
    """The error raised when a database server is not installed."""


def _program(name):
    """Find an executable on PATH or in Debian's PostgreSQL folders, or return None."""
    places = sorted(Path("/usr/lib/postgresql").glob("*/bin"), key=lambda place: int(place.parent.name))
    return shutil.which(name) or next(
        (str(place / name) for place in reversed(places) if (place / name).exists()), None
    )


@contextmanager
def server_folder(parent=None):
    """Yield a folder with a path short enough for a socket, and subprocess options that run a server as non-root."""
    folder, options = Path(tempfile.mkdtemp(prefix="quorate-", dir=parent)), {"check": True, "capture_output": True}
    if os.geteuid() == 0:
        somebody = pwd.getpwnam("nobody")
        os.chown(folder, somebody.pw_uid, somebody.pw_gid)
        options |= {"user": somebody.pw_uid, "group": somebody.pw_gid, "extra_groups": []}
    try:
        yield folder, options
    finally:
        shutil.rmtree(folder)


@contextmanager
def postgres_server(folder, options):
    """Start a private PostgreSQL server and yield its connection string."""
    initdb, control = _program("initdb"), _program("pg_ctl")
    if initdb is None or control is None:
        raise MissingServerError("there is no PostgreSQL here (apt-get install postgresql)")
    data, log = folder / "data", folder / "log"
    settings = f"-c listen_addresses= -c unix_socket_directories={folder} -c fsync=off -c deadlock_timeout=5ms"
    subprocess.run(
        [initdb, "-D", data, "-U", "test", "-A", "trust", "--no-sync", "--locale=C", "-E", "UTF8"], **options
    )
    subprocess.run([control, "-D", data, "-l", log, "-w", "-o", settings, "start"], **options)
    try:
        yield f"host={folder} user=test dbname=postgres"
    finally:
        subprocess.run([control, "-D", data, "-m", "immediate", "stop"], **options)


@contextmanager
def mariadb_server(folder, options):
    """Start a private MariaDB server without authentication and yield its socket path."""
    server = shutil.which("mariadbd") or shutil.which("mariadbd", path="/usr/sbin")
    if server is None:
        raise MissingServerError("there is no MariaDB here (apt-get install mariadb-server-core)")
    data, socket = folder / "mariadb", folder / "mariadb.sock"
    settings = {
        "datadir": data, "socket": socket, "skip-networking": 1, "skip-grant-tables": 1, "performance-schema": 0,
        "innodb-stats-persistent": 0, "innodb-flush-log-at-trx-commit": 0, "innodb-flush-method": "nosync",
        "innodb-doublewrite": 0, "innodb-use-native-aio": 0, "innodb-log-file-size": "8M",
        "innodb-file-per-table": 0,
    }  # fmt: skip
    subprocess.run(["mkdir", data], **options)
    process = subprocess.Popen(
        [server, "--no-defaults", *(f"--{name}={value}" for name, value in settings.items())],
        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True,
        **{name: value for name, value in options.items() if name not in ("check", "capture_output")},
    )  # fmt: skip
    output = []
    for line in process.stderr:
        output.append(line)
        if "ready for connections" in line:
            break
    else:
        raise RuntimeError("".join(output))
    drain = threading.Thread(target=process.stderr.read)
    drain.start()
    with process:
        try:
            yield str(socket)
        finally:
            process.kill()
            drain.join()
