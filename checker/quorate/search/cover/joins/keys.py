"""The keys of joins: tuples of local states, up to symmetry. Properties and constraints read only the key.

Decision 33 defines the terms of this package.
"""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Small, Words, copy_into
from quorate.codegen.native.tables import WordTable
from quorate.search.cover.engine.model_code import FALSE, TRUE
from quorate.search.cover.engine.parts import StateParts
from quorate.search.cover.engine.symmetry import SymmetryGroup
from quorate.search.cover.joins.networks import JoinedNetwork
from quorate.search.cover.joins.view_graph import ViewGraph, ViewNode


@dataclass
class JoinKey:
    """A canonical key, with the view of each actor. A constraint drops a key that `is_pruned`.

    `dropped` has a hashed bit for each message whose deadness its network relies on. The last three fields are
    those of `KeyFrontier`.
    """

    bits: Words
    views: list[ViewNode]
    network: JoinedNetwork
    fails: bool = False
    is_pruned: bool = False
    is_stale: bool = False
    first_edge: KeyEdge | None = None
    dropped: int = 0
    depth: Small = 0
    waits: Small = 0
    potential: Small = 0
    ranking: Small = 0


@dataclass
class KeyEdge:
    """A change of one view. The `permutation` turns the result into the `target`. It `fails` a step invariant."""

    node: ViewNode
    target: JoinKey
    permutation: Small
    fails: bool
    following: KeyEdge | None


@dataclass
class KeyStore:
    """The keys that some step may lead to, and the conditions of a model by number. `dropped` counts by constraint."""

    parts: StateParts
    group: SymmetryGroup
    graph: ViewGraph
    invariants: list[int]
    step_invariants: list[int]
    constraints: list[int]
    dropped: list[int]
    scratch: Words
    keys: list[JoinKey] = field(default_factory=list)
    table: WordTable[JoinKey] = field(default_factory=WordTable)
    permutations: list[int] = field(default_factory=list)
    """The permutations that turn the argument of the last `find` into its key."""

    def find(self, state: Words) -> JoinKey:
        code = self.parts.code
        copy_into(self.scratch, state, code.words)
        self.permutations.clear()
        self.group.minimize(self.scratch, self.permutations)
        item = self.table.item(self.scratch, code.words)
        if item.value is None:
            item.value = self._new_key(item.key())
        return item.value

    def _new_key(self, bits: Words) -> JoinKey:
        views: list[ViewNode] = [None] * len(self.parts.actors)  # type: ignore[list-item]
        key = JoinKey(bits, views, JoinedNetwork(bits, bits))
        self.keys.append(key)
        for actor in self.parts.actors:
            views[actor.number] = self.graph.node(actor, bits)
        self.parts.code.spend(len(views))
        self._apply_constraints(key)
        # A step invariant's one evaluation here stands for all steps that keep the key.
        key.fails = key.fails or self.violates(self.invariants, bits, bits)
        # Even if no step keeps it, that is sound, since a failure is only an alarm.
        key.fails = key.fails or (not key.is_pruned and self.violates(self.step_invariants, bits, bits))
        return key

    def _apply_constraints(self, key: JoinKey) -> None:
        for index in range(len(self.constraints)):
            value = self.parts.code.evaluate(self.constraints[index], key.bits, key.bits)
            if value != TRUE:
                self.dropped[index] += 1
                key.is_pruned = True
                key.fails = value != FALSE
                return

    def violates(self, properties: list[int], old: Words, new: Words) -> bool:
        self.parts.code.calls += len(properties)
        index = 0
        while index < len(properties) and self.parts.code.evaluate(properties[index], old, new) == TRUE:
            index += 1
        return index < len(properties)
