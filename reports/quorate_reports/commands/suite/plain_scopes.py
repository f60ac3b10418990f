"""Plain wording for the scope of a summary block: "3 servers and 2 terms, with restarts".

Unlike the rows of `-v`, a phrase names every fixed parameter, including those at their defaults.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence

from quorate.analyses.suite.claim import ParameterValue
from quorate.analyses.suite.model_facts import ModelFacts
from quorate.data.errors import join_names
from quorate.data.nouns import is_plural, name_words, plural_noun
from quorate_reports.commands.suite.scopes import AS_DECLARED, Grid, format_values
from quorate_reports.text.proof_scope import counted_nodes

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
    settings = {_setting(name, values) for name, values in grid.items()} | {f"{name}=any" for name in free}
    remaining = {name: values for name, values in grid.items() if values != {AS_DECLARED}}
    worded = []
    for key, phrase in wording.items():
        # A phrase replaces its settings only if all of them apply.
        parts = key.replace(" ", "").split(",")
        if settings.issuperset(parts):
            worded.append(phrase)
            for part in parts:
                remaining.pop(part.partition("=")[0], None)
    counts = {name: count for name, values in remaining.items() if (count := _count(name, values, model, wording))}
    others = {name: values for name, values in remaining.items() if name not in counts}
    conditions = [*(phrase.removeprefix(CONDITION) for phrase in worded if phrase.startswith(CONDITION)), *conditions]
    phrases = [
        join_names([counts[name] for name in sorted(counts, key=lambda name: name != model.nodes)]),
        *_other_settings(others, model),
        *(phrase for phrase in worded if not phrase.startswith(CONDITION)),
        CONDITION + join_names(conditions) if conditions else "",
    ]
    return ", ".join(filter(None, phrases))


def _setting(name: str, values: frozenset[ParameterValue]) -> str:
    """Spell a setting as a suite file does."""
    text = format_values(values)
    return f"{name}={text.lower() if all(type(value) is bool for value in values) else text}"


def _count(name: str, values: frozenset[ParameterValue], model: ModelFacts, wording: Mapping[str, str]) -> str:
    """Return a phrase such as "2 values", or "" if the parameter is not known to count something."""
    if any(type(value) is not int for value in values):
        return ""
    is_one = values == {1}
    if name in wording:
        noun = wording[name] if is_one else plural_noun(wording[name])
    elif name.startswith("max_") or "." in name:
        return ""
    else:
        noun = counted_nodes(name) if len(name) > 1 else ""
        noun = noun or ("nodes" if name == model.nodes else "")
        noun = _singular(noun) if is_one else noun
    return noun and f"{format_values(values)} {noun}"


def _singular(plural: str) -> str:
    """Return the noun whose plural this is, or "" if none or several are plausible."""
    if plural.endswith("ies"):
        return f"{plural[:-3]}y"
    # "crashes" drops two letters, and "caches" one.
    if plural.endswith(("shes", "sses", "xes")):
        return plural[:-2]
    return plural[:-1] if is_plural(plural or "_") and not plural.endswith(("ches", "ses")) else ""


def _other_settings(settings: Grid, model: ModelFacts) -> Iterator[str]:
    groups: dict[str, list[str]] = {"with": [], "without": [], "with and without": [], "for every": []}
    for name, values in settings.items():
        words = " ".join(name_words(name))
        if all(type(value) is bool for value in values):
            groups["with and without" if len(values) > 1 else "with" if True in values else "without"].append(words)
        elif len(values) == model.choice_counts.get(name):
            groups["for every"].append(words)
        else:
            groups["with"].append(f"{name}={format_values(values)}")
    return (f"{preposition} {join_names(names)}" for preposition, names in groups.items() if names)
