"""Wording for the configurations that claims cover.

A phrase names only configurations that were checked. A Boolean or enum parameter that it omits has its default, a
network option that it omits is as declared, and a fault that it omits was not injected.
"""

from collections.abc import Callable, Mapping, Sequence

from quorate.analyses.suite.claim import ParameterValue
from quorate.analyses.suite.model_facts import ModelFacts
from quorate.data.errors import join_names
from quorate_reports.text.proof_scope import counted_nodes

type Configuration = Mapping[str, ParameterValue]
type Grid = dict[str, frozenset[ParameterValue]]
"""The configurations with every combination of these parameter values."""
MAX_PHRASE_WIDTH = 64
MAX_SEARCHED_LINES = 5
AS_DECLARED = "as declared"


def describe_configurations(configurations: Sequence[Configuration], model: ModelFacts) -> str:
    """Describe configurations, as in `on 2 and 3 servers with crashes=1`, or count them if that would be too long."""
    phrase = list_configurations(configurations, model)
    distinct = {frozenset(configuration.items()) for configuration in configurations}
    if len(phrase) <= MAX_PHRASE_WIDTH or len(distinct) == 1:
        return phrase
    return f"in {len(distinct)} configurations {describe_sizes(configurations, model)}".rstrip()


def describe_largest(configurations: Sequence[Configuration], describe: Callable[[Grid], str]) -> list[str]:
    """Describe the configurations that no other one exceeds, and count the grids that exceed the limit on lines."""
    largest = [small for small in configurations if not any(_exceeds(large, small) for large in configurations)]
    phrases = [describe(grid) or "at the defaults" for grid in as_grids(largest)]
    if len(phrases) <= MAX_SEARCHED_LINES:
        return phrases
    shown = phrases[: MAX_SEARCHED_LINES - 1]
    return [*shown, f"in {len(phrases) - len(shown)} more ways, which the suite file lists"]


def without_small_fault_searches(configurations: Sequence[Configuration]) -> list[Configuration]:
    """Omit each configuration with a fault budget if one without that budget is larger in the other parameters."""

    def exceeds(large: Configuration, small: Configuration) -> bool:
        budgets = {name for name in small.keys() - large.keys() if "." not in name}
        return bool(budgets) and _exceeds(large, {name: small[name] for name in small.keys() - budgets})

    return [small for small in configurations if not any(exceeds(large, small) for large in configurations)]


def _exceeds(large: Configuration, small: Configuration) -> bool:
    pairs = [(_value(large, name), _value(small, name)) for name in {*large, *small}]
    differences = [(a, b) for a, b in pairs if a != b]
    return bool(differences) and all(type(a) is type(b) is int and a > b for a, b in differences)


def has_defaults(configuration: Configuration, model: ModelFacts) -> bool:
    """Return True if every Boolean and enum parameter has its default."""
    return model.defaults.items() <= configuration.items()


def list_configurations(configurations: Sequence[Configuration], model: ModelFacts) -> str:
    """Describe exactly these configurations, at any length."""
    grids = as_grids(configurations)
    return ", and ".join(describe_grid(grid, model) or ("at the defaults" if grids[1:] else "") for grid in grids)


def as_grids(configurations: Sequence[Configuration]) -> list[Grid]:
    """Return few grids that together have exactly these configurations."""
    names = list(dict.fromkeys(name for configuration in configurations for name in configuration))
    grids = [{name: frozenset([_value(configuration, name)]) for name in names} for configuration in configurations]
    for name in names:
        grids = _merge_along(name, grids)
    return grids


def _value(configuration: Configuration, name: str) -> ParameterValue:
    """Return a parameter's value. Only a network option, such as `net.late`, or a fault budget can be absent."""
    return configuration.get(name, AS_DECLARED if "." in name else 0)


def describe_sizes(configurations: Sequence[Configuration], model: ModelFacts) -> str:
    """Describe the numbers of nodes, as in `on 2 to 4 servers`, or return "" if the model has no nodes."""
    if model.nodes is None:
        return ""
    return describe_grid(
        {model.nodes: frozenset(configuration[model.nodes] for configuration in configurations)}, model
    )


def _merge_along(name: str, grids: Sequence[Grid]) -> list[Grid]:
    """Merge the grids that differ only in the parameter `name`."""
    merged: dict[object, Grid] = {}
    for grid in grids:
        rest = tuple(values for other, values in grid.items() if other != name)
        merged.setdefault(rest, dict(grid))[name] |= grid[name]
    return list(merged.values())


def describe_grid(grid: Grid, model: ModelFacts) -> str:
    nodes = ""
    settings = []
    for name, values in grid.items():
        if name == model.nodes and values != {1}:
            noun = counted_nodes(name) if len(name) > 1 else ""
            nodes = f"on {format_values(values)} {noun or 'nodes'}"
        elif len(values) == model.choice_counts.get(name) and len(values) > 2:
            settings.append(f"every {name}")
        elif values != {model.defaults.get(name, AS_DECLARED)}:
            settings.append(f"{name}={format_values(values)}")
    return f"{nodes} with {', '.join(settings)}".lstrip() if settings else nodes


def format_values(values: frozenset[ParameterValue]) -> str:
    """Format values as `3`, `2 to 4` or `pull and push`."""
    numbers = sorted(value for value in values if type(value) is int)
    if len(numbers) > 2 and numbers[-1] - numbers[0] == len(values) - 1:
        return f"{numbers[0]} to {numbers[-1]}"
    return join_names([*map(str, numbers), *sorted(str(value) for value in values if type(value) is not int)])
