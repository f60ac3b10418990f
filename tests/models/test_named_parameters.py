"""What a page or a docstring says of a parameter can be tried: `multi-paxos-smr -p writes=2`, which its docstring
recommends, once did not load."""

import inspect
import re

import pytest

from quorate.compiler.compile import compile_model
from quorate.language.loading.finder import shipped_models, variants

MODELS = {}
for shipped, base in shipped_models():
    MODELS |= {shipped: base, **{f"{shipped}:{variant.__name__}": variant for variant in variants(base)}}

ONE = r"\b([A-Za-z]\w*)=([\w-]*\w)(?:\.\.(\d+))?"
# `acceptors=4, ballots=3`, `max_log=0 with max_messages=2`, `-p writes=1 -p reads=0`: values that go together
TOGETHER = re.compile(rf"{ONE}(?:(?:,|,? and| with|`)*(?: `?| -p ){ONE})*")
NAMES = re.compile(rf"(?<![\w-])(?:{'|'.join(sorted(map(re.escape, MODELS), key=len, reverse=True))})(?![\w-])")


def points(text, model):
    """The parameter values in a stretch of text, if the model has all these parameters; a range gives both its ends."""
    declared = model.parameters()
    found = re.findall(ONE, text)
    if not all(name in declared for name, _, _ in found):
        return []
    ends = [{name: first for name, first, _ in found}, {name: last or first for name, first, last in found}]
    return [
        {name: declared[name].parse(value) for name, value in end.items()}
        for end in ends
        if all(value.isdigit() or value in (declared[name].choices or ()) for name, value in end.items())
    ]


def named(repository):
    """Each model with the parameter values that its docstring, a page or the README names, and where."""
    for name, model in MODELS.items():
        text = " ".join((inspect.getdoc(model) or "").split()) if model.__doc__ else ""
        for match in TOGETHER.finditer(text):
            yield from ((name, point, "its docstring") for point in points(match[0], model))
    for page in (repository / "README.md", *sorted((repository / "docs").rglob("*.md"))):
        text = page.read_text()
        models = [(one.start(), one[0]) for one in NAMES.finditer(text)]
        for match in TOGETHER.finditer(text):
            # they speak of the model that was named last and has such parameters
            for name in dict.fromkeys(name for start, name in reversed(models) if start < match.start()):
                if found := points(match[0], MODELS[name]):
                    yield from ((name, point, page.name) for point in found)
                    break


@pytest.mark.parametrize("use", [lambda model: model, pytest.param(compile_model, marks=pytest.mark.full)])
def test_every_parameter_value_that_is_named_can_be_used(use, repository):
    places = {}
    for name, point, place in named(repository):
        places.setdefault((name, *sorted(point.items(), key=str)), place)
    assert len(places) > 100
    assert ("multi-paxos-smr", ("writes", 2)) in places
    refused = []
    for (name, *point), place in places.items():
        try:
            use(MODELS[name](**dict(point)))
        except Exception as error:  # noqa: BLE001 - all of them are shown at once
            refused.append(f"{place}: {name} {dict(point)}: {error}")
    if refused:
        pytest.fail("\n".join(refused))
