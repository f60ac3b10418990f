"""Random small models that combine two of eight features, on every engine, against a brute force in plain Python.

Version 2.0.0 passed such models wrongly: by a lucky pick, by treating a weak handler as strong under loss, by erasing
or skipping the records of `@after_step`, and by ignoring the steps that a bound cuts off.

The oracle executes the text of each method on a plain object, and shares no code with Quorate. An engine may be
inconclusive only where the oracle finds a bound, or a verdict that depends on luck.
"""

import itertools
import runpy
from collections import defaultdict
from random import Random
from types import SimpleNamespace
from typing import NamedTuple

import networkx
import pytest
from sample_sizes import scaled_range

from quorate import check, prove
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError, UsageError
from quorate.data.verdict import Holds, HoldsWithinBounds, Inconclusive, Proved, Violated
from quorate.execution.rerun import rerun
from quorate.execution.rerun_outcome import Still
from quorate.search.symmetry import reduction

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

FEATURES = ("picks", "fairness", "loss", "after_step", "crashes", "bounds", "refinement", "deadlock")
PAIRS = list(itertools.combinations(FEATURES, 2))
NODES = (0, 1)
TOP = 3

# -- random models


class Method(NamedTuple):
    """An action, whose `argument` is "", "i" for a node or "m" for a message. `is_each` makes it fair for each one."""

    name: str
    argument: str
    lines: list
    fair: str | None
    is_each: bool


