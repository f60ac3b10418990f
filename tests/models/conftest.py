"""Fixtures for testing the shipped models: brute-force oracles independent of the engines, and pinned verdicts."""

import itertools
import tomllib
from dataclasses import dataclass, field
from importlib.resources import files
from pathlib import Path

import pytest

from quorate.language.loading.finder import find_variants, load_installed_models
from quorate_models.gossip import Convergence

SHIPPED = dict(load_installed_models())
VARIANTS = {
    f"{name}:{v.__name__}": v
    for name, model in [*SHIPPED.items(), ("gossip", Convergence)]
    for v in find_variants(model)
}
EXPECTED = tomllib.loads(files("quorate_models").joinpath("expected.toml").read_text())["check"]


# The sizes of pinned verdicts that each search covers: True in the first or second tier, False in the full tier.
PLAIN = {"tiny": True, "small": False}
CHECKED = {"tiny": True, "small": True, "medium": False, "big": False}
SLOW = {
    "etcd-raft:CampaignsWithOldVoters",
    "etcd-raft:TransfersToOldVoters",
    "raft-membership:ChangesBeforeItCommits",
    "raft-tla:VoteWithoutLog",
    "raft-paper:CommitsEarlierTerms",
    "raft-reads:AnswersAlone",
    "raft:CommitsOlderTerms",
    "paxos-roles:CountsStalePromises",
    *(name for name in VARIANTS if name.startswith("raft-full:")),
}
"""Variants whose bug is slow to find. Other variants of the same protocols are searched in the second tier."""
SMALLER = {entry["model"] for entry in EXPECTED if CHECKED[entry["size"]]}
CORRECTED = {"zookeeper-watches"}
"""Models whose wrong verdict the changelog lists."""
ROOT = Path(__file__).resolve().parents[2]
GUIDES = ("README.md", "docs/tutorial*.md", "docs/how-to/*.md", "docs/explanation/*.md")


def pytest_generate_tests(metafunc):
    """Parametrize `expected_of_plain_search` over small pinned verdicts, and `said` over searches with expectations."""
    if "expected_of_plain_search" in metafunc.fixturenames:
        small = [entry for entry in EXPECTED if entry["size"] in PLAIN]
        metafunc.parametrize(
            "expected_of_plain_search",
            [case(entry, entry["model"], entry["parameters"], always=PLAIN[entry["size"]]) for entry in small],
        )
    if "said" in metafunc.fixturenames:
        shown = shown_variants()
        cases = [
            case(said, said.name, said.parameters, always=said.always, is_shown=said.catches and said.name in shown)
            for said in searches()
        ]
        metafunc.parametrize("said", cases)


def shown_variants():
    """Return the variants that the README or a guide names, or whose counterexample it shows."""
    text = "".join(page.read_text(encoding="utf-8") for pattern in GUIDES for page in ROOT.glob(pattern))
    return {name for name in VARIANTS if name in text or f"gallery/{name.replace(':', '-')}.svg" in text}


def case(value, name, parameters, *, always, is_shown=False):
    """Return a test parameter whose ID is the search's command-line arguments."""
    words = [name, *(f"-p {key}={getattr(value, 'value', value)}" for key, value in parameters.items())]
    marks = [] if always or is_shown else [pytest.mark.full]
    if is_shown or name in CORRECTED:
        marks.append(pytest.mark.never_sampled)
    return pytest.param(value, id=" ".join(words), marks=marks)


@dataclass
class Said:
    """The expectations for one search: an entry of `expected.toml`, or that a variant's bug is caught or hidden."""

    name: str
    parameters: dict
    pinned: dict | None = None
    catches: bool = False
    hides: bool = False

    @property
    def always(self):
        """True if the second tier includes this search: a quickly caught variant, a small pinned verdict, or a medium
        one whose model has none smaller."""
        if self.catches or self.pinned is None:
            return self.catches and self.name not in SLOW
        return CHECKED[self.pinned["size"]] or (self.pinned["size"] == "medium" and self.name not in SMALLER)


def searches():
    """Return the expectations for each distinct search."""
    by_key = {}

    def at(name, parameters):
        # Instantiating each model for its `parameter_values` would slow down every collection.
        declared = (SHIPPED | VARIANTS)[name]._meta.parameters()
        defaults = {key: parameter.default for key, parameter in declared.items()}
        values = {key: declared[key].check(value) if key in declared else value for key, value in parameters.items()}
        return by_key.setdefault((name, *(defaults | values).items()), Said(name, parameters))

    for entry in EXPECTED:
        at(entry["model"], entry["parameters"]).pinned = entry
    for name, variant in VARIANTS.items():
        at(name, variant.expected.found_at).catches = True
        if variant.expected.hidden_at is not None:
            at(name, variant.expected.hidden_at).hides = True
    return by_key.values()


@dataclass
class Space:
    """A search result in TLC's terms. `violated` maps each violated property or assertion to the number of states in
    its shortest counterexample, and `reached` names the satisfied `@reachable` properties."""

    distinct: int = 0
    generated: int = 0
    cut: int = 0
    depth: int = 0
    violated: dict[str, int] = field(default_factory=dict)
    reached: set[str] = field(default_factory=set)

    def look(self, model, properties, state):
        """Evaluate the properties in a newly discovered state at the current depth."""
        for prop in properties:
            if prop.kind == "invariant" and not prop(model.at(state)):
                self.violated.setdefault(prop.name, self.depth)
            if prop.kind == "reachable" and prop(model.at(state)):
                self.reached.add(prop.name)


