"""The subclass of a model that takes only the steps of a scenario. `scenario_search.py` interprets its results."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from typing import Any

from quorate.data.errors import ParameterError
from quorate.data.reasons.inconclusive import GIVEN_STEPS
from quorate.data.trace import Data
from quorate.execution.step_patterns import step_meant
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.parsing.steps import PrintedCall
from quorate.language.properties.base import Property
from quorate.language.transform import scenario_templates as templates
from quorate.language.transform.syntax import assign, attribute, call, conjunction, disjunction, item, load
from quorate.language.types import (
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    MessageType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    VersionType,
)
from quorate.language.wrappers import Subclass


class ScenarioModel:
    """Generates the subclass and its properties, whose names all start with that of the progress variable `name`.

    `gaps` are the positions among `calls` at which any steps may occur. `watching` is as for `Along`.
    """

    def __init__(
        self, model: Model, calls: Sequence[PrintedCall], gaps: Sequence[int], name: str, watching: Property | None
    ) -> None:
        self.model, self.gaps, self.name, self.length = model, gaps, name, len(calls)
        self.subclass = Subclass(type(model), "along", templates.NAMES)
        self.module = self.subclass.module
        self.was_met = None if watching is None else self._was_met(watching)
        self.patterns: dict[str, list[tuple[int, list[ast.expr]]]] = {}
        """For each action, the positions at which the scenario lists it, with the conditions on its arguments."""
        for position, printed in enumerate(calls):
            action, known = step_meant(model, printed)
            conditions = [c for key, value in known.items() for c in self._match(load(key), action.kinds[key], value)]
            self.patterns.setdefault(action.name, []).append((position, conditions))

    def build(self, asked: Sequence[Property]) -> type[Model]:
        """Return the class. Afterwards `module.names` has the predicates of its properties."""
        name, members = self.name, self.subclass.members
        members += templates.progress.statements(
            PROGRESS=name, ALL_BITS=2 ** (self.length + 1) - 1, KEEP=f"{name}_keep", CONDITION=GIVEN_STEPS
        )
        if self.was_met is not None:
            members += templates.memory.statements(MET=f"{name}_met")
        for action in self.model.actions:
            if action.kind != "init":
                self._wrap(action)
        return self.subclass.build([*self._predicates(asked)])

    def _was_met(self, watching: Property) -> ast.expr:
        """Return the condition that this state or an earlier one violates an invariant, or reaches a goal."""
        now = call(load(self.module.bind(f"{self.name}_watched", watching.predicate)), load("self"))
        if watching.kind == "invariant":
            now = templates.is_false.expression(VALUE=now)
        return disjunction([load("self", f"{self.name}_met"), now])

    def _wrap(self, action: Action) -> None:
        """Make an action advance in the scenario, or be cut."""
        name, following = self.name, f"{self.name}_to"
        before = templates.stay_in_gaps.statements(NEXT=following, PROGRESS=name, GAPS=sum(2**gap for gap in self.gaps))
        for position, conditions in self.patterns.get(action.name, ()):
            matches = conjunction([templates.is_at.expression(PROGRESS=name, POSITION=2**position), *conditions])
            before += templates.advance.statements(MATCHES=matches, NEXT=following, FOLLOWING=2 ** (position + 1))
        for gap in sorted(self.gaps, reverse=True):
            before += templates.forget_earlier.statements(NEXT=following, GAP=2**gap, FROM_GAP=-(2**gap))
        after = templates.commit.statements(KEEP=f"{name}_keep", NEXT=following, PROGRESS=name)
        if self.was_met is not None:
            # evaluated in the state before the step; `unseen` covers the last state of a run
            before.append(assign(f"{following}_met", self.was_met))
            after += templates.remember.statements(MET=f"{name}_met", VALUE=f"{following}_met")
        self.subclass.wrap(action, before, after, is_helper=action.name in self.subclass.uses.called)

    def _predicates(self, asked: Sequence[Property]) -> Iterator[ast.stmt]:
        name, end = self.name, 2**self.length
        for position in range(1, self.length + 1):
            yield templates.taken.function(NAME=f"{name}_taken_{position}", PROGRESS=name, POSITION=2**position)
        yield templates.unfinished.function(NAME=f"{name}_unfinished", PROGRESS=name, END=end)
        if self.was_met is not None:
            yield templates.unseen.function(NAME=f"{name}_unseen", PROGRESS=name, END=end, WAS_MET=self.was_met)
        for number, prop in enumerate(asked):
            predicate = self.module.bind(f"{name}_asked_{number}", prop.predicate)
            parts: dict[str, Any] = {"NAME": f"{name}_behind_{number}", "PROGRESS": name, "PREDICATE": predicate}
            if prop.kind == "reachable":
                yield templates.reached_at_end.function(END=end, **parts)
            elif prop.kind in ("invariant", "step_invariant"):
                states = ("old", "new") if prop.kind == "step_invariant" else ("new",)
                yield templates.holds_at_end.function(END=end, STATES=states, **parts)
            else:
                raise ParameterError(f"{prop.name} is not a property of states or steps, and has no end to check")

    # -- arguments

    def _match(self, value: ast.expr, kind: Type, pattern: Data) -> Iterator[ast.expr]:
        """Yield conditions that all hold if a value matches a pattern, in which `...` matches anything."""
        match kind:
            case _ if pattern is ...:
                return
            case OptionType() if pattern is None:
                yield templates.is_none.expression(VALUE=value)
            case OptionType():
                yield templates.is_not_none.expression(VALUE=value)
                yield from self._match(value, kind.of, pattern)
            case BoolType():
                yield value if pattern else templates.is_false.expression(VALUE=value)
            case IntType() if not isinstance(kind, VersionType):
                yield templates.equals.expression(VALUE=value, EXPECTED=pattern)
            case NodeType(symmetric=False):
                yield templates.equals.expression(VALUE=attribute(value, "index"), EXPECTED=_index(kind, pattern))
            case NodeType(name=str(name)):
                yield templates.is_node.expression(VALUE=value, NODE=name, INDEX=_index(kind, pattern))
            case EnumType():
                members = self.module.bind(f"{self.name}_{kind.enum.__name__}", kind.enum)
                yield templates.equals.expression(VALUE=value, EXPECTED=load(members, pattern))
            case RecordType():
                for name, field in (pattern["value"] if isinstance(kind, MessageType) else pattern).items():
                    yield from self._match(attribute(value, name), kind.fields[name], field)
            case MapType():
                for key, entry in pattern["#map"]:
                    keys, values = self._matches("k", kind.key_type, key), self._matches("v", kind.value_type, entry)
                    yield templates.has_entry.expression(VALUE=value, KEY_MATCHES=keys, VALUE_MATCHES=values)
            case SetType() | BagType():
                yield from self._match_elements(value, kind.element, next(iter(pattern.values())))
            case SeqType():
                yield templates.has_length.expression(VALUE=value, LENGTH=len(pattern))
                for index, element in enumerate(pattern):
                    yield from self._match(item(value, ast.Constant(index)), kind.element, element)
            case _:
                hint = "leave it out, or write ... for it"
                raise ParameterError(f"a {kind.describe()} cannot be asked for", hint=hint)

    def _match_elements(self, value: ast.expr, element: Type, patterns: list[Data]) -> Iterator[ast.expr]:
        yield templates.has_length.expression(VALUE=value, LENGTH=len(patterns))
        for pattern in patterns:
            matches, count = self._matches("x", element, pattern), patterns.count(pattern)
            if count == 1:
                yield templates.has_element.expression(VALUE=value, MATCHES=matches)
            else:
                yield templates.has_elements.expression(VALUE=value, MATCHES=matches, COUNT=count)

    def _matches(self, variable: str, kind: Type, pattern: Data) -> ast.expr:
        return conjunction([*self._match(load(variable), kind, pattern)])


def _index(kind: NodeType, label: str) -> int:
    """Return the position of a node, given the name under which it is printed."""
    return [kind.label(index) for index in range(kind.n)].index(label)
