"""`quorate agent install` and the skill file that it copies into a project."""

import re

import pytest

from quorate.data.errors import Exit
from quorate_reports.agents.install import SKILL_DIRS, SKILL_FILE
from quorate_reports.cli.command_table import COMMANDS


def test_install_copies_skill_and_is_idempotent(quorate, tmp_path):
    (tmp_path / "AGENTS.md").write_text("Be kind.")
    for _ in range(2):
        assert quorate("agent", "install", tmp_path).code == Exit.HOLDS
    notes = (tmp_path / "AGENTS.md").read_text()
    assert notes.startswith("Be kind.\n")
    assert notes.count("SKILL.md") == 1
    for folder in SKILL_DIRS:
        assert (tmp_path / folder / "SKILL.md").read_bytes() == SKILL_FILE.read_bytes()


def test_skill_has_valid_front_matter():
    """The skill format requires a lowercase name and a description of at most 1,024 characters."""
    head = re.match(r"---\nname: ([a-z-]{1,64})\ndescription: (.{1,1024})\n---\n", SKILL_FILE.read_text())
    assert head[1] == "quorate"
    assert ": " not in head[2]


def test_skill_mentions_only_existing_commands():
    named = set(re.findall(r"(?:`|\$ )quorate ([a-z-]+)", SKILL_FILE.read_text()))
    assert len(named) > 8
    assert named <= COMMANDS.keys()


@pytest.mark.parametrize("words", [["agent"], ["agent", "remove"], ["agent", "install", "missing"]])
def test_invalid_agent_arguments_are_usage_errors(quorate, words):
    assert quorate(*words).code == Exit.USAGE
