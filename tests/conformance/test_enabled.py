"""`self.enabled` is true exactly when native Python can take the step.

The tests evaluate it for every action and argument of random models, then compare the other engines with native Python.
"""

import random

import pytest
from sample_sizes import scaled_range

from quorate.data.errors import LoadError
from quorate.language.enabled import EnabledError, derive_guard

SERVERS = {"i": "n.Server", "r": "n.Rank"}


def asking(text, probe, folder):
    """Return the model with an added invariant for each action that `enabled` supports, and those actions' names."""
    model = probe.load(text, folder)()
    lines, asked = [], []
    for action in model._meta.actions:
        if action.kind != "action" or not action.arguments.keys() <= SERVERS.keys():
            continue
        try:
            derive_guard(model, action.body)
        except EnabledError:
            continue
        asked.append(action.name)
        names = ", ".join(["n." + action.name, *action.arguments])
        loops = " ".join(f"for {name} in {SERVERS[name]}" for name in action.arguments)
        lines += ["    @invariant", f"    def asks_{action.name}(n):"]
        lines += [f"        return not any(n.enabled({names}) {loops or 'for _ in range(1)'})"]
    head = "class M(Model):\n"
    assert head in text
    return probe.load(text.replace(head, head + "\n".join([*lines, ""]), 1), folder)(), asked


def is_possible(model, state, action, arguments):
    """Return True if the step succeeds, is pruned by a bound, or raises a runtime error."""
    return any(step.arguments == arguments for step in model._interpreter.transitions(state, only=action.name))


def hold_against(text, probe, folder, most, solved=None):
    """Compare `enabled` with the actual steps, and count how often it was true and false."""
    model, asked = asking(text, probe, folder)
    seen, counts = list(probe.starts(model))[:most], {True: 0, False: 0}
    for state in seen:
        for action in model._meta.actions:
            for arguments, _ in model._interpreter.choices(action, state) if action.name in asked else ():
                view = model.at(state)
                try:
                    value = view.enabled(getattr(view, action.name), *arguments.values())
                except Exception:  # noqa: BLE001 - an error in the guard is also an error in the step
                    continue
                assert value == is_possible(model, state, action, arguments), (action.name, arguments, state)
                counts[value] += 1
        more = (step.state for step in model.successors(state))
        seen += [new for new in dict.fromkeys(more) if new not in seen][: most - len(seen)]
    try:
        kernel = probe.Probe(model)
    except LoadError as refused:
        # Rarely, the return type of a random helper cannot be inferred.
        if refused.diagnostics:
            return counts
        raise
    probe.agree(kernel, most)
    if solved is not None and "Version(" not in text and len(text) < 2_500:
        solved.agree(probe, solved.Solved(model), 3)
    return counts


def compared(seeds, most, programs, probe, folder, solved=None):
    total = {True: 0, False: 0}
    for seed in seeds:
        found = hold_against(programs.Writer(random.Random(seed)).model(), probe, folder, most, solved)
        total = {value: total[value] + found[value] for value in total}
    assert min(total.values()) > 20


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [(8, 22), (34, 53, 64, 66)])
def test_enabled_matches_the_steps_of_random_models(seeds, programs, probe, folder, solved):
    compared(seeds, 15, programs, probe, folder, solved)


@pytest.mark.full
def test_enabled_matches_the_steps_of_many_random_models(programs, probe, folder):
    compared(scaled_range(8, 300), 30, programs, probe, folder)
