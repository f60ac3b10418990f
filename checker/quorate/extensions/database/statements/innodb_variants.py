"""The *possible* steps of an InnoDB statement, which over-approximate the locks that the model does not track exactly.

They bound the server's locks from both sides. A step with fewer locks takes only those that the server must take, with
one index or with any. A possible wait blocks on an uncertain client (see `innodb_uncertainty.py`), at a point where
that client may hold a further lock. Deadlocks then follow from the ordinary cycles of waits.
"""

import ast
import copy
from dataclasses import replace
from typing import Any

from quorate.extensions.database.conditions import conjoin
from quorate.extensions.database.innodb_indexes import IndexPlan
from quorate.extensions.database.program_points import IDLE, ServerChoice, TransactionStep
from quorate.extensions.database.statements import innodb_templates, templates
from quorate.extensions.database.statements.innodb import InnodbWriter
from quorate.extensions.database.statements.row_locks import NEXT_ROW

BLOCKER, AT_ROW = "blocker_", "at_row_"
"""The parameters of a possible wait: the client that holds the lock, and the row at which the scan meets it."""


class InnodbStepsWriter(InnodbWriter):
    """The generator of a statement's ordinary step and of its possible steps."""

    def build_steps(self, prologue: list[ast.stmt] | None, *, has_predecessor: bool) -> list[TransactionStep]:
        steps = super().build_steps(prologue, has_predecessor=has_predecessor)
        for variant in self.variants():
            step = variant.build_steps(prologue, has_predecessor=has_predecessor)[0]
            name, body = f"{step.name}_{variant.suffix}", variant.precondition() + step.body
            steps.append(
                replace(step, name=name, body=body, choices=variant.choices(), server_choice=variant.server_choice)
            )
        if self.can_wait:
            wake = self.fill(innodb_templates.end_possible_wait)
            steps.append(TransactionStep(f"{self.point.label}_woken", (), wake, self.node, server_choice="locking"))
        return steps

    def variants(self) -> list[_Variant]:
        query = self.query
        if query.is_read_only:
            return []
        variants: list[_Variant] = [_PlannedScan(self, plan, number) for number, plan in enumerate(self.plans)]
        if self.plans and (self.lookup is not None or self.prefix):
            variants.append(_FullScan(self))
        if self.plans and self.can_wait and query.op not in ("first", "get", "exists"):
            variants.append(_ReorderedScan(self))
        if query.op in ("create", "delete") or self.changed_keys() or self.locks_index_gaps():
            variants.append(_FewerLocks(self))
        stages = ["id" if query.op == "create" else "row"]
        if self.changed_keys() or (query.op == "delete" and self.neighbors()):
            stages.append("index")
            stages += ["upsert"] * (query.on_conflict == "update")
        return variants + [_PossibleWait(self, stage) for stage in stages]


class _Variant(InnodbWriter):
    """A copy of a statement's generator that deviates from the ordinary step."""

    suffix: str
    server_choice: ServerChoice = "locking"
    gap_extent = "value"

    def __init__(self, ordinary: InnodbWriter) -> None:
        vars(self).update({name: value for name, value in vars(ordinary).items() if name != "scope"})

    def choices(self) -> dict[str, Any]:
        return {}

    def precondition(self) -> list[ast.stmt]:
        """Emit the cheap tests that disable the step in most states."""
        return self.emit("require_(self._waits[W] is None)")

    def guard(self) -> list[ast.stmt]:
        """Emit the step's further preconditions, and the note that marks it in a trace."""
        return self.emit('title_(self, "(possible index choice)")')

    def body(self) -> list[ast.stmt]:
        return self.emit_uncertainty() + self.guard() + super(InnodbWriter, self).body()

    def disable_exits(self) -> None:
        """Disable the step if the statement ends before the point at which it deviates."""
        self.done = self.emit("require_(False)")
        self.failures = {error: code if error == "locked" else self.done for error, code in self.failures.items()}

    def build_steps(self, prologue: list[ast.stmt] | None, *, has_predecessor: bool) -> list[TransactionStep]:
        # Only the ordinary step makes the client a deadlock victim.
        self.failures = {**self.failures, "deadlock": self.emit("require_(False)")}
        return super().build_steps(prologue, has_predecessor=has_predecessor)

    def matches(self, tests: list[ast.expr]) -> ast.expr:
        """Return the condition that the committed or the uncommitted version of the current row passes `tests`."""
        return self.scope.expression(
            innodb_templates.any_version,
            OLD=self.on_version(tests, f"self.{self.table.name}[r_]"),
            NEW=self.on_version(tests, f"self._{self.table.name}_new[r_].row"),
        )

    def on_version(self, tests: list[ast.expr], row: str) -> ast.expr:
        test = conjoin([self.expr(f"{row} is not None"), *copy.deepcopy(tests)], self.where)
        renamed: ast.expr = _NameReplacer("row_", self.expr(row)).visit(test)
        return renamed


