"""Every command that a page names is one that Quorate understands: the command exists, and so do its options."""

import re
import shlex

import pytest

from quorate.data.errors import UsageError
from quorate_reports.cli.command_table import COMMANDS
from quorate_reports.cli.options import parse

NAMED = re.compile(r"(?:`|^ +|^\$ )quorate ([a-z][^`\n]*)", re.MULTILINE)


def named_commands(text):
    """The words of each command behind `quorate`, without a comment, a redirection, or an ellipsis."""
    # a command may go on in the next line
    for command in NAMED.findall(text.replace("\\\n", " ")):
        words = shlex.split(re.split(r" #| > |\s*…", command)[0])
        if words != ["COMMAND"]:
            yield words


@pytest.mark.slow
def test_pages_name_commands_that_there_are(repository):
    pages = [repository / "README.md", repository / "CONTRIBUTING.md", *(repository / "docs").rglob("*.md")]
    found = [(page.name, words) for page in pages for words in named_commands(page.read_text())]
    assert len(found) > 100
    wrong = []
    for page, (name, *words) in found:
        try:
            parse(COMMANDS[name].load()[1], name, words, whole=False)
        except (KeyError, UsageError) as error:
            wrong.append(f"{page}: quorate {name} {shlex.join(words)}: {error}")
    assert wrong == []


@pytest.mark.parametrize("command", ["verify", "check raft --invariant safe"])
def test_a_command_of_old_is_noticed(command):
    [[name, *words]] = named_commands(f"Run `quorate {command}`.")
    with pytest.raises((KeyError, UsageError)):
        parse(COMMANDS[name].load()[1], name, words, whole=False)
