"""The `new` command: writes a starter model, or copies a shipped protocol into a folder."""

import os
import shutil
import sys
from collections.abc import Callable, Iterable, Mapping
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from quorate.data.errors import Exit, UsageError, did_you_mean
from quorate.host import shell
from quorate.host.user_files import write_user_file
from quorate.language.loading.finder import find_model, installed_model_names, split_spec
from quorate_reports.cli.options import argument, option
from quorate_reports.cli.starter_models import STARTERS, read_starter
from quorate_reports.text.console import WARN, TextPage


@dataclass(frozen=True)
class NewOptions:
    """Write a small model with a bug to find, or an editable copy of a shipped protocol. Nothing is overwritten.

    A copy (quorate new mine --like raft-paper) is a folder with the model, its properties, a suite and its baseline.
    After an edit, `quorate test` in that folder verifies it again. For your own model (--like lock.py), the suite has
    the proof and the searches at nearby sizes that pass within a minute of CPU time and 2 GB.
    """

    file: Path = argument("PATH", "The Python file for a starter (jobs.py), or the folder for a protocol.", type=Path)
    like: str = option(
        "--like",
        f"A starter model ({', '.join(STARTERS)}), a protocol that `quorate examples` lists, or your own "
        "FILE.py.  [default: queue]",
        default="queue",
        metavar="MODEL",
    )


