"""The `agent install` command, which copies Quorate's skill to where coding agents look for it in a project."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from quorate.data.errors import Exit, UsageError
from quorate_reports.cli.options import argument
from quorate_reports.cli.save_trace import write_atomically
from quorate_reports.text.console import TextPage

SKILL_FILE = Path(__file__).parent / "skill" / "SKILL.md"
SKILL_DIRS = (".claude/skills/quorate", ".agents/skills/quorate")
"""The project directories that agents search for skills: Claude Code's, then the one for Codex and others."""
AGENTS_FILE = "AGENTS.md"
AGENTS_NOTE = """\
* Before you change concurrent or distributed code (workers, queues, retries, caches), model the design with Quorate:
  see `.agents/skills/quorate/SKILL.md` and `quorate help`.
"""
"""The entry appended to AGENTS.md, for agents that do not load skills."""


@dataclass(frozen=True)
class AgentOptions:
    """Install a skill that teaches coding agents to model a design with Quorate, and mention it in the project's
    AGENTS.md. Run it again to update the skill."""

    what: str = argument("install", "Write the files.", choices=("install",))
    folder: Path | None = argument(
        "FOLDER", "The project folder.  [default: current folder]", type=Path, required=False
    )


def run(options: AgentOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Install the skill, add the note to AGENTS.md if it is missing, and return the exit code."""
    root = options.folder or Path()
    if not root.is_dir():
        raise UsageError(f"{root} is not a folder", hint="pass the project folder")
    skill, agents_file = SKILL_FILE.read_bytes(), root / AGENTS_FILE
    try:
        for folder in SKILL_DIRS:
            (root / folder).mkdir(parents=True, exist_ok=True)
            page.line(f"Wrote {write_atomically(root / folder / SKILL_FILE.name, skill)}")
        existing = agents_file.read_text(encoding="utf-8") if agents_file.exists() else ""
        if SKILL_FILE.name not in existing:
            separator = "\n" if existing and not existing.endswith("\n") else ""
            with agents_file.open("a", encoding="utf-8") as file:
                file.write(f"{separator}{AGENTS_NOTE}")
            page.line(f"Added a line to {agents_file}")
    except (OSError, UnicodeDecodeError) as error:
        raise UsageError(f"cannot write the skill: {getattr(error, 'strerror', None) or error}") from None
    page.blank()
    page.line("To add the MCP tools as well:  claude mcp add quorate -- quorate mcp")
    return int(Exit.HOLDS)
