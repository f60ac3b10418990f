"""What `quorate agent install` puts into a project."""

import re

import pytest

from quorate.data.errors import Exit
from quorate_reports.agents.install import FOLDERS, SKILL
from quorate_reports.cli.command_table import COMMANDS


def test_the_skill_is_put_where_agents_look_for_it(quorate, tmp_path):
    (tmp_path / "AGENTS.md").write_text("Be kind.")
    for _ in range(2):
        assert quorate("agent", "install", tmp_path).code == Exit.HOLDS
    notes = (tmp_path / "AGENTS.md").read_text()
    assert notes.startswith("Be kind.\n")
    assert notes.count("SKILL.md") == 1
    for folder in FOLDERS:
        assert (tmp_path / folder / "SKILL.md").read_bytes() == SKILL.read_bytes()


def test_the_skill_is_in_the_open_format():
    """A name of small letters and a description of at most 1,024 letters between two lines of three dashes."""
    head = re.match(r"---\nname: ([a-z-]{1,64})\ndescription: (.{1,1024})\n---\n", SKILL.read_text())
    assert head[1] == "quorate"
    assert ": " not in head[2]


def test_its_commands_exist():
    named = set(re.findall(r"(?:`|\$ )quorate ([a-z-]+)", SKILL.read_text()))
    assert len(named) > 8
    assert named <= COMMANDS.keys()


@pytest.mark.parametrize("words", [["agent"], ["agent", "remove"], ["agent", "install", "missing"]])
def test_what_it_cannot_do_is_refused(quorate, words):
    assert quorate(*words).code == Exit.USAGE
