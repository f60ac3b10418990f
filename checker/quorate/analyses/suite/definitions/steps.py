"""The fingerprints of a model's actions, and the actions on which each assertion and variable depends.

A claim that lives in a step depends on the whole action. Nothing is sliced away, so no edit goes unnoticed. Only the
rewrites of `inlining` and `operand_order` keep a fingerprint.
"""

import ast
import copy
import functools
import operator
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from types import FunctionType
from typing import Any

from quorate.analyses.suite.claim import Fingerprinted, StepCode
from quorate.analyses.suite.definitions.catalog import assertion_name, bound_name
from quorate.analyses.suite.definitions.inlining import MODEL, CallExpander, PurityTest, is_plain, origin_of
from quorate.analyses.suite.definitions.meaning import ModelSource
from quorate.analyses.suite.definitions.operand_order import OperandSorter
from quorate.analyses.suite.definitions.source_analysis import CodeSlice
from quorate.analyses.suite.definitions.syntax import CanonicalSyntax
from quorate.language.actions import Action, ActionDeclaration, require, within
from quorate.language.code_analysis.call_graph import is_library_function
from quorate.language.faults.interrupted_steps import InterruptedStep
from quorate.language.model import Model
from quorate.language.source.writes import own_write, written_variable
from quorate.language.transform.generated_steps import transaction_of


@dataclass(frozen=True)
class StepStatement:
    """A simple statement as it is written in `function`, and its `inlined` form in the function `root`."""

    function: FunctionType
    written: ast.stmt
    root: FunctionType
    inlined: ast.stmt


