"""Writes the lemmas that a search found, for the list `lemmas` of a model."""

from __future__ import annotations

import re
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.data.errors import UsageError
from quorate.language.loading.importer import PREFIX

if TYPE_CHECKING:
    from quorate.data.results import FoundLemma
    from quorate.language.model import Model

FIRST = '"""What is always true of '
"""How such a file begins. Another one is never overwritten."""


def refuse_to_overwrite(file: Path) -> None:
    """Raises UsageError if lemmas cannot be written to a file: it is no Python, or it has something else in it."""
    if file.suffix != ".py":
        raise UsageError(f"lemmas are Python, and {file} is none", hint=f"--save {file.with_suffix('.py').name}")
    if file.exists() and not file.read_text(encoding="utf-8", errors="replace").startswith(FIRST):
        raise UsageError(f"{file} exists already", hint="choose another name")


def save_lemmas(file: Path, model: Model, found: Sequence[FoundLemma]) -> None:
    """Write lemmas to a file. Raises UsageError if that cannot be done."""
    try:
        file.write_text(lemmas_as_module(file.stem, model, found), encoding="utf-8", newline="\n")
    except OSError as error:
        raise UsageError(f"cannot write {file}: {error.strerror}") from None


def lemmas_as_module(name: str, model: Model, found: Sequence[FoundLemma]) -> str:
    """The text of a module with some lemmas. They name what is in the model's module by way of it, for the two import
    each other."""
    from quorate.analyses.prove.lemmas.bound_variables import scope_of

    text = "\n\n".join(lemma.source for lemma in found)
    modules = set()
    for enum, kind in scope_of(model).items():
        module = _imported(kind.__module__)
        text, often = re.subn(rf"(?<![\w.]){enum}\.", f"{module}.{enum}.", text)
        modules |= {module} if often else set()
    imports = [*(f"import {module}" for module in sorted(modules)), "from quorate import invariant"]
    lines = [
        f"{FIRST}{type(model).__name__}, as `quorate prove` found it.",
        "",
        f"To keep it there: `from {name} import found` in the file of the model, and `lemmas = found` in its class.",
        '"""',
        "",
        *imports,
        f"\n\n{text}\n",
        f"found = [{', '.join(lemma.name for lemma in found)}]",
    ]
    return "\n".join(lines) + "\n"


def _imported(module: str) -> str:
    """The name by which others import a module. One that was read from a file has another."""
    file = getattr(sys.modules.get(module), "__file__", None)
    return Path(file).stem if file is not None and module.startswith(PREFIX) else module
