"""The installed package: an editable checkout, or the wheel named by QUORATE_WHEEL."""

import importlib
import importlib.metadata
import os
import subprocess
import sys
import sysconfig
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
    "paxos-paper",
    "flexible-paxos",
    "multi-paxos",
    "multi-paxos-smr",
    "fast-paxos",
    "paxos-liveness",
    "raft",
    "raft-disks",
    "raft-full",
    "raft-membership",
    "raft-progress",
    "raft-reads",
    "raft-paper",
    "raft-prevote",
    "raft-tla",
    "gossip",
    "gossip-paper",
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
    "cassandra",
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
    "eureka-peers",
    "nacos-distro",
    "dubbo",
    "consistency",
    "replica-repair",
    "two-generals",
    "loyal-generals",
    "proof-of-work",
    "proof-of-stake",
    "scuttlebutt",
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
    """Run the installed command in `cwd`, without the PYTHON* variables that could point it to the checkout."""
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
def test_package_is_imported_from_its_install_location(repository, root, package):
    path = Path(importlib.import_module(package).__file__).resolve()
    from_wheel = "QUORATE_WHEEL" in os.environ
    home = Path(sysconfig.get_path("purelib")).resolve() if from_wheel else repository / root
    assert path == home / package / "__init__.py"


def test_the_shipped_models_are_all_registered():
    ours = importlib.metadata.distribution("quorate-checker").entry_points.select(group="quorate.models")
    assert {entry.name for entry in ours} == set(SHIPPED)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", SHIPPED)
def test_entry_point_loads_a_model(name):
    from quorate import Model

    [entry] = importlib.metadata.distribution("quorate-checker").entry_points.select(group="quorate.models", name=name)
    assert issubclass(entry.load(), Model)


@pytest.mark.slow
def test_the_command_lists_every_shipped_model_from_another_folder(tmp_path):
    done = quorate("examples", "--all", cwd=tmp_path)
    assert done.returncode == 0, done.stderr
    assert [name for name in SHIPPED if name not in done.stdout] == []


@pytest.mark.slow
def test_command_runs_with_python_dash_m(tmp_path):
    done = subprocess.run([sys.executable, "-m", "quorate", "--version"], cwd=tmp_path, capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (0, "")
    assert done.stdout == quorate("--version", cwd=tmp_path).stdout


@pytest.mark.slow
def test_the_command_checks_a_shipped_model_from_another_folder(tmp_path):
    done = quorate("check", "two-phase-commit", cwd=tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.slow
def test_schemas_are_available_from_another_folder(tmp_path):
    for command in ("check", "show"):
        assert quorate(command, "--format", "schema", cwd=tmp_path).returncode == 0


def test_importing_the_language_loads_no_engine():
    heavy = {"llvmlite", "z3", "hypothesis", "pytest", "rich", "graphviz"}
    program = "import quorate, sys; print(*sys.modules)"
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)
    loaded = set(done.stdout.split())
    assert "quorate" in loaded
    assert heavy & loaded == set()


@pytest.mark.slow
def test_check_does_not_import_unneeded_dependencies(tmp_path):
    """Dependencies of other commands must not slow down `new` and `check`."""
    unneeded = {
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
    assert unneeded & loaded == set()


def test_textbook_properties_are_imported_lazily():
    """The textbook properties are for users' models. They load on first use, but `dir()` lists them for completion."""
    program = """if True:
        import sys, quorate_invariants
        from quorate_models import two_phase_commit
        assert "quorate_invariants.textbook" not in sys.modules
        from quorate_invariants import *
        assert set(quorate_invariants.__all__) <= globals().keys() & set(dir(quorate_invariants))"""
    subprocess.run([sys.executable, "-c", program], check=True)
