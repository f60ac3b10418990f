"""The examples in the property template reference have the documented state counts and violations."""

import inspect
import re
from pathlib import Path

import pytest

import quorate
import quorate_invariants
from quorate.data.verdict import Holds, Violated
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

PAGE = (Path(__file__).parents[2] / "docs" / "reference" / "property-templates.md").read_text()
MORE_MODELS = Path(__file__).with_name("template_models.md").read_text()
PREAMBLE = "from quorate import *\nfrom quorate_invariants import *\n"
EXAMPLES = re.findall(r"```python\n(# (\d+) states: ([^\n]*)\nclass (\w+).*?)```", PAGE + MORE_MODELS, re.DOTALL)
TEMPLATES = quorate_invariants.__all__


def shortest_break(model, prop):
    """Return the fewest steps that violate an invariant or step invariant in native Python, or None."""
    seen, states = set(), model.initial_states()
    for steps in range(100):
        if prop.kind == "invariant" and any(not prop(model.at(state)) for state in states):
            return steps
        seen.update(states)
        taken = [(model.at(old), model.at(step.state), step.state) for old in states for step in model.successors(old)]
        if prop.kind == "step_invariant" and any(not prop(old, new) for old, new, _ in taken):
            return steps + 1
        states = list(dict.fromkeys(state for *_, state in taken if state not in seen))
    return None


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("example", "count", "broken", "name"), EXAMPLES, ids=[name for *_, name in EXAMPLES])
def test_example_has_the_documented_violations(example, count, broken, name, tmp_path):
    path = tmp_path / "example.py"
    path.write_text(PREAMBLE + example)
    model = find_model(f"{path}:{name}")()
    fails = {prop: int(steps) for prop, steps in re.findall(r"(\w+) fails after (\d+) steps", broken)}
    assert fails.keys() <= {prop.name for prop in model._meta.model_properties()}
    for prop in model._meta.model_properties():
        result = quorate.check(model, properties=[prop.name], keep_going=True)
        assert result.states.distinct == int(count)
        if not prop.is_temporal:
            assert shortest_break(model, prop) == fails.get(prop.name)
        if prop.name in fails:
            assert isinstance(result.verdict, Violated)
            assert len(result.verdict.trace.steps) - 1 == fails[prop.name]
        else:
            assert isinstance(result.properties[prop.name].verdict, Holds)


@pytest.mark.parametrize("name", TEMPLATES)
def test_each_template_is_in_the_table_and_has_an_example(name):
    [parameters] = re.findall(rf"^\| `{name}\((.*)\)` \|", PAGE, re.MULTILINE)
    actual = list(inspect.signature(getattr(quorate_invariants, name)).parameters)
    assert actual in (parameters.split(", "), ["variable"])
    assert any(f"{name}(" in example for example, *_ in EXAMPLES)
