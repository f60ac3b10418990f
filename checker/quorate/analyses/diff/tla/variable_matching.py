"""Heuristic matching of a TLA+ specification's variables and symbolic values to a model's."""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

import numpy as np

from quorate.analyses.diff.shared_numbering import IdArray, assign_row_ids
from quorate.analyses.diff.tla.function_reshaping import constant_extra_keys, drop_keys, match_function_shape
from quorate.analyses.diff.tla.program_counters import PC, split_pc
from quorate.analyses.diff.tla.tlc_values import TlaValue
from quorate.analyses.diff.tla.to_tlc_values import Term, format_key
from quorate.analyses.diff.tla.value_paths import NULL_NAMES, ValueShape, fold_name, natural_sort_key
from quorate.data.errors import UsageError, join_names


@dataclass(frozen=True)
class SpecCorrespondence:
    """The correspondence between the variables and symbolic names of a specification and a model.

    `variables` and `names` map from the specification to the model; a name that maps to None means an absent value.
    `spec_only` and `model_only` are unmatched variables, which the comparison ignores. `unknown` lists unmatched names
    of the specification. `constant` lists model locations, such as `parent[L]`, that never change and that it omits.
    """

    variables: Mapping[str, str]
    names: Mapping[str, str | None]
    spec_only: tuple[str, ...]
    model_only: tuple[str, ...]
    unknown: tuple[str, ...]
    constant: tuple[str, ...]


def match_states(
    spec: Sequence[Mapping[str, TlaValue]], model: Sequence[Mapping[str, Term]]
) -> tuple[SpecCorrespondence, tuple[IdArray, IdArray]]:
    """Match a specification's variables and names to a model's, and give the states of both sides shared IDs.

    Raises UsageError if they have no variable in common.
    """
    variables = _match_variables(list(spec[0]), list(model[0]))
    unmatched = [name for name in model[0] if name not in variables.values()]
    processes = {} if PC in variables else split_pc(spec, model, unmatched)
    if not variables and not processes:
        listing = f"the specification has {join_names([*spec[0]])}, and the model has {join_names([*model[0]])}"
        hint = "use --map FILE.py:FUNCTION to map each state of the model to the specification's variables"
        raise UsageError(f"no variable names match: {listing}", hint=hint)
    pairs = [_MatchedVariable(name, [state[key] for state in spec], model) for key, name in variables.items()]
    pairs += [_MatchedVariable(name, values, model) for name, values in processes.items()]
    names, unknown = dict[str, str | None](), list[str]()
    for group in _group_by_shared_names([shape for pair in pairs for shape in pair.shape.walk()]):
        name_map, leftover = _match_names(group)
        names |= name_map
        unknown += leftover
        for shape in group:
            shape.name_map = name_map
    columns, constant = [], list[str]()
    for pair in pairs:
        column, locations = pair.value_ids()
        columns.append(column)
        constant += locations
    ids = assign_row_ids(np.array(columns, np.uint64).T)
    correspondence = SpecCorrespondence(
        variables | ({PC: join_names([*processes])} if processes else {}),
        {name: names[name] for name in sorted(names, key=natural_sort_key)},
        tuple(name for name in spec[0] if name not in variables and not (name == PC and processes)),
        tuple(name for name in unmatched if name not in processes),
        tuple(dict.fromkeys(unknown)),
        tuple(constant),
    )
    return correspondence, (ids[: len(spec)], ids[len(spec) :])


