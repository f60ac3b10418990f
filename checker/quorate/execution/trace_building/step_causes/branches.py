"""The conditions that decided the path of a replayed step: why it did nothing, set a flag or failed an assertion."""

import ast
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any

from quorate.execution.explanation.causes.conditions import format_bindings
from quorate.execution.explanation.explain_property import Explainer
from quorate.execution.explanation.explain_step import attempt_step
from quorate.execution.explanation.local_sources import with_definition
from quorate.execution.explanation.reason import Reason
from quorate.execution.explanation.return_tracing import MUTABLE_TYPES
from quorate.execution.expressions.expression_text import SourcePrinter
from quorate.execution.expressions.expression_values import EvalFailure, show_value, try_eval
from quorate.execution.state_accesses import Access, WriteAccess
from quorate.execution.step_replay import StepReplay, guard_of, last_name
from quorate.host.step_polling import StepBudget
from quorate.language.actions import StepDisabled
from quorate.language.code_analysis.call_graph import tree_nodes
from quorate.language.model import Model
from quorate.language.source.parse_cache import parse_file
from quorate.language.state import State
from quorate.language.types import ModelFault, NodeValue

EXITS = (ast.Return, ast.Pass, ast.Continue)
MAX_CONDITIONS = 3
MAX_CONDITION_CHARS = 200
PURE_CALLS = frozenset({"len", "min", "max", "sum", "any", "all", "sorted", "get", "values", "items", "count"})

MAX_DIVERSIONS, MAX_DIVERTED_VISITS = 24, 200
"""Each diversion replays the whole step, so only a short step gets any."""


def why_no_effect(replay: StepReplay) -> str:
    """Return the conditions that made a step exit early or skip a branch with an effect, or "" if none did."""
    if replay.error is not None:
        return ""
    facts: list[Reason] = []
    for index, (statement, frame, _) in reversed(list(enumerate(replay.visits))):
        match statement:
            case ast.While(test, [first, *_]) if first.lineno > test.lineno and index == len(replay.visits) - 1:
                # A process is busy waiting. A loop on one line has only one visit, even if it ends.
                return facts_text(_facts(replay, index, test, True))
            case ast.If(test, body, orelse):
                outcome = bool(_truth(test, replay.scope_at(index)))
                taken = body if outcome else orelse
                exits = bool(taken) and isinstance(taken[-1], EXITS)
                if not exits and (outcome or not all(isinstance(part, ast.If) for part in orelse)):
                    break
                if _other_branch_has_effect(replay, index, statement):
                    facts[:0] = _facts(replay, index, test, outcome, in_full=True)
                if exits:
                    break
            case ast.Expr() if any(visit.frame.f_back is frame for visit in replay.visits[index + 1 : index + 2]):
                # The statements of a helper have their own visits.
                continue
            case _ if not isinstance(statement, (*EXITS, ast.Assign)) or _assigned_attributes(statement):
                # The step did its work, which happened to change nothing.
                break
    # The dispatch on a message's type is no refusal.
    return facts_text([fact for fact in facts if "isinstance(" not in fact.text][:MAX_CONDITIONS])


def false_guard(replay: StepReplay) -> list[Reason]:
    """Return the explanation of the guard that disables a step, or [] if none does."""
    if not isinstance(replay.error, StepDisabled) or not replay.visits:
        return []
    last = len(replay.visits) - 1
    if (guard := guard_of(replay.visits[last].statement)) is not None:
        return _facts(replay, last, guard, False, as_written=True)
    # The guard is in a helper that computes a value.
    reason = attempt_step(replay.model, replay.action, replay.arguments, replay.before).blocked
    return [reason] if reason is not None and reason.places() else []


def why_assigned(replay: StepReplay, name: str, value: bool) -> list[Reason]:
    """Return the true conditions under which a step's only assignment to the variable or field `name` gave `value`."""
    writes = [index for index, visit in enumerate(replay.visits) if name in _assigned_attributes(visit.statement)]
    if len(writes) != 1:
        return []
    match replay.visits[writes[0]].statement:
        case ast.Assign(_, source) if all(isinstance(part, ast.Constant) for part in getattr(source, "elts", [source])):
            return _controlling_facts(replay, writes[0])
        case ast.Assign([ast.Tuple() | ast.List(), *_]):
            return []
        case ast.Assign(_, source) | ast.AugAssign(_, ast.BitOr() | ast.BitAnd(), source):
            return _facts(replay, writes[0], source, value)
    return []