class Draft:
    def __init__(self, features, seed):
        self.features = features
        self.random = random = Random(f"{features} {seed}")
        self.loss = random.choice(["", ", loss=True", ", loss=True"]) if "loss" in features else ", loss=False"
        self.limit = random.choice([1, 2]) if "bounds" in features and random.random() < 0.7 else None
        self.spec_fair = random.choice([None, "weak", "weak", "strong"])
        self.spec_top = random.choice([1, 2, 3])
        self.spec_has_bound = random.random() < 0.2
        arguments = ["", "", "i", "m"] if "loss" in features else ["", "", "i", random.choice(["i", "m"])]
        self.methods = [self._method(f"step_{number}", argument) for number, argument in enumerate(arguments)]
        self.goal = random.choice(["self.x >= 1", "self.x >= 1", "self.x >= 2", "self.x >= 1 or all(self.on.values())"])
        self.safe = f"self.x <= {random.choice([1, 2, 2, 3])}"

    def _method(self, name, argument):
        choice, features = self.random.choice, self.features
        node = {"i": "i", "m": "m.dst"}.get(argument)
        guards = ["self.busy", "not self.busy", *[f"not self.on[{node}]"] * bool(node), "self.x < 2", "True", "True"]
        limit = choice(["require", "within"]) if "bounds" in features else "require"
        grow = [f"{limit}(self.x < {TOP})", "self.x += 1"]
        toggle = ["self.busy = not self.busy"]
        effects = [grow, grow, toggle, toggle, ["self.x = max(self.x, 1)"]]
        effects += [[f"self.on[{node}] = True"], [f"self.on[{node}] = not self.on[{node}]"]] * bool(node)
        effects += [["require(self.x < 2)", "self.x += 2"], ["self.x = 0"]] * (self.random.random() < 0.4)
        if "loss" in features and self.random.random() < 0.9:
            # One action keeps sending, and only the handler makes progress.
            if name == "step_0":
                sends = ["for j in self.N:", "    self.net.send(self.Ping(dst=j))"]
                return Method(name, argument, ["self.busy = not self.busy", *sends], "weak", is_each=False)
            effects = [toggle, [f"self.on[{node}] = not self.on[{node}]"] if node else toggle]
            if argument == "m":
                guards = [
                    "self.busy",
                    "not self.busy",
                    "self.busy == self.on[m.dst]",
                    "self.busy",
                    "not self.busy",
                    "True",
                ]
                effects = [grow]
        lines = []
        if "picks" in features and self.random.random() < 0.6:
            lines += ["require(len(self.pool) > 0)", "job = next(iter(self.pool))"]
            guards = ["job == 1", "job == 2", "job == 1 or self.busy", "job == 1 + self.busy", "True"]
            effects += [["self.pool.discard(job)"], ["self.x = max(self.x, job - 1)"]]
        guard, effect = choice(guards), choice(effects)
        if self.random.random() < 0.3:
            lines += [f"if {guard}:", *(f"    {line}" for line in effect)]
        else:
            lines += [f"require({guard})", *effect]
        if argument == "i" and self.random.random() < 0.7:
            lines.append("self.net.send(self.Ping(dst=i))")
        fair = choice([None, "weak", "weak", "strong"] if "fairness" in features else [None, *["weak"] * 4])
        return Method(name, argument, lines, fair, bool(argument) and self.random.random() < 0.5)

    @property
    def record(self):
        return "self.seen[i] = self.seen[i] or self.on[i] or self.x == 2" if "after_step" in self.features else "pass"

    def source(self):
        def method(header, *lines):
            return "".join(f"\n    {line}" for line in header) + "".join(f"\n        {line}" for line in lines)

        text = "from quorate import *\nclass Spec(Model):\n    x = Int(0, 3, init=0)"
        guard = f"{'within' if self.spec_has_bound else 'require'}(self.x < {self.spec_top})"
        text += method([f"@action(fair={self.spec_fair!r})", "def advance(self):"], guard, "self.x += 1")
        text += method(["@action", "def reset(self):"], "self.x = 0")
        text += f"""
class Draft(Model):
    N = Node(2)
    Ping = Message(dst=N)
    net = Network(Ping{self.loss})
    x = Int(0, {TOP}, init=0)
    busy = Bool(init=False)
    pool = Set(Int(1, 2), init={{1, 2}})
    on = Map(N, Bool(), init=False)"""
        for name, argument, lines, fair, is_each in self.methods:
            decorator = {"": "action(", "i": "action(i=N, ", "m": "receive(Ping, "}[argument]
            decorator += f"fair={fair!r}, fair_per={(argument,) if fair and is_each else ()})"
            text += method([f"@{decorator}", f"def {name}(self, {argument}):"], *lines)
        text += method(["@always_eventually", "def progress(self):"], f"return {self.goal}")
        text += method(["@recoverable", "def can_progress(self):"], f"return {self.goal}")
        text += method(["def is_safe(self):"], f"return {self.safe}") + "\n    stays_safe = always(is_safe)"
        if "after_step" in self.features:
            text += "\n    seen = Map(N, Bool(), init=False)"
            text += method(["@after_step(i=N)", "def record(self, i):"], self.record)
            text += method(["@invariant", "def one_seen(self):"], "return not all(self.seen.values())")
            remembers = "return all(self.seen[j] or self.x != 2 for j in self.N)"
            text += method(["@invariant", "def sees_all(self):"], remembers)
        if self.limit is not None:
            text += method(["@constraint", "def small(self):"], f"return self.x <= {self.limit}")
        if "refinement" in self.features:
            text += "\n    implements = refines(Spec)"
        return text + f"\nChecked = {'with_faults(Draft, crash=1)' if 'crashes' in self.features else 'Draft'}\n"


# -- the oracle


class State(NamedTuple):
    x: int = 0
    busy: bool = False
    pool: frozenset = frozenset({1, 2})
    on: tuple = (False, False)
    seen: tuple = (False, False)
    net: frozenset = frozenset()
    down: int | None = None
    has_crashed: bool = False


class DisabledError(Exception):
    pass


class PrunedError(Exception):
    pass


def guard(error):
    def call(condition):
        if not condition:
            raise error

    return call


class Pool(list):
    def discard(self, job):
        self[:] = [other for other in self if other != job]


PRUNED = "pruned"
ORDERS = ((1, 2), (2, 1))


