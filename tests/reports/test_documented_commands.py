"""Every `quorate` command and option that the documentation mentions exists."""

import re
import shlex

import pytest

from quorate.data.errors import UsageError
from quorate_reports.cli.command_table import COMMANDS
from quorate_reports.cli.options import parse_options

pytestmark = pytest.mark.never_sampled

NAMED = re.compile(r"(?:`|^ +|^\$ )quorate ([a-z][^`\n]*)", re.MULTILINE)


def named_commands(text):
    """Yield the arguments of each `quorate` command in the text, without comments, redirections or ellipses."""
    # Join continuation lines first.
    for command in NAMED.findall(text.replace("\\\n", " ")):
        words = shlex.split(re.split(r" #| > |\s*…", command)[0])
        if words != ["COMMAND"]:
            yield words


@pytest.mark.slow
def test_documented_commands_parse(repository):
    pages = [repository / "README.md", repository / "CONTRIBUTING.md", *(repository / "docs").rglob("*.md")]
    commands = [(page.name, words) for page in pages for words in named_commands(page.read_text())]
    assert len(commands) > 100
    errors = []
    for page, (name, *words) in commands:
        try:
            parse_options(COMMANDS[name].load()[1], name, words, strict=False)
        except (KeyError, UsageError) as error:
            errors.append(f"{page}: quorate {name} {shlex.join(words)}: {error}")
    assert errors == []


@pytest.mark.parametrize("command", ["verify", "check raft --invariant safe"])
def test_obsolete_command_or_option_is_detected(command):
    [[name, *words]] = named_commands(f"Run `quorate {command}`.")
    with pytest.raises((KeyError, UsageError)):
        parse_options(COMMANDS[name].load()[1], name, words, strict=False)