class StepSource(ModelSource):
    """The source of a model, with each function in a normal form."""

    covers_whole_enums = False
    covers_compared_values = True

    def __init__(self, model: Model) -> None:
        super().__init__(model)
        # A crash inside a step has no code of its own, and comes and goes with the order of the step's statements.
        interruptions = model._declarations(InterruptedStep)
        self._actions = [action for action in model._meta.actions if action.name not in interruptions]
        self._effects = PurityTest(self.calls)
        self._members = {name: member for cls in reversed(self.classes) for name, member in vars(cls).items()}
        self._normal_form = functools.cache(self._normalize)
        self._prefixes = functools.cache(self._find_prefixes)
        self.statements = functools.cache(self._find_statements)
        self.inputs = functools.cache(self._find_inputs)
        self.step_code = functools.cache(self._describe_steps)

    def _normalize(self, function: FunctionType) -> tuple[ast.FunctionDef, Mapping[str, Any] | None]:
        tree = self.tree(function)
        assert tree is not None
        if not is_plain(tree):
            return tree, None
        inliner = CallExpander(function, self._effects, self.definition)
        sorter = OperandSorter(self._members, self.variables, inliner.is_pure)
        return sorter.rewrite(inliner.inline(tree)), inliner.scope

    def _read_syntax(self, code: FunctionType | CodeSlice) -> CanonicalSyntax:
        function = code.function if isinstance(code, CodeSlice) else code
        tree, scope = self._normal_form(function)
        if isinstance(code, CodeSlice):
            tree = copy.copy(tree)
            tree.body = list(code.statements)
        class_members = None if self.covers_whole_enums else self._members
        return CanonicalSyntax(function, tree, self.variables, self.field_names, scope, class_members)

    def _find_statements(self, code: Any) -> list[StepStatement]:
        """Return the simple statements that some code may run."""
        statements = []
        for part in self.reachable_code(code):
            root = part.function if isinstance(part, CodeSlice) else part
            body = part.statements if isinstance(part, CodeSlice) else self._normal_form(root)[0].body
            for node in (node for statement in body for node in ast.walk(statement)):
                if isinstance(node, ast.stmt) and not hasattr(node, "body") and not isinstance(node, ast.Match):
                    statements.append(StepStatement(*origin_of(node, root), root, node))
        return statements

    def hidden_code(self, value: Any) -> list[Any]:
        if isinstance(value, operator.attrgetter | operator.itemgetter):
            return [repr(value)]
        classes = (value if isinstance(value, type) else type(value)).__mro__
        special = [(name, member) for cls in classes for name, member in vars(cls).items() if name.startswith("__")]
        functions = [(name, member) for name, member in special if isinstance(member, FunctionType)]
        return [(name, member) for name, member in functions if not is_library_function(member) and self.tree(member)]

    # -- actions and the variables that they write

    def _describe_steps(self) -> StepCode:
        actions = []
        writers: dict[str, list[str]] = {name: [] for name in self.variables}
        for action in self._actions:
            code = self.fingerprint(action.name, (action.kind, action.body, self._domains(action)))
            actions.append(code)
            written = {name for statement in self.statements(action.body) for name in self.writes(statement)}
            for name in self.variables:
                if name in written or (None in written and self._mentions(action, code, name)):
                    writers[name].append(action.name)
        detectors = [
            replace(self.fingerprint(name, self.member(name)[0].init), steps=tuple(names))
            for name, names in writers.items()
        ]
        initial_values = self.fingerprint("init=", [self.member(name)[0].init for name in self.variables])
        transactions = {code.name: method for code in actions if (method := transaction_of(self.model, code.name))}
        return StepCode((*actions, initial_values), tuple(detectors), transactions)

    def _mentions(self, action: Action, code: Fingerprinted, variable: str) -> bool:
        roots = {statement.root for statement in self.statements(action.body)}
        return variable in code.variables or any(variable in self.syntax(root).attributes for root in roots)

    def _domains(self, action: Action) -> list[Any]:
        definitions = self.member(action.name, is_inherited=True)
        declared = [item for item in definitions if isinstance(item, ActionDeclaration)][:1]
        return [(item.message, list(item.arguments.values()), list(item.contents.values())) for item in declared]

    def writes(self, statement: StepStatement) -> set[str | None]:
        """Return the variables that a statement writes. None stands for a write through a local, to any variable."""
        written: set[str | None] = set()
        for node in ast.walk(statement.inlined):
            # The statements of a helper are listed themselves.
            if own_write(node) is not None and not self._callees(statement.root, node):
                name = written_variable(node, MODEL)
                written.add(name if name in self.variables and statement.root.__name__ in self._members else None)
            elif isinstance(node, ast.AugAssign) and isinstance(node.target, ast.Name):
                written.add(None)
        return written

    def _find_inputs(self) -> set[str]:
        """Return the names that a step reads for another purpose than an assertion or their own update."""
        roots = {item.root for action in self._actions for item in self.statements(action.body)}
        return {name for root in roots for node in self._normal_form(root)[0].body for name in _inputs_of(node)}

    def _callees(self, function: FunctionType, node: ast.AST) -> list[FunctionType]:
        match node:
            case ast.Expr(ast.Call(callee)):
                return self.calls.callees(callee, function)
        return []

    # -- claims and assumptions

    def assertions(self) -> list[Fingerprinted]:
        """Return each assertion, with the `steps` "advance/0" if it is the first one of the action `advance`."""
        by_source: dict[ast.stmt, Fingerprinted] = {}
        for action in self._actions:
            assertions = [
                item for item in self.statements(action.body) if isinstance(item.inlined, ast.Assert | ast.Raise)
            ]
            for number, item in enumerate(assertions):
                known = by_source.get(item.written) or self.fingerprint(
                    assertion_name(item.function, item.written), CodeSlice(item.root, (item.inlined,))
                )
                by_source[item.written] = replace(known, steps=(*known.steps, f"{action.name}/{number}"))
        return list(by_source.values())

    def bounds(self, is_selected: Callable[[ast.stmt], bool]) -> list[Fingerprinted]:
        return [
            replace(self.fingerprint(bound_name(bound.function, bound.written), code), steps=(action.name,))
            for action in self._actions
            for bound, code in self._prefixes(action.body)
            if is_selected(bound.written)
        ]

    def _find_prefixes(self, body: Any) -> list[tuple[StepStatement, CodeSlice]]:
        """Pair each bound of an action with all the code up to it, apart from guards, which prune nothing."""
        if not any(map(self._is_bound, self.statements(body))):
            return []
        pairs = []
        prefix: list[ast.stmt] = []
        for statement in self._normal_form(body)[0].body:
            inner = self.statements(CodeSlice(body, (statement,)))
            bounds = list(filter(self._is_bound, inner))
            is_guard = require in self._callees(*origin_of(statement, body))
            if bounds or not is_guard or any(map(self.writes, inner)):
                prefix.append(statement)
            pairs += [(bound, CodeSlice(body, tuple(prefix))) for bound in bounds]
        return pairs

    def _is_bound(self, statement: StepStatement) -> bool:
        return within in self._callees(statement.function, statement.written)

    def _fairness_fingerprint(self, name: str, strength: str, steps: list[tuple[Any, ...]]) -> Fingerprinted:
        # The names stay outside the digest, so that an action can be renamed.
        ordered = sorted(steps, key=lambda step: step[1])
        fingerprint = self.fingerprint(name, (strength, [step[1:] for step in ordered]))
        return replace(fingerprint, steps=tuple(step[0] for step in ordered))


def _inputs_of(statement: ast.AST) -> set[str]:
    """Return the attributes on which a statement's effect on other variables may depend."""
    inner = [node for node in ast.walk(statement) if isinstance(node, ast.stmt) and not hasattr(node, "body")]
    effects = [node for node in inner if not isinstance(node, ast.Assert | ast.Raise | ast.Pass)]
    targets = {next(filter(None, map(written_variable, ast.walk(node))), None) for node in effects}
    inputs: set[str] = set()
    for child in ast.iter_child_nodes(statement) if targets else ():
        if isinstance(child, ast.stmt | ast.match_case):
            inputs |= _inputs_of(child)
        else:
            read = {node.attr for node in ast.walk(child) if isinstance(node, ast.Attribute)}
            inputs |= {name for name in read if targets != {name}}
    return inputs