def run(options: NewOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    if options.like in STARTERS:
        return _write_starter(options.file, options.like, page)
    if options.like in installed_model_names():
        return _copy_protocol(options.file, options.like, page, errors, interrupted)
    if split_spec(options.like)[0].endswith(".py"):
        return _suite_for_model(options.file, options.like, page, errors, interrupted)
    listing = f"the starters are {', '.join(STARTERS)}; `quorate examples` lists the protocols"
    hint = did_you_mean(options.like, [*STARTERS, *installed_model_names()]) or listing
    raise UsageError(f"--like {options.like}: unknown starter or protocol", hint=hint)


def _write_starter(file: Path, name: str, page: TextPage) -> int:
    _validate_file_name(file)
    try:
        write_user_file(file, read_starter(name), replaces="nothing")
    except FileExistsError:
        raise UsageError(f"{file} already exists", hint="choose another name") from None
    except OSError as error:
        raise UsageError(f"cannot write {file}: {error.strerror}") from None
    page.line(f"Wrote {file}: a model of {STARTERS[name]}. It has a bug.")
    page.blank()
    page.line(f"Find the bug:  quorate check {shell.quote(str(file))}")
    return Exit.HOLDS


def _validate_file_name(file: Path) -> None:
    """Raise UsageError unless the name ends in `.py` and shadows neither a standard module nor `quorate`."""
    if file.suffix != ".py":
        hint = shell.join_command(["quorate", "new", f"{file.name or 'jobs'}.py"])
        raise UsageError(f"{file} is not a Python file name: it must end in .py", hint=hint)
    if file.stem in sys.stdlib_module_names or file.stem == "quorate":
        hint = f"quorate new {shell.quote(str(file.with_stem(f'my_{file.stem}')))}"
        raise UsageError(f"{file.name} would shadow the Python module {file.stem}", hint=hint)


def _copy_protocol(
    folder: Path, name: str, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None
) -> int:
    """Copy a bundled protocol into a folder, with a baseline."""
    from quorate.analyses.suite.shipped import shipped_suite_file
    from quorate.language.model import Model
    from quorate_reports.commands.new.protocol_copy import copied_model_spec, protocol_files

    _require_new_folder(folder, name)
    files = protocol_files(name)
    # Only a suite that takes long ships its baseline.
    shipped = shipped_suite_file(name).with_name(f"{name}.lock")
    baseline = {PurePosixPath("quorate.lock"): shipped.read_text(encoding="utf-8")} if shipped.is_file() else {}
    _write_folder(folder, {**files, **baseline})
    if not baseline and (code := _record_baseline(folder, errors, interrupted)) != Exit.HOLDS:
        return code
    model = find_model(name)
    # A subclass of the same name only adds history variables, and is not the file to edit.
    bases = (base for base in model.__bases__ if issubclass(base, Model) and base.__name__ == model.__name__)
    protocol_file = next((copied_model_spec(base).partition(":")[0] for base in bases), None)
    _list_copy(folder, name, files, copied_model_spec(model), page, protocol_file)
    return Exit.HOLDS


def _suite_for_model(
    folder: Path, spec: str, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None
) -> int:
    """Copy the user's model into a folder, with a suite and its baseline."""
    from quorate_reports.cli.progress import ProgressLine
    from quorate_reports.commands.new.model_suite import SuiteDraft

    _require_new_folder(folder, spec)
    status = ProgressLine(sys.stderr, width=errors.width)
    draft = SuiteDraft(spec, lambda line: errors.line(("note: ", WARN), line, wraps=False), status, interrupted)
    errors.line(f"Trying searches and a proof of {draft.model.__name__}", wraps=False)
    files = draft.files()
    # The checks take long enough for something else to have filled the folder.
    _require_new_folder(folder, spec)
    _write_folder(folder, files)
    if draft.is_too_large:
        _note_missing_baseline(folder, "the default size needs more time or memory", errors)
        return Exit.INCONCLUSIVE
    code = _record_baseline(folder, errors, interrupted)
    if code == Exit.HOLDS:
        _list_copy(folder, spec, files, draft.copied_spec, page)
    return code


def _require_new_folder(folder: Path, name: str) -> None:
    if folder.suffix == ".py":
        hint = shell.join_command(["quorate", "new", str(folder.with_suffix("")), "--like", name])
        raise UsageError(f"a copy of {name} is a folder, but {folder} names a Python file", hint=hint)
    try:
        if os.path.lexists(folder) and (not folder.is_dir() or any(entry.name != ".git" for entry in folder.iterdir())):
            raise UsageError(f"{folder} already exists and is not an empty folder", hint="choose another name")
    except OSError as error:
        raise UsageError(f"cannot write {folder}: {error.strerror}") from None


def _list_copy(
    folder: Path,
    name: str,
    files: Iterable[PurePosixPath],
    model: str,
    page: TextPage,
    protocol_file: str | None = None,
) -> None:
    page.line(f"Wrote {folder}, a copy of {name}:")
    for path in (*files, "quorate.lock"):
        if not str(path).endswith("__init__.py"):
            page.verbatim(str(path), indent=2)
    page.blank()
    page.line(f"The model is {model}{'' if protocol_file is None else f', and its protocol is in {protocol_file}'}.")
    page.verbatim(f"Verify it after each edit:  {shell.with_working_dir(str(folder), 'quorate test')}")


def _record_baseline(folder: Path, errors: TextPage, interrupted: Callable[[], bool] | None) -> Exit:
    from quorate.analyses.suite.run import run_suite
    from quorate_reports.commands.suite.progress import SuiteProgress

    errors.line(f"Running the checks of {folder} to record their baseline", wraps=False)
    with closing(SuiteProgress(errors, verbose=False)) as progress:
        code = run_suite(folder / "quorate.toml", update=True, interrupted=interrupted, observer=progress).exit_code
    if code != Exit.HOLDS:
        _note_missing_baseline(folder, "the checks did not finish", errors)
    return code


def _note_missing_baseline(folder: Path, reason: str, errors: TextPage) -> None:
    errors.line(("note: ", WARN), f"{reason}, so {folder} has no baseline yet", wraps=False)
    errors.line(f"help: {shell.with_working_dir(str(folder), 'quorate test --update')}", indent=2, wraps=False)


def _write_folder(folder: Path, files: Mapping[PurePosixPath, str | bytes]) -> None:
    """Write all files into a new or empty folder, or none of them. Raises UsageError."""
    try:
        try:
            for path, text in files.items():
                (folder / path).parent.mkdir(parents=True, exist_ok=True)
                write_user_file(folder / path, text.encode() if isinstance(text, str) else text, replaces="nothing")
        except OSError:
            for written in {folder / path.parts[0] for path in files} if folder.is_dir() else ():
                shutil.rmtree(written) if written.is_dir() else written.unlink(missing_ok=True)
            raise
    except OSError as error:
        raise UsageError(f"cannot write {folder}: {error.strerror}") from None