class Oracle:
    """The state graph under some `orders` of the pool. `steps[state]` has the name, the argument and one outcome for
    each order: a state, which a constraint may drop, or `PRUNED`, or None if the step is disabled."""

    def __init__(self, draft, orders, *, has_loss):
        self.draft, self.orders, self.has_loss = draft, orders, has_loss
        self.steps = {}
        queue = [State()]
        for state in queue:
            if state not in self.steps:
                self.steps[state] = list(self._steps(state))
                queue += [new for *_, outcomes in self.steps[state] for new in outcomes if self.is_kept(new)]
        self.moves = [(old, new) for old, steps in self.steps.items() for *_, outcomes in steps for new in outcomes]
        self.reached = {State(), *(new for _, new in self.moves if isinstance(new, State))}
        self.is_bounded = any(new is not None and not self.is_kept(new) for _, new in self.moves)

    def is_kept(self, outcome):
        return isinstance(outcome, State) and (self.draft.limit is None or outcome.x <= self.draft.limit)

    def _steps(self, state):
        for method in self.draft.methods:
            for node in {"": [None], "i": NODES, "m": state.net}[method.argument]:
                if node is None or node != state.down:
                    yield method.name, node, [self._run(state, method.lines, node, order) for order in self.orders]
        for node in state.net if self.has_loss else ():
            yield "lose", node, [state._replace(net=state.net - {node})]
        for node in NODES if "crashes" in self.draft.features and not state.has_crashed else ():
            on = tuple(flag and other != node for other, flag in enumerate(state.on))
            yield "crash", node, [self._run(state._replace(on=on, down=node, has_crashed=True), [], node, ORDERS[0])]
        if state.down is not None:
            yield "restart", state.down, [self._run(state._replace(down=None), [], state.down, ORDERS[0])]

    def _run(self, state, lines, node, order):
        net = set(state.net)
        view = self._view(state, Pool(job for job in order if job in state.pool))
        view.net, view.Ping = SimpleNamespace(send=net.add), lambda dst: dst
        names = {"self": view, "i": node, "m": SimpleNamespace(dst=node)}
        try:
            exec("\n".join(lines), {**names, "require": guard(DisabledError), "within": guard(PrunedError)})
        except DisabledError:
            return None
        except PrunedError:
            return PRUNED
        writes_x = any(line.strip().startswith("self.x") for line in lines)
        for recorded in [node] if node is not None else NODES if writes_x else ():
            exec(self.draft.record, {"self": view, "i": recorded})
        maps = tuple(view.on.values()), tuple(view.seen.values())
        return State(view.x, view.busy, frozenset(view.pool), *maps, frozenset(net), state.down, state.has_crashed)

    @staticmethod
    def _view(state, pool=None):
        maps = {"on": dict(enumerate(state.on)), "seen": dict(enumerate(state.seen))}
        return SimpleNamespace(N=NODES, x=state.x, busy=state.busy, pool=pool, **maps)

    def holds(self, condition, state):
        return eval(condition, {"self": self._view(state)})

    # -- fairness

    def _groups(self, name, node):
        """Yield the fairness groups of a step: its strength, a key, and the message whose loss does not excuse it."""
        for method in self.draft.methods:
            if method.name == name and method.fair:
                yield method.fair, (name, node if method.is_each else None), None
                if method.argument == "m" and self.has_loss:
                    yield method.fair, (name, node), node

    def has_fair_cycle(self, inside, quantifier, is_allowed=lambda old, new: True, visits=lambda state: True):
        """`quantifier` says whether `any` or `all` outcomes of a step must change the state for it to be enabled."""
        graph = networkx.MultiDiGraph()
        graph.add_nodes_from(inside)
        enabled = defaultdict(set)
        for old in inside:
            for name, node, outcomes in self.steps[old]:
                groups = set(self._groups(name, node))
                if quantifier(new not in (None, old) for new in outcomes):
                    enabled[old] |= groups
                graph.add_edges_from(
                    (old, new, {"taken": groups})
                    for new in outcomes
                    if new != old and new in inside and is_allowed(old, new)
                )

        def excuses(state, group):
            strength, _, message = group
            return strength == "weak" and group not in enabled[state] and (message is None or message in state.net)

        candidates = [set(inside)]
        while candidates:
            for component in networkx.strongly_connected_components(graph.subgraph(candidates.pop())):
                taken = set().union(*(groups for *_, groups in graph.subgraph(component).edges(data="taken")))
                untaken = set().union(*(enabled[state] for state in component)) - taken
                starved = {group for group in untaken if not any(excuses(state, group) for state in component)}
                if not starved and any(map(visits, component)):
                    return True
                if starved:
                    candidates.append({state for state in component if not starved & enabled[state]})
        return False

    # -- verdicts: True if violated, None if a bound may hide a violation, and otherwise False

    def verdicts(self, quantifier):
        draft = self.draft
        at_bound = {old for old, new in self.moves if new is not None and not self.is_kept(new)}
        waiting = {state for state in self.steps if not self.holds(draft.goal, state)}
        verdicts = {
            "progress": self.has_fair_cycle(waiting, quantifier) or self._at_bound(waiting),
            "can_progress": self._is_trapped(waiting, at_bound, quantifier),
            "stays_safe": not all(self.holds(draft.safe, state) for state in self.reached),
            "one_seen": any(all(state.seen) for state in self.reached),
            "sees_all": any(state.x == 2 and not all(state.seen) for state in self.reached),
            "no deadlock": any(
                not any(quantifier(new is not None for new in outcomes) for *_, outcomes in steps)
                for steps in self.steps.values()
            ),
        }
        return verdicts | (
            {"implements": self._refinement_verdict(quantifier)} if "refinement" in draft.features else {}
        )

    def _at_bound(self, pending):
        """Return None if a constraint, or the bound of a fair action, prunes a step in a pending state."""
        for state in pending:
            for name, node, outcomes in self.steps[state]:
                for new in outcomes:
                    if any(self._groups(name, node)) if new == PRUNED else new is not None and not self.is_kept(new):
                        return None
        return False

    def _is_trapped(self, waiting, at_bound, quantifier):
        def closure(states):
            while more := {
                old
                for old, steps in self.steps.items()
                if old not in states and any(quantifier(new in states for new in outcomes) for *_, outcomes in steps)
            }:
                states = states | more
            return states

        recovering = closure(self.steps.keys() - waiting)
        if len(recovering) == len(self.steps):
            return False
        return len(closure(recovering | at_bound)) < len(self.steps) or None

    def _refinement_verdict(self, quantifier):
        draft = self.draft
        is_unknown = False
        for old, new in self.moves:
            if isinstance(new, State) and new.x not in (0, old.x) and not new.x == old.x + 1 <= draft.spec_top:
                is_at_bound = draft.spec_has_bound and old.x >= draft.spec_top
                if not is_at_bound or not (self.is_kept(new) or new.x == old.x + 1):
                    return True
                is_unknown |= self.is_kept(new)
        if is_unknown or not draft.spec_fair:
            return None if is_unknown else False
        owed = {state for state in self.steps if state.x < draft.spec_top}
        active = set(self.steps) if draft.spec_has_bound else owed

        def is_allowed(old, new):
            return not new.x == old.x + 1 <= draft.spec_top

        inside = active if draft.spec_fair == "weak" else set(self.steps)
        if self.has_fair_cycle(inside, quantifier, is_allowed, active.__contains__):
            return True
        while draft.spec_fair == "strong" and (
            more := {new for old, new in self.moves if old in owed and self.is_kept(new) and is_allowed(old, new)}
            - owed
        ):
            owed |= more
        return self._at_bound(owed)


