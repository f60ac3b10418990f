"""The `agent install` command, which copies Quorate's skill to where coding agents look for it in a project."""

import codecs
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from quorate.data.errors import Exit, UsageError
from quorate.host.digest import digest
from quorate.host.user_files import write_user_file
from quorate_reports.cli.options import argument
from quorate_reports.text.console import WARN, TextPage

SKILL_FILE = Path(__file__).parent / "skill" / "SKILL.md"
SKILL_DIRS = (".claude/skills/quorate", ".agents/skills/quorate")
"""The project directories that agents search for skills: Claude Code's, then the one for Codex and others."""
DIGEST_FILE = ".installed"
"""The file beside an installed skill that holds its digest, by which an update recognizes the user's edits."""
WIDE_ENCODINGS = {
    codecs.BOM_UTF32_LE: "utf-32-le",
    codecs.BOM_UTF32_BE: "utf-32-be",
    codecs.BOM_UTF16_LE: "utf-16-le",
    codecs.BOM_UTF16_BE: "utf-16-be",
}
AGENTS_FILE = "AGENTS.md"
AGENTS_NOTE = """\
* Before you change concurrent or distributed code (workers, queues, retries, caches), model the design with Quorate:
  see `.agents/skills/quorate/SKILL.md` and `quorate help`.
"""
"""The entry appended to AGENTS.md, for agents that do not load skills."""


@dataclass(frozen=True)
class AgentOptions:
    """Install a skill that teaches coding agents to model a design with Quorate, and mention it in the project's
    AGENTS.md. Run it again to update the skill; a skill that you edited is kept."""

    what: str = argument("install", "Write the files.", choices=("install",))
    folder: Path | None = argument(
        "FOLDER", "The project folder.  [default: current folder]", type=Path, required=False
    )


def run(options: AgentOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Install the skill, add the note to AGENTS.md if it is missing, and return the exit code."""
    root = options.folder or Path()
    if not root.is_dir():
        raise UsageError(f"{root} is not a folder", hint="pass the project folder")
    try:
        for folder in SKILL_DIRS:
            path = root / folder / SKILL_FILE.name
            _install_skill(path, page, errors)
        path = root / AGENTS_FILE
        _add_note(path, page)
    except OSError as error:
        hint = "make it writable, and run `quorate agent install` again"
        raise UsageError(f"{path} cannot be written: {error.strerror or error}", hint=hint) from None
    page.blank()
    page.line("To add the MCP tools as well:  claude mcp add quorate -- quorate mcp")
    return int(Exit.HOLDS)


def _install_skill(path: Path, page: TextPage, errors: TextPage) -> None:
    """Write or update the skill. If the user has edited it, write the new version beside it instead."""
    path.parent.mkdir(parents=True, exist_ok=True)
    skill, record = SKILL_FILE.read_bytes().replace(b"\r\n", b"\n"), path.with_name(DIGEST_FILE)
    old = path.read_bytes() if path.exists() else None
    recorded = record.read_text("latin-1").strip() if record.exists() else ""
    if old is not None and digest(old.replace(b"\r\n", b"\n")) not in (digest(skill), recorded):
        copy = write_user_file(path.with_name(f"{path.name}.new"), skill)
        errors.line(("warning: ", WARN), f"kept your edits in {path}; the current skill is in {copy}", wraps=False)
        return
    new = skill.replace(b"\n", b"\r\n") if old and b"\r\n" in old else skill
    if new != old:
        write_user_file(path, new, replaces="nothing" if old is None else old)
    if recorded != digest(skill):
        write_user_file(record, f"{digest(skill)}\n".encode())
    page.line(f"{path} is up to date" if new == old else f"Wrote {path}")


def _add_note(path: Path, page: TextPage) -> None:
    """Append the note in the file's own encoding and line endings, unless the file already refers to the skill."""
    old = path.read_bytes() if path.exists() else None
    content = old or b""
    # The note is ASCII, which every encoding without one of these byte order marks extends.
    encoding = next((name for mark, name in WIDE_ENCODINGS.items() if content.startswith(mark)), "latin-1")
    text = content.decode(encoding, errors="replace")
    if any(f"{folder}/{SKILL_FILE.name}" in text for folder in SKILL_DIRS):
        page.line(f"{path} already refers to the skill")
        return
    newline = next((ending for ending in ("\r\n", "\n", "\r") if ending in text), "\n")
    note = ("\n" if text and not text.endswith(("\n", "\r")) else "") + AGENTS_NOTE
    new = content + note.replace("\n", newline).encode(encoding)
    write_user_file(path, new, replaces="nothing" if old is None else old)
    page.line(f"Added a line to {path}")
