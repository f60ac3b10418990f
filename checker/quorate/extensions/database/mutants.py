"""The mutation operator for table declarations, which `quorate mutate` applies to a model with a database."""

import ast
from collections.abc import Iterator
from pathlib import Path

from quorate.analyses.mutation.mutants import Mutant
from quorate.extensions.database.build import DeclaredDatabase
from quorate.language.model import Model, user_classes
from quorate.language.source.edits import FileText, TextEdit
from quorate.language.source.locations import find_declaration

UNIQUE_DROPPED = "unique constraint dropped"


def drop_unique_constraints(model: type[Model]) -> Iterator[Mutant]:
    """Yield a mutant without each unique constraint of the model's tables."""
    for table in DeclaredDatabase(model).tables:
        yield from _table_mutants(model, table)


def _table_mutants(model: type[Model], table: str) -> Iterator[Mutant]:
    """Yield a mutant without each constraint in the `unique=` of a table's declaration."""
    # A subclass may hold a generated copy of the table, so take the first class whose source declares it.
    declarations = ((owner, find_declaration(owner, table)) for owner in user_classes(model) if table in vars(owner))
    owner, declared = next(((owner, statement) for owner, statement in declarations if statement), (model, None))
    if declared is None or not isinstance(declared.value, ast.Call) or not Path(declared.path).is_file():
        return
    path = Path(declared.path)
    for unique in (keyword.value for keyword in declared.value.keywords if keyword.arg == "unique"):
        keys = unique.elts if isinstance(unique, ast.List | ast.Tuple | ast.Set) else [unique]
        for dropped in keys:
            remaining = ast.List([key for key in keys if key is not dropped])
            edit = TextEdit(*FileText(path).span(unique), ast.unparse(remaining))
            yield Mutant(path, (edit,), owner.__module__, table, unique.lineno, UNIQUE_DROPPED)
