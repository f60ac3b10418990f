"""Enumerative synthesis of guards, built from the terms in scope or adapted from conditions elsewhere in the model."""

import ast
import builtins
import copy
import itertools
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from quorate.analyses.mutation.operators import COMPARISONS, format_operand, swap_operator
from quorate.compiler.source import SourceCache, SourceFunction
from quorate.data.errors import LoadError
from quorate.execution.expressions.expression_values import evaluate_text
from quorate.extensions.repair.call_samples import CallLog, CallSample, CallSampler
from quorate.extensions.repair.edits import EditableMethod, loop_vars, parse_expr
from quorate.extensions.repair.terms_in_scope import TermEnumerator
from quorate.language.model import Model
from quorate.language.types import NetworkType, Type

SEND_ONCE_COST = 2.0
"""The cost of a guard that prevents a message from being sent twice."""
MAX_EQUIVALENT_GUARDS = 15
"""The number of guards retained among those that have the same truth value on every sample."""
MIN_SAMPLES_TO_REJECT = 8
"""The number of good samples required before a guard that holds on no sample is rejected as unsatisfiable."""


@dataclass(frozen=True)
class CandidateGuard:
    """A condition that would block some call of `method` in a counterexample. `size` is its syntactic cost, and
    `preserved` is the fraction of sampled violation-free calls that it allows."""

    method: str
    text: str
    size: float
    preserved: float
    function: Callable[..., Any] = field(compare=False, repr=False)

    def blocks(self, calls: CallLog) -> bool:
        """Return True if the guard is false, or cannot be evaluated, in at least one of the calls."""
        values = _evaluate_guard(self.function, calls.get(self.method, ()))
        return values is None or not all(values)


@dataclass(frozen=True)
class _ExistingCondition:
    """A condition found in the model's source, with the name of `self` there and its other free variables."""

    tree: ast.expr
    self_name: str
    names: tuple[str, ...]


class GuardSynthesizer:
    """An enumerator of guards for each method, filtered by evaluating them on the sampled calls."""

    def __init__(self, model: Model, methods: Mapping[str, EditableMethod], sampler: CallSampler) -> None:
        self.model, self.sampler = model, sampler
        self.existing = list(_existing_conditions(model, methods))

    def synthesize(self, method: EditableMethod) -> list[CandidateGuard]:
        """Return the guards that could be added at the start of a method, smallest first."""
        scope = self.sampler.argument_types(method.name)
        sizes: dict[str, float] = {}
        for existing in self.existing:
            for tree in filter(_is_nontrivial, _adapt_to_scope(existing, method.self_name, scope)):
                for text in (ast.unparse(tree), negate(tree)):
                    # Of two equivalent guards, prefer the positive form.
                    sizes.setdefault(text, 1 + len(text) / 40 + 0.05 * ("!=" in text))
        for text in self._send_once_guards(method):
            sizes[text] = SEND_ONCE_COST
        terms = TermEnumerator(self.model, method.self_name, scope, method.namespace)
        for text, size in terms.conditions():
            sizes[text] = min(size, sizes.get(text, size))
        samples = self.sampler.samples[method.name]
        bad = [sample for sample in samples if sample.good_step is None]
        good = [sample for sample in samples if sample.good_step is not None]
        guards, equivalents = [], Counter[tuple[bool, ...]]()
        # A guard that calls its own method would recurse forever.
        texts = [text for text in sorted(sizes, key=lambda text: sizes[text]) if f".{method.name}(" not in text]
        for text, function in zip(texts, _compile_guards(method, texts), strict=True):
            on_bad = _evaluate_guard(function, bad)
            if on_bad is None or all(on_bad):
                # The guard fails to evaluate, or blocks no call of the counterexample.
                continue
            on_good = _evaluate_guard(function, good)
            if on_good is not None and len(on_good) >= MIN_SAMPLES_TO_REJECT and not any(on_bad + on_good):
                # The guard seems unsatisfiable, so it would disable the method.
                continue
            if on_good is not None and equivalents[on_bad + on_good] < MAX_EQUIVALENT_GUARDS:
                equivalents[on_bad + on_good] += 1
                preserved = sum(on_good) / len(on_good) if on_good else 1.0
                guards.append(CandidateGuard(method.name, text, sizes[text], preserved, function))
        return guards

    def _send_once_guards(self, method: EditableMethod) -> Iterator[str]:
        """Yield `message not in network` for each `send` to a network that keeps its messages, so that a duplicate
        request is answered only once."""
        persistent = {
            name
            for name, kind in self.model._meta.variables.items()
            if isinstance(kind, NetworkType) and kind.form == "set"
        }
        for node in method.nodes:
            match node:
                case ast.Call(
                    func=ast.Attribute(value=ast.Attribute(attr=name) as network, attr="send"), args=[message]
                ):
                    if name in persistent:
                        yield f"{ast.unparse(message)} not in {ast.unparse(network)}"


