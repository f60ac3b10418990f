"""A syntactic proof that two models have the same transition system, such as a model and a subclass with history."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator, Sequence
from typing import Any

from quorate.compiler import ir
from quorate.compiler.compile import compile_inits, compile_model
from quorate.compiler.ir_walk import walk_ir
from quorate.language.model import Model
from quorate.language.types import Type


def transition_difference(extension: Model, base: Model) -> str | None:
    """Return None if `extension` has the same states, initial states, steps and constraints as `base`. Otherwise
    describe the first difference, as in "the action vote differs". Raise LoadError if a model does not compile.

    Pass plain instances, not the result of `with_history`: they omit history, so a subclass that adds only history
    and lemmas equals its base, and an invariant that is proved for the subclass holds for the base. Properties and
    fairness are not compared. The answer covers the instances' parameter values; for all values, pass the results of
    `parameterize_model`. The IR is compared up to inlining and numbering, so equivalent code can still differ.
    """
    ours, theirs = dict(_parts(extension)), dict(_parts(base))
    for name in ours | theirs:
        if name not in ours or name not in theirs:
            return f"only {type(extension if name in ours else base).__name__} has {name}"
        if ours[name] != theirs[name]:
            return f"{name} differs"
    return None


def _parts(model: Model) -> Iterator[tuple[str, Any]]:
    """Yield a description and a comparable form of everything that defines a model's executions."""
    for name, value in model._meta.parameters_in_use.items():
        yield f"the parameter {name}", value
    for name, kind in model._meta.variables.items():
        # An inherited `init=` is the same object, whatever the parameters are.
        yield f"the variable {name}", (kind, id(model._declared[name].init))
    system, inits = compile_model(model, ()), compile_inits(model)
    for label, owner, nodes in (
        ("the action", system, system.actions),
        ("the @init", inits, inits.actions),
        ("the constraint", system, system.constraints),
    ):
        for name in dict.fromkeys(node.name for node in nodes):
            yield f"{label} {name}", [_NormalForm(owner).form(node) for node in nodes if node.name == name]


class _NormalForm:
    """A translator of one action or constraint into nested tuples that do not depend on numbering or inlining."""

    def __init__(self, system: ir.System) -> None:
        self.system = system
        self.numbers: dict[tuple[str, int], int] = {}

    def form(self, node: Any) -> Any:
        if isinstance(node, tuple):
            return tuple(map(self.form, _flatten(node)))
        if isinstance(node, Type) or not dataclasses.is_dataclass(node):
            return node
        names = (field.name for field in dataclasses.fields(node) if field.name not in ("locals", "doc"))
        return (type(node), *(self._field(node, name) for name in names))

    def _field(self, node: Any, name: str) -> Any:
        value = getattr(node, name)
        match node, name:
            case _, "slot" | "label":
                return self.numbers.setdefault((name, value), len(self.numbers))
            case _, "site" | "overflow":
                return None if value is None else self.system.sites[value].kind
            case (ir.Variable(), "index") | (ir.Target(), "variable") | (ir.ActionIR(), "receives"):
                return None if value is None else self.system.variables[value][0]
            case ir.Target(), "path":
                return tuple(step if isinstance(step, str) else self.form(step[0]) for step in value)
            case ir.Const(), "source":
                return str(value)
        return self.form(value)


def _flatten(nodes: Sequence[Any]) -> Iterator[Any]:
    """Yield the nodes, with each block that no jump leaves replaced by its statements."""
    for node in nodes:
        if isinstance(node, ir.Block) and not any(
            isinstance(part, ir.Leave) and part.label == node.label for part in walk_ir(node.body)
        ):
            yield from _flatten(node.body)
        else:
            yield node
