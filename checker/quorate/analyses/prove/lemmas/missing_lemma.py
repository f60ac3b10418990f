"""The outcome of a failed lemma search: the counterexample that remains, and a start on the lemma that excludes it."""

import itertools
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from textwrap import wrap
from typing import Any

from quorate.analyses.prove.cti import replay_trace
from quorate.analyses.prove.lemmas.clause_search import ClauseSearch
from quorate.analyses.prove.lemmas.consecution import Claim
from quorate.analyses.prove.lemmas.nearest_cti import NearestCti, NearestCtiFinder
from quorate.analyses.prove.lemmas.vocabulary import Clause
from quorate.analyses.prove.lemmas.work_budget import BudgetExhausted
from quorate.compiler.ir_walk import read_set
from quorate.data.errors import join_names
from quorate.data.next_steps import MissingLemma
from quorate.data.results import FoundLemma
from quorate.language.types import NetworkType, NodeType, Type
from quorate.language.types.records import selector

KEY_NAMES = {True: "ijkl", False: "tuvw"}
"""The loop variables of a skeleton, for nodes and for other keys."""
MAX_EASY_COUNTEREXAMPLES = 10
Renderer = Callable[[Sequence[Clause]], tuple[FoundLemma, ...]]


def find_missing_lemma(search: ClauseSearch, render: Renderer, name: str) -> MissingLemma | None:
    """Return what keeps a property from being inductive at the size of `search`, or None if that is unknown.

    The skeleton gets the given `name`.
    """
    finder = NearestCtiFinder(search.checker, search.table.sample)
    missing = None
    with suppress(BudgetExhausted):
        # The search gave up at its first hard counterexample, so there may be easy ones left. Exclude those first.
        for _ in range(MAX_EASY_COUNTEREXAMPLES):
            supported = search.supported_lemmas()
            index, cti = _remaining_cti(search, finder, list(supported))
            if cti is None or not cti.cells:
                # A counterexample from a reachable state shows that no lemma can help.
                return None
            useful = _useful_lemmas(search, supported)
            rendered = render([*useful, *search.excluding_lemmas(cti.before)[:1]])
            candidate = rendered[-1] if len(rendered) > len(useful) else None
            missing = replace(_describe(search, index, cti, name), useful=rendered[: len(useful)], candidate=candidate)
            if not search.exclude(cti.before, [*range(len(search.properties)), *supported]):
                break
    return missing


def _remaining_cti(
    search: ClauseSearch, finder: NearestCtiFinder, supported: Sequence[Clause]
) -> tuple[int, NearestCti | None]:
    """Return a property's index and counterexample. Prefer one that even the unproved candidate lemmas allow."""
    properties = range(len(search.properties))
    for lemmas, index in itertools.product((search.lemmas, supported), properties):
        if (cti := finder.find(index, [*properties, *lemmas])) is not None:
            return index, cti
    return 0, None


def _useful_lemmas(search: ClauseSearch, supported: Mapping[Clause, frozenset[Claim]]) -> list[Clause]:
    """Return the lemmas with which some action preserves some property, and those that they need in turn."""
    checker = search.checker
    properties = range(len(search.properties))
    needed: list[Claim] = []
    for index in properties:
        for action in range(len(checker.action_names)):
            is_open = checker.has_cti(index, [*properties, *needed], action)
            if is_open and not checker.has_cti(index, [*properties, *supported], action):
                needed += sorted(claim for claim in checker.unsat_core if not isinstance(claim, int))
    for claim in needed:  # the list grows
        if not isinstance(claim, int):
            needed += [other for other in supported[claim] if other not in needed]
    return [lemma for lemma in supported if lemma in needed]


