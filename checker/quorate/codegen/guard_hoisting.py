"""Guard hoisting: evaluate each guard of an action as soon as the arguments that it reads are chosen.

The leading `require`s and assignments of a body move out of the loops over later arguments. They keep their source
order, so the same conditions are evaluated on the same values, but once instead of once per later choice.

A later `require` may need fewer arguments than an earlier one. Its conjuncts then also serve as *filters*: a false
filter skips the loops over the remaining arguments. This is unobservable, because the skipped code cannot fail and is
skipped only once its coverage is complete. A *domain filter* is a filter on the next argument that can be applied to
all its values at once. If it also reads a later argument with few values, it is the disjunction over those values.
"""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace

from quorate.compiler import ir
from quorate.compiler.ir_walk import inline_locals, locals_read, read_set, walk_ir, write_set
from quorate.compiler.speculation_safety import can_speculate
from quorate.language.types import NodeType, SetType, Type

MIN_FILTER_DOMAIN = 4
"""The minimum number of values that an argument needs for domain filters to pay off."""


@dataclass(frozen=True)
class GuardFilter:
    """A conjunct of the `require` at `site` that is tested early, ahead of the `require` sites listed in `passed`."""

    condition: ir.Expr
    site: int
    passed: tuple[int, ...]


@dataclass(frozen=True)
class GuardSchedule:
    """The evaluation order of an action's body.

    `hoisted[N]` and `filters[N]` run once N arguments are chosen, and `rest` runs as part of the step.
    `domain_filters[N]` may be applied to argument N (0-based) before it is chosen. `required` holds the conjuncts that
    may be tested before anything else; the only locals that they read are arguments.
    """

    hoisted: tuple[tuple[ir.Statement, ...], ...]
    filters: tuple[tuple[GuardFilter, ...], ...]
    domain_filters: tuple[tuple[GuardFilter, ...], ...]
    rest: tuple[ir.Statement, ...]
    required: tuple[GuardFilter, ...]


@dataclass(frozen=True)
class _ScheduledPart:
    """An assignment or guard conjunct that is evaluated once `level` arguments are chosen."""

    level: int
    is_safe: bool
    site: int | None = None


def schedule_guards(action: ir.ActionIR, variables: tuple[tuple[str, Type], ...]) -> GuardSchedule:
    """Decide when each guard of `action` is evaluated. `variables` are the system's state variables."""
    return _GuardScheduler(action, variables).run()