def why_assertion_fails(replay: StepReplay) -> list[Reason]:
    """Return the true conditions that contradict the assertion at which a step ended, or that led to `assert False`."""
    last = len(replay.visits) - 1
    match replay.visits[last].statement if replay.visits and isinstance(replay.error, AssertionError) else None:
        case ast.Assert(ast.Constant()) | ast.Raise():
            return _controlling_facts(replay, last)
        case ast.Assert(test):
            return _facts(replay, last, test, False)
    return []


def facts_text(facts: list[Reason]) -> str:
    """Format conditions and their values as one line, or return "" if they name generated variables."""
    lines = list(dict.fromkeys(map(_fact_line, facts)))
    text = " and ".join(f"({line})" if " or " in line and len(lines) > 1 else line for line in lines)
    if re.search(r"\bself\._", text):
        return ""
    # In `term > self.term`, only the prefix distinguishes the variable from the local.
    bare_names = re.findall(r"(?<![\w.])\w+(?![\w=])", text)
    text = re.sub(r"(?<![\w.])self\.(\w+)", lambda match: match[0 if match[1] in bare_names else 1], text)
    text = text.replace(" (it is True)", "")
    return text if len(text) <= MAX_CONDITION_CHARS else f"{text[:MAX_CONDITION_CHARS]}…"


def _fact_line(fact: Reason) -> str:
    line = replace(fact, bindings=()).line() + format_bindings(fact.bindings)
    # A witness can reduce a quantifier to `s1 == s1`, which explains less than its source.
    return fact.in_short() if re.search(r"(?<![\w.])(\w+) == \1(?![\w.[(])", line) else line


def other_branches(replay: StepReplay, after: State) -> Iterator[tuple[int, State]]:
    """Yield the index of some visits to an `if`, with the step's successor if it took the other branch there."""
    # If the body alone does not give the actual successor, a difference need not be due to a branch.
    if len(replay.visits) > MAX_DIVERTED_VISITS or replay.state_at(len(replay.visits)) != after:
        return
    branches = ((index, visit.statement) for index, visit in enumerate(replay.visits))
    for index, branch in [(index, node) for index, node in branches if isinstance(node, ast.If)][:MAX_DIVERSIONS]:
        diverted = None if _has_effect(replay, index, branch.test) else _diverted(replay, index, branch)
        if diverted is not None and diverted.error is None:
            yield index, replay.model._interpreter.make_state(diverted.view._working)


def _has_effect(replay: StepReplay, index: int, test: ast.expr) -> bool:
    """Return True if a condition binds a name or writes the state. A diverted replay would skip that too."""
    kinds = set(map(type, ast.walk(test)))
    return ast.NamedExpr in kinds or (ast.Call in kinds and replay.state_at(index) != replay.state_at(index + 1))


def branch_facts(replay: StepReplay, index: int) -> list[Reason]:
    """Return the true conditions that decided a visit to an `if`, unless it dispatches on a message's type."""
    branch = replay.visits[index].statement
    assert isinstance(branch, ast.If)
    facts = _facts(replay, index, branch.test, bool(_truth(branch.test, replay.scope_at(index))), in_full=True)
    return [] if any("isinstance(" in fact.text for fact in facts) else facts


def _other_branch_has_effect(replay: StepReplay, index: int, branch: ast.If) -> bool:
    """Return True if a step changes the state or fails with the opposite outcome of one `if`."""
    diverted = _diverted(replay, index, branch)
    if diverted is not None and diverted.error is None:
        return replay.model._interpreter.make_state(diverted.view._working) != replay.before
    # A condition such as `key in table` protects the statement that fails without it.
    return diverted is not None and isinstance(diverted.error, ModelFault | LookupError)


