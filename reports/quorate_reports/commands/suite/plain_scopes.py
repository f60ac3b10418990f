"""Plain wording for the scope of a summary block: "3 servers and 2 terms, with restarts".

Unlike the rows of `-v`, a phrase names every fixed parameter, including those at their defaults.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence

from quorate.analyses.suite.claim import ParameterValue
from quorate.analyses.suite.model_facts import ModelFacts
from quorate.data.errors import join_names
from quorate.data.nouns import is_plural, node_noun, plural_node_noun, plural_noun
from quorate_reports.commands.suite.scopes import AS_DECLARED, Grid, format_values

CONDITION = "if "


def describe_plainly(
    grid: Grid,
    model: ModelFacts,
    wording: Mapping[str, str],
    free: Collection[str] = (),
    conditions: Sequence[str] = (),
) -> str:
    """Describe the counts of a grid, then its other settings, and then its `conditions`.

    `wording` is that of the suite, and `free` are the parameters of which a proof covers every value.
    """
    # The grid has a value for each network option and fault that any of its suite's checks sets.
    remaining = {name: values for name, values in grid.items() if not _is_absent(name, values, model)}
    worded = _take_wording(remaining, wording, free)
    counts = {name: list(_counts(name, values, model, wording)) for name, values in remaining.items()}
    others = {name: values for name, values in remaining.items() if not counts[name]}
    conditions = [*(phrase.removeprefix(CONDITION) for phrase in worded if phrase.startswith(CONDITION)), *conditions]
    phrases = [
        join_names([count for name in sorted(counts, key=lambda name: name != model.nodes) for count in counts[name]]),
        *_other_settings(others, model),
        *(phrase for phrase in worded if not phrase.startswith(CONDITION)),
        CONDITION + join_names(conditions) if conditions else "",
    ]
    return ", ".join(filter(None, phrases))


def _is_absent(name: str, values: frozenset[ParameterValue], model: ModelFacts) -> bool:
    is_unused_budget = values == {0} and name not in model.values and name not in model.defaults
    return is_unused_budget or values == {AS_DECLARED}


def _take_wording(grid: Grid, wording: Mapping[str, str], free: Collection[str]) -> list[str]:
    """Return the phrases all of whose settings apply, and remove those from the grid. Longer keys come first."""
    settings = {f"{name}={format_values(values)}".lower(): name for name, values in grid.items()}
    settings |= {f"{name}=any".lower(): name for name in free}
    keys = {key: [part.strip() for part in key.lower().split(",")] for key in wording}
    applied = set()
    for key in sorted(keys, key=lambda key: -len(keys[key])):
        if settings.keys() >= set(keys[key]):
            applied.add(key)
            for setting in set(keys[key]):
                grid.pop(settings.pop(setting), None)
    return [phrase for key, phrase in wording.items() if key in applied]


def _counts(
    name: str, values: frozenset[ParameterValue], model: ModelFacts, wording: Mapping[str, str]
) -> Iterator[str]:
    """Yield a phrase such as "2 servers" for each kind of thing that a parameter is known to count."""
    if name in wording and all(type(value) is int and value >= 0 for value in values):
        nouns = [(wording[name], plural_noun(wording[name]))]
    else:
        nouns = [(node_noun(kind), plural_node_noun(kind)) for kind, size in model.node_sizes.items() if size == name]
    return (f"{format_values(values)} {singular if values == {1} else plural}" for singular, plural in nouns)


def _other_settings(settings: Grid, model: ModelFacts) -> Iterator[str]:
    """Yield "with restarts" for a switch that is a plural noun. Other names, such as `no_sync`, could be misread."""
    exact = []
    for name, values in settings.items():
        if all(type(value) is bool for value in values) and name.isalpha() and name.islower() and is_plural(name):
            yield f"{'with and without' if len(values) > 1 else 'with' if True in values else 'without'} {name}"
        elif len(values) == model.choice_counts.get(name) and len(values) > 2:
            yield f"for every {name}"
        else:
            exact.append(f"{name}={format_values(values)}")
    if exact:
        yield f"with {', '.join(exact)}"
