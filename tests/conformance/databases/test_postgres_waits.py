"""Differential tests of waits that random programs rarely reach. Rows 1 and 2 start with the unique keys 0 and 1."""

from contextlib import closing

import pytest
from differential import Report, compare_program
from random_transactions import features_of, generate, scripted
from server_drivers import PostgresDriver

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]


def insert(row, key):
    return f"create(id={row}, v=0, u={key})", f"INSERT INTO t VALUES ({row}, 0, {key})"


def rekey(row, key):
    return f"filter(id={row}).update(u={key})", f"UPDATE t SET u = {key} WHERE id = {row}"


def delete(row):
    return f"filter(id={row}).delete()", f"DELETE FROM t WHERE id = {row}"


def count(row):
    return f"filter(id={row}).count()", f"SELECT count(*) FROM t WHERE id = {row}"


SCRIPTS = {
    "waiting update has removed its key": [[rekey(1, 2), rekey(1, 1)], [rekey(2, 2)]],
    "waiting update blocks its id": [[rekey(1, 2), insert(2, 3)], [rekey(2, 2)]],
    "overwritten key": [[rekey(1, 2), rekey(1, 3)], [insert(3, 2)]],
    "deleted key": [[insert(3, 2), delete(3)], [rekey(1, 2)]],
    "waiting insert has no key": [[delete(1), insert(2, 3)], [insert(3, 0)], [rekey(2, 0)]],
}


@pytest.fixture
def driver(postgres):
    pytest.importorskip("psycopg")
    with closing(PostgresDriver(postgres)) as connected:
        yield connected


def run(driver, program, seed, schedules):
    report = Report()
    compare_program(driver, program, seed, schedules, report)
    assert not report.rejections + report.disagreements, (report.rejections + report.disagreements)[0]
    assert report.steps > schedules
    return report


@pytest.mark.parametrize("name", SCRIPTS)
def test_model_includes_the_waits_of_unique_checks(driver, name):
    assert run(driver, scripted("read committed", ["unique"], SCRIPTS[name]), 0, 20).refused_schedules == 0


@pytest.mark.parametrize(
    ("seed", "features", "level"),
    [
        (17, ["three_clients", "row_order", "repeated_updates", "unique"], "read committed"),
        (591, features_of("postgres"), "serializable"),
        (2133, features_of("postgres"), None),
    ],
)
def test_model_includes_the_outcomes_of_rare_programs(driver, seed, features, level):
    assert run(driver, generate("postgres", seed, features, level), seed, 15).refused_schedules == 0


@pytest.mark.parametrize(("row", "is_refused"), [(1, True), (2, False)])
def test_query_that_sees_two_rows_with_one_id_is_refused(driver, row, is_refused):
    program = scripted("repeatable read", [], [[count(2), insert(1, 3), count(row)], [delete(1)]])
    assert bool(run(driver, program, 0, 20).refused_schedules) == is_refused
