"""An explored model as a Markov decision process: the steps that differ in drawn arguments only are one choice."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from pathlib import Path
from typing import Any

import numpy as np

from quorate.analyses.probabilistic.mdp import DecisionProcess, Ints, Subset
from quorate.data.errors import ParameterError
from quorate.language.actions import Action
from quorate.language.state import Transition
from quorate.search.exploration import Exploration
from quorate.search.liveness.edges_codegen import NOWHERE, Label
from quorate.search.liveness.fairness import Demands, Groups, declared
from quorate.search.liveness.graph import Graph

FINEST = 1 << 40
"""The largest common denominator of the chances of an action."""
NO_RATES: Mapping[str, Fraction] = {}


class ExploredProcess:
    """The states and steps that a search has found, as a decision process.

    Behind the states of the search come two more: `beyond`, where the steps lead that a bound does not allow, and
    `start`, whose choices are those of the `@init` methods. `unknown` are the states whose steps are not known.
    """

    def __init__(
        self, run: Exploration, cache_dir: Path | None, *, idle: bool, rates: Mapping[str, Fraction] = NO_RATES
    ) -> None:
        """`idle` says whether a step that certainly changes nothing is a choice too. `rates` take the place of those
        that actions have."""
        self.run, self.model = run, run.model
        self.named = {
            action.name: replace(action, rate=rates.get(action.name, action.rate)) for action in run.model.actions
        }
        self.system = run.kernel.system
        needed = {
            name: (*_told_apart(action), *action.told_apart) if action.drawn else action.told_apart
            for name, action in self.named.items()
            if action.drawn or action.told_apart
        }
        self.graph = Graph(run.search, needed, cache_dir, loops=True)
        self.beyond, self.start = self.graph.states, self.graph.states + 1
        self.unknown: Subset = np.arange(self.start + 1) >= run.search.tally.expanded
        self.unknown[self.start] = False
        self.process, self.actions = self._process()
        # no step leads there where no bound was met
        self.unknown[self.beyond] = bool((self.process.weights.indices == self.beyond).any())
        if not idle:
            moving = self.process.moving()
            self.process, self.actions = self.process.only(moving), self.actions[moving]

    def _process(self) -> tuple[DecisionProcess, Ints]:
        """The process, and the number of the action of each choice."""
        graph, labels = self.graph, _Labels(self)
        label = graph.labels[: graph.edges]
        counts = graph.offsets[1:].astype(np.int64) - graph.offsets[:-1].astype(np.int64)
        key = np.repeat(np.arange(graph.states), counts) * labels.count + labels.groups[label]
        kept = np.flatnonzero(labels.weights[label])
        if (np.diff(key[kept]) < 0).any():
            kept = kept[np.argsort(key[kept], kind="stable")]
        label, key, targets = label[kept], key[kept], graph.targets[kept].astype(np.int64)
        # of an action that draws nothing each step is a choice of its own
        first = np.flatnonzero((np.diff(key, prepend=-1) != 0) | labels.single[label])
        rows, ends = self._beginning(), [len(key)]
        for row in rows:
            ends.append(ends[-1] + len(row))
        of_rows = np.array([pair for row in rows for pair in row.items()], np.int64).reshape(-1, 2)
        fairness = Groups(self.system, graph.labelling, self._demands(), self.model).fairness
        process = DecisionProcess.of(
            np.concatenate([labels.weights[label], of_rows[:, 1]]),
            np.concatenate([np.where(targets == NOWHERE, self.beyond, targets), of_rows[:, 0]]),
            np.concatenate([first, ends]),
            self.start + 1,
            owner=np.concatenate([key[first] // labels.count, np.full(len(rows), self.start)]),
            rates=np.concatenate([labels.rates[label[first]], np.ones(len(rows), np.int64)]),
            groups=np.concatenate([fairness.groups[label[first]].astype(np.int64), np.zeros(len(rows), np.int64)]),
            strong=fairness.strong.astype(bool),
        )
        return process, np.concatenate([labels.actions[label[first]], np.full(len(rows), -1)])

    def _demands(self) -> Demands:
        """The fairness that the model declares. Chance is fair to what it draws: nothing more is asked of that."""
        return {
            name: replace(demand, per=tuple(one for one in demand.per if one not in self.named[name].drawn))
            for name, demand in declared(self.model).items()
        }

    def _beginning(self) -> list[dict[int, int]]:
        """The choices of the `@init` methods: the initial states that each leads to, with their weights."""
        if self.run.first.stopped is not None:
            return [{self.beyond: 1}]
        ids = {state: number for number, state in enumerate(self.run.first.states)}
        encode = self.run.kernel.codec.encode
        found: dict[Any, dict[int, int]] = {}
        scales = {name: _scale(action.drawn.values()) for name, action in self.named.items()}
        for made in self.model.initial_transitions():
            state = self.beyond if made.state is None else ids.get(encode(made.state), self.beyond)
            weight = self._weight(made) * scales.get(made.action, 1)
            if weight:
                drawn = self.named[made.action].drawn if made.action in self.named else {}
                free = tuple(value for name, value in made.arguments.items() if name not in drawn)
                row = found.setdefault((made.action, free), {})
                row[state] = row.get(state, 0) + int(weight)
        return list(found.values())

    def _weight(self, made: Transition) -> Fraction:
        """How likely the drawn arguments of a choice are, beside others of the same action."""
        weight = Fraction(1)
        if made.action in self.named:
            action = self.named[made.action]
            for name, chances in action.drawn.items():
                if chances is not None:
                    weight *= chances[action.arguments[name].rank(made.arguments[name])]
        return weight


class _Labels:
    """What a label of the graph says of a step: its choice among those of a state, and its weight in that.

    `groups` are the same for labels of one choice, unless these are `single`: then each step is a choice.
    """

    def __init__(self, chain: ExploredProcess) -> None:
        labelling = chain.graph.labelling
        size = sum(label.size for label in labelling)
        self.groups, self.weights, self.rates = (
            np.zeros(size, np.int64),
            np.ones(size, np.int64),
            np.ones(size, np.int64),
        )
        self.single, self.actions = np.ones(size, bool), np.zeros(size, np.int64)
        self.count = 0
        scale = math.lcm(*(action.rate.denominator for action in chain.named.values()))
        for number, label in enumerate(labelling):
            here = slice(label.base, label.base + label.size)
            self.actions[here] = number
            action = chain.named.get(label.action)
            self.rates[here] = scale if action is None else int(action.rate * scale)
            self.groups[here] = self.count
            if action is not None and action.drawn:
                names = [choice.name for choice in chain.system.actions[number].choices]
                self.single[here] = False
                self.groups[here] += self._told(label, names, action, here)
            self.count += label.size

    def _told(self, label: Label, names: Sequence[str], action: Action, here: slice) -> Ints:
        """Number the choices of the free arguments, and set the weights of the drawn ones."""
        rest, group, many = np.arange(label.size), np.zeros(label.size, np.int64), 1
        weights = np.ones(label.size, object)
        for position, count in reversed(label.parts):
            digit, rest, name = rest % count, rest // count, names[position]
            if name not in action.drawn:
                group += digit * many
                many *= count
            elif (chances := action.drawn[name]) is not None:
                weights *= np.array(chances, object)[digit]
        self.weights[here] = (weights * _scale(action.drawn.values())).astype(np.int64)
        return group


def _told_apart(action: Action) -> tuple[str, ...]:
    """The arguments whose values matter: the free ones, and those with chances of their own."""
    free = [name for name in action.arguments if name not in action.drawn]
    message = () if action.message is None else action.names[:1]
    return (*message, *free, *(name for name, chances in action.drawn.items() if chances is not None))


def _scale(drawn: Any) -> int:
    """The common denominator of the chances that an action's arguments have together. Raises ParameterError."""
    scale = math.prod(math.lcm(*(one.denominator for one in chances)) for chances in drawn if chances is not None)
    if scale > FINEST:
        raise ParameterError("the chances of an action are too fine", hint="round them: 0.333 for a third, say")
    return scale
