"""Construction of an MDP from an explored model: steps that differ only in random arguments form one choice."""

import math
from collections.abc import Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from pathlib import Path
from typing import Any

import numpy as np

from quorate.data.errors import ParameterError
from quorate.extensions.probabilistic.mdp import Ints, Mask, SparseMdp
from quorate.language.actions import Action
from quorate.language.state import Transition
from quorate.search.exploration import Exploration
from quorate.search.liveness.edges_codegen import NO_TARGET, LabelRange
from quorate.search.liveness.fairness import EdgeLabels, fairness_arguments
from quorate.search.liveness.graph import TransitionGraph

MAX_DENOMINATOR = 1 << 40
"""The largest allowed common denominator of an action's probabilities."""
NO_RATES: Mapping[str, Fraction] = {}


class ExploredMdp:
    """The states and transitions that a search has explored, as a Markov decision process. Two synthetic states follow
    the model's states: `sink`, the target of pruned steps, and `start`, whose choices are the `@init` methods.
    `unknown` marks the states whose transitions are not known."""

    def __init__(
        self, run: Exploration, cache_dir: Path | None, *, self_loops: bool, rates: Mapping[str, Fraction] = NO_RATES
    ) -> None:
        """With `self_loops`, steps that never change the state are choices too. `rates` override the actions' rates."""
        self.run, self.model = run, run.model
        self.action_by_name = {
            action.name: replace(action, rate=rates.get(action.name, action.rate)) for action in run.model._meta.actions
        }
        self.system = run.kernel.system
        label_arguments = fairness_arguments(self.model)
        for name, action in self.action_by_name.items():
            if action.drawn:
                label_arguments[name] += tuple(_significant_arguments(action))
        self.graph = TransitionGraph(run.search, label_arguments, cache_dir, loops=True, ranks_only=True)
        self.sink, self.start = self.graph.state_count, self.graph.state_count + 1
        self.unknown: Mask = np.arange(self.start + 1) >= run.search.stats.expanded
        self.unknown[self.start] = False
        self.mdp, self.choice_actions = self._build_mdp()
        # The sink is unreachable unless a bound pruned a step.
        self.unknown[self.sink] = bool((self.mdp.weights.indices == self.sink).any())
        if not self_loops:
            moving = self.mdp.non_stuttering_choices()
            self.mdp, self.choice_actions = self.mdp.restrict_to(moving), self.choice_actions[moving]

    def _build_mdp(self) -> tuple[SparseMdp, Ints]:
        """Return the MDP and the action index of each choice (-1 for initial choices)."""
        graph, labels = self.graph, _LabelTable(self)
        label = graph.labels[: graph.edge_count]
        key = graph.edge_sources() * labels.count + labels.choice_ids[label]
        edges = np.flatnonzero(labels.weights[label])
        if (np.diff(key[edges]) < 0).any():
            edges = edges[np.argsort(key[edges], kind="stable")]
        label, key, targets = label[edges], key[edges], graph.targets[edges].astype(np.int64)
        # For an action without random arguments, each step is a separate choice.
        first = np.flatnonzero((np.diff(key, prepend=-1) != 0) | labels.deterministic[label])
        rows, ends = self._initial_choices(), [len(key)]
        for row in rows:
            ends.append(ends[-1] + len(row))
        initial = np.array([pair for row in rows for pair in row.items()], np.int64).reshape(-1, 2)
        groups, strong, presence = self._fairness_groups()
        mdp = SparseMdp.from_csr(
            np.concatenate([labels.weights[label], initial[:, 1]]),
            np.concatenate([np.where(targets == NO_TARGET, self.sink, targets), initial[:, 0]]),
            np.concatenate([first, ends]),
            self.start + 1,
            owner=np.concatenate([key[first] // labels.count, np.full(len(rows), self.start)]),
            rates=np.concatenate([labels.rates[label[first]], np.ones(len(rows), np.int64)]),
            groups=groups[np.concatenate([label[first], np.full(len(rows), graph.stutter_label)])],
            strong=strong,
            presence=presence,
        )
        return mdp, np.concatenate([labels.actions[label[first]], np.full(len(rows), -1)])

    def _fairness_groups(self) -> tuple[Ints, Mask, Ints]:
        """Return a row of fairness groups for each label, and each group's `strong` and `presence`."""
        constraints = []
        for constraint in self.model._meta.fairness:
            # Random arguments are fair with probability 1.
            drawn = {name for action in constraint.actions for name in self.action_by_name[action].drawn}
            constraints.append(replace(constraint, per=tuple(name for name in constraint.per if name not in drawn)))
        columns = []
        strong: list[int] = []
        presence: list[int] = []
        for table in EdgeLabels(self.model, self.system, self.graph.label_ranges).fairness_tables(constraints):
            columns.append(np.where(table.enabling, table.enabling.astype(np.int64) + len(strong), 0))
            presence += [marker and marker + len(strong) for marker in table.presence.tolist()]
            strong += table.strong.tolist()
        return np.column_stack(columns), np.array(strong, bool), np.array(presence, np.int64)

    def _initial_choices(self) -> list[dict[int, int]]:
        """Return the choices of the `@init` methods, each as a map from initial state to weight."""
        if self.run.initial.stopped is not None:
            return [{self.sink: 1}]
        ids = {state: number for number, state in enumerate(self.run.initial.states)}
        encode = self.run.kernel.codec.encode
        rows: dict[Any, dict[int, int]] = {}
        scales = {name: _common_denominator(action.drawn.values()) for name, action in self.action_by_name.items()}
        for step in self.model._interpreter.initial_transitions():
            state = self.sink if step.state is None else ids.get(encode(step.state), self.sink)
            weight = self._draw_weight(step) * scales.get(step.action, 1)
            if weight:
                drawn = self.action_by_name[step.action].drawn if step.action in self.action_by_name else {}
                free = tuple(value for name, value in step.arguments.items() if name not in drawn)
                row = rows.setdefault((step.action, free), {})
                row[state] = row.get(state, 0) + int(weight)
        return list(rows.values())

    def _draw_weight(self, step: Transition) -> Fraction:
        """Return the probability of a step's random arguments, relative to other draws of the same action."""
        weight = Fraction(1)
        if step.action in self.action_by_name:
            action = self.action_by_name[step.action]
            for name, probabilities in action.drawn.items():
                if probabilities is not None:
                    weight *= probabilities[action.arguments[name].rank(step.arguments[name])]
        return weight


class _LabelTable:
    """The MDP choice, weight, rate and action of each edge label. Edges of a state with equal `choice_ids` form one
    choice, except that each `deterministic` edge is its own choice."""

    def __init__(self, explored: ExploredMdp) -> None:
        label_ranges = explored.graph.label_ranges
        size = sum(label.size for label in label_ranges)
        self.choice_ids, self.actions = np.zeros(size, np.int64), np.zeros(size, np.int64)
        self.weights, self.rates = np.ones(size, np.int64), np.ones(size, np.int64)
        self.deterministic = np.ones(size, bool)
        self.count = 0
        scale = math.lcm(*(action.rate.denominator for action in explored.action_by_name.values()))
        for number, label in enumerate(label_ranges):
            span = slice(label.base, label.base + label.size)
            self.actions[span] = number
            action = explored.action_by_name.get(label.action)
            self.rates[span] = scale if action is None else int(action.rate * scale)
            self.choice_ids[span] = self.count
            if action is not None and action.drawn:
                names = [choice.name for choice in explored.system.actions[number].choices]
                self.deterministic[span] = False
                self.choice_ids[span] += self._split_arguments(label, names, action, span)
            self.count += label.size

    def _split_arguments(self, label: LabelRange, names: Sequence[str], action: Action, span: slice) -> Ints:
        """Weight each edge label by its random arguments, and return choice ids based on its other arguments."""
        rest, choice, stride = np.arange(label.size), np.zeros(label.size, np.int64), 1
        weights = np.ones(label.size, object)
        for position, count in reversed(label.digits):
            digit, rest, name = rest % count, rest // count, names[position]
            if name not in action.drawn:
                choice += digit * stride
                stride *= count
            elif (probabilities := action.drawn[name]) is not None:
                weights *= np.array(probabilities, object)[digit]
        self.weights[span] = (weights * _common_denominator(action.drawn.values())).astype(np.int64)
        return choice


def _significant_arguments(action: Action) -> tuple[str, ...]:
    """Return the arguments that edge labels must record: nondeterministic ones, and random ones with weights."""
    free = [name for name in action.arguments if name not in action.drawn]
    message = () if action.message is None else action.arg_names[:1]
    return (*message, *free, *(name for name, weights in action.drawn.items() if weights is not None))


def _common_denominator(distributions: Any) -> int:
    """Return the common denominator of the joint distribution. Raises ParameterError if it is too large."""
    scale = math.prod(math.lcm(*(p.denominator for p in row)) for row in distributions if row is not None)
    if scale > MAX_DENOMINATOR:
        raise ParameterError("the probabilities of an action have too many digits", hint="round them, as in 0.333")
    return scale
