"""The cost model for repairs, which favors edits that are short, use only local data and preserve good behavior."""

import ast
import re
from collections.abc import Collection, Iterator

from quorate.extensions.repair.candidates import Candidate, is_increment
from quorate.extensions.repair.edits import (
    STANDALONE_KINDS,
    Edit,
    EditableMethod,
    apply_edits,
    find_accesses,
    loop_vars,
)
from quorate.extensions.repair.guard_synthesis import property_sources
from quorate.extensions.repair.repair_target import RepairTarget
from quorate.extensions.repair.terms_in_scope import user_variables
from quorate.language.model import Model
from quorate.language.types import IntType, MapType, NetworkType

FORBIDDEN_STEPS_COST = 3.0
"""The estimated cost of a guard that forbids all good steps, scaled by the fraction that it forbids."""
CHANGED_STEPS_COST = 4.0
"""The cost of changing the result of every good step. It replaces the estimate once a candidate is verified."""
LOST_PAIR_COST, LOST_VALUE_COST = 8.0, 16.0
"""The costs of losing all action orderings of the good executions, and all variable values that they reach."""
NOVELTY_COST = 5.0
"""The cost of reaching only new states, compared on the variables that the properties read."""
LOST_STATE_COST = 1.0
"""The cost of reaching none of the good states, compared on the variables that the properties read."""
OVERFIT_COST = 6.0
"""The cost of a repair that works for the given parameters but fails when one of them is larger."""
NEW_CELL_COST, NEW_VARIABLE_COST, NEW_WRITE_COST = 2.5, 1.0, 2.0
"""The costs of reading a map entry or a variable that the method does not access yet, and the extra cost of writing it.
Such data may be on another machine."""
GLOBAL_VIEW_COST = 4.0
"""The cost of reading every node's entry, or calling a helper that only properties use. No real node has that view."""
GHOST_READ_COST = 0.5
"""The cost of reading a ghost variable, which steps write only for the properties to read."""
COUNTER_COST = 4.0
"""The cost of reading another action's step counter, or of comparing a clock with a literal. Such variables exist only
to keep the model finite."""
NEW_LITERAL_COST = 3.0
"""The cost of comparing a name with a literal that the source never pairs with it, which may overfit a small model."""
ENVIRONMENT_ACTION = re.compile(
    r"(?:(?:^|_)(?:crash|fail|lose|loss|lost|disconnect|die|tick|pass_time|(restart|time_?out|expire|drop))"
    r"|^(?:part|partition|delay|duplicate))(?:e?s|e?d|ing)?(?:_|$)"
)
"""The names of environment actions, such as `crash`. Group 1 matches those that can be delayed, such as timeouts."""
ENVIRONMENT_COST, DELAYABLE_COST = 12.0, 3.0
"""The costs of editing an environment action that the system cannot control, and one that it can delay."""
BLOCKED_RECEIVE_COST = 2.0
"""The cost of guarding the handler of a message that is consumed on receipt, which may then never be received."""
COMPARE_AND_SET_DISCOUNT = 1.0
"""The discount for a guard that compares a variable with the value about to be assigned to it, like a fencing token."""


def forbidden_steps_cost(candidate: Candidate) -> float:
    """Estimate a candidate's penalty for the sampled violation-free steps that its guards would block."""
    return FORBIDDEN_STEPS_COST * (1 - candidate.preserved)


def overwrites_all_nodes(candidate: Candidate) -> bool:
    """Return True if a candidate appends code that copies a value to every node or fills a set, which assumes away the
    distributed problem. Resetting every entry to a constant, as in a cache invalidation, does not count."""
    added = (node for edit in candidate.edits if edit.kind == "after" for node in ast.parse(edit.code).body)
    return not candidate.merged_actions and any(_writes_all_nodes(node) for node in added)


def _writes_all_nodes(statement: ast.stmt) -> bool:
    match statement:
        case ast.For(body=[ast.Assign(value=value)]):
            # An argument or a map entry belongs to one node.
            return isinstance(value, ast.Name) or any(isinstance(node, ast.Subscript) for node in ast.walk(value))
        case ast.Assign(value=ast.Call(func=ast.Name(id="set"), args=[ast.Attribute()])):
            return True
    return False


