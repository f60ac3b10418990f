"""Generation of candidate repairs: small edits to the methods that a counterexample executes."""

import ast
import functools
import itertools
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from quorate.analyses.mutation import operators
from quorate.analyses.mutation.methods import mentions_name
from quorate.execution.expressions.expression_values import evaluate_text
from quorate.extensions.repair.call_samples import CallSampler
from quorate.extensions.repair.edits import DISABLE_ACTION, Edit, EditableMethod, find_accesses, is_require
from quorate.extensions.repair.guard_synthesis import CandidateGuard, GuardSynthesizer, conjoin
from quorate.extensions.repair.quantifier_edits import instantiate_any, narrow_filters
from quorate.extensions.repair.results import Tradeoff
from quorate.extensions.repair.terms_in_scope import ObservedIntType, TermEnumerator, infer_type
from quorate.language.model import Model
from quorate.language.types import IntType, MapType, NodeType, RecordType

DELETION_COST = 4.0
"""The cost of deleting a statement that the author wrote."""
PARTIAL_STEP_COST = 2.0
"""The extra cost of making only one of a step's several writes conditional."""
GHOST_WRITE_COST = 3.0
"""The extra cost of changing a write that only the properties read, which may merely hide the bug."""


@dataclass(frozen=True)
class Candidate:
    """A candidate repair. `size` is its syntactic cost, and `preserved` is the fraction of sampled violation-free steps
    that it allows. `conditions` are the guards that it adds; calls that satisfy them all are unaffected."""

    edits: tuple[Edit, ...]
    size: float
    preserved: float = 1.0
    conditions: tuple[CandidateGuard, ...] = ()
    tradeoff: Tradeoff = ""

    @property
    def similarity_key(self) -> frozenset[tuple[str, frozenset[str]]]:
        """A key for detecting near-duplicate candidates, built from the identifiers that they mention in each method.
        `a < b` and `a <= b` get the same key, whereas `a = b` gets a different one."""
        fragments = [(c.method, c.text) for c in self.conditions] or [(c.method, c.code) for c in self.edits]
        return frozenset((method, frozenset(re.findall(r"[^\W\d]\w*| = ", text))) for method, text in fragments)

    @property
    def merged_actions(self) -> frozenset[str]:
        """The actions that the candidate disables because their bodies become part of other actions."""
        return frozenset(edit.method for edit in self.edits if edit.code == DISABLE_ACTION)


