"""Code generation for unique checks. `unique_keys.py` explains the state of PostgreSQL's indexes."""

import ast
import functools
from collections.abc import Callable, Iterable, Sequence

from quorate.extensions.database import unique_keys
from quorate.extensions.database.statements import templates
from quorate.extensions.database.statements.base import BaseStatementWriter
from quorate.language.declarations import Option
from quorate.language.transform.substitution import Part


class UniqueCheckWriter(BaseStatementWriter):
    """Code generation for a statement that writes unique keys."""

    pauses = False
    """True in the variant of an update that stops between writing a row and finding that its key is a duplicate."""

    def check_unique(
        self, constraints: Iterable[tuple[str, ...]], on_duplicate: list[ast.stmt] | None = None
    ) -> list[ast.stmt]:
        """Emit the checks of unique constraints. A violation runs `on_duplicate`, or else fails."""
        return [node for key in constraints for node in self.check_key(key, on_duplicate or self.failures["unique"])]

    def check_key(self, columns: tuple[str, ...], on_duplicate: list[ast.stmt]) -> list[ast.stmt]:
        """Emit the check of one unique constraint."""
        return self.probe_index(columns, on_duplicate, list)

    def probe_index(
        self, columns: tuple[str, ...], on_duplicate: list[ast.stmt], before_wait: Callable[[], list[ast.stmt]]
    ) -> list[ast.stmt]:
        """Emit the search of a unique index for the new key. `before_wait` emits the code that precedes a wait."""
        tests = {"IS_UNINDEXED": self.is_unindexed("s_"), **self.key_tests(columns)}
        wait = before_wait() + self.wait_for_lock("s_")
        code = self.fill(templates.unique_check, WAIT=wait, TAKEN=on_duplicate, **tests)
        if self.table.name in self.splitter.locks.claimed_tables:
            wait = before_wait() + self.wait_for("v_")
            is_known = self.expr(" and ".join(self.has_key("new_", columns)))
            code += self.fill(unique_keys.wait_for_claim, IS_KNOWN=is_known, WAIT=wait, **self.key_of("new_", columns))
        return code

    def index_row(self, constraints: Sequence[tuple[str, ...]], *, is_update: bool) -> list[ast.stmt]:
        """Emit the unique checks of the locked row `r_`, which the server has already written."""
        name = self.table.name
        if not constraints or name not in self.splitter.locks.indexed_tables:
            return self.check_unique(constraints)

        def before_wait(indexed: Sequence[tuple[str, ...]]) -> list[ast.stmt]:
            claims = [node for key in indexed for node in self.claim_key("new_", key, self.has_key("new_", key))]
            own = self.claim_overwritten(None) if is_update else []
            return self.emit(f"self._{name}_unindexed.add(r_)") + claims + own

        code = self.emit(f"self._{name}_unindexed.discard(r_)")
        for position, key in enumerate(constraints):
            prepare = functools.partial(before_wait, constraints[:position])
            on_duplicate = self.failures["unique"]
            if self.pauses and is_update:
                on_duplicate = prepare() + self.fill(templates.pause)
            code += self.probe_index(key, on_duplicate, prepare)
        return code + (self.claim_overwritten("new_") if is_update else [])

    def is_unindexed(self, row: str) -> ast.expr:
        """Return the test of whether the writer of a row waits in a unique check."""
        name = self.table.name
        return self.expr(f"{row} in self._{name}_unindexed" if name in self.splitter.locks.indexed_tables else "False")

    def claim_overwritten(self, successor: str | None) -> list[ast.stmt]:
        """Emit claims on the keys of the client's own version of row `r_`, except those that `successor` keeps."""
        change, code = f"self._{self.table.name}_new[r_]", list[ast.stmt]()
        for key in self.table.unique:
            tests = [f"{change} is not None", f"{change}.row is not None", *self.has_key(f"{change}.row", key)]
            if successor:
                tests.append(f"({' or '.join(f'{change}.row.{name} != {successor}.{name}' for name in key)})")
            code += self.claim_key(f"{change}.row", key, tests)
        return code

    def claim_key(self, row: str, columns: tuple[str, ...], tests: list[str]) -> list[ast.stmt]:
        if self.table.name not in self.splitter.locks.claimed_tables:
            return []
        return self.fill(unique_keys.claim, CONDITION=self.expr(" and ".join(tests)), **self.key_of(row, columns))

    def has_key(self, row: str, columns: tuple[str, ...]) -> list[str]:
        """Return the conditions under which a row's key has no NULL."""
        return [f"{row}.{name} is not None" for name in columns if isinstance(self.table.columns[name], Option)] or [
            "True"
        ]

    def key_of(self, row: str, columns: tuple[str, ...]) -> dict[str, Part]:
        """Return the placeholders for a unique index and a row's key in it."""
        index, fields = self.table.unique.index(columns), ", ".join(f"{name}={row}.{name}" for name in columns)
        return {"INDEX": str(index), "KEY": self.expr(f"self._{self.table.name}_unique_{index}({fields})")}

    def key_tests(self, columns: tuple[str, ...]) -> dict[str, ast.expr]:
        """Return the tests of whether the committed, uncommitted and visible versions of row `s_` have the new key."""
        # NULLs are distinct, so a key that contains one has no duplicates.
        is_known = [f"new_.{name} is not None" for name in columns if isinstance(self.table.columns[name], Option)]

        def has_key(row: str) -> ast.expr:
            is_equal = (f"{row}.{name} == new_.{name}" for name in columns)
            return self.expr(" and ".join([f"{row} is not None", *is_known, *is_equal]))

        return {
            "OLD_HAS_KEY": has_key(f"self.{self.table.name}[s_]"),
            "NEW_HAS_KEY": has_key(f"self._{self.table.name}_new[s_].row"),
            "OTHER_HAS_KEY": has_key("other_"),
        }
