"""The check of step invariants on the steps that a search by rounds omits.

A step invariant sees two states, and sorting a run changes the state in which a step is taken. But sorted runs still
reach each *key* (a state without messages and private collections), and each change of an actor's *view* (its part of
a key). So it suffices to apply each known change to each key with the view from which it starts. Both are first
projected onto the fields that step invariants read, which all belong to single actors.

Some of these combinations may be unreachable, so a failure is no violation: the search restarts without rounds.
"""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words
from quorate.codegen.native.tables import WordTable, intersect
from quorate.search.cover.engine.antichains import Antichain
from quorate.search.cover.engine.model_code import TRUE
from quorate.search.cover.engine.moves import MoveFinder
from quorate.search.cover.engine.parts import KeyView, StateParts
from quorate.search.cover.engine.rounds import UNDECIDED_STEP_INVARIANT


@dataclass
class UnsortedSteps:
    """`observed` masks the cells that the step invariants read. `before` and `after` are scratch space."""

    parts: StateParts
    moves: MoveFinder
    observed: Words
    before: Words
    after: Words
    targets: WordTable[list[KeyView]] = field(default_factory=WordTable)
    changes: WordTable[KeyView] = field(default_factory=WordTable)
    checked: WordTable[Antichain] = field(default_factory=WordTable)

    def confirm(self, step_invariants: list[int], antichains: list[Antichain]) -> None:
        """Give up rounds if a step invariant fails for a step that may exist. The search must be complete."""
        if not self.moves.rounds.ranks or not step_invariants:
            return
        for local in self.moves.local_states:
            source = self._project(local.view)
            self.parts.code.spend(1 + len(local.steps))
            for step in local.steps:
                if step.effect is not None and step.effect.view is not local.view:
                    self._add_change(source, self._project(step.effect.view))
        for antichain in antichains:
            intersect(self.before, antichain.key, self.observed, self.parts.code.words)
            item = self.checked.item(self.before, self.parts.code.words)
            if item.value is None:
                item.value = antichain
                for view in antichain.views:
                    self._check_changes(step_invariants, antichain.key, view)

    def _project(self, view: KeyView) -> KeyView:
        intersect(self.after, view.bits, self.observed, self.parts.code.words)
        return self.parts.view(view.actor, self.after)

    def _add_change(self, source: KeyView, target: KeyView) -> None:
        """Record a change of what is observed of an actor, and all that are symmetric to it."""
        known = self.changes.item_of_pair(source.number, target.number)
        if source is target or known.value is not None:
            return
        known.value = source
        self._targets_of(source).append(target)
        for swap in range(self.parts.code.swaps):
            image = self._project(self.parts.view_image(source, swap))
            self._add_change(image, self._project(self.parts.view_image(target, swap)))

    def _targets_of(self, source: KeyView) -> list[KeyView]:
        item = self.targets.item_of_word(source.number)
        if item.value is None:
            targets: list[KeyView] = []
            item.value = targets
        return item.value

    def _check_changes(self, step_invariants: list[int], key: Words, view: KeyView) -> None:
        code = self.parts.code
        for target in self._targets_of(self._project(view)):
            for word in range(code.words):
                self.after[word] = key[word] & ~view.actor.view[word] | target.bits[word]
            code.spend(1)
            for number in step_invariants:
                if code.evaluate(number, key, self.after) != TRUE:
                    self.moves.rounds.give_up(UNDECIDED_STEP_INVARIANT, number)
