"""Option parsing: a repeated option either accumulates or is rejected.

Regression: `--faults crash=1 --faults partition=1` dropped the crash, so properties that a crash violates passed.
"""

import dataclasses

import pytest

from quorate.data.errors import UsageError
from quorate_reports.cli.command_table import COMMANDS
from quorate_reports.cli.options import parse_options

TEXTS = ("1", "crash=1", "text")
"""Sample values; every option without fixed choices accepts at least one of them."""


def with_values():
    """Yield (command, flag, field) for every option that takes a value."""
    for name in COMMANDS:
        _, declared = COMMANDS[name].load()
        for field in dataclasses.fields(declared):
            if "flags" in field.metadata and field.default is not False:
                for flag in field.metadata["flags"]:
                    yield name, flag, field


def accepted(name, *words):
    """Parse `words` as the options of the command `name`."""
    return parse_options(COMMANDS[name].load()[1], name, words, strict=False)


def test_repeated_option_accumulates_or_is_rejected():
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
def test_repeated_faults_option_accumulates(name):
    assert accepted(name, "--faults", "crash=1", "--faults", "partition=2").faults == {"crash": 1, "partition": 2}


@pytest.mark.parametrize("model", [[], [""], ["."], [".."], [":Queue"], ["no.such..module"]])
def test_unknown_option_is_usage_error_for_any_model_argument(model):
    # Regression: `quorate check --states` crashed while looking for a model parameter with that name.
    for name in COMMANDS:
        if any(field.name == "model" for field in dataclasses.fields(COMMANDS[name].load()[1])):
            with pytest.raises(UsageError):
                accepted(name, *model, "--no-such-option")
