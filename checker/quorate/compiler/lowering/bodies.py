"""Lowering of one action or property: its arguments, its body, and the types of its locals."""

from __future__ import annotations

import ast
from collections.abc import Callable, Sequence
from typing import Any

from quorate.compiler import ir
from quorate.compiler.check_declarations import argument_mistake
from quorate.compiler.compile_error import Consequence, Mistake
from quorate.compiler.ir_walk import depth
from quorate.compiler.lowering.coercion import BOOL, NOTHING, set_made
from quorate.compiler.lowering.constant_tables import written_out
from quorate.compiler.lowering.scope import MOST_PASSES, Scope, Self, Static
from quorate.compiler.lowering.statements import StatementLowerer
from quorate.data.trace import TEMPORAL
from quorate.language.actions import Action
from quorate.language.collection_arguments import Constants, Contents
from quorate.language.model import Model
from quorate.language.types import (
    BagType,
    MapType,
    MessageType,
    NetworkType,
    OptionType,
    SeqType,
    SetType,
    Type,
    UnionType,
)

DEEPEST = 100
"""The deepest nesting of an action's or property's parts. All engines go down into them by recursion; the deepest of
our own models has 28."""


class BodyLowerer(StatementLowerer):
    """Lowers one action or property, as often as it takes until the types of its locals are known."""

    def settle(self, code: Callable[..., Any], build: Callable[[], Any]) -> Any:
        """Run `build` with the function's scope until the types settle; keep its mistakes and sites."""
        function = self.shared.sources.function(code)
        result = None
        while True:
            self.scope = Scope(function)
            self.stack = [code]
            try:
                result = build()
                self.refuse_required_keywords()
                if depth(result) > DEEPEST:
                    raise self.too_deep()
            except Mistake as mistake:
                self.note(mistake)
            except RecursionError:
                self.note(self.too_deep())
                break
            if not self.changed or self.passes > MOST_PASSES:
                break
            self.restart()
        self.commit()
        return result

    def refuse_required_keywords(self) -> None:
        """Refuse a keyword-only parameter without a default: an action or property is never called with it."""
        function = self.scope.function
        for argument in function.tree.args.kwonlyargs:
            if argument.arg not in function.keyword_defaults:
                what = f"the keyword-only parameter {argument.arg} without a default"
                raise self.refuse(argument, what, "remove the * before it, or give it a default")

    def too_deep(self) -> Mistake:
        """The mistake of a body that the engines cannot follow to its end."""
        what = f"an `elif` chain, or an expression, with more than about {DEEPEST} parts inside one another"
        cure = "end each branch with `return` and write `if` for `elif`; give the parts of a long expression names"
        return self.mistake("Q101", f"{what} is outside the modelling language", None, cure)

    def local_types(self) -> tuple[Type, ...]:
        return tuple(NOTHING if kind is None else kind for kind in self.types)

    def action(self, action: Action, network: int | None, message: MessageType | None) -> ir.ActionIR:
        """An action; one that receives, for a type of messages from the network with that index."""
        scope, function = self.scope, self.scope.function
        parameters = function.parameters
        wrong = argument_mistake(action, function, self.model.types)
        if wrong is not None:
            first = 1 if action.message is None else 2
            if wrong.diagnostic.code != "Q601" or len(parameters) < first:
                raise wrong
            # the rest of the body is looked at all the same
            self.note(wrong)
        scope.names[parameters[0]] = Self(0)
        choices: list[ir.Choice] = []
        before: list[ir.Assign] = []
        rest = parameters[1:]
        if action.message is not None:
            messages = self.received(action.message, network, message)
            slot = self.slot(messages.type)
            scope.names[rest[0]] = self.as_declared(ir.Local(messages.type, slot), action.message, before)
            choices.append(ir.Choice(rest.pop(0), slot, messages))
        scope.poisoned |= set(rest) - set(action.arguments)
        for name, kind in action.arguments.items():
            if name not in rest:
                continue
            slot = self.slot(kind)
            # what it ranges over may depend on the arguments before it
            listed = action.contents.get(name)
            domain: ir.Domain = ir.AllOf(kind)
            if isinstance(listed, Contents):
                domain = self.held_there(listed, choices)
            elif listed is not None:
                domain = self.constants(listed, kind)
            scope.names[name] = ir.Local(kind, slot)
            choices.append(ir.Choice(name, slot, domain))
        body: tuple[ir.Statement, ...] = (*before, *self.only_in_use(choices), self.function_body(function))
        return ir.ActionIR(action.name, tuple(choices), network, body, self.local_types())

    def constants(self, table: Constants, kind: Type) -> ir.Domain:
        """The constants of a table of the module, each once."""
        written = written_out(frozenset(table.constants), self.scope.function.tree)
        assert written is not None
        return ir.Elements(kind, self.converted(written, set_made(kind, len(table.constants), None)))

    def held_there(self, place: Contents, choices: Sequence[ir.Choice]) -> ir.Domain:
        """The elements of a collection in the state, each value once."""
        known = {choice.name: ir.Local(choice.domain.type, choice.slot) for choice in choices}
        whole: ir.Expr = ir.Variable(self.model.variables[place.name], self.shared.variables.index(place.name))
        for key in place.keys:
            assert isinstance(whole.type, MapType)
            whole = ir.Index(whole.type.value_type, whole, known[key], self.site("key", None, is_written=False))
        assert isinstance(whole.type, SetType | SeqType | BagType)
        element = whole.type.element
        if not isinstance(whole.type, SetType):
            slot = self.slot(element)
            loop = ir.Loop(slot, ir.Elements(element, whole), (), ())
            kind = set_made(element, whole.type.most_elements, None)
            site = self.site("capacity", None, is_written=False)
            whole = ir.Fold(kind, "set", (loop,), ir.Local(element, slot), None, site)
        return ir.Elements(element, whole)

    def as_declared(self, message: ir.Local, kind: MessageType | UnionType, before: list[ir.Assign]) -> ir.Local:
        """A message that is received, as one of the types that the action takes."""
        if kind == message.type:
            return message
        slot = self.slot(kind)
        before.append(ir.Assign(slot, ir.Convert(kind, message, self.site("range", None))))
        return ir.Local(kind, slot)

    def received(
        self, wanted: MessageType | UnionType, network: int | None, message: MessageType | None
    ) -> ir.Elements:
        """The messages of a type in a network, as a domain."""
        if network is None or message is None:
            raise self.mistake("Q603", f"no network carries {wanted.describe()}", None, "list it in Network(...)")
        kind = list(self.model.variables.values())[network]
        assert isinstance(kind, NetworkType)
        return ir.Elements(message, ir.Variable(kind.contents, network), kind.messages.index(message))

    def property(self, name: str, kind: str) -> ir.PropertyIR:
        function, scope = self.scope.function, self.scope
        given = function.code.__defaults__ or ()
        parameters = function.parameters[: len(function.parameters) - len(given)]
        wanted = 2 if kind == "step_invariant" else 1
        if len(parameters) != wanted:
            many = "two parameters, the old and the new state" if wanted == 2 else "one parameter, the model"
            cure = f"write def {name}(old, new)"
            if wanted == 1:
                cure = f"write def {name}(self); to say it of each worker, write all(... for w in self.Worker)"
                if kind in TEMPORAL:
                    each = f"{parameters[-1]}=T"
                    formulas = {"leads_to": f"leads_to(p, q, {each})", "temporal": f"always(..., {each})"}
                    promise = formulas.get(kind, f"@{kind}({each})")
                    cure = f"name the type of the argument, with T a type of the model: {promise}"
            raise self.mistake("Q604", f"{name} takes {many}", None, cure)
        for position, parameter in enumerate(parameters):
            scope.names[parameter] = Self(wanted - 1 - position)
        for parameter, value in zip(function.parameters[len(parameters) :], given, strict=True):
            scope.names[parameter] = self.as_value(Static(value), None)
        body = [s for s in function.tree.body if not (isinstance(s, ast.Expr) and isinstance(s.value, ast.Constant))]
        if len(body) == 1 and isinstance(body[0], ast.Return) and body[0].value is not None:
            condition = self.condition(body[0].value)
        else:
            if isinstance(body[-1], ast.Expr | ast.Assert) and not any(
                isinstance(n, ast.Return) for n in function.nodes
            ):
                cure = "return the condition that must hold: write return in front of it"
                raise self.mistake("Q605", f"{name} returns nothing", body[-1], cure)
            block = self.function_body(function)
            if scope.result is None:
                raise self.mistake("Q605", f"{name} returns nothing", None, "return the condition that must hold")
            if self.mistakes or (returned := self.types[scope.result]) is None:
                raise Consequence("Q605", f"what {name} returns is not known", scope.function.name_span())
            if returned == OptionType(BOOL):
                what = f"{name} returns nothing at its end, or somewhere else"
                raise self.mistake("Q605", what, None, "return True or False on every path")
            if returned.describe() != "Bool":
                raise self.mistake("Q605", f"{name} returns {returned.describe()}, not a boolean", None)
            condition = ir.Do(returned, (block,), ir.Local(returned, scope.result))
        doc = (function.code.__doc__ or "").strip()
        return ir.PropertyIR(name, kind, condition, self.local_types(), doc)


def packed_variables(model: Model) -> tuple[tuple[str, Type], ...]:
    """The variables with their types; of a network that of its contents."""
    return tuple(
        (name, kind.contents if isinstance(kind, NetworkType) else kind) for name, kind in model.variables.items()
    )
