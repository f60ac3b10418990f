"""`quorate agent install` and the skill file that it copies into a project."""

import re
import shlex

import pytest

from quorate.data.errors import Exit
from quorate_reports.cli.command_table import COMMANDS
from quorate_reports.extensions.agents import install
from quorate_reports.extensions.agents.install import SKILL_DIRS, SKILL_FILE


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


@pytest.mark.slow
def test_skill_command_explains_a_step(quorate):
    (command,) = re.findall(r"`quorate (show [^`]*)`", SKILL_FILE.read_text())
    quorate("new", "jobs.py")
    quorate("check", "jobs.py", "--no-z3")
    assert "is not enabled" in quorate(*shlex.split(command)).out


def test_unknown_subcommand_suggests_install(quorate):
    assert "run `quorate agent install`" in quorate("agent", "remove").err


@pytest.mark.parametrize("words", [["agent"], ["agent", "remove"], ["agent", "install", "missing"]])
def test_invalid_agent_arguments_are_usage_errors(quorate, words):
    assert quorate(*words).code == Exit.USAGE


@pytest.mark.parametrize("encoding", ["cp1252", "utf-8-sig", "utf-16", "utf-32"])
@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_note_uses_the_encoding_and_line_endings_of_the_file(quorate, tmp_path, encoding, newline):
    text = "Grüße\nTo deploy, see skills/deploy/SKILL.md.\n"
    (tmp_path / "AGENTS.md").write_text(text, encoding, newline=newline)
    for _ in range(2):
        assert quorate("agent", "install", tmp_path).code == Exit.HOLDS
    assert (tmp_path / "AGENTS.md").read_bytes() == (text + install.AGENTS_NOTE).replace("\n", newline).encode(encoding)


def test_update_replaces_only_an_unedited_skill(quorate, tmp_path, monkeypatch):
    quorate("agent", "install", tmp_path)
    edited, unedited = (tmp_path / folder / "SKILL.md" for folder in SKILL_DIRS)
    edited.write_bytes(b"Our own rule.\n")
    unedited.write_bytes(unedited.read_bytes().replace(b"\n", b"\r\n"))
    monkeypatch.setattr(install, "SKILL_FILE", tmp_path / "SKILL.md")
    install.SKILL_FILE.write_bytes(b"The next version.\n")
    assert "kept your edits" in quorate("agent", "install", tmp_path).err
    assert edited.read_bytes() == b"Our own rule.\n"
    assert edited.with_name("SKILL.md.new").read_bytes() == b"The next version.\n"
    assert unedited.read_bytes() == b"The next version.\r\n"