class _MatchedVariable:
    """A model variable, with its value in each state of the specification and in each state of the model."""

    def __init__(self, name: str, values: Sequence[TlaValue], states: Sequence[Mapping[str, Term]]) -> None:
        self.name, self.spec_values, self.model_values = name, values, [state[name] for state in states]
        self.shape = ValueShape()
        self.reshaped = match_function_shape(set(values), set(self.model_values))
        for term in self.reshaped.values():
            self.shape.learn(term)
        self._convert_spec_values()
        while sum(shape.resolve_tags() for shape in self.shape.walk()):
            self._convert_spec_values()

    def _convert_spec_values(self) -> dict[TlaValue, Term]:
        return {value: self.shape.convert(value) for value in set(self.spec_values)}

    def value_ids(self) -> tuple[list[int], list[str]]:
        """Return an ID for the value in each specification state, then each model state, and the constant map entries
        that were dropped."""
        converted, ids = self._convert_spec_values(), dict[Term, int]()
        constant = constant_extra_keys(converted.values(), self.reshaped.values())
        trimmed = {term: drop_keys(shape, constant) for term, shape in self.reshaped.items()}
        terms = [*(converted[value] for value in self.spec_values), *(trimmed[term] for term in self.model_values)]
        column = [ids.setdefault(term, len(ids)) for term in terms]
        return column, sorted(f"{self.name}[{format_key(key)}]" for key in constant)


def _match_variables(spec_names: list[str], model_names: list[str]) -> dict[str, str]:
    """Match variables by normalized name. If exactly one remains on each side, match those two as well."""
    by_name = {fold_name(name): name for name in model_names}
    matches = {name: by_name[fold_name(name)] for name in spec_names if fold_name(name) in by_name}
    spec_left = [name for name in spec_names if name not in matches]
    model_left = [name for name in model_names if name not in matches.values()]
    if len(spec_left) == len(model_left) == 1:
        matches[spec_left[0]] = model_left[0]
    return {name: matches[name] for name in spec_names if name in matches}


def _group_by_shared_names(shapes: Iterable[ValueShape]) -> Iterator[list[ValueShape]]:
    """Group the value shapes that share a symbolic name of the model, directly or transitively."""
    groups = list[list[ValueShape]]()
    for shape in shapes:
        related = [group for group in groups if any(shape.model_names & other.model_names for other in group)]
        groups = [group for group in groups if group not in related]
        groups.append([shape, *(other for group in related for other in group)])
    yield from groups


def _pair_in_order(spec_names: Iterable[str], model_names: Iterable[str]) -> dict[str, str]:
    return dict(zip(sorted(spec_names, key=natural_sort_key), sorted(model_names, key=natural_sort_key), strict=True))


def _match_names(group: Sequence[ValueShape]) -> tuple[dict[str, str | None], list[str]]:
    """Match the symbolic names in a group of shapes, and return the matches and the specification's unmatched names.

    Equal names match first, then a name for None, and then numbered nodes in natural order.
    """
    model_names = {name for shape in group for name in shape.model_names}
    spec_names = {name for shape in group for name in shape.spec_names}
    by_name = {fold_name(name): name for name in model_names}
    exact = {name: by_name[fold_name(name)] for name in spec_names if fold_name(name) in by_name}
    matches: dict[str, str | None] = dict(exact)
    left, spare = spec_names - exact.keys(), model_names - set(exact.values())
    required = {name for shape in group if type(None) not in shape.term_types for name in shape.spec_names}
    nullable = left - required
    null_like = {name for name in nullable if fold_name(name) in NULL_NAMES}
    if len(null_like) == 1 or (len(nullable) == 1 and len(left) != len(spare)):
        matches[(null_like or nullable).pop()] = None
        left = left - matches.keys()
    if (len(left) == len(spare) and all(re.search(r"\d$", name) for name in spare)) or len(left) == len(spare) == 1:
        matches |= _pair_in_order(left, spare)
        left = set()
    elif all(re.search(r"\d$", name) for name in spare):
        # The node `n1` may run several processes with their own names, such as `l1` and `q1`.
        by_prefix = dict[str, set[str]]()
        for name in left:
            by_prefix.setdefault(re.sub(r"\d+$", "", name), set()).add(name)
        for names in by_prefix.values():
            if len(names) == len(spare) and all(
                names >= shape.spec_names - matches.keys() or not names & shape.spec_names for shape in group
            ):
                matches |= _pair_in_order(names, spare)
                left = left - names
    return matches, sorted(left, key=natural_sort_key)