def reads_bound(candidate: Candidate, target: RepairTarget, bounds: Collection[str]) -> bool:
    """Return True if a candidate makes the protocol depend on a `Bound`, which a real system does not have."""
    for edit in candidate.edits:
        if edit.kind not in STANDALONE_KINDS and not candidate.merged_actions:
            method = target.source_methods[edit.method]
            old = find_accesses(method.nodes[edit.node_index], method.self_name) if edit.kind == "instead" else set()
            if any(name in bounds for name, _ in find_accesses(ast.parse(edit.code), method.self_name) - old):
                return True
    return False


def _compares_before_write(method: EditableMethod, guard: ast.Module) -> bool:
    """Return True if the guard only compares the two sides of one of the method's assignments."""
    match guard.body:
        case [ast.Expr(value=ast.Call(args=[ast.Compare(left=left, comparators=[right], ops=[op])]))]:
            sides = {ast.unparse(left), ast.unparse(right)}
            writes = (node for node in method.nodes if isinstance(node, ast.Assign))
            is_assigned = any(sides == {ast.unparse(node.targets[0]), ast.unparse(node.value)} for node in writes)
            return is_assigned and isinstance(op, ast.Lt | ast.LtE | ast.Gt | ast.GtE)
    return False


def _environment_cost(action: str) -> float:
    """Return the penalty for editing an action whose name suggests that it models the environment, or else 0."""
    match = ENVIRONMENT_ACTION.search(action)
    return 0.0 if match is None else ENVIRONMENT_COST if match[1] is None else DELAYABLE_COST


def _literal_pairs(tree: ast.AST) -> Iterator[tuple[str, int]]:
    """Yield (name, value) for each variable, argument or field compared with or assigned an integer literal."""
    for node in ast.walk(tree):
        match node:
            case ast.Compare(left=left, comparators=[right]) | ast.Assign(targets=[left], value=right):
                for side, value in ((left, right), (right, left)):
                    while isinstance(side, ast.Subscript):
                        side = side.value
                    name = (
                        side.attr if isinstance(side, ast.Attribute) else side.id if isinstance(side, ast.Name) else ""
                    )
                    if name and isinstance(value, ast.Constant) and type(value.value) is int:
                        yield name, value.value