def search(model, *, to_the_end=True):
    """Explore the model breadth-first in native Python and return its `Space`.

    Unless `to_the_end` is set, stop after the first level with a violation.
    """
    level = model.initial_states()
    properties = model._meta.model_properties()
    steps = [prop for prop in properties if prop.kind == "step_invariant"]
    constraints = model._meta.constraints()
    seen = set(level)
    space = Space(generated=len(level), depth=1)
    for state in level:
        space.look(model, properties, state)
    while level and (to_the_end or not space.violated):
        next_level = []
        space.depth += 1
        for old in level:
            for step in model._interpreter.transitions(old):
                if step.fault is not None:
                    assert step.fault.kind == "assert", step.fault
                    # The counterexample ends in the state before the failing step.
                    space.violated.setdefault(step.fault.message, space.depth - 1)
                    continue
                if step.cut:
                    space.cut += 1
                    continue
                space.generated += 1
                for prop in steps:
                    if not prop(model.at(old), model.at(step.state)):
                        space.violated.setdefault(prop.name, space.depth)
                if not all(condition(model.at(step.state)) for condition in constraints):
                    space.cut += 1
                    space.look(model, [prop for prop in properties if prop.kind == "invariant"], step.state)
                    continue
                if step.state not in seen:
                    seen.add(step.state)
                    next_level.append(step.state)
                    space.look(model, properties, step.state)
        level = next_level
    space.depth -= not level
    space.distinct = len(seen)
    return space


class Runs:
    """A liveness oracle without SCCs or lassos. It iterates over the native successors to compute the states with a
    fair execution as a greatest fixpoint (Emerson & Lei, 1987)."""

    def __init__(self, model):
        self.model = model
        self.fair = {a.name: (a.fair, a.fair_per) for a in model._meta.actions if a.kind != "init" and a.fair}
        self.steps = {}
        assert not model._meta.constraints()
        self.initial = model.initial_states()
        todo = list(self.initial)
        while todo:
            state = todo.pop()
            if state not in self.steps:
                taken = list(model._interpreter.transitions(state))
                assert not any(step.cut for step in taken)
                self.steps[state] = [(self.group(step), step.state) for step in taken]
                todo += [new for _, new in self.steps[state]]
        changing = {g for old, steps in self.steps.items() for g, new in steps if new != old}
        self.groups = changing - {None}

    def group(self, step):
        if step.action not in self.fair:
            return None
        fair, per = self.fair[step.action]
        return fair, step.action, tuple(step.arguments[name] for name in per)

    def enabled(self, group, state):
        return any(g == group and new != state for g, new in self.steps[state])

    def violated(self, prop):
        """Return True if a fair execution violates the temporal property."""
        goal, every = prop.conditions[-1], set(self.steps)
        true = {state for state in every if goal(self.model.at(state))}
        if prop.kind == "recoverable":
            return bool(every - self.back_to(true, every))
        if prop.kind == "eventually":
            return any(root not in true for root in set(self.initial) & self.endless(every - true, set()))
        if prop.kind == "always_eventually":
            return bool(self.endless(every - true, set()))
        if prop.kind == "eventually_always":
            # If the goal holds everywhere, `endless` would read the empty set as no requirement.
            return every != true and bool(self.endless(every, every - true))
        asked = {state for state in every if prop.predicate(self.model.at(state))}
        return bool(asked & self.endless(every - true, set()))

    def endless(self, inside, wanted):
        """Return the states with a fair execution that stays in `inside` and revisits `wanted` (if any) forever."""
        strong = [group for group in self.groups if group[0] == "strong"]
        found = set()
        for size in range(len(strong) + 1):
            for given_up in itertools.combinations(strong, size):
                part = {s for s in inside if not any(self.enabled(g, s) for g in given_up)}
                found |= self.fixpoint(part, self.groups - set(given_up), wanted)
        return self.back_to(found, inside)

    def fixpoint(self, part, groups, wanted):
        while True:
            kept = {s for s in part if not self.steps[s] or any(new in part for _, new in self.steps[s])}
            if wanted:
                kept &= self.back_to(wanted & kept, kept)
            for group in groups:
                met = {s for s in kept if self.meets(group, s, kept)}
                kept &= self.back_to(met, kept)
            if kept == part:
                return kept
            part = kept

    def meets(self, group, state, inside):
        taken = any(g == group and new != state and new in inside for g, new in self.steps[state])
        return taken or (group[0] == "weak" and not self.enabled(group, state))

    def back_to(self, goal, inside):
        """Return the states that can reach `goal` without leaving `inside`."""
        before = {}
        for old in inside:
            for _, new in self.steps[old]:
                before.setdefault(new, []).append(old)
        found, todo = set(goal & inside), list(goal & inside)
        while todo:
            for old in before.get(todo.pop(), ()):
                if old not in found:
                    found.add(old)
                    todo.append(old)
        return found


@pytest.fixture(scope="session")
def violated_by_runs():
    """A function that returns the names of a model's temporal properties that a fair execution violates."""

    def names(model):
        runs = Runs(model)
        return {prop.name for prop in model._meta.model_properties() if prop.is_temporal and runs.violated(prop)}

    return names


@pytest.fixture(scope="session")
def brute_force():
    return search


@pytest.fixture(scope="session")
def model_of():
    """A function that maps a command-line name to its model class."""
    return (SHIPPED | VARIANTS).__getitem__


@pytest.fixture(scope="session")
def variant_names():
    """The command-line names of the broken variants."""
    return list(VARIANTS)


@pytest.fixture(scope="session")
def pinned():
    """The entries of `expected.toml`."""
    return EXPECTED
