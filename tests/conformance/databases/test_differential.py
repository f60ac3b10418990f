"""Differential tests of the database model: every outcome on a real server must be a behavior of the model.

`run.py` runs the same comparison on more schedules, and reproduces a failure from the seed that it prints.
"""

import ast
from contextlib import closing

import pytest
from differential import ModelRunner, compare
from random_transactions import LEVELS, features_of, generate
from sample_sizes import scaled
from server_drivers import DRIVERS

from quorate.compiler.compile import can_compile
from quorate.extensions.database import queries

CASES = [(database, level) for database in ("sqlite", "postgres", "mariadb") for level in LEVELS[database]]
MAX_LOOSE_SHARE = 0.05
"""The largest share of steps at which the model may allow a second outcome that is not a different abort."""


@pytest.fixture
def driver(request, database, tmp_path):
    """Yield a driver that is connected to `database`."""
    if database == "sqlite":
        address = tmp_path
    else:
        pytest.importorskip("psycopg" if database == "postgres" else "pymysql")
        address = request.getfixturevalue(database)
    with closing(DRIVERS[database](address)) as connected:
        yield connected


def assert_included(report):
    """Assert that the model allows every outcome of the server, and few others."""
    failures = report.rejections + report.disagreements
    if failures:
        pytest.fail(f"{min(failures, key=len)}\n{report}", pytrace=False)
    assert report.steps > report.schedules
    assert report.loose_steps <= MAX_LOOSE_SHARE * report.steps, str(report)


@pytest.mark.parametrize("database", ["sqlite"])
def test_model_includes_the_outcomes_of_one_program(driver, database):
    assert_included(compare(driver, database, ["nulls", "unique"], seed=2, schedules=5, per_program=5))


@pytest.mark.slow
@pytest.mark.parametrize(("database", "level"), CASES)
def test_model_includes_the_outcomes_of_the_server(driver, database, level):
    seed = 100 * CASES.index((database, level))
    assert_included(
        compare(driver, database, features_of(database), seed=seed, schedules=80, per_program=10, level=level)
    )


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("database", ["mariadb"])
@pytest.mark.parametrize(
    ("features", "seed"),
    [
        *(("unique,upserts,nulls,three_clients", seed) for seed in (417, 423, 442, 460, 467, 469)),
        *(("three_clients,share_locks,wait_policies,savepoints", seed) for seed in (14, 17)),
    ],
)
def test_model_includes_locks_on_deleted_rows_and_duplicates(driver, database, features, seed):
    report = compare(driver, database, features.split(","), seed=seed, schedules=10, per_program=10)
    assert report.steps > report.schedules
    assert not report.rejections + report.disagreements


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("database", ["sqlite"])
@pytest.mark.parametrize("seed", [93, 152, 236])
def test_model_includes_the_outcomes_after_an_update_that_changes_nothing(driver, database, seed):
    report = compare(driver, database, features_of(database), seed=seed, schedules=20, per_program=20)
    assert (report.schedules, report.disagreements) == (20, [])


@pytest.mark.full
@pytest.mark.parametrize("database", LEVELS)
def test_model_includes_the_outcomes_of_many_schedules(driver, database):
    assert_included(
        compare(driver, database, features_of(database), seed=1000, schedules=scaled(10_000), per_program=40)
    )


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("database", ["sqlite"])
def test_comparison_detects_a_server_that_differs(driver, database, monkeypatch):
    send = driver.send
    monkeypatch.setattr(driver, "send", lambda client, sql, receive: send(client, sql.replace("% 4", "% 1"), receive))
    assert compare(driver, database, ["repeated_updates"], seed=0, schedules=16, per_program=2).disagreements


@pytest.mark.slow
@pytest.mark.parametrize("database", LEVELS)
def test_every_step_of_a_random_program_compiles(database):
    """The comparison assumes this, and so runs each step as compiled code does."""
    model = ModelRunner(generate(database, 0, features_of(database))).model
    assert model._meta.actions
    assert [action.name for action in model._meta.actions if not can_compile(model, action)] == []


@pytest.mark.slow
def test_generator_draws_every_method_keyword_and_lookup():
    drawn = {}
    for seed in range(800):
        for node in ast.walk(ast.parse(generate("postgres", seed, features_of("postgres")).source)):
            if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
                drawn.setdefault(node.func.attr, set()).update(keyword.arg for keyword in node.keywords)
    methods = {*queries.QUERYSET_METHODS, *queries.READ_METHODS, *queries.WRITE_METHODS}
    assert {*methods, *queries.ADVISORY_METHODS, *queries.KEYWORDS} <= set(drawn)
    for method, keywords in queries.KEYWORDS.items():
        assert set(keywords) <= drawn[method], method
    for method in ("filter", "exclude"):
        assert {keyword.partition("__")[2] for keyword in drawn[method]} == {*queries.LOOKUPS, "isnull"}
