"""Quorate as it is installed here: editable in the checkout, or (with QUORATE_WHEEL set) from that wheel."""

import importlib
import importlib.metadata
import os
import subprocess
import sys
import sysconfig
import tomllib
from pathlib import Path

import pytest

ROOTS = {
    "checker": "quorate",
    "invariants": "quorate_invariants",
    "models": "quorate_models",
    "reports": "quorate_reports",
}
SHIPPED = [
    "two-phase-commit",
    "paxos",
    "consensus",
    "voting",
    "paxos-roles",
    "flexible-paxos",
    "multi-paxos",
    "multi-paxos-smr",
    "fast-paxos",
    "paxos-liveness",
    "raft",
    "raft-disks",
    "raft-membership",
    "raft-progress",
    "raft-reads",
    "raft-prevote",
    "raft-tla",
    "gossip",
    "lock-server",
    "raft-election",
    "raft-liveness",
    "anti-entropy",
    "rumour-mongering",
    "rumour-backup",
    "last-writer-wins",
    "tombstones",
    "version-vectors",
    "dynamo",
    "ring-gossip",
    "redis-failover",
    "redis-takeover",
    "redis-replication",
    "redis-failure-detector",
    "redis-meet",
    "byzantine-generals",
    "three-phase-commit",
    "zab",
    "membership",
    "cap",
    "zookeeper",
    "zookeeper-watches",
    "zookeeper-versions",
    "eureka",
    "nacos",
    "dubbo",
    "consistency",
    "replica-repair",
    "two-generals",
    "loyal-generals",
    "proof-of-work",
    "proof-of-stake",
    "signed-gossip",
    "gossip-rounds",
    "double-spend",
    "heartbeats",
    "election-timeouts",
    "outbox",
    "lease",
    "idempotency-key",
    "optimistic-versions",
    "kafka",
    "etcd-raft",
    "dijkstra",
]


def quorate(*arguments: str, cwd: Path) -> subprocess.CompletedProcess[str]:
    """Runs the installed command in another folder, with nothing but its installation to find its parts by."""
    script = Path(sysconfig.get_path("scripts")) / "quorate"
    environment = {name: value for name, value in os.environ.items() if not name.startswith("PYTHON")}
    environment["XDG_CACHE_HOME"] = str(cwd / "cache")
    return subprocess.run(
        [str(script), *arguments],
        cwd=cwd,
        env=environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )


@pytest.mark.parametrize(("root", "package"), ROOTS.items())
def test_a_package_is_imported_from_where_it_is_installed(repository, root, package):
    found = Path(importlib.import_module(package).__file__).resolve()
    from_wheel = "QUORATE_WHEEL" in os.environ
    home = Path(sysconfig.get_path("purelib")).resolve() if from_wheel else repository / root
    assert found == home / package / "__init__.py"


def test_the_installed_version_is_the_declared_one(repository):
    declared = tomllib.loads((repository / "pyproject.toml").read_text())["project"]["version"]
    assert importlib.metadata.version("quorate-checker") == declared


def test_the_shipped_models_are_all_registered():
    ours = importlib.metadata.distribution("quorate-checker").entry_points.select(group="quorate.models")
    assert {entry.name for entry in ours} == set(SHIPPED)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", SHIPPED)
def test_a_shipped_name_loads_a_model(name):
    from quorate import Model

    [entry] = importlib.metadata.distribution("quorate-checker").entry_points.select(group="quorate.models", name=name)
    assert issubclass(entry.load(), Model)


@pytest.mark.slow
def test_the_command_lists_every_shipped_model_from_another_folder(tmp_path):
    done = quorate("examples", cwd=tmp_path)
    assert done.returncode == 0, done.stderr
    assert [name for name in SHIPPED if name not in done.stdout] == []


@pytest.mark.slow
def test_the_command_is_a_module_too(tmp_path):
    done = subprocess.run([sys.executable, "-m", "quorate", "--version"], cwd=tmp_path, capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (0, "")
    assert done.stdout == quorate("--version", cwd=tmp_path).stdout


@pytest.mark.slow
def test_the_command_checks_a_shipped_model_from_another_folder(tmp_path):
    done = quorate("check", "two-phase-commit", cwd=tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.slow
def test_the_schemas_are_there_from_another_folder(tmp_path):
    for command in ("check", "show"):
        assert quorate(command, "--format", "schema", cwd=tmp_path).returncode == 0


def test_importing_the_language_loads_no_engine():
    heavy = {"llvmlite", "numba", "z3", "hypothesis", "pytest", "rich", "graphviz"}
    program = "import quorate, sys; print(*sys.modules)"
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)
    loaded = set(done.stdout.split())
    assert "quorate" in loaded
    assert heavy & loaded == set()


@pytest.mark.slow
def test_the_first_check_loads_only_what_it_needs(tmp_path):
    """What other commands need is installed too, and costs those nothing that do not use it."""
    others = {
        "graphviz",
        "hypothesis",
        "jinja2",
        "markupsafe",
        "numpy",
        "pytest",
        "resvg_py",
        "starlette",
        "uvicorn",
        "z3",
    }
    program = """if True:
        import sys
        from quorate_reports.cli.app import run
        run(["new", "jobs.py"]), run(["check", "jobs.py"])
        print(*sys.modules)"""
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True, cwd=tmp_path)
    loaded = set(done.stdout.splitlines()[-1].split())
    assert "llvmlite" in loaded
    assert others & loaded == set()


def test_a_shipped_model_loads_no_textbook():
    """Its promises are for models of one's own. They are loaded when one is named; a shell completes them."""
    program = """if True:
        import sys, quorate_invariants
        from quorate_models import two_phase_commit
        assert "quorate_invariants.textbook" not in sys.modules
        from quorate_invariants import *
        assert set(quorate_invariants.__all__) <= globals().keys() & set(dir(quorate_invariants))"""
    subprocess.run([sys.executable, "-c", program], check=True)