def expected_outcomes(draft):
    """Return the acceptable outcomes of each property: "holds", "violated" or "inconclusive"."""
    acceptable = defaultdict(list)
    for has_loss in {"": (False, True), ", loss=True": (True,), ", loss=False": (False,)}[draft.loss]:
        both = Oracle(draft, ORDERS, has_loss=has_loss)
        fixed = [Oracle(draft, [order], has_loss=has_loss).verdicts(any) for order in ORDERS]
        certain, possible = both.verdicts(any), both.verdicts(all)
        for name, is_certain in certain.items():
            if name == "no deadlock" and has_loss and not draft.loss:
                continue
            if is_certain:
                outcomes = {"violated"}
            elif possible[name] is False:
                assert not any(verdicts[name] for verdicts in fixed)
                outcomes = {"holds"}
            else:
                # A failure may also need one order on the way to its loop, and the other order in it.
                is_real = possible[name] and any(
                    both_starts_fail(draft, both, name, order, has_loss) for order in ORDERS
                )
                outcomes = {"inconclusive", "violated"} if is_real else {"inconclusive"}
            acceptable[name].append(outcomes)
    severity = ["violated", "inconclusive", "holds"].index
    # A second search, with losses, follows only a pass.
    return {
        name: {min(pair, key=severity) if pair[0] == "holds" else pair[0] for pair in itertools.product(*each)}
        for name, each in acceptable.items()
    }


