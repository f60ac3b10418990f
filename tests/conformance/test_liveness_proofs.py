"""Random models with liveness properties are never proved where a search at sizes 1 to 4 finds a lasso."""

import math
import random
from collections import Counter

import pytest
from sample_sizes import scaled_range

import quorate
from quorate.analyses.prove.lemmas.work_budget import WorkBudget
from quorate.analyses.prove.liveness.attempt import LivenessProver
from quorate.analyses.prove.liveness.claims import declared_claims
from quorate.compiler.build import as_build
from quorate.data.verdict import Proved, Violated
from quorate.host.deadline import Deadline
from quorate.language.loading.finder import find_model

HEADER = """\
from quorate import *

class Random(Model):
    nodes = Param(2, minimum=1)
    N = Node(nodes)
    Note = Message(dst=N)
    toggle = Bool(init=False)
    latch = Bool(init=False)
    marked = Set(N, init=set())
    level = Map(N, Int(0, 2), init=0)
    network = Network(Note)
"""
GUARDS = [
    "self.toggle",
    "not self.toggle",
    "self.latch",
    "not self.latch",
    "i != j",
    "i in self.marked",
    "j not in self.marked",
    "self.level[i] < self.level[j]",
    "self.level[i] == 0",
    "self.level[i] & 1 == 0",
    "len(self.marked) < 3",
    "2 * len(self.marked) <= self.nodes",
    "self.Note(dst=j) not in self.network",
]
PROGRESS = [
    "self.latch = True",
    "self.marked.add(i)",
    "self.marked.add(j)",
    "self.level[i] = min(2, self.level[i] + 1)",
    "self.network.send(self.Note(dst=j))",
]
EFFECTS = [
    *PROGRESS,
    "self.toggle = not self.toggle",
    "self.toggle = not self.toggle",
    "self.latch = self.toggle",
    "self.marked.discard(i)",
    "self.level[j] = 0",
    "self.level[i] = max(self.level[k] for k in self.N)",
    "self.network.discard(self.Note(dst=i))",
]
CONDITIONS = [
    "self.latch",
    "self.toggle",
    "all(k in self.marked for k in self.N)",
    "any(k in self.marked for k in self.N)",
    "all(self.level[k] == 2 for k in self.N)",
    "any(self.level[k] > 0 for k in self.N)",
    "all(self.Note(dst=k) in self.network for k in self.N)",
]
NODE_CONDITIONS = ["n in self.marked", "self.level[n] > 0", "self.Note(dst=n) in self.network"]


def action_lines(draw, name):
    """Return an action or a handler, with the node variables i and j."""
    if draw.random() < 0.25:
        lines = ["@receive(Note, i=N)", f"def {name}(self, m, i):", "    j = m.dst"]
    else:
        lines = ["@action(i=N, j=N)", f"def {name}(self, i, j):"]
    lines += [f"    require({guard})" for guard in draw.sample(GUARDS, draw.choice([0, 0, 1]))]
    lines.append(f"    {draw.choice(draw.choice([PROGRESS, PROGRESS, EFFECTS]))}")
    if draw.random() < 0.5:
        lines += [f"    if {draw.choice(GUARDS)}:", f"        {draw.choice(EFFECTS)}"]
    return lines


def fairness_line(draw, actions):
    """Return fairness for most of the actions, alone or in pairs. `actions` maps each name to its arguments."""
    names = list(actions)[draw.choice([0, 0, 1]) :]
    groups = []
    while names:
        group = [names.pop() for _ in range(min(len(names), draw.choice([1, 1, 2])))]
        shared = [argument for argument in "ijm" if all(argument in actions[name] for name in group)]
        per = tuple(argument for argument in shared if draw.random() < 0.6)
        groups.append(f"{draw.choice(['weak', 'weak', 'strong'])}(*{group}, per={per})")
    return f"fairness = [{', '.join(groups)}]"


def property_lines(draw, name):
    kind = draw.choice(["eventually", "always_eventually", "eventually_always", "leads_to", "leads_to for each"])
    if not kind.startswith("leads_to"):
        return [f"@{kind}", f"def {name}(self):", f"    return {draw.choice(CONDITIONS)}"]
    is_quantified = kind != "leads_to"
    premise, goal = draw.sample(NODE_CONDITIONS if is_quantified else CONDITIONS, 2)
    parameters = "self, n" if is_quantified else "self"
    return [
        f"def {name}_premise({parameters}):",
        f"    return {draw.choice(['not ', ''])}({premise})",
        f"def {name}_goal({parameters}):",
        f"    return {goal}",
        f"{name} = leads_to({name}_premise, {name}_goal{', n=N' * is_quantified})",
    ]


def random_source(seed):
    draw = random.Random(seed)
    bodies = {f"step{number}": action_lines(draw, f"step{number}") for number in range(draw.randint(2, 4))}
    lines = [line for body in bodies.values() for line in body]
    lines.append(fairness_line(draw, {name: "mi" if "receive" in body[0] else "ij" for name, body in bodies.items()}))
    for number in range(3):
        lines += property_lines(draw, f"claim{number}")
    return HEADER + "".join(f"    {line}\n" for line in lines)


def compare(seed, folder):
    """Search every property that the rule proves for any number of nodes. Return the count of each proof verdict."""
    path = folder / f"random_liveness_{seed}.py"
    path.write_text(random_source(seed), encoding="utf-8")
    cls = find_model(f"{path}:Random")
    build = as_build(cls(), None)
    verdicts = {}
    for claim in declared_claims(build.model):
        # `prove` would run its own search first, and so hide an unsound rule.
        budget = WorkBudget(math.inf, Deadline(None, lambda: False))
        verdicts[claim.name] = LivenessProver(build, claim, budget, 60.0, lambda line: None).prove([], ["nodes"])
    proved = [name for name, result in verdicts.items() if isinstance(result.property.verdict, Proved)]
    for nodes in (1, 2, 3, 4) if proved else ():
        result = quorate.check(cls(nodes=nodes), properties=proved, threads=1, strategy="exact")
        assert not isinstance(result.verdict, Violated), f"seed {seed}, {nodes} nodes: {result}"
        assert result.states.left_on_queue == 0
    return Counter(result.property.verdict.name for result in verdicts.values())


@pytest.mark.never_sampled
@pytest.mark.parametrize(
    "seeds",
    [
        pytest.param(range(2), marks=pytest.mark.slow, id="few"),
        pytest.param(scaled_range(2, 60), marks=pytest.mark.full, id="many"),
    ],
)
def test_proved_properties_have_no_lasso(seeds, tmp_path):
    verdicts = sum((compare(seed, tmp_path) for seed in seeds), Counter())
    # Both outcomes are common enough to make the comparison meaningful.
    assert min(verdicts["proved"], verdicts["inconclusive"]) >= len(seeds) / 3
