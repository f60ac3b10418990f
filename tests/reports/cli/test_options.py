"""Options that come twice. `--faults crash=1 --faults partition=1` once meant a partition alone, and what a crash
breaks was said to hold: each option adds up, or is refused."""

import dataclasses

import pytest

from quorate.data.errors import UsageError
from quorate_reports.cli.command_table import COMMANDS
from quorate_reports.cli.options import parse

TEXTS = ("1", "crash=1", "text")
"""One of these is a value of any option."""


def with_values():
    """Every option of every command that takes a value: the command, the flag, and its field."""
    for name in COMMANDS:
        _, declared = COMMANDS[name].load()
        for field in dataclasses.fields(declared):
            if "flags" in field.metadata and field.default is not False:
                for flag in field.metadata["flags"]:
                    yield name, flag, field


def accepted(name, *words):
    """What the options are with these words."""
    return parse(COMMANDS[name].load()[1], name, words, whole=False)


def test_an_option_that_comes_twice_adds_up_or_is_refused():
    added = set()
    for name, flag, field in with_values():
        choices = field.metadata["choices"] or TEXTS
        for text in choices:
            try:
                once = getattr(accepted(name, flag, text), field.name)
                break
            except UsageError:
                continue
        else:
            pytest.fail(f"no value for {name} {flag}")
        if field.default == ():
            assert getattr(accepted(name, flag, text, flag, text), field.name) == (*once, *once)
            added.add(flag)
        else:
            with pytest.raises(UsageError):
                accepted(name, flag, text, flag, text)
    assert {"-p", "--only"} <= added


@pytest.mark.parametrize("name", [name for name in COMMANDS if "faults" in COMMANDS[name].load()[1].__annotations__])
def test_faults_add_up(name):
    assert accepted(name, "--faults", "crash=1", "--faults", "partition=2").faults == {"crash": 1, "partition": 2}


@pytest.mark.parametrize("model", [[], [""], ["."], [".."], [":Queue"], ["no.such..module"]])
def test_an_unknown_option_is_one_whatever_stands_for_the_model(model):
    # `quorate check --states` ended in an internal error: among the names of the model was looked for a parameter
    for name in COMMANDS:
        if any(field.name == "model" for field in dataclasses.fields(COMMANDS[name].load()[1])):
            with pytest.raises(UsageError):
                accepted(name, *model, "--no-such-option")
