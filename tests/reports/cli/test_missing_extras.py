"""A command whose extra is missing prints the command that installs it."""

import sys

import pytest

from quorate.host.extras import EXTRAS, install_command


@pytest.mark.slow
@pytest.mark.parametrize(
    ("extra", "module", "command"),
    [
        ("chance", "scipy", "chance two-phase-commit"),
        ("cluster", "distributed", "check two-phase-commit --store levels --cluster nowhere"),
        ("mcp", "mcp.server.mcpserver", "mcp"),
    ],
)
def test_the_install_command_is_printed_on_one_line(quorate, monkeypatch, tmp_path, extra, module, command):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "40")
    monkeypatch.setitem(sys.modules, module, None)
    monkeypatch.delitem(sys.modules, "quorate_reports.extensions.agents.server", raising=False)
    done = quorate(*command.split())
    assert done.code == 2
    assert install_command(EXTRAS[extra]) in done.err