def _diverted(replay: StepReplay, index: int, branch: ast.If) -> StepReplay | None:
    """Repeat a step with the opposite outcome of one `if`. Return None if that leads to no statement."""
    tree = parse_file(replay.visits[index].frame.f_code.co_filename).tree
    other = branch.orelse if _truth(branch.test, replay.scope_at(index)) else branch.body
    target = other[0] if other else _statement_after(branch, tree)
    # Without its condition, the code may never return.
    with StepBudget():
        if target is not None:
            return StepReplay(replay.model, replay.action, replay.arguments, replay.before, jump=(index, target))
    return None


def _statement_after(statement: ast.AST, tree: ast.AST) -> ast.stmt | None:
    """Return the statement that runs after an `if`, or None at the end of a function or loop."""
    for parent in tree_nodes(tree):
        for block in (getattr(parent, "body", None), getattr(parent, "orelse", None)):
            if isinstance(block, list) and statement in block:
                outer = _statement_after(parent, tree) if isinstance(parent, ast.If) else None
                return next(iter(block[block.index(statement) + 1 :]), outer)
    return None


def _only_exits(branch: ast.If) -> bool:
    return isinstance(branch.body[0], ast.Return)


def _controlling_facts(replay: StepReplay, index: int) -> list[Reason]:
    """Explain the `if` statements around a visit or, if there are none, the last guard or early exit before it."""
    if facts := _enclosing_facts(replay, index):
        return facts
    for earlier in reversed(range(index)):
        statement, frame, _ = replay.visits[earlier]
        if (guard := guard_of(statement)) is not None:
            return _facts(replay, earlier, guard, True)
        if isinstance(statement, ast.If) and frame is replay.visits[index].frame and _only_exits(statement):
            return _facts(replay, earlier, statement.test, False)
        if isinstance(statement, ast.If | ast.For | ast.While | ast.Match | ast.Try):
            # This statement, rather than an earlier guard, may have decided.
            break
    return []


def _enclosing_facts(replay: StepReplay, index: int) -> list[Reason]:
    """Explain the innermost `if` statements around a visit, and around the calls that led to it, outermost first."""
    inner = replay.visits[index]
    facts: list[Reason] = []
    for earlier in reversed(range(index)):
        visit = replay.visits[earlier]
        statement = visit.statement
        if visit.frame is inner.frame.f_back:
            inner = visit
        elif isinstance(statement, ast.If) and visit.frame is inner.frame and inner.statement in ast.walk(statement):
            if statement is inner.statement or len(facts) == MAX_CONDITIONS:
                # An earlier iteration of a loop.
                break
            is_taken = any(inner.statement in ast.walk(part) for part in statement.body)
            if is_taken or not facts:
                explained = _facts(replay, earlier, statement.test, is_taken)
                if not explained:
                    break
                facts[:0] = explained
            inner = visit
    return facts


def _facts(
    replay: StepReplay, index: int, test: ast.expr, outcome: bool, *, as_written: bool = False, in_full: bool = False
) -> list[Reason]:
    """Explain a visit's condition as a true statement, unless `as_written`. Return [] if its value is not `outcome`.

    With `in_full`, explain every true operand of an `or`, since the outcome would be the same without one of them.
    """
    # A `finally` block changes the values after the replay has stopped.
    if any(getattr(visit.statement, "finalbody", None) for visit in replay.visits[:index]):
        return []
    env = replay.scope_at(index)
    if _truth(test, env) is not outcome:
        return []
    frame = replay.visits[index].frame
    definitions = _current_definitions(replay, index, env)
    printer = SourcePrinter(frame.f_code.co_filename, _shown_values(replay, index, env))
    for name, source in definitions.items():
        defined = with_definition(printer, name, source, env)
        printer = replace(defined, names={**defined.names, **printer.names})
    booleans = {name: source for name, source in definitions.items() if isinstance(env[name], bool)}
    fact = _normalized(test, booleans, is_negated=not (outcome or as_written))
    parts = [fact]
    if in_full and isinstance(fact, ast.BoolOp) and isinstance(fact.op, ast.Or):
        parts = [operand for operand in fact.values if _truth(operand, env)]
    reasons, repeated = ([Explainer().explain(part, env, printer) for part in parts] for _ in range(2))
    # A condition with a side effect gives other values each time.
    return reasons if _truth(test, env) is outcome and reasons == repeated else []