def both_starts_fail(draft, both, name, order, has_loss):
    """Return True if a property fails under a fixed order, from some state that any orders reach."""
    fixed = Oracle(draft, [order], has_loss=has_loss)
    fixed.steps = {state: list(fixed._steps(state)) for state in both.steps}
    fixed.moves = [(old, new) for old, steps in fixed.steps.items() for *_, outcomes in steps for new in outcomes]
    return fixed.verdicts(any)[name]


# -- the comparison


def outcome(verdict):
    if isinstance(verdict, Holds | HoldsWithinBounds | Proved):
        return "holds"
    return {Violated: "violated", Inconclusive: "inconclusive"}.get(type(verdict), "vacuous")


def exact_results(model, names, draft):
    deadlock = "deadlock" in draft.features
    result = check(model, strategy="exact", keep_going=True, deadlock=deadlock, threads=1, with_advice=False)
    return [item for item in result.properties if item.name in names]


@pytest.mark.parametrize("seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.full) for seed in scaled_range(2, 42))])
@pytest.mark.parametrize(
    ("features", "picks"),
    [
        pytest.param(pair, picks, id=f"{'+'.join(pair)}-{picks}")
        for pair in PAIRS
        for picks in (("compiled", "interpreted") if "picks" in pair else ("compiled",))
    ],
    indirect=["picks"],
)
def test_every_engine_agrees_with_the_oracle(features, picks, seed, tmp_path, monkeypatch):
    draft = Draft(features, seed)
    path = tmp_path / "draft.py"
    path.write_text(draft.source(), encoding="utf-8")
    model = runpy.run_path(str(path))["Checked"]
    expected = expected_outcomes(draft)
    assert picks == "interpreted" or ModelBuild(model).fallback() is None

    results = exact_results(model, expected, draft)
    assert {"progress", "can_progress", "stays_safe"} <= {item.name for item in results}
    for item in results:
        # A model without any step has nothing to check.
        assert outcome(item.verdict) in {*expected[item.name], "vacuous"}, item.name
        if isinstance(item.verdict, Violated) and not any(
            step.action == "lose_net" for step in item.verdict.trace.steps
        ):
            replayed = rerun(model(), item.verdict.trace).outcome
            assert isinstance(replayed, Still) or (item.kind == "recoverable" and "picks" in features), item.name

    # The other engines may refuse or give up, but not contradict the oracle.
    names = [item.name for item in results if item.kind != "deadlock"]
    engines = [lambda name: check(model, properties=[name], strategy="cover", threads=1)]
    engines += [lambda name: prove(model, properties=[name], generalize=False, workers=1, lemma_time=0, explore_time=1)]
    for engine, name in itertools.product(engines, sorted({"progress", "one_seen", "sees_all"}.intersection(names))):
        try:
            verdict = engine(name).properties[name].verdict
        except UsageError, LoadError:
            continue
        assert outcome(verdict) in {*expected[name], "inconclusive", "vacuous"}, name

    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    monkeypatch.setattr(reduction, "MIN_PERMUTATIONS", 2)
    for item in exact_results(model, expected, draft):
        assert outcome(item.verdict) in {*expected[item.name], "vacuous"}, f"{item.name} with symmetry"
