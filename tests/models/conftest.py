"""What the tests of the shipped models share: an oracle that is no engine, and the pinned verdicts."""

import itertools
import tomllib
from dataclasses import dataclass, field
from importlib.resources import files

import pytest

from quorate.language.loading.finder import shipped_models, variants
from quorate_models.gossip import Convergence

SHIPPED = dict(shipped_models())
VARIANTS = {
    f"{name}:{v.__name__}": v for name, model in [*SHIPPED.items(), ("gossip", Convergence)] for v in variants(model)
}
EXPECTED = tomllib.loads(files("quorate_models").joinpath("expected.toml").read_text())["check"]


# Which searches run in which pinned verdict's tests: True always, False in the full run only.
PLAIN = {"tiny": True, "small": False}
CHECKED = {"tiny": True, "small": True, "medium": False, "big": False}
SLOW = {
    "etcd-raft:CampaignsWithOldVoters",
    "etcd-raft:TransfersToOldVoters",
    "raft-membership:ChangesBeforeItCommits",
    "raft-tla:VoteWithoutLog",
    "raft-reads:AnswersAlone",
    "raft:CommitsOlderTerms",
    "paxos-roles:CountsStalePromises",
}
"""Variants whose bug takes seconds to find. Others of the same protocols are searched in every run."""
SMALLER = {entry["model"] for entry in EXPECTED if CHECKED[entry["size"]]}


def pytest_generate_tests(metafunc):
    """A test that takes `expected_of_plain_search` runs for each pinned verdict that is small enough; one that takes
    `said` for each search of which something is said."""
    if "expected_of_plain_search" in metafunc.fixturenames:
        small = [entry for entry in EXPECTED if entry["size"] in PLAIN]
        metafunc.parametrize(
            "expected_of_plain_search",
            [case(entry, entry["model"], entry["parameters"], always=PLAIN[entry["size"]]) for entry in small],
        )
    if "said" in metafunc.fixturenames:
        metafunc.parametrize(
            "said", [case(said, said.name, said.parameters, always=said.always) for said in searches()]
        )


def case(value, name, parameters, *, always):
    """A test parameter, named as the search is on the command line."""
    words = [name, *(f"-p {key}={getattr(value, 'value', value)}" for key, value in parameters.items())]
    return pytest.param(value, id=" ".join(words), marks=[] if always else [pytest.mark.full])


@dataclass
class Said:
    """What is said of one search: by an entry of `expected.toml`, by a broken variant that is caught there, or that is
    hidden there."""

    name: str
    parameters: dict
    pinned: dict | None = None
    catches: bool = False
    hides: bool = False

    @property
    def always(self):
        """Whether it is searched in every run: where a variant is caught, and what is pinned and small. A model that
        has no smaller search is searched with what it has."""
        if self.catches or self.pinned is None:
            return self.catches and self.name not in SLOW
        return CHECKED[self.pinned["size"]] or (self.pinned["size"] == "medium" and self.name not in SMALLER)


def searches():
    """Each search of which something is said, once."""
    found = {}

    def at(name, parameters):
        values = (SHIPPED | VARIANTS)[name](**parameters).parameter_values
        return found.setdefault((name, *values.items()), Said(name, parameters))

    for entry in EXPECTED:
        at(entry["model"], entry["parameters"]).pinned = entry
    for name, variant in VARIANTS.items():
        at(name, variant.expected.found_at).catches = True
        if variant.expected.hidden_at is not None:
            at(name, variant.expected.hidden_at).hides = True
    return found.values()


@dataclass
class Space:
    """What a search found, in TLC's words. `violated` maps the name of each property that failed to the number of
    states on a shortest trace that shows it; `reached` holds the names of the `@reachable` ones that were seen."""

    distinct: int = 0
    generated: int = 0
    cut: int = 0
    depth: int = 0
    violated: dict[str, int] = field(default_factory=dict)
    reached: set[str] = field(default_factory=set)

    def look(self, model, properties, state):
        """Evaluate the properties of a state that is new, at the present depth."""
        for prop in properties:
            if prop.kind == "invariant" and not prop(model.at(state)):
                self.violated.setdefault(prop.name, self.depth)
            if prop.kind == "reachable" and prop(model.at(state)):
                self.reached.add(prop.name)


def search(model, *, to_the_end=True):
    """Breadth-first over the native successors, with nothing but a set and a list: the `Space` of the model.

    Unless `to_the_end`, it stops after the level on which a property first failed.
    """
    level = model.initial_states()
    properties = model.model_properties()
    steps = [prop for prop in properties if prop.kind == "step_invariant"]
    constraints = model.constraints()
    seen = set(level)
    space = Space(generated=len(level), depth=1)
    for state in level:
        space.look(model, properties, state)
    while level and (to_the_end or not space.violated):
        found = []
        space.depth += 1
        for old in level:
            for step in model.transitions(old):
                assert step.fault is None, step.fault
                if step.cut:
                    space.cut += 1
                    continue
                space.generated += 1
                if not all(condition(model.at(step.state)) for condition in constraints):
                    space.cut += 1
                    continue
                for prop in steps:
                    if not prop(model.at(old), model.at(step.state)):
                        space.violated.setdefault(prop.name, space.depth)
                if step.state not in seen:
                    seen.add(step.state)
                    found.append(step.state)
                    space.look(model, properties, step.state)
        level = found
    space.depth -= not level
    space.distinct = len(seen)
    return space


class Runs:
    """What is true of the runs of a model: the greatest fixpoint of "from here a run can go on for ever and meet each
    demand of fairness again", by plain iteration over the native successors (Emerson & Lei, 1987). It knows no
    components and no lassos."""

    def __init__(self, model):
        self.model = model
        self.fair = {a.name: (a.fair, a.fair_per) for a in model.actions if a.kind != "init" and a.fair}
        self.steps = {}
        assert not model.constraints()
        self.initial = model.initial_states()
        todo = list(self.initial)
        while todo:
            state = todo.pop()
            if state not in self.steps:
                taken = list(model.transitions(state))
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
        """Whether a fair run violates a temporal property."""
        goal, every = prop.conditions[-1], set(self.steps)
        true = {state for state in every if goal(self.model.at(state))}
        if prop.kind == "recoverable":
            return bool(every - self.back_to(true, every))
        if prop.kind == "eventually":
            return any(root not in true for root in set(self.initial) & self.endless(every - true, set()))
        if prop.kind == "always_eventually":
            return bool(self.endless(every - true, set()))
        if prop.kind == "eventually_always":
            # where it is never false there is nothing to come back to
            return every != true and bool(self.endless(every, every - true))
        asked = {state for state in every if prop.predicate(self.model.at(state))}
        return bool(asked & self.endless(every - true, set()))

    def endless(self, inside, wanted):
        """The states from which a fair run stays inside for ever, and comes to wanted ones, if any are, for ever."""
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
        """The states inside from which a path inside leads to the goal."""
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
    """A function that names the temporal properties of a model that some fair run violates."""

    def names(model):
        runs = Runs(model)
        return {prop.name for prop in model.model_properties() if prop.is_temporal and runs.violated(prop)}

    return names


@pytest.fixture(scope="session")
def brute_force():
    """The function `search`."""
    return search


@pytest.fixture(scope="session")
def model_of():
    """A function from a name on the command line to the model class."""
    return (SHIPPED | VARIANTS).__getitem__


@pytest.fixture(scope="session")
def variant_names():
    """The broken variants, as on the command line."""
    return list(VARIANTS)


@pytest.fixture(scope="session")
def pinned():
    """The entries of `expected.toml`."""
    return EXPECTED
