"""Export of solver queries as SMT-LIB files, so that another solver can confirm z3's answers."""

import hashlib
import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path
from typing import Any

import z3

from quorate.data.errors import UsageError
from quorate.smt.smtlib import format_script

MAX_TITLE_LENGTH = 100
_FOLDER: ContextVar[Path | None] = ContextVar("query_folder", default=None)


def query_folder() -> Path | None:
    """Return the folder in which queries are being saved, or None."""
    return _FOLDER.get()


def create_query_folder(folder: Path) -> None:
    """Create a folder for the queries of one proof. Raises UsageError if that fails, or if it has those of another."""
    with _reporting_errors(folder):
        folder.mkdir(parents=True, exist_ok=True)
    if any(folder.glob("*.smt2")):
        raise UsageError(f"{folder} already contains queries", hint="choose a new folder, or delete its .smt2 files")


@contextmanager
def saving_queries(folder: Path | None) -> Iterator[None]:
    """Save the queries of the `with` block in `folder`, or none if it is None."""
    token = _FOLDER.set(folder)
    try:
        yield
    finally:
        _FOLDER.reset(token)


def save_query(title: str, formulas: Sequence[Any], hypotheses: Sequence[Any], status: z3.CheckSatResult) -> None:
    """Save a query with z3's answer, if queries are being saved. `hypotheses` are the literals that it assumed."""
    folder = query_folder()
    if folder is None:
        return
    text = format_script(title, formulas, hypotheses).encode()
    stem = re.sub(r"\W+", "-", title, flags=re.ASCII)[:MAX_TITLE_LENGTH]
    with _reporting_errors(folder):
        (folder / f"{stem}-{hashlib.sha256(text).hexdigest()[:12]}.{status}.smt2").write_bytes(text)


class SavingSolver:
    """A wrapper of an incremental z3 solver that saves each of its queries."""

    def __init__(self, solver: z3.Solver, title: str) -> None:
        self._solver = solver
        self._title = title
        self._scopes: list[list[Any]] = [[]]

    def __getattr__(self, name: str) -> Any:
        return getattr(self._solver, name)

    def add(self, *formulas: Any) -> None:
        self._scopes[-1] += formulas
        self._solver.add(*formulas)

    def push(self) -> None:
        self._scopes.append([])
        self._solver.push()

    def pop(self) -> None:
        self._scopes.pop()
        self._solver.pop()

    def check(self, *hypotheses: Any) -> z3.CheckSatResult:
        status = self._solver.check(*hypotheses)
        formulas = [formula for scope in self._scopes for formula in scope]
        save_query(self._title, formulas, hypotheses, status)
        return status


@contextmanager
def _reporting_errors(folder: Path) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise UsageError(f"cannot save queries in {folder}: {error.strerror}", hint="choose another folder") from None
