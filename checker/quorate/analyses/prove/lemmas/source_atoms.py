"""Extract atom templates from the quantifiers, counts and arithmetic in a model's guards and invariants.

These express facts that types alone do not suggest, such as that a quorum has voted or that an action is enabled for
some node.
"""

import ast
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, cast

from quorate.analyses.prove.lemmas.bound_variables import derived_integers
from quorate.analyses.prove.lemmas.helper_calls import helper_applications, is_boolean_expression
from quorate.analyses.prove.lemmas.inlining import HelperInliner
from quorate.analyses.prove.lemmas.integer_sorts import with_declared_types
from quorate.analyses.prove.lemmas.ir_to_python import LOOP_VARIABLES
from quorate.analyses.prove.lemmas.vocabulary import AtomTemplate
from quorate.compiler.source import SourceCache, SourceFunction
from quorate.data.errors import LoadError
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.properties.ltl import Predicate
from quorate.language.types import BagType, EnumType, MapType, MessageType, NetworkType, SetType, Type

BUILTINS = ("any", "all", "sum", "len", "min", "max", "set")
FREE_MARKER = re.compile(r"FREE(\d+)_")
DOUBLE_PARENTHESES = re.compile(rf"\b(?:{'|'.join(BUILTINS)})\(\(")
CALL_WEIGHT = 3.0
MAX_ATOM_LENGTH = 160
"""Atoms with more characters are discarded as unreadable."""
FreeTypes = Mapping[str, Type]


def extract_templates(model: Model, conditions: Sequence[Predicate] = ()) -> list[AtomTemplate]:
    """Return the distinct atom templates in the guards, invariants and boolean helpers of a model, and in further
    `conditions` on its state."""
    extractor = _TemplateExtractor(with_declared_types(model)[0])
    invariants = [prop.predicate for prop in extractor.model._meta.model_properties() if prop.kind == "invariant"]
    templates = dict.fromkeys(
        [*extractor.from_actions(), *extractor.from_predicates([*invariants, *conditions]), *extractor.from_helpers()]
    )
    return [template for template in templates if len(template.text) <= MAX_ATOM_LENGTH]