class CandidateGenerator:
    """A generator of candidate repairs for the methods that the known counterexamples execute."""

    def __init__(
        self, model: Model, methods: Mapping[str, EditableMethod], sampler: CallSampler, *, liveness: bool = False
    ) -> None:
        """Set `liveness` for a liveness violation: a required event never happens, so any method may be at fault."""
        self.model, self.methods, self.sampler = model, methods, sampler
        self.is_liveness = liveness
        self.synthesizer = GuardSynthesizer(model, methods, sampler)
        called = {
            name for name, calls in sampler.samples.items() if liveness or any(c.good_step is None for c in calls)
        }
        self.suspects = [method for name, method in methods.items() if name in called]
        self.uncalled = [method for name, method in methods.items() if liveness and name not in called]

    def generate(self) -> list[Candidate]:
        """Return every candidate once, in no particular order."""
        unique: dict[tuple[Edit, ...], Candidate] = {}
        for method in self.suspects:
            conditions = self.synthesizer.synthesize(method)
            for candidate in itertools.chain(
                self._add_guards(method, conditions),
                self._mutate_exprs(method),
                self._narrow_quantifiers(method),
                self._guard_writes(method, conditions),
                self._append_assignments(method),
                self._drop_statements(method),
                self._replace_values(method),
                self._swap_adjacent_writes(method),
            ):
                unique.setdefault(candidate.edits, candidate)
        for method in self.uncalled:
            unique |= {c.edits: c for c in (*self._mutate_exprs(method), *self._drop_statements(method))}
        for method in (*self.suspects, *self.uncalled) if self.is_liveness else ():
            unique |= {candidate.edits: candidate for candidate in self._add_fairness(method)}
        for candidate in self._merge_actions():
            unique.setdefault(candidate.edits, candidate)
        return [self._penalize_ghost_writes(candidate) for candidate in unique.values()]

    def _penalize_ghost_writes(self, candidate: Candidate) -> Candidate:
        """Raise the cost of a candidate that edits a write to a ghost variable, which may merely hide the failure."""
        rewrites = [edit for edit in candidate.edits if edit.kind in ("instead", "without", "only if")]
        hides = any((edit.method, edit.node_index) in self._ghost_writes for edit in rewrites)
        return replace(candidate, size=candidate.size + GHOST_WRITE_COST) if hides else candidate

    @functools.cached_property
    def _ghost_writes(self) -> set[tuple[str, int]]:
        """The addresses of all AST nodes in Boolean assignments to variables that no step reads."""
        methods = [*self.suspects, *self.uncalled]
        read = {name for method in self.methods.values() for name in method.read_names}
        return {
            address
            for method in methods
            for node in method.nodes
            if isinstance(node, ast.Assign) and is_write(node, method.self_name) and _is_boolean(node.value)
            if not any(name in read for target in node.targets for name, _ in find_accesses(target, method.self_name))
            for address in method.node_addresses(node)
        }

    def disable_each_action(self) -> dict[str, Candidate]:
        """Return, for each suspect action, a candidate that disables it. These are not repairs: they reveal which
        actions every counterexample needs."""
        steps = [method for method in self.suspects if self._is_action(method)]
        return {step.name: Candidate((step.edit(step.body[0], "before", DISABLE_ACTION),), 0) for step in steps}

    def _is_action(self, method: EditableMethod) -> bool:
        return method.name in self.sampler.actions

    def _terms(self, method: EditableMethod) -> TermEnumerator:
        return TermEnumerator(self.model, method.self_name, self.sampler.argument_types(method.name), method.namespace)

    def _add_guards(self, method: EditableMethod, conditions: Sequence[CandidateGuard]) -> Iterator[Candidate]:
        """Yield candidates that add a `require` to an action or strengthen one of the method's conditions."""
        decisions = list(_find_conditions(method))
        for guard in conditions:
            if self._is_action(method):
                yield Candidate((_add_require(method, guard.text),), guard.size, guard.preserved, (guard,))
            for node, target in decisions:
                if not target or target not in guard.text:
                    edit = method.edit(node, "instead", conjoin(node, guard.text))
                    yield Candidate((edit,), guard.size + 0.2 * len(decisions), guard.preserved, (guard,))

    def _mutate_exprs(self, method: EditableMethod) -> Iterator[Candidate]:
        """Yield candidates that change one operator or constant, or make an assignment monotonic with `max`."""
        excluded = {id(part) for node in method.nodes for part in _operands_to_keep(node)}
        for statement in method.body:
            for node in ast.walk(statement):
                if isinstance(node, ast.expr) and id(node) not in excluded:
                    for new, size in _expression_variants(node, lambda part: self._may_be_int(method, part)):
                        yield Candidate((method.edit(node, "instead", new),), size)
                elif (
                    isinstance(node, ast.Assign)
                    and is_write(node, method.self_name)
                    and self._may_be_int(method, node.value)
                ):
                    monotonic = f"max({ast.unparse(node.targets[0])}, {ast.unparse(node.value)})"
                    yield Candidate((method.edit(node.value, "instead", monotonic),), 2.6)

    def _may_be_int(self, method: EditableMethod, node: ast.expr) -> bool:
        """Return False if the expression had a non-integer value in the method's first sampled call."""
        value = self._sample_value(method, node)
        return value is None or type(value) is int

    def _sample_value(self, method: EditableMethod, node: ast.expr) -> Any:
        """Evaluate an expression in the method's first sampled call. Return None if that is not possible."""
        try:
            func = evaluate_text(
                f"lambda {', '.join([method.self_name, *method.arguments])}: {ast.unparse(node)}", method.namespace
            )
            call = next(iter(self.sampler.samples.get(method.name, ())))
            return func(call.view, **call.arguments)
        except Exception:  # noqa: BLE001 - the expression may use a local variable or raise anything
            return None

    def _drop_statements(self, method: EditableMethod) -> Iterator[Candidate]:
        """Yield candidates that delete one write or, for a liveness violation, one `require`."""
        for node in method.body:
            if is_write(node, method.self_name) or (self.is_liveness and is_require(node)):
                yield Candidate((method.edit(node, "without", ""),), DELETION_COST)

    def _add_fairness(self, method: EditableMethod) -> Iterator[Candidate]:
        """Yield candidates that make an action fair. Weaker fairness assumptions cost less."""
        action = self.sampler.actions.get(method.name)
        if action is None or method.name in self.model.fault_actions:
            return
        per = f", fair_per={tuple(method.arguments)}" if method.arguments else ""
        strengths = {'fair="weak"': 3.0, f'fair="weak"{per}': 3.5, 'fair="strong"': 4.5, f'fair="strong"{per}': 5.0}
        if method.parent is not method:
            # Fairness applies to a whole process, per node.
            strengths = {'fair="weak"': 3.0, 'fair="strong"': 4.5} if action.fair is None else {}
        current = {"fair": action.fair, **({"fair_per": action.fair_per} if action.fair_per else {})}
        for new, size in strengths.items():
            if eval(f"dict({new})") != current:
                yield Candidate((method.edit(method.source.tree, "fair", new),), size, tradeoff="happens")

    def _swap_adjacent_writes(self, method: EditableMethod) -> Iterator[Candidate]:
        for earlier, later in itertools.pairwise(method.body):
            if is_write(earlier, method.self_name) and is_write(later, method.self_name):
                first, second = ast.unparse(later), ast.unparse(earlier)
                yield Candidate((method.edit(earlier, "instead", first), method.edit(later, "instead", second)), 2)

    def _replace_values(self, method: EditableMethod) -> Iterator[Candidate]:
        """Yield candidates that assign or return a different value of the same type."""
        terms = self._terms(method)
        for node in method.nodes:
            if isinstance(node, ast.Return | ast.Assign) and node.value is not None and not _is_boolean(node.value):
                kind = infer_type(self._sample_value(method, node.value))
                kind = ObservedIntType(kind.lo, kind.hi) if isinstance(kind, IntType) else kind
                for text, size in () if kind is None else terms.values(kind):
                    if text != ast.unparse(node.value):
                        yield Candidate((method.edit(node.value, "instead", text),), size + 3)

    def _narrow_quantifiers(self, method: EditableMethod) -> Iterator[Candidate]:
        """Yield candidates that restrict a comprehension to fewer elements, or `any` to a single one."""
        terms = self._terms(method)
        instances = instantiate_any(method, terms, lambda part: self._sample_value(method, part))
        for edit, size in itertools.chain(narrow_filters(self.model, method, terms), instances):
            yield Candidate((edit,), size)

    def _guard_writes(self, method: EditableMethod, conditions: Sequence[CandidateGuard]) -> Iterator[Candidate]:
        """Yield candidates that wrap one write in an `if`."""
        writes = [node for node in method.body if is_write(node, method.self_name)]
        cost = 1.5 + PARTIAL_STEP_COST * (len(writes) > 1)
        for node in writes:
            for cond in conditions:
                yield Candidate((method.edit(node, "only if", cond.text),), cond.size + cost, cond.preserved, (cond,))

    def _append_assignments(self, method: EditableMethod) -> Iterator[Candidate]:
        last = method.body[-1]
        if not self._is_action(method) and not any(is_write(node, method.self_name) for node in method.nodes):
            return
        if isinstance(last, ast.Return):
            return
        terms = self._terms(method)
        for lvalue in terms.state:
            if not isinstance(lvalue.type, MapType | RecordType):
                for value, size in terms.values(lvalue.type):
                    if value != lvalue.text:
                        new = f"{lvalue.text} = {value}"
                        yield Candidate((method.edit(last, "after", new),), lvalue.size + size + 1.5)
        for name, kind in terms.variables.items():
            if isinstance(kind, MapType) and isinstance(kind.key_type, NodeType) and kind.key_type in terms.node_names:
                for value, size in terms.values(kind.value_type):
                    loop = f"for k in {method.self_name}.{terms.node_names[kind.key_type]}:"
                    new = f"{loop}\n    {method.self_name}.{name}[k] = {value}"
                    yield Candidate((method.edit(last, "after", new),), size + 3)

    def _merge_actions(self) -> Iterator[Candidate]:
        """Yield candidates that make two actions atomic: append the second to the first, and disable the second."""
        steps = [step for step in self.suspects if self._is_action(step) and step.parent is step]
        steps = [step for step in steps if self.sampler.actions[step.name].message is None]
        for first, second in itertools.permutations(steps, 2):
            first_args, second_args = self.sampler.argument_types(first.name), self.sampler.argument_types(second.name)
            cannot_inline = any(
                isinstance(n, ast.Return) or (isinstance(n, ast.Name) and n.id == "super") for n in second.nodes
            )
            if (
                cannot_inline
                or first.self_name != second.self_name
                or not all(first_args.get(name) == kind for name, kind in second_args.items())
            ):
                continue
            guards = {ast.dump(statement) for statement in first.body if is_require(statement)}
            body = "\n".join(ast.unparse(node) for node in second.body if ast.dump(node) not in guards)
            disable = second.edit(second.body[0], "before", DISABLE_ACTION)
            yield Candidate((first.edit(first.body[-1], "after", body), disable), 3)