def _describe(search: ClauseSearch, index: int, cti: NearestCti, name: str) -> MissingLemma:
    model = search.build.model
    system = search.checker.encoding.system
    prop, action = search.properties[index], system.actions[cti.action]
    trace = replay_trace(model, prop, action.name, (cti.before.to_data(), cti.after.to_data()))
    differing = list(dict.fromkeys(cell.variable for cell in cti.cells))
    trace = replace(
        trace, nearest_state=cti.reachable.to_data(), reads=tuple(dict.fromkeys([*trace.reads, *differing]))
    )
    read = [system.variables[n][0] for n in sorted(read_set((action, system.properties[index])))]
    source = None if action.receives is None else system.variables[action.receives][0]
    network = model._meta.variables.get(source or "")
    return MissingLemma(
        property=prop.name,
        action=action.name,
        trace=trace,
        is_unreachable=search.table.sample.is_complete,
        skeleton=_skeleton(search, cti, [variable for variable in read if variable not in differing], name),
        queue=source if isinstance(network, NetworkType) and network.form == "fifo" else None,
    )


def _skeleton(search: ClauseSearch, cti: NearestCti, others: Sequence[str], name: str) -> str:
    """Return an invariant with a loop for each key of the cells that differ, and `...` for its condition."""
    loops: dict[str, None] = {}
    subjects: dict[str, None] = {}
    for cell in cti.cells:
        kind = search.build.model._meta.variables[cell.variable]
        if isinstance(kind, NetworkType) and _differs_in_order(kind, cti, cell.variable):
            subjects[f"the order of the messages in m.{cell.variable}"] = None
            for message in itertools.islice(_differing_messages(kind, cti, cell.variable), 1):
                loops[f"for earlier, later in combinations(m.{cell.variable}.of(m.{message}), 2)"] = None
        elif isinstance(kind, NetworkType):
            for message in _differing_messages(kind, cti, cell.variable):
                subjects[f"each {message} in m.{cell.variable}"] = None
                loops[f"for {message.lower()}_message in m.{cell.variable}.of(m.{message})"] = None
        else:
            subjects[_cell_source(search, cell.variable, cell.path, loops)] = None
    related = f", and how that relates to {join_names([f'm.{other}' for other in others])}" if others else ""
    doc = "\n    ".join(wrap(f'"""What always holds for {join_names(list(subjects))}{related}."""', 76))
    body = "\n        ".join(["all(", "...", *loops]) + "\n    )" if loops else "..."
    return f"@invariant\ndef {name}(m):\n    {doc}\n    return {body}\n"


def _network_contents(network: NetworkType, cti: NearestCti, variable: str) -> list[Any]:
    """Return the messages of the counterexample, and those of the reachable state."""
    contents = [state[variable] for state in (cti.before, cti.reachable)]
    if network.form == "fifo":
        return [[message for queue in queues.values() for message in queue] for queues in contents]
    return contents


def _differs_in_order(network: NetworkType, cti: NearestCti, variable: str) -> bool:
    before, reachable = _network_contents(network, cti, variable)
    return network.form == "fifo" and Counter(before) == Counter(reachable)


def _differing_messages(network: NetworkType, cti: NearestCti, variable: str) -> Iterator[str]:
    """Yield the names of the message types whose messages differ, or are in another order."""
    contents = _network_contents(network, cti, variable)
    for kind in network.messages:
        before, reachable = (
            [message for message in messages if message._type.name == kind.name] for messages in contents
        )
        if before != reachable:
            yield str(kind.name)


def _cell_source(search: ClauseSearch, variable: str, path: Sequence[Type | str], loops: dict[str, None]) -> str:
    """Return source such as `m.votes[i]`, and add the loops over its keys to `loops`."""
    text = f"m.{variable}"
    used: list[str] = []
    for step in path:
        if isinstance(step, str):
            text += selector(step)
            continue
        # A loop over a map yields its keys, so this works for a key type without a name too.
        domain = f"m.{step.name}" if step.name in search.build.model._meta.types else text
        taken = {loop.split()[1] for loop in loops if not loop.endswith(f" in {domain}")}
        key = next((key for key in KEY_NAMES[isinstance(step, NodeType)] if key not in (*used, *taken)), "key")
        used.append(key)
        loops[f"for {key} in {domain}"] = None
        text += f"[{key}]"
    return text