def _compile_guards(method: EditableMethod, texts: Sequence[str]) -> list[Callable[..., Any]]:
    """Compile guards into functions of the method's parameters. A single `eval` is ten times faster than one each."""
    parameters = ", ".join([method.self_name, *method.arguments])
    functions: list[Callable[..., Any]] = evaluate_text(
        f"[{', '.join(f'lambda {parameters}: ({text})' for text in texts)}]", method.namespace
    )
    return functions


def _evaluate_guard(function: Callable[..., Any], samples: Sequence[CallSample]) -> tuple[bool, ...] | None:
    """Return a guard's value on each sample, or None if it raises or returns a non-Boolean on any of them."""
    try:
        values = tuple(function(sample.view, **sample.arguments) for sample in samples)
    except Exception:  # noqa: BLE001 - a synthesized expression may raise anything
        return None
    return values if all(isinstance(value, bool) for value in values) else None


def property_sources(model: Model) -> Iterator[SourceFunction]:
    """Yield the parsed source of each property condition whose source is available."""
    sources = SourceCache()
    for prop in model._meta.model_properties():
        for condition in prop.conditions:
            with suppress(LoadError):
                yield sources.function(condition)


def _existing_conditions(model: Model, methods: Mapping[str, EditableMethod]) -> Iterator[_ExistingCondition]:
    """Yield each distinct condition in the source of the model's methods and properties."""
    seen = set[str]()
    for function in [*(method.source for method in methods.values()), *property_sources(model)]:
        self_name = function.parameters[0]
        loop_names = _comprehension_vars(function.tree)
        existentials = [_as_existential(node) for node in function.nodes if isinstance(node, ast.GeneratorExp)]
        for node in (*function.nodes, *existentials):
            if not isinstance(node, ast.expr) or not is_condition(node, self_name) or _constructs_record(node, model):
                continue
            names = {n.id for n in ast.walk(node) if isinstance(n, ast.Name)} - _comprehension_vars(node)
            if not names & loop_names and ast.unparse(node) not in seen:
                seen.add(ast.unparse(node))
                yield _ExistingCondition(node, self_name, tuple(sorted(names - {self_name})))


def _as_existential(generator: ast.GeneratorExp) -> ast.expr:
    """Turn `... for x in xs if test` into `any(test for x in xs)`. Return a dummy constant if there is no filter."""
    *outer, last = generator.generators
    if not last.ifs:
        return ast.Constant(0)
    condition = last.ifs[0] if len(last.ifs) == 1 else ast.BoolOp(ast.And(), last.ifs)
    inner = ast.comprehension(last.target, last.iter, [], 0)
    return ast.Call(ast.Name("any", ast.Load()), [ast.GeneratorExp(condition, [*outer, inner])], [])


def _comprehension_vars(tree: ast.AST) -> set[str]:
    return {name for node in ast.walk(tree) if isinstance(node, ast.comprehension) for name in loop_vars(node)}


def is_condition(node: ast.expr, self_name: str) -> bool:
    """Return True for a comparison or a call of `any`, `all` or a method of the model."""
    match node:
        case ast.Compare() | ast.Call(func=ast.Name(id="any" | "all")):
            return True
        case ast.Call(func=ast.Attribute(value=ast.Name(id=name))):
            return name == self_name
    return False


def _constructs_record(node: ast.expr, model: Model) -> bool:
    match node:
        case ast.Call(func=ast.Attribute(attr=name)):
            return name in model._meta.types
    return False