class RepairCostModel:
    """The static cost of candidates, computed before model checking and used as a lower bound on their final cost."""

    def __init__(self, target: RepairTarget, model: Model) -> None:
        self.methods, self.variables = target.source_methods, user_variables(model)
        self.property_helpers = target.property_helpers
        networks = [
            kind for kind in model._meta.variables.values() if isinstance(kind, NetworkType) and kind.form != "set"
        ]
        consumed = {message for network in networks for message in network.messages}
        self.read_names = {name for method in self.methods.values() for name in method.read_names}
        self.actions = {action.name for action in model._meta.actions}
        self.consumers = {a.name for a in model._meta.actions if a.message and consumed & {*a.message.options}}
        sources = [*(method.source for method in self.methods.values()), *property_sources(model)]
        self.literals = {pair for source in sources for pair in _literal_pairs(source.tree)}
        # The initial value of a variable that a property reads is a natural literal, as in `payments == 0`.
        observed = (
            (name, target.cls._meta.lookup(name)) for name in target.names_used_by_properties & set(self.variables)
        )
        self.literals |= {(name, var.init) for name, var in observed if type(var.init) is int}
        self.clocks = {name for name in set(self.variables) - target.names_used_by_properties if self._is_counter(name)}
        single_use = {name for name in self.clocks if len(self._methods_using(name)) == 1}
        self.counters = {name for name in single_use if not isinstance(self.variables[name], MapType)}

    def _methods_using(self, name: str) -> list[EditableMethod]:
        return [method for method in self.methods.values() if name in method.accessed_names]

    def _is_counter(self, name: str) -> bool:
        """Return True if a variable is only incremented or decremented, apart from copies between its own entries."""
        writes = [
            (node, method.self_name)
            for method in self._methods_using(name)
            for node in method.nodes
            if isinstance(node, ast.Assign | ast.AugAssign)
            for target in ([node.target] if isinstance(node, ast.AugAssign) else node.targets)
            if name in {attr for attr, _ in find_accesses(target, method.self_name)}
        ]
        return any(is_increment(node) for node, _ in writes) and all(
            is_increment(node) or {attr for attr, _ in find_accesses(node.value, self_name)} == {name}
            for node, self_name in writes
        )

    def cost(self, candidate: Candidate) -> float:
        """Return the static cost of a candidate."""
        body_edits = [
            (self.methods[edit.method], edit, ast.parse(edit.code))
            for edit in candidate.edits
            if edit.kind not in STANDALONE_KINDS
        ]
        accesses = sum(self._access_cost(*args) for args in body_edits)
        env_cost = max(_environment_cost(e.method) if e.method in self.actions else 0.0 for e in candidate.edits)
        blocking = BLOCKED_RECEIVE_COST * any(
            edit.method in self.consumers and edit.code.startswith("require(") for edit in candidate.edits
        )
        literals = max((self._literal_cost(*args) for args in body_edits), default=0.0)
        discount = COMPARE_AND_SET_DISCOUNT * any(_compares_before_write(m, tree) for m, _, tree in body_edits)
        return candidate.size - discount + accesses + env_cost + blocking + literals + forbidden_steps_cost(candidate)

    def _literal_cost(self, method: EditableMethod, edit: Edit, tree: ast.AST) -> float:
        """Return the cost of the comparisons with integer literals that an edit introduces."""
        old = method.nodes[edit.node_index]
        if isinstance(old, ast.Constant):
            # A changed literal is priced by the name it is compared with, so compare the whole methods.
            tree, old = apply_edits(method, [edit]), method.source.tree
        new = {*_literal_pairs(tree)} - ({*_literal_pairs(old)} if edit.kind == "instead" else set())
        if any(name in self.clocks for name, _ in new):
            return COUNTER_COST
        return NEW_LITERAL_COST * any(pair not in self.literals and not self._is_flag(pair[0]) for pair in new)

    def _is_flag(self, name: str) -> bool:
        """Return True for an integer variable, or a map of integers, with at most two values."""
        kind = self.variables.get(name)
        while isinstance(kind, MapType):
            kind = kind.value_type
        return isinstance(kind, IntType) and kind.hi - kind.lo <= 1

    def _access_cost(self, method: EditableMethod, edit: Edit, tree: ast.AST) -> float:
        """Return the penalty for an edit that reads or writes state that the original method does not access."""
        cost, is_global = 0.0, False
        bound = loop_vars(tree)
        # A method that accesses no state yet may index by any of its arguments at no cost.
        keys = {key for _, key in method.accesses if key}
        allowed_keys = set() if method.accesses else {*method.arguments}
        for name, key in find_accesses(tree, method.self_name):
            if name in self.property_helpers:
                is_global = True
            elif name in self.variables:
                if bound.intersection(re.findall(r"\w+", key)):
                    is_global |= name not in method.loop_indexed_variables
                elif key and key not in keys and key.partition(".")[0] not in allowed_keys:
                    cost += NEW_CELL_COST
                elif method.accesses and name not in method.accessed_names:
                    cost += NEW_VARIABLE_COST
                cost += COUNTER_COST * (name in self.counters and name not in method.accessed_names)
                cost += GHOST_READ_COST * (name not in self.read_names)
        if edit.kind == "after":
            targets = [target for node in ast.walk(tree) if isinstance(node, ast.Assign) for target in node.targets]
            written = {name for target in targets for name, _ in find_accesses(target, method.self_name)}
            cost += NEW_WRITE_COST * (not written <= method.accessed_names)
        return cost + GLOBAL_VIEW_COST * is_global