class _GuardScheduler:
    def __init__(self, action: ir.ActionIR, variables: tuple[tuple[str, Type], ...]) -> None:
        self.action = action
        self.arity = len(action.arguments)
        self.step_level = self.arity + 1
        # The number of arguments that must be chosen before each local has its value.
        self.level_of_local = {choice.slot: number for number, choice in enumerate(action.arguments, 1)}
        self.level_of_local |= {pick.slot: self.step_level for pick in action.picks}
        # The defining expression of each local that is a mere alias.
        self.aliases: dict[int, ir.Expr] = {}
        self.assigned = Counter(node.slot for node in walk_ir(action.body) if isinstance(node, ir.Assign))
        # Receiving removes the message from a bag or queue before the body reads it.
        consumes = action.receives is not None and not isinstance(variables[action.receives][1], SetType)
        self.changed_by_receive = {action.receives} if consumes else set()

    def run(self) -> GuardSchedule:
        leading, rest = _split_leading_guards(self.action.body)
        levels: list[list[ir.Statement]] = [[] for _ in range(self.step_level + 1)]
        filters: list[list[GuardFilter]] = [[] for _ in range(self.arity + 1)]
        by_domain: list[list[GuardFilter]] = [[] for _ in range(self.arity)]
        earlier: list[_ScheduledPart] = []
        required: list[GuardFilter] = []
        # Do not hoist out of a loop over messages or over a collection, which may be empty.
        positions = (number for number, c in enumerate(self.action.choices, 1) if isinstance(c.domain, ir.Elements))
        level = max(positions, default=0)
        for statement in leading:
            if isinstance(statement, ir.Assign):
                # A reassigned local must be initialized again for each choice of arguments.
                is_reassigned = self.assigned[statement.slot] > 1
                level = self.step_level if is_reassigned else max(level, self.args_needed(statement.value))
                self.level_of_local[statement.slot] = level
                earlier.append(_ScheduledPart(level, can_speculate(statement.value)))
                if not is_reassigned and can_speculate(statement.value):
                    self.aliases[statement.slot] = inline_locals(statement.value, self.aliases)
            elif isinstance(statement, ir.Guard):
                level = max(level, self.args_needed(statement.condition))
                for part in conjuncts(statement.condition):
                    depth = self.args_needed(part)
                    if depth < min(level, self.arity):
                        filters[depth] += _filter_if_safe(part, statement.site, [p for p in earlier if p.level > depth])
                    inlined = inline_locals(part, self.aliases)
                    if depth < self.step_level and locals_read(inlined).isdisjoint(self.assigned):
                        required += _filter_if_safe(inlined, statement.site, earlier)
                    for position, condition in self.derive_domain_filters(inlined, depth):
                        skipped = [p for p in earlier if p.level >= position]
                        by_domain[position - 1] += _filter_if_safe(condition, statement.site, skipped)
                    earlier.append(_ScheduledPart(level, can_speculate(part)))
                earlier.append(_ScheduledPart(level, True, statement.site))
            levels[level].append(statement)
        *hoisted, late = map(tuple, levels)
        return GuardSchedule(
            tuple(hoisted), tuple(map(tuple, filters)), tuple(map(tuple, by_domain)), (*late, *rest), tuple(required)
        )

    def args_needed(self, value: ir.Expr) -> int:
        """Return the number of arguments that must be chosen before `value` can be evaluated."""
        if read_set(value) & self.changed_by_receive:
            return self.step_level
        slots = locals_read(value)
        return max((self.level_of_local.get(slot, 0) for slot in slots), default=0)

    def derive_domain_filters(self, condition: ir.Expr, level: int) -> Iterator[tuple[int, ir.Expr]]:
        """Yield (level, filter) for each test implied by `condition` that can prune an argument's values at once."""
        if not 0 < level <= self.arity or not self.is_ready_at(condition, level - 1):
            return
        yield level, condition
        choice = self.action.choices[level - 1]
        match choice.domain:
            case ir.AllOf(NodeType() as kind) if 0 < kind.cardinality < MIN_FILTER_DOMAIN:
                arms = (inline_locals(condition, {choice.slot: ir.Const(kind, n)}) for n in range(kind.cardinality))
                disjunction = ir.Lazy(condition.type, "or", tuple(arms))
                if 0 < (lower := self.args_needed(disjunction)) < level and self.is_ready_at(disjunction, lower - 1):
                    yield lower, disjunction

    def is_ready_at(self, value: ir.Expr, index: int) -> bool:
        """Return True if `value` can be evaluated as soon as argument `index` is chosen, before further assignments."""
        slots = locals_read(value)
        argument = self.action.choices[index].slot
        computed = {slot for slot, level in self.level_of_local.items() if level > index} - {argument}
        return not slots & computed and argument not in self.assigned


def _filter_if_safe(condition: ir.Expr, site: int, passed: list[_ScheduledPart]) -> list[GuardFilter]:
    """Return `[filter]` to test `condition` early, or [] if the condition or the code that it would skip can fail."""
    if not can_speculate(condition) or not all(part.is_safe for part in passed):
        return []
    return [GuardFilter(condition, site, tuple(part.site for part in passed if part.site is not None))]


def restrict_to_action(constraint: ir.PropertyIR, action: ir.ActionIR) -> ir.PropertyIR:
    """Restrict a constraint to the conjuncts that `action` can affect; the others still hold after the step."""
    changed = {*write_set(action.body), action.receives}
    parts = tuple(part for part in conjuncts(constraint.condition) if read_set(part) & changed)
    kind = constraint.condition.type
    return replace(constraint, condition=ir.Lazy(kind, "and", parts) if parts else ir.Const(kind, True))


def conjuncts(condition: ir.Expr) -> tuple[ir.Expr, ...]:
    """Flatten nested `and` expressions into their operands, in evaluation order."""
    if isinstance(condition, ir.Lazy) and condition.operator == "and":
        return tuple(part for argument in condition.arguments for part in conjuncts(argument))
    return (condition,)


def _split_leading_guards(body: tuple[ir.Statement, ...]) -> tuple[tuple[ir.Statement, ...], tuple[ir.Statement, ...]]:
    """Split a body into its leading `require`s and assignments (including those of inlined helpers) and the rest."""
    leading: tuple[ir.Statement, ...] = ()
    for position, statement in enumerate(body):
        tail = body[position + 1 :]
        match statement:
            case ir.Assign() | ir.Guard("require"):
                leading += (statement,)
            case ir.Block(label, inner):
                first, rest = _split_leading_guards(inner)
                leading += first
                if rest:
                    return leading, (ir.Block(label, rest), *tail)
            case _:
                return leading, (statement, *tail)
    return leading, ()