def negate(tree: ast.expr) -> str:
    """Return the source of the negated condition, simplified where possible."""
    match tree:
        case ast.Compare(left=ast.Call(func=ast.Name(id="len")) as left, ops=[ast.Gt()], comparators=[ast.Constant(0)]):
            return f"{ast.unparse(left)} == 0"
        case ast.Compare(ops=[op]):
            return swap_operator(tree, COMPARISONS[type(op)].negated)
        case ast.UnaryOp(op=ast.Not(), operand=operand):
            return ast.unparse(operand)
    return ast.unparse(ast.UnaryOp(ast.Not(), tree))


def _adapt_to_scope(cond: _ExistingCondition, self_name: str, scope: Mapping[str, Type]) -> Iterator[ast.expr]:
    """Yield copies of a condition from elsewhere in the model, rewritten to use the arguments in `scope`. An argument
    replaces each unavailable name, such as `m`, or each attribute chain on one, such as `m.src`."""
    missing = {name for name in cond.names if name not in scope and not hasattr(builtins, name) and name[0].islower()}
    chains = {ast.unparse(part) for part in _attribute_chains(cond.tree) if _root_name(part) in missing}
    # Rename loop variables that would capture an argument.
    bound = loop_vars(cond.tree)
    fresh = (name for name in "klmnpqrstuvwxyz" if name not in {*bound, *scope, self_name})
    renames = {name: next(fresh, name) for name in sorted(bound & {*scope})}
    for unknown in dict.fromkeys([tuple(sorted(missing)), tuple(sorted(chains))]):
        if len(unknown) > 2 or len(scope) > 5:
            continue
        for choice in itertools.permutations(scope, len(unknown)):
            table = renames | dict(zip(unknown, choice, strict=True)) | {cond.self_name: self_name}
            yield NameSubstituter(table).visit(copy.deepcopy(cond.tree))


class NameSubstituter(ast.NodeTransformer):
    """A transformer that replaces names and attribute chains, such as `m.src`, according to a table."""

    def __init__(self, table: Mapping[str, str]) -> None:
        self.table = table

    def visit_Name(self, node: ast.Name) -> ast.expr:
        return ast.Name(self.table.get(node.id, node.id), node.ctx)

    def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
        new = self.table.get(ast.unparse(node)) if _root_name(node) else None
        return self.generic_visit(node) if new is None else ast.Name(new, node.ctx)


def _root_name(node: ast.expr) -> str:
    """Return the name at the root of an attribute chain, or "" if the chain does not start with a name."""
    while isinstance(node, ast.Attribute):
        node = node.value
    return node.id if isinstance(node, ast.Name) else ""


def _attribute_chains(node: ast.AST) -> Iterator[ast.expr]:
    """Yield the maximal attribute chains in a tree, including bare names."""
    if isinstance(node, ast.Attribute | ast.Name) and _root_name(node):
        yield node
    else:
        for child in ast.iter_child_nodes(node):
            yield from _attribute_chains(child)


def _is_nontrivial(tree: ast.expr) -> bool:
    """Return False if the condition compares an expression with itself."""
    tests = [node for node in ast.walk(tree) if isinstance(node, ast.Compare)]
    return all(ast.unparse(node.left) not in map(ast.unparse, _flatten_operands(node.comparators)) for node in tests)


def _flatten_operands(operands: Sequence[ast.expr]) -> Iterator[ast.expr]:
    for operand in operands:
        yield from operand.elts if isinstance(operand, ast.Tuple | ast.Set | ast.List) else (operand,)


def conjoin(condition: ast.expr, guard: str) -> str:
    """Return the source of `condition and guard`. A literal True becomes `guard`, and a literal False `not guard`."""
    if isinstance(condition, ast.Constant) and condition.value is False:
        return negate(parse_expr(guard))
    if isinstance(condition, ast.Constant) and condition.value is True:
        return guard
    conjuncts = condition.values if isinstance(condition, ast.BoolOp) and isinstance(condition.op, ast.And) else ()
    for known in (condition, *conjuncts):
        # `a and (not a or b)` is `a and b`.
        guard = guard.removeprefix(f"not {ast.unparse(known)} or ")
    return f"{format_operand(condition, ast.And)} and {format_operand(parse_expr(guard), ast.And)}"
