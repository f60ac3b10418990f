"""Tab completion, both in real shells and of names that are read from a model without running it."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.data.errors import Exit
from quorate.language.loading.finder import load_installed_models
from quorate_reports.cli.command_table import COMMANDS
from quorate_reports.cli.completion import SHELLS, complete_line
from quorate_reports.cli.declared_names import read_declared_names


def completed(line):
    return [word for word, _ in complete_line(line)]


@pytest.fixture
def trap():
    """A model file in the working directory that exits if it is run."""
    Path("trap.py").write_text(
        """
raise SystemExit("it was run")
from counters import Counter

class Trap(Counter):
    depth = Param(2)

    @invariant
    def shallow(m): ...

    other = leads_to(a, b)
    properties = [*MORE, shared]

MORE = [deep]
"""
    )


@pytest.mark.usefixtures("models", "trap")
@pytest.mark.parametrize(
    ("line", "found"),
    [
        ("quorate che", ["check", "check-log"]),
        ("quorate ", list(COMMANDS)),
        ("quorate help lang", ["language"]),
        ("quorate check raft-el", ["raft-election"]),
        ("quorate check trap.py -p ", ["limit=", "depth="]),
        ("quorate check -q trap.py --only ", ["full", "other", "shallow", "deep", "shared"]),
        ("quorate check --only shallow trap -p de", ["depth="]),
        ("quorate prove 'trap.py' --only sh", ["shallow", "shared"]),
        ("quorate check counters.py:Un", ["counters.py:Unsafe", "counters.py:Unreached"]),
        ("quorate check cou", ["counters.py"]),
        ("quorate check 'cou", ["counters.py"]),
        ("quorate check --format j", ["json", "junit"]),
        ("quorate check x --watc", ["--watch"]),
        ("quorate check x --watch --watc", []),
        ("quorate check x --only a --onl", ["--only", "--only-read"]),
        ("quorate check 'missing.py' -p ", []),
        ("quorate nothing ", []),
        ("quorate check \0 -p ", []),
    ],
)
def test_completion_candidates(line, found):
    assert sorted(completed(line)) == sorted(found)


def test_statically_parsed_names_match_loaded_model():
    models = load_installed_models()
    assert len(models) > 30
    for name, model in models:
        read = read_declared_names(name)
        assert set(read.parameters) == model._meta.parameters().keys(), name
        # The `properties` list may include properties for commands other than `check`.
        assert set(read.properties) == {prop.name for prop in (*model._meta.model_properties(), *model.properties)}, (
            name
        )


# -- real shells

ASKED = {
    "bash": """
eval "$(quorate completion bash)"
ask() { COMP_LINE=$1 COMP_POINT=${#1}; COMPREPLY=(); _quorate; printf '%s\\n' "${COMPREPLY[@]}"; }
ask "$LINE"
""",
    "fish": 'quorate completion fish | source; complete -C "$LINE" | string replace -r "\\t.*" ""',
    "zsh": """
compdef() { :; }
compadd() { local last=${@[-1]}; print -l -- ${(P)last}; }
eval "$(quorate completion zsh)"
words=(${(z)LINE}); [[ $LINE == *" " ]] && words+=(""); CURRENT=$#words
_quorate
""",
}


@pytest.mark.slow
@pytest.mark.parametrize("shell", SHELLS)
@pytest.mark.parametrize(
    ("line", "found"),
    [
        ("quorate check-", ["check-log"]),
        ("quorate check counters.py --only ", ["full"]),
        ("quorate check raft:Double", {"bash": ["DoubleVote"], "": ["raft:DoubleVote"]}),
    ],
)
@pytest.mark.usefixtures("models")
def test_completion_in_real_shell(shell, line, found):
    program = shutil.which(shell)
    if program is None:
        pytest.skip(f"there is no {shell}")
    Path("bin").mkdir()
    command = Path("bin/quorate")
    command.write_text(f"#!{sys.executable}\nfrom quorate_reports.cli.main import main\nmain()\n")
    command.chmod(0o755)
    Path("counters.py").write_text(Path("counters.py").read_text().partition("class Bounded")[0])
    process = subprocess.run(
        [program, "-c", ASKED[shell]],
        env={"PATH": f"{Path('bin').absolute()}:/usr/bin:/bin", "LINE": line, "HOME": str(Path.cwd())},
        capture_output=True,
        text=True,
        check=False,
    )
    assert process.stderr == ""
    expected = found.get(shell, found[""]) if isinstance(found, dict) else found
    assert process.stdout.split() == expected


def test_unsupported_shell_is_usage_error(quorate):
    assert quorate("completion", "tcsh").code == Exit.USAGE
