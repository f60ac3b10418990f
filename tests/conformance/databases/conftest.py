"""Fixtures that provide private database servers."""

import pytest
from server_processes import MissingServerError, mariadb_server, postgres_server, server_folder


@pytest.fixture(scope="session")
def local_folder():
    """Yield the servers' folder and their subprocess options."""
    with server_folder() as folder_and_options:
        yield folder_and_options


def _serve(server):
    try:
        with server as address:
            yield address
    except MissingServerError as error:
        pytest.skip(str(error))


@pytest.fixture(scope="session")
def postgres(local_folder):
    """Yield the connection string of a PostgreSQL server."""
    yield from _serve(postgres_server(*local_folder))


@pytest.fixture(scope="session")
def mariadb(local_folder):
    """Yield the socket path of a MariaDB server."""
    yield from _serve(mariadb_server(*local_folder))
