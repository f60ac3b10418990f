"""A step printed in a report parses back to the same step, so it can be passed to `--along` and `--why`."""

import pytest

from quorate.execution.partial_state_match import mismatched_names
from quorate.execution.step_patterns import parse_step_patterns, resolve_step
from quorate.language.loading.finder import load_installed_models
from quorate.language.state import value_to_data
from quorate_reports.text.values import format_call, format_short_call


def first_steps(model):
    """Return one step for each action that is enabled within the first five states of one execution."""
    by_action, [state, *_] = {}, model.initial_states()
    # Message loss is not among the model's actions, so it is left out.
    names = [action.name for action in model._meta.actions]
    for _ in range(5):
        steps = [step for step in model._interpreter.transitions(state) if step.state is not None]
        by_action |= {step.action: step for step in steps if step.action in names}
        if not steps:
            break
        state = steps[-1].state
    return list(by_action.values())


@pytest.mark.slow
@pytest.mark.parametrize("written", [format_call, format_short_call])
def test_printed_step_round_trips(written):
    count = 0
    for name, model in load_installed_models():
        for step in first_steps(model()):
            arguments = {key: value_to_data(value) for key, value in step.arguments.items()}
            text = written(step.action, arguments)
            [parsed] = parse_step_patterns(text)
            action, parsed_arguments = resolve_step(model(), parsed)
            assert action.name == step.action, (name, text)
            assert list(parsed_arguments) == list(arguments), (name, text)
            assert not [*mismatched_names(arguments, parsed_arguments)], (name, text)
            count += 1
    assert count > 100
