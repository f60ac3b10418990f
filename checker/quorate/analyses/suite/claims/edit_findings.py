"""What the previous version of a model reveals about the edits behind one check."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from quorate.data.trace import Trace


@dataclass(frozen=True)
class FunctionEdit:
    """An edited function, with the `detectors` that it mentions, by their old names."""

    name: str
    diff: tuple[str, ...]
    detectors: frozenset[str] = frozenset()
    edited_detectors: frozenset[str] = frozenset()
    """The detectors in the statements that differ."""
    has_same_checks: bool = False
    """True if only the protocol's own statements differ. They may still change what a check compares."""


@dataclass(frozen=True)
class ActionEdit:
    """The edited functions of an action: its `checks`, and the `others`."""

    checks: tuple[FunctionEdit, ...] = ()
    others: tuple[FunctionEdit, ...] = ()
    keeps_claims: bool = False
    """True if the edits of the other functions lose no claim."""
    keeps_checks: bool = False
    """True if the edited checks assert nothing, and record the same values as before."""
    keeps_bounds: bool = False
    """True if the action prunes no step that it took before."""
    may_depend_on_size: bool = False
    """True if the edit may evade a check or tighten a bound only at sizes that were not compared."""
    is_reordering: bool = False
    """True if the edited checks only swap independent statements, which is harmless at every size."""
    evades_check: bool = False
    obstacle: str = ""
    """The reason why z3 did not decide how the steps have changed."""

    @property
    def diff(self) -> tuple[str, ...]:
        return tuple(line for edit in (*self.checks, *self.others) for line in edit.diff)


@dataclass(frozen=True)
class PropertyEdit:
    """An edited property, which may imply its old version. `witness` describes a state that only that one rejects."""

    implies_old: bool = False
    witness: tuple[str, ...] = ()
    diff: tuple[str, ...] = ()
    obstacle: str = ""
    """The reason why z3 did not decide whether the old version is implied."""


@dataclass(frozen=True)
class EditFindings:
    """The findings for a check, by new names. Whatever they omit is compared by its fingerprint alone.

    An `obstacle` is the reason why there are none. Everything with another fingerprint is then uncompared.
    """

    properties: Mapping[str, PropertyEdit] = field(default_factory=dict)
    actions: Mapping[str, ActionEdit] = field(default_factory=dict)
    renamed_actions: Mapping[str, str] = field(default_factory=dict)
    """The new name of each action that is equivalent to an old one, although its code differs too."""
    differing_actions: tuple[str, ...] = ()
    """The actions that take other steps, although no count shows that."""
    uncompared_actions: tuple[str, ...] = ()
    """The changed actions that z3 has not compared."""
    reachably_equal: tuple[str, ...] = ()
    """The actions that z3 has not found equivalent, but that take the same steps in the states of the searches."""
    edited_lines: Mapping[tuple[str, int], bool] = field(default_factory=dict)
    """The description and the column of each edited statement of those actions, and whether a search has run it."""
    remarks: tuple[str, ...] = ()
    """The reasons why the searches do not show that the `differing_actions` are harmless."""
    gained: Trace | None = None
    """A run that only the new version allows, although no count shows that."""
    lost: Trace | None = None
    is_renaming: bool = False
    """True if the model and its claims are equal to the recorded ones, apart from names."""
    new_names: Mapping[str, str] = field(default_factory=dict)
    """The parameters, variables, actions and properties of that renaming."""
    is_textual: bool = False
    """True if only names differ in the source, so that the model is the same at every size."""
    only_adds_monitor: bool = False
    """True if the instance is the recorded one with a `linearizable` monitor, whose states explain other counts."""
    obstacle: str = ""


NO_FINDINGS = EditFindings(obstacle="the comparison did not finish")
