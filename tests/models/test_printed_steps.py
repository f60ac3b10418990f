"""What is printed can be typed: a step of any model, as a report has it, is that step for `--along` and `--why`."""

import pytest

from quorate.execution.partial_state_match import mismatches
from quorate.execution.step_patterns import read_steps, step_meant
from quorate.language.loading.finder import shipped_models
from quorate.language.state import data_of
from quorate_reports.text.values import show_brief_call, show_call


def first_steps(model):
    """Some steps of a model, of each of its actions that come early one."""
    found, [state, *_] = {}, model.initial_states()
    # the loss of a message is none of them
    names = [action.name for action in model.actions]
    for _ in range(5):
        steps = [step for step in model.transitions(state) if step.state is not None]
        found |= {step.action: step for step in steps if step.action in names}
        if not steps:
            break
        state = steps[-1].state
    return list(found.values())


@pytest.mark.slow
@pytest.mark.parametrize("written", [show_call, show_brief_call])
def test_a_step_is_read_back_as_it_is_printed(written):
    counted = 0
    for name, model in shipped_models():
        for step in first_steps(model()):
            arguments = {key: data_of(value) for key, value in step.arguments.items()}
            text = written(step.action, arguments)
            [asked] = read_steps(text)
            action, known = step_meant(model(), asked)
            assert action.name == step.action, (name, text)
            assert list(known) == list(arguments), (name, text)
            assert not [*mismatches(arguments, known)], (name, text)
            counted += 1
    assert counted > 100