def _truth(condition: ast.expr, env: dict[str, Any]) -> bool | None:
    value = try_eval(condition, env)
    return None if isinstance(value, EvalFailure) else bool(value)


def _normalized(condition: ast.expr, booleans: Mapping[str, ast.expr], *, is_negated: bool) -> ast.expr:
    """Replace Boolean locals by their definitions, and move negations inward, where `not a == b` reads `a != b`."""
    match condition:
        case ast.Name(name) if name in booleans:
            return _normalized(booleans[name], booleans, is_negated=is_negated)
        case ast.UnaryOp(ast.Not(), operand):
            return _normalized(operand, booleans, is_negated=not is_negated)
        case ast.BoolOp(operator, operands):
            dual = ast.Or() if isinstance(operator, ast.And) else ast.And()
            parts = [_normalized(operand, booleans, is_negated=is_negated) for operand in operands]
            combined = ast.copy_location(ast.BoolOp(dual if is_negated else operator, parts), condition)
            # The operands may come from other lines.
            vars(combined)["is_sourceless"] = True
            return combined
    return ast.copy_location(ast.UnaryOp(ast.Not(), condition), condition) if is_negated else condition


def _shown_values(replay: StepReplay, last: int, env: dict[str, Any]) -> dict[str, str]:
    """Return the text that replaces each local that holds a node, and each index such as `m.dst` or `i`."""
    visits = replay.visits[: last + 1]
    frame = visits[-1].frame
    shown = {name: show_value(env[name]) for name in frame.f_locals if isinstance(env.get(name), NodeValue)}
    # The `m` of a helper would be mistaken for the message that the step receives.
    namesakes = {name: show_value(env[name]) for name in replay.arguments if name in env and name in frame.f_locals}
    shown |= {name: text for name, text in namesakes.items() if text != show_value(replay.arguments[name])}
    nodes = (node for visit in visits if visit.frame is frame for node in ast.walk(visit.statement))
    for index in (node.slice for node in nodes if isinstance(node, ast.Subscript)):
        match index:
            case ast.Name(name) | ast.Attribute(ast.Name(name)) if not isinstance(env.get(name), Model):
                if isinstance(value := try_eval(index, env), NodeValue | int):
                    shown[ast.unparse(index)] = show_value(value)
    return shown


def _current_definitions(replay: StepReplay, index: int, env: dict[str, Any]) -> dict[str, ast.expr]:
    """Return the locals whose last assignment would still give their value, with the assigned expression."""
    rebound: set[str] = set()
    definitions = []
    current = replay.visits[index]
    for statement, frame, access_count in reversed(replay.visits[:index]):
        if frame is not current.frame:
            continue
        match statement:
            case ast.Assign([ast.Name(name)], source) if name not in rebound:
                calls = {last_name(node.func) for node in ast.walk(source) if isinstance(node, ast.Call)}
                reads = {node.id for node in ast.walk(source) if isinstance(node, ast.Name)}
                accesses = replay.accesses[access_count : current.access_count]
                is_repeatable = calls <= PURE_CALLS or (
                    isinstance(env.get(name), bool) and _is_read_only(accesses, map(env.get, reads))
                )
                is_pure = reads and is_repeatable and reads.isdisjoint({name, *rebound})
                if is_pure and try_eval(source, env) == env[name]:
                    definitions.append((name, source))
        rebound.update(
            node.id
            for part in ast.iter_child_nodes(statement)
            if isinstance(part, ast.expr)
            for node in ast.walk(part)
            if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)
        )
    return dict(reversed(definitions))


def _is_read_only(accesses: Iterable[Access], operands: Iterable[object]) -> bool:
    """Return True if code wrote no state, and had no operand that a helper could have changed in place."""
    if any(isinstance(access, WriteAccess) for access in accesses):
        return False
    return not any(type(operand) in MUTABLE_TYPES or isinstance(operand, Iterator) for operand in operands)


def _assigned_attributes(statement: ast.stmt) -> list[str]:
    if not isinstance(statement, ast.Assign | ast.AugAssign):
        return []
    targets = (node for node in ast.walk(statement) if isinstance(node, ast.Attribute | ast.Subscript))
    return [last_name(node) for node in targets if isinstance(node.ctx, ast.Store)]