class _TemplateExtractor:
    def __init__(self, model: Model) -> None:
        self.model, self.sources = model, SourceCache()
        kinds = (kind for outer in self.model._meta.types.values() for kind in outer.walk())
        self.allowed_names = {kind.enum.__name__ for kind in kinds if isinstance(kind, EnumType)} | {*BUILTINS}
        self.inliner = HelperInliner(self.model, self._try_parse)
        self.network = next((n for n, kind in self.model._meta.variables.items() if isinstance(kind, NetworkType)), "")

    def _try_parse(self, code: Any) -> SourceFunction | None:
        try:
            return self.sources.function(code)
        except LoadError:
            return None

    def from_actions(self) -> Iterator[AtomTemplate]:
        """Yield templates for the guards of each action, and for the existence of an argument that satisfies them."""
        for action in self.model._meta.actions:
            function = self._try_parse(action.body)
            if function is not None:
                yield from self._from_action(action, function)

    def _from_action(self, action: Action, function: SourceFunction) -> Iterator[AtomTemplate]:
        self_name, *others = function.parameters
        free: dict[str, Type] = {name: kind for name, kind in action.arguments.items() if name in others}
        guards = [part for condition in self.inliner.guards(function, self_name) for part in _conjuncts(condition)]
        if isinstance(action.message, MessageType) and others:
            received = others[0]
            fields = {f"{received}.{name}": kind for name, kind in action.message.fields.items()}
            arguments = ", ".join(f"{name}={received}.{name}" for name in action.message.fields)
            arrived = f"{self_name}.{action.message.name}({arguments}) in {self_name}.{self.network}"
            guards = [ast.parse(arrived, mode="eval").body, *guards]
            free |= fields
        for guard in guards:
            for leaf in _atomic_conditions(guard):
                text = self._normalize_source(leaf, self_name, free)
                if text is not None and _is_informative(leaf):
                    yield make_template(text, free, _readability_cost(leaf))
            if (
                isinstance(guard, ast.BoolOp)
                and (text := self._normalize_source(guard, self_name, free))
                and self._is_state_independent(text)
            ):
                # For example, which nodes are neighbors.
                yield make_template(text, free, 1.0)
        texts = ((guard, self._normalize_source(guard, self_name, free)) for guard in guards)
        conjuncts = [
            f"({text})" if isinstance(guard, ast.BoolOp) else text for guard, text in texts if text is not None
        ]
        for index, kind in enumerate(free.values()):
            relevant = [text for text in conjuncts if f"FREE{index}_" in text]
            domain = next((domain for domain, declared in self.model._meta.types.items() if declared == kind), None)
            if len(relevant) > 1 and domain is not None and domain not in self.model._meta.variables:
                body = " and ".join(relevant).replace(f"FREE{index}_", LOOP_VARIABLES[-1])
                if FREE_MARKER.search(body):
                    yield make_template(f"any({body} for {LOOP_VARIABLES[-1]} in m.{domain})", free, CALL_WEIGHT)

    def _is_state_independent(self, text: str) -> bool:
        return not {*re.findall(r"\bm\.(\w+)", text)} - {*self.model._meta.parameters(), *derived_integers(self.model)}

    def from_predicates(self, predicates: Sequence[Predicate]) -> Iterator[AtomTemplate]:
        for function in map(self._try_parse, predicates):
            if function is not None and function.parameters:
                self_name = function.parameters[0]
                yield from self._from_subexpressions(self.inliner.inline(function.tree, self_name), self_name, {})

    def _from_subexpressions(self, node: ast.AST, self_name: str, free: FreeTypes) -> Iterator[AtomTemplate]:
        if isinstance(node, ast.GeneratorExp):
            free = dict(free)
            for loop in node.generators:
                kind = self._element_type(loop.iter, self_name)
                if isinstance(loop.target, ast.Name) and kind is not None:
                    free[loop.target.id] = kind
        for child in ast.iter_child_nodes(node):
            if isinstance(child, ast.Compare | ast.Call) and _is_informative(child):
                leaf = next(iter(_atomic_conditions(child)))
                text = self._normalize_source(leaf, self_name, free)
                if text is not None and (FREE_MARKER.search(text) or isinstance(leaf, ast.Compare)):
                    yield make_template(text, free, _readability_cost(leaf))
            yield from self._from_subexpressions(child, self_name, free)

    def _element_type(self, node: ast.expr, self_name: str) -> Type | None:
        """Return the element type of a loop's iterable if it is a model type or a set or bag in the state."""
        depth = 0
        while isinstance(node, ast.Subscript):
            node, depth = node.value, depth + 1
        if not (isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name) and node.value.id == self_name):
            return None
        kind = self.model._meta.types.get(node.attr)
        for _ in range(depth):
            kind = kind.value_type if isinstance(kind, MapType) else None
        if node.attr in self.model._meta.variables:
            return kind.element if isinstance(kind, SetType | BagType) else None
        return kind

    def from_helpers(self) -> Iterator[AtomTemplate]:
        """Yield the model's boolean helpers, such as `majority`, applied to all state variables of a matching type."""
        for call, free in helper_applications(self.model):
            condition = self.inliner.inline(call, "m")
            if is_boolean_expression(condition) and (text := self._normalize_source(condition, "m", free)) is not None:
                yield make_template(text, free, CALL_WEIGHT)

    def _normalize_source(self, node: ast.expr, self_name: str, free: FreeTypes) -> str | None:
        """Return source over `m` with free variables replaced by markers, or None if it uses any other name."""
        renamer = _TemplateRenamer(node, self_name, free, self.allowed_names)
        text = unparse(renamer.visit(ast.parse(ast.unparse(node), mode="eval").body))
        return None if renamer.unsupported else text


