"""Every parameter value mentioned in the documentation or in a model's docstring is usable. Regression:
`multi-paxos-smr -p writes=2`, which the model's docstring recommends, failed to load."""

import inspect
import re

import pytest

from quorate.compiler.compile import compile_model
from quorate.language.loading.finder import find_variants, load_installed_models

pytestmark = pytest.mark.never_sampled

MODELS = {}
for shipped, base in load_installed_models():
    MODELS |= {shipped: base, **{f"{shipped}:{variant.__name__}": variant for variant in find_variants(base)}}

ONE = r"\b([A-Za-z]\w*)=([\w-]*\w)(?:\.\.(\d+))?"
# Matches a group of values: `acceptors=4, ballots=3`, `max_log=0 with max_messages=2`, `-p writes=1 -p reads=0`.
TOGETHER = re.compile(rf"{ONE}(?:(?:,|,? and| with|`)*(?: `?| -p ){ONE})*")
NAMES = re.compile(rf"(?<![\w-])(?:{'|'.join(sorted(map(re.escape, MODELS), key=len, reverse=True))})(?![\w-])")


def points(text, model):
    """Parse the parameter values in `text`, if the model declares them all. A range contributes both endpoints."""
    declared = model._meta.parameters()
    matches = re.findall(ONE, text)
    if not all(name in declared for name, _, _ in matches):
        return []
    ends = [{name: first for name, first, _ in matches}, {name: last or first for name, first, last in matches}]
    return [
        {name: declared[name].parse(value) for name, value in end.items()}
        for end in ends
        if all(value.isdigit() or value in (declared[name].choices or ()) for name, value in end.items())
    ]


def named(repository):
    """Yield (model name, parameter values, source) for each mention in a docstring, the docs or the README."""
    for name, model in MODELS.items():
        text = " ".join((inspect.getdoc(model) or "").split()) if model.__doc__ else ""
        for match in TOGETHER.finditer(text):
            yield from ((name, point, "its docstring") for point in points(match[0], model))
    for page in (repository / "README.md", *sorted((repository / "docs").rglob("*.md"))):
        text = page.read_text()
        models = [(mention.start(), mention[0]) for mention in NAMES.finditer(text)]
        for match in TOGETHER.finditer(text):
            # Attribute the values to the most recently mentioned model that has these parameters.
            for name in dict.fromkeys(name for start, name in reversed(models) if start < match.start()):
                if parsed := points(match[0], MODELS[name]):
                    yield from ((name, point, page.name) for point in parsed)
                    break


@pytest.mark.slow
@pytest.mark.parametrize("use", [lambda model: model, pytest.param(compile_model, marks=pytest.mark.full)])
def test_documented_parameter_values_are_accepted(use, repository):
    sources = {}
    for name, point, source in named(repository):
        sources.setdefault((name, *sorted(point.items(), key=str)), source)
    assert len(sources) > 100
    assert ("multi-paxos-smr", ("writes", 2)) in sources
    failures = []
    for (name, *point), source in sources.items():
        try:
            use(MODELS[name](**dict(point)))
        except Exception as error:  # noqa: BLE001 - all of them are shown at once
            failures.append(f"{source}: {name} {dict(point)}: {error}")
    if failures:
        pytest.fail("\n".join(failures))
