"""The command `agent install`: put the skill into a project, where coding agents look for it."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from quorate.data.errors import Exit, UsageError
from quorate_reports.cli.options import argument
from quorate_reports.cli.save_trace import write_file
from quorate_reports.text.console import TextPage

SKILL = Path(__file__).parent / "skill" / "SKILL.md"
FOLDERS = (".claude/skills/quorate", ".agents/skills/quorate")
"""Where agents look for the skills of a project: Claude Code, then Codex and others."""
NOTES = "AGENTS.md"
NOTE = """\
* Before you change what has more than one moving part (workers, queues, retries, caches), model it with Quorate: see
  `.agents/skills/quorate/SKILL.md`, and `quorate help`.
"""
"""What agents are told that read no skills."""


@dataclass(frozen=True)
class AgentOptions:
    """Put a skill into a project, which teaches coding agents to model a design with Quorate, and a line about it into
    AGENTS.md. Done again, it brings the skill up to date.
    """

    what: str = argument("install", "Write the files.", choices=("install",))
    folder: Path | None = argument("FOLDER", "The project folder.  [default: this one]", kind=Path, needed=False)


def run(options: AgentOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Write the skill and the line; the exit code."""
    root = options.folder or Path()
    if not root.is_dir():
        raise UsageError(f"{root} is no folder", hint="name the project folder")
    text, notes = SKILL.read_bytes(), root / NOTES
    try:
        for folder in FOLDERS:
            (root / folder).mkdir(parents=True, exist_ok=True)
            page.line(f"Wrote {write_file(root / folder / SKILL.name, text)}")
        before = notes.read_text(encoding="utf-8") if notes.exists() else ""
        if SKILL.name not in before:
            gap = "\n" if before and not before.endswith("\n") else ""
            with notes.open("a", encoding="utf-8") as file:
                file.write(f"{gap}{NOTE}")
            page.line(f"Added a line to {notes}")
    except (OSError, UnicodeDecodeError) as error:
        raise UsageError(f"the skill cannot be written: {getattr(error, 'strerror', None) or error}") from None
    page.blank()
    page.line("Tools for the agent, too:  claude mcp add quorate -- quorate mcp")
    return int(Exit.HOLDS)