def _add_require(method: EditableMethod, condition: str) -> Edit:
    """Return an edit that inserts `require(condition)` after the method's leading `require` statements."""
    new = f"require({condition})"
    first = next((n for n, statement in enumerate(method.body) if not is_require(statement)), len(method.body))
    return method.edit(method.body[first - 1], "after", new) if first else method.edit(method.body[0], "before", new)


def _find_conditions(method: EditableMethod) -> Iterator[tuple[ast.expr, str]]:
    """Yield each condition that a method branches on, returns or assigns, with its assignment target or ""."""
    for node in method.nodes:
        match node:
            case ast.If(test=test):
                yield test, ""
            case ast.Return(value=ast.expr() as value) if _is_boolean(value):
                yield value, ""
            case ast.Assign(targets=[target], value=value) if _is_boolean(value):
                yield value, ast.unparse(target)


def _is_boolean(node: ast.expr) -> bool:
    match node:
        case ast.Compare() | ast.BoolOp() | ast.Constant(value=bool()) | ast.UnaryOp(op=ast.Not()):
            return True
        case ast.Call(func=ast.Name(id="any" | "all")):
            return True
    return False


def _operands_to_keep(node: ast.AST) -> Sequence[ast.expr]:
    """Return the operands unlikely to be off by one: increments, the 1 in `sum(1 for ...)`, factors and divisors."""
    match node:
        case ast.AugAssign(value=ast.Constant() as constant):
            return [constant]
        case ast.Assign(value=ast.BinOp(right=ast.Constant() as constant)) if is_increment(node):
            return [constant]
        case ast.GeneratorExp(elt=ast.Constant() as constant):
            return [constant]
        case ast.BinOp(op=ast.Mult() | ast.FloorDiv() | ast.Mod(), left=left, right=right):
            return [left, right]
    return []