class _FewerLocks(_Variant):
    """A statement next to unpurged entries, which split the gaps: it locks only the values that it searches for."""

    suffix = "unpurged"

    def guard(self) -> list[ast.stmt]:
        tests = (f"W in self._{name}_uncertain" for name in [self.table.name, *self.neighbors()])
        return self.emit(f"require_({' or '.join(tests)})", 'title_(self, "(possible narrower lock)")')

    def enters_gap(self) -> ast.expr:
        return self.scope.expression(innodb_templates.is_not_reused)


class _FullScan(_Variant):
    """A scan of the whole table, although an index applies."""

    suffix = "full_scan"

    def __init__(self, ordinary: InnodbWriter) -> None:
        super().__init__(ordinary)
        self.lookup, self.prefix = None, {}


class _PlannedScan(_Variant):
    """A scan of the range of one index."""

    def __init__(self, ordinary: InnodbWriter, plan: IndexPlan, number: int) -> None:
        super().__init__(ordinary)
        self.plan, self.suffix = plan, f"index{number}"
        self.lookup, self.prefix = None, {}

    def is_scanned(self) -> ast.expr:
        if self.plan.key == ("id",):
            return conjoin(self.plan.tests, self.where)
        return self.matches(self.plan.tests)

    def is_semi_consistent(self) -> bool:
        return self.plan.key == ("id",) and super().is_semi_consistent()

    def find_holder(self, *, writes: bool) -> list[ast.stmt]:
        if not self.plan.is_covering:
            return super().find_holder(writes=writes)
        name = self.table.name
        same = (f"self.{name}[r_].{column} == self._{name}_new[r_].row.{column}" for column in self.plan.key)
        return self.fill(innodb_templates.find_entry_writer, IS_SAME=self.expr(" and ".join(same)))

    def take_lock(self, *, writes: bool) -> list[ast.stmt]:
        if not self.plan.is_covering:
            return super().take_lock(writes=writes)
        return self.emit(f"self._{self.table.name}_pins{self.keys.index(self.plan.key)}[W].add(r_)")

    def keeps_lock(self) -> bool:
        return self.splitter.isolation.locks_gaps

    def lock_row_gap(self) -> list[ast.stmt]:
        return super().lock_row_gap() if self.plan.key == ("id",) else []

    def emit_locking_scan(self) -> list[ast.stmt]:
        scan = super().emit_locking_scan()
        if not self.splitter.isolation.locks_gaps or self.plan.key == ("id",):
            return scan
        gaps = self.lock_range()
        if self.query.op in ("first", "get", "exists"):
            # The scan may stop at the first row that it finds.
            gaps = self.fill(templates.run_if, CONDITION=self.expr("not found_"), BODY=gaps)
        return scan + gaps

    def lock_range(self) -> list[ast.stmt]:
        """Emit the gap locks on the scanned values. For an index without gap variables, those of the ids stand in."""
        index = next((index for index in self.indexes if (index.column,) == self.plan.key), None)
        if index is None:
            return self.fill(innodb_templates.lock_all_ids) if not self.plan.range_tests else []

        def in_range(value: str) -> ast.expr:
            tests = [self.expr("True"), *copy.deepcopy(self.plan.range_tests)]
            renamed: ast.expr = _NameReplacer(f"row_.{index.column}", self.expr(value)).visit(
                conjoin(tests, self.where)
            )
            return renamed

        code = self.fill(innodb_templates.lock_matching_gaps, COLUMN=index.column, IS_MEANT=in_range("s_"))
        null_tests = {f"row_.{index.column} {operator} None" for operator in ("is", "==")}
        if index.is_nullable and all(ast.unparse(test) in null_tests for test in self.plan.range_tests):
            code += self.fill(innodb_templates.lock_null_gaps, COLUMN=index.column, VALUE=self.expr("None"))
        return code


