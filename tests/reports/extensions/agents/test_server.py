"""The tools of `quorate mcp`, called through the MCP SDK's client."""

import asyncio
import contextlib
import sys

import psutil
import pytest

pytest.importorskip("mcp", reason="the extra mcp is not installed")

from mcp import Client, StdioServerParameters

from quorate_reports.extensions.agents.limited_process import CommandOutcome, ToolLimits
from quorate_reports.extensions.agents.server import server
from quorate_reports.extensions.agents.tool_results import MAX_LINES

ONE_TAKE = """\
from quorate import Adapter, Bool, Model, action, require


class Lock(Model):
    held = Bool(init=False)

    @action
    def take(self):
        require(not self.held)
        self.held = True


class Log(Adapter):
    model = Lock
"""
TOOLS = {"check", "prove", "diff", "mutate", "explain", "check_log", "language_help", "new_model", "mend", "receipt"}


def with_client(target, use):
    """Connect a client to `target` and return the result of `use(client)`."""

    async def whole():
        async with Client(target) as client:
            return await use(client)

    return asyncio.run(whole())


async def ask(client, tool, most=MAX_LINES, **arguments):
    """Call a tool and return its result, asserting that it has at most `most` lines and a next step."""
    result = await client.call_tool(tool, arguments)
    answer = result.structured_content
    assert result.is_error == (answer["verdict"] == "error"), result.content
    assert answer["next"]
    assert len(answer["says"]) <= most
    return answer


@pytest.mark.slow
def test_workflow_from_new_model_to_receipt_over_stdio(tmp_path):
    async def use(client):
        assert {tool.name for tool in (await client.list_tools()).tools} == TOOLS
        assert (await ask(client, "new_model", file="jobs.py"))["verdict"] == "good"
        found = await ask(client, "check", model="jobs.py")
        assert found["verdict"] == "fails"
        assert "charged_once fails after 5 steps" in found["says"][0]
        assert (await ask(client, "mend", model="jobs.py", apply=1))["verdict"] == "good"
        assert (await ask(client, "check", model="jobs.py"))["verdict"] == "good"
        receipt = await ask(client, "receipt", model="jobs.py")
        assert receipt["verdict"] == "good"
        assert receipt["says"][0].startswith("✓ design")
        (tmp_path / "test_jobs.py").write_text("def test_nothing(): pass")
        receipt = await ask(client, "receipt", model="jobs.py", tests=["test_jobs.py"])
        assert receipt["verdict"] == "doubtful"

    (tmp_path / "random.py").write_text("")
    words = ["-m", "quorate", "mcp", str(tmp_path)]
    with_client(StdioServerParameters(command=sys.executable, args=words, cwd=tmp_path), use)
    assert (tmp_path / "quorate-out/jobs/receipt.json").is_file()


@pytest.fixture
def project(tmp_path):
    """An empty project folder with a symlink to an outside file that must never run."""
    (tmp_path / "secret.py").write_text("raise SystemExit('it was run')")
    folder = tmp_path / "project"
    folder.mkdir()
    (folder / "link.py").symlink_to(tmp_path / "secret.py")
    return folder


OUTSIDE = ["../secret.py", "link.py", "link.py:Jobs", "/etc/passwd", "--help", "-p", "os:path", "", ".", "a\0b.py"]