class _TemplateRenamer(ast.NodeTransformer):
    """An AST transformer that renames the model to `m`, loop variables to fixed names, and free variables to
    markers."""

    def __init__(self, node: ast.expr, self_name: str, free: FreeTypes, allowed: set[str]) -> None:
        self.self_name, self.free, self.allowed = self_name, list(free), allowed
        bound = [
            part for loop in ast.walk(node) if isinstance(loop, ast.comprehension) for part in ast.walk(loop.target)
        ]
        inner = dict.fromkeys(part.id for part in bound if isinstance(part, ast.Name))
        self.inner = dict(zip(inner, LOOP_VARIABLES[:-1], strict=False))
        self.unsupported = len(inner) > len(self.inner)

    def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
        path = ast.unparse(node)
        return ast.Name(f"FREE{self.free.index(path)}_") if path in self.free else self.generic_visit(node)

    def visit_Name(self, node: ast.Name) -> ast.AST:
        if node.id in self.inner:
            return ast.Name(self.inner[node.id])
        if node.id == self.self_name:
            return ast.Name("m")
        if node.id in self.free:
            return ast.Name(f"FREE{self.free.index(node.id)}_")
        self.unsupported |= node.id not in self.allowed
        return node


def unparse(node: ast.expr) -> str:
    """Return the source of an expression, without the parentheses that `ast.unparse` adds in `any((... for ...))`."""
    text = ast.unparse(node)
    for match in reversed(list(DOUBLE_PARENTHESES.finditer(text))):
        first = match.end() - 1
        depth, last = 1, first
        while depth:
            last += 1
            depth += {"(": 1, ")": -1}.get(text[last], 0)
        if text[last + 1] == ")":
            text = text[:first] + text[first + 1 : last] + text[last + 1 :]
    return text


def make_template(text: str, free: FreeTypes, weight: float) -> AtomTemplate:
    """Build a template by replacing the free variable markers in `text` with `{0}`, `{1}`, and so on."""
    used = list(dict.fromkeys(int(index) for index in FREE_MARKER.findall(text)))
    kinds = list(free.values())
    escaped = text.replace("{", "{{").replace("}", "}}")
    source = FREE_MARKER.sub(lambda match: f"{{{used.index(int(match[1]))}}}", escaped)
    # Index equalities are rich only: three nodes are first, middle and last, which yields many accidental invariants.
    return AtomTemplate(source, tuple(kinds[n] for n in used), weight, rich=bool(re.search(r"\.index == ", text)))


def _conjuncts(node: ast.expr) -> list[ast.expr]:
    if isinstance(node, ast.BoolOp) and isinstance(node.op, ast.And):
        return [part for value in node.values for part in _conjuncts(value)]
    return [node]


POSITIVE_OPERATORS: Mapping[type[ast.cmpop], type[ast.cmpop]] = {
    ast.NotEq: ast.Eq, ast.NotIn: ast.In, ast.IsNot: ast.Is, ast.GtE: ast.Lt, ast.Gt: ast.LtE,
}  # fmt: skip


def _atomic_conditions(node: ast.expr) -> Sequence[ast.expr]:
    """Return the operands of nested `and`, `or` and `not`, with simple comparisons in positive form."""
    if isinstance(node, ast.BoolOp):
        return [leaf for value in node.values for leaf in _atomic_conditions(value)]
    if isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not):
        return _atomic_conditions(node.operand)
    if (
        isinstance(node, ast.Compare)
        and len(node.ops) == 1
        and not any(isinstance(n, ast.Call) for n in ast.walk(node))
    ):
        positive = POSITIVE_OPERATORS.get(type(node.ops[0]))
        if positive is not None:
            return [ast.Compare(node.left, [positive()], node.comparators)]
    return [node]


def _is_informative(node: ast.expr) -> bool:
    """Return True if a condition adds to the type-derived atoms: it uses a quantifier, an aggregate or arithmetic."""
    if isinstance(node, ast.Call):
        return isinstance(node.func, ast.Name) and node.func.id in ("any", "all")
    if not isinstance(node, ast.Compare):
        return False
    sides = [node.left, *node.comparators]
    if any(
        isinstance(side, ast.Call) and isinstance(side.func, ast.Name) and side.func.id in BUILTINS for side in sides
    ):
        return True
    return any(
        isinstance(side, ast.BinOp) or (isinstance(side, ast.Constant) and type(side.value) is int) for side in sides
    )


def _readability_cost(node: ast.expr) -> float:
    return CALL_WEIGHT if any(isinstance(part, ast.Call) for part in ast.walk(cast(ast.AST, node))) else 1.0