class _ReorderedScan(_Variant):
    """A visit of one matching row ahead of those with lower ids. The statement resumes later with the other rows."""

    suffix = "reordered"
    server_choice = "row order"

    def __init__(self, ordinary: InnodbWriter) -> None:
        super().__init__(ordinary)
        self.lookup, self.prefix = None, {}
        self.done = self.emit("require_(False)")

    def choices(self) -> dict[str, Any]:
        return {NEXT_ROW: self.table.id}

    def guard(self) -> list[ast.stmt]:
        matters = "True" if self.changed_keys() else f"len(self._{self.table.name}_uncertain) > 1"
        return self.emit(f"require_({matters})", 'title_(self, "(possible row order)")')

    def is_scanned(self) -> ast.expr:
        return conjoin([self.expr(f"r_ == {NEXT_ROW}"), self.matches([self.where])], self.where)

    def lock_row_gap(self) -> list[ast.stmt]:
        return []

    def row_effect(self) -> list[ast.stmt]:
        return super().row_effect() + self.fill(innodb_templates.pause_scan)

    def report_result(self) -> list[ast.stmt]:
        return []


class _PossibleWait(_Variant):
    """A statement that meets a lock of an uncertain client at one stage.

    The stages are "row" (before locking a row), "id" (before claiming a new id), "index" (before changing the secondary
    indexes) and "upsert" (after locking the conflicting row).
    """

    def __init__(self, ordinary: InnodbWriter, stage: str) -> None:
        super().__init__(ordinary)
        self.stage, self.suffix = stage, f"blocked_{stage}"
        lookup = self.lookup
        is_by_id = lookup is not None and lookup.index.column == "id" and isinstance(lookup.comparison.ops[0], ast.Eq)
        self.is_scan = self.query.op != "create" and (bool(self.plans) or not is_by_id)
        self.is_here = f"r_ == {AT_ROW}" if self.is_scan else "True"
        """The condition that the scan is at the row where it meets the lock."""
        if self.query.lock != "skip":
            self.disable_exits()

    def choices(self) -> dict[str, Any]:
        return {BLOCKER: self.splitter.clients.type, **({AT_ROW: self.table.id} if self.is_scan else {})}

    def is_primary_search(self) -> bool:
        """Return True if the wait can only be for an unpurged record, or for a row that another query plan locked."""
        return self.stage == "row" and not self.searches_secondary_index() and not self.plans

    def precondition(self) -> list[ast.stmt]:
        name, tests = self.table.name, [f"{BLOCKER} != W", f"self._doing[{BLOCKER}] != self._Place.{IDLE}"]
        if self.is_primary_search():
            tests.append(f"len(self._{name}_dead) > 0 or {BLOCKER} in self._{name}_anywhere")
        return self.emit(*(f"require_({test})" for test in tests)) + super().precondition()

    def guard(self) -> list[ast.stmt]:
        return self.emit(f"require_({' or '.join([self.may_block(), *self.late_causes()])})")

    def late_causes(self) -> list[str]:
        """Return the conditions under which the statement's own unique checks may make the blocker uncertain."""
        if self.stage not in ("index", "upsert") or self.query.op == "delete":
            return []
        name = self.table.name
        causes = [f"self._{name}_has_dead"] if any(key in self.table.unique for key in self.changed_keys()) else []
        if self.splitter.isolation.locks_gaps:
            columns = (index.column for index in self.changed_indexes() if index.has_key_locks)
            causes += [f"len(self._{name}_keys_{column}[{BLOCKER}]) > 0" for column in columns]
        return causes

    def may_block(self) -> str:
        """Return the condition that the blocker may hold a lock that the model does not track."""
        name = self.table.name
        tests = [f"{BLOCKER} in self._{name}_uncertain"]
        if self.stage in ("index", "upsert"):
            for other in self.neighbors():
                is_uncertain = f"{BLOCKER} in self._{other}_uncertain"
                if self.query.op != "delete":
                    is_uncertain += f" and (len(self._{other}_dead) > 0 or {BLOCKER} in self._{other}_anywhere)"
                tests.append(f"({is_uncertain})")
        return " or ".join(tests)

    def is_scanned(self) -> ast.expr:
        is_here = self.expr(self.is_here)
        if self.plans and self.query.lock != "skip":
            # The order of the rows is unknown, so those with lower ids stay on the work list.
            return is_here if self.stage == "row" else conjoin([is_here, self.matches([self.where])], self.where)
        scanned = self.matches([self.where]) if self.plans else super().is_scanned()
        if self.stage == "row" and self.searches_secondary_index():
            return self.expr("HERE or SCANNED", HERE=is_here, SCANNED=scanned)
        return scanned

    def lock_row_gap(self) -> list[ast.stmt]:
        gap = super().lock_row_gap()
        return self.fill(templates.run_if, CONDITION=self.expr(f"r_ != {AT_ROW}"), BODY=gap) if gap else []

    def find_holder(self, *, writes: bool) -> list[ast.stmt]:
        find = super().find_holder(writes=writes)
        if self.stage != "row":
            return find
        meet, name = self.meet_lock(), self.table.name
        if self.is_primary_search():
            is_dead = f"self.{name}[r_] is None and r_ in self._{name}_dead"
            if not self.splitter.isolation.locks_gaps:
                # Read committed locks a deleted record only if it was already waiting for it.
                is_dead += f" and self._{name}_asks[W] is not None"
            meet = self.emit(f"require_({BLOCKER} in self._{name}_anywhere or ({is_dead}))") + meet
        return self.fill(
            innodb_templates.meet_possible_lock, IS_HERE=self.expr(self.is_here), MEET=meet, FIND_HOLDER=find
        )

    def possible_wait(self, stage: str) -> list[ast.stmt]:
        if stage != self.stage:
            return []
        tests = [self.expr(self.is_here)]
        if self.query.op == "update":
            tests.append(self.key_changes(tuple(column for key in self.changed_keys() for column in key)))
        meet = self.emit(f"require_({self.may_block()})") + self.meet_lock()
        return self.fill(templates.run_if, CONDITION=conjoin(tests, self.where), BODY=meet)

    def meet_lock(self) -> list[ast.stmt]:
        code = self.emit(f"holder_ = {BLOCKER}", 'title_(self, "(possible lock conflict)")')
        if self.query.lock in ("nowait", "skip"):
            return code
        name = self.table.name
        is_by_key = self.lookup is not None and self.lookup.index.has_key_locks
        # A queued request blocks others too, unless it is for a single unique entry without its gap.
        if self.stage != "row" or not is_by_key or self.splitter.isolation.locks_gaps:
            code += self.emit(f"self._{name}_uncertain.add(W)")
        return (
            code + self.emit(f"self._{name}_may_wake.add(W)", f"self._{name}_asks[W] = None") + self.wait_for(BLOCKER)
        )

    def enters_gap(self) -> ast.expr:
        return self.scope.expression(innodb_templates.is_not_reused)


class _NameReplacer(ast.NodeTransformer):
    """A pass that replaces a name or an attribute, given as source, with an expression."""

    def __init__(self, source: str, replacement: ast.expr) -> None:
        self.source, self.replacement = source, replacement

    def visit(self, node: ast.AST) -> Any:
        if isinstance(node, ast.Name | ast.Attribute) and ast.unparse(node) == self.source:
            return copy.deepcopy(self.replacement)
        return self.generic_visit(node)