def test_paths_outside_project_are_rejected(project):
    async def use(client):
        for name in OUTSIDE:
            for tool in ("check", "explain", "mend", "prove", "mutate", "receipt"):
                refused = await ask(client, tool, model=name)
                assert refused["verdict"] == "error", (tool, name)
                assert "it was run" not in " ".join(refused["says"])
            assert (await ask(client, "diff", old=f"HEAD:{name}", new=name))["verdict"] == "error"
            assert (await ask(client, "check_log", adapter=name, log=name))["verdict"] == "error"
        for name in ("../new.py", "link.py", "/tmp/new.py"):
            assert (await ask(client, "new_model", file=name, text="x = 1"))["verdict"] == "error"

    with_client(server(project, ToolLimits()), use)
    assert sorted(path.name for path in project.parent.iterdir()) == ["project", "secret.py"]
    assert [path.name for path in project.iterdir()] == ["link.py"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "limits", "said"),
    [
        ("while True: pass", ToolLimits(seconds=3), "longer than 3 s"),
        ("kept = bytearray(10**9)\nwhile True: pass", ToolLimits(memory=5 * 10**8), "500 MB of memory"),
        pytest.param("while True: print('x' * 1000)", ToolLimits(seconds=3), "longer than 3 s", marks=pytest.mark.full),
    ],
)
def test_tool_call_enforces_time_and_memory_limits(project, text, limits, said):
    async def use(client):
        (project / "endless.py").write_text(text)
        ended = await ask(client, "check", model="endless.py")
        assert ended["verdict"] == "not known"
        assert said in ended["says"][-1]

    with_client(server(project, limits), use)


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="Windows ends a process without a signal")
def test_terminated_server_kills_the_running_command(project):
    (project / "waits.py").write_text("import os, time\nos.mkdir(f'pid-{os.getpid()}')\ntime.sleep(100)")
    commands = []

    async def use(client):
        call = asyncio.create_task(client.call_tool("check", {"model": "waits.py"}))
        while not (marker := next(project.glob("pid-*"), None)):
            assert not call.done()
            await asyncio.sleep(0.05)
        commands.append(psutil.Process(int(marker.name.removeprefix("pid-"))))
        commands[0].parent().terminate()
        await asyncio.gather(call, return_exceptions=True)

    with_client(StdioServerParameters(command=sys.executable, args=["-m", "quorate", "mcp", str(project)]), use)
    with contextlib.suppress(psutil.NoSuchProcess, psutil.TimeoutExpired):
        commands[0].wait(5)
    assert not commands[0].is_running() or commands[0].status() == psutil.STATUS_ZOMBIE


def test_annotations_mark_read_only_and_destructive_tools(project):
    tools = with_client(server(project, ToolLimits()), lambda client: client.list_tools()).tools
    read_only = {tool.name for tool in tools if tool.annotations.read_only_hint}
    assert read_only == {"language_help", "explain", "mutate", "check_log"}
    assert {tool.name for tool in tools if tool.annotations.destructive_hint is not False} == {"mend"}


COUNTER = """
from quorate import Int, Model, Param, action, invariant

class Counter(Model):
    limit = Param(3, minimum=1, maximum=3)
    strict = Param(False)
    n = Int(0, 3, init=0)

    @action
    def count(self):
        self.n = min(self.n + 1, 3)

    @invariant
    def small(self):
        return self.n <= self.limit or not self.strict
"""


@pytest.mark.slow
def test_check_takes_json_parameters_and_reports_progress_beside_a_random_module(project):
    (project / "random.py").write_text("")
    (project / "counter.py").write_text(COUNTER)
    progress = []

    async def on_progress(seconds, total, message):
        progress.append(seconds)

    async def use(client):
        arguments = {"model": "counter.py", "parameters": {"limit": 1, "strict": True}}
        return await client.call_tool("check", arguments, progress_callback=on_progress)

    result = with_client(server(project, ToolLimits()), use)
    assert "small fails after 2 steps" in result.structured_content["says"][0]
    assert not result.is_error
    assert progress
    assert progress == sorted(set(progress))


def test_every_tool_passes_only_options_that_its_command_accepts(project, quorate, monkeypatch):
    async def run_in_process(arguments, folder, limits):
        run = quorate(*arguments)
        return CommandOutcome(run.code, run.out + run.err)

    monkeypatch.chdir(project)
    monkeypatch.setattr("quorate_reports.extensions.agents.server.run_limited", run_in_process)
    (project / "run.log").touch()
    calls = {tool: {"model": "missing.py"} for tool in ("check", "explain", "mend", "prove", "mutate", "receipt")}
    calls["diff"] = {"old": "missing.py", "new": "missing.py"}
    calls["check_log"] = {"adapter": "missing.py", "log": "run.log"}
    merged = {"adapter": "lock.py", "log": ["a.log", "b.log"]}
    (project / "lock.py").write_text(ONE_TAKE)
    for name, time in (("a.log", 1), ("b.log", 2)):
        (project / name).write_text(f'{{"action": "take", "time": {time}}}\n')

    async def use(client):
        for tool, arguments in calls.items():
            assert "missing.py" in (await ask(client, tool, **arguments))["says"][0], tool
        says = " ".join((await ask(client, "check_log", **merged, clock_skew="5ms"))["says"])
        assert "line 1 of b.log is not a step" in says
        assert "clock skew of 5 ms" in says

    with_client(server(project, ToolLimits()), use)


def test_language_help_differs_by_topic(project):
    async def use(client):
        parts = [
            await ask(client, "language_help", 50, topic=name) for name in ("example", "types", "messages", "rest")
        ]
        assert len({part["says"][0] for part in parts}) == len(parts)

    with_client(server(project, ToolLimits()), use)