def is_increment(node: ast.Assign | ast.AugAssign) -> bool:
    """Return True for an update of a variable from its own value, such as `x += 1` or `x = x + 1`."""
    match node:
        case ast.AugAssign():
            return True
        case ast.Assign(targets=[target], value=ast.BinOp(left=left)):
            return ast.unparse(target) == ast.unparse(left)
    return False


def _expression_variants(node: ast.expr, may_be_number: Callable[[ast.expr], bool]) -> Iterator[tuple[str, float]]:
    """Yield the expressions that the author may have intended in place of `node`, each with its cost."""
    match node:
        case ast.Compare(ops=[op], left=left, comparators=[right]) if type(op) in operators.INTEGER_OPERATORS:
            for other in operators.INTEGER_OPERATORS if may_be_number(left) else operators.EQUALITY_OPERATORS:
                if other is not type(op):
                    # Authors rarely write the exact opposite of what they intend.
                    size = 3 if other is operators.COMPARISONS[type(op)].negated else 1.2
                    yield operators.swap_operator(node, other), size
            if may_be_number(left) and isinstance(right, ast.Attribute):
                yield from ((f"{ast.unparse(node)} {symbol} 1", 2.5) for symbol in "+-")
        case ast.BinOp(op=ast.Add() | ast.Sub(), left=left, right=ast.Constant(value=1)):
            yield ast.unparse(left), 1.5
        case ast.Constant(value=bool(value)):
            yield str(not value), 1
        case ast.Constant(value=int(value)):
            yield from ((literal, 2) for literal in operators.adjacent_literals(value))
        case ast.BoolOp(op=op, values=values):
            yield ast.unparse(ast.BoolOp(ast.Or() if isinstance(op, ast.And) else ast.And(), values)), len(values) - 0.5
            for rest in operators.drop_each_operand(node):
                # A conjunct usually exists for a reason, so dropping it costs more.
                size = 1 if isinstance(op, ast.Or) else 2.5
                yield ast.unparse(rest[0] if len(rest) == 1 else ast.BoolOp(op, rest)), size


def is_write(node: ast.AST, self_name: str) -> bool:
    """Return True if the statement assigns to the state or calls a method that may change it."""
    match node:
        case ast.Assign(targets=targets):
            return any(mentions_name(target, self_name) for target in targets)
        case ast.AugAssign(target=target):
            return mentions_name(target, self_name)
        case ast.Expr(value=ast.Call(func=ast.Attribute())):
            return True
    return False
