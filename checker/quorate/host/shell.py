"""Commands that the user can paste into their shell: a POSIX shell, PowerShell or cmd."""

from __future__ import annotations

import functools
import re
import shlex
import sys
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Literal, TypeAlias

Shell: TypeAlias = Literal["posix", "powershell", "cmd"]

_PROGRAMS: dict[str, Shell] = {
    "cmd": "cmd",
    "powershell": "powershell",
    "pwsh": "powershell",
    "bash": "posix",
    "sh": "posix",
    "zsh": "posix",
}
# PowerShell splits a word that starts with a hyphen at a dot or a colon.
_PLAIN_ON_WINDOWS = re.compile(r"-[\w-]*|[\w./\\][\w./\\:=+-]*")


@functools.cache
def users_shell() -> Shell:
    """Return the shell that commands are printed for: on Windows the nearest ancestor process that is a shell."""
    if sys.platform == "win32":
        import psutil

        with suppress(psutil.Error, OSError):
            process = psutil.Process()
            while process := process.parent():
                # Wine gives the command line of a process, but not its name
                if shell := _PROGRAMS.get(Path("".join(process.cmdline()[:1])).stem.lower()):
                    return shell
    return "powershell" if sys.platform == "win32" else "posix"


def quote(word: str, shell: Shell | None = None) -> str:
    """Return the text that a shell, by default the user's, passes to a program as this one argument."""
    shell = shell or users_shell()
    if shell == "posix":
        return shlex.quote(word)
    if _PLAIN_ON_WINDOWS.fullmatch(word):
        return word
    if shell == "powershell":
        return _powershell_string(word)
    # cmd expands %NAME% even between quotes, but finds no variable whose name has quotes
    return "%".join(part and _cmd_string(part) for part in word.split("%")) or '""'


def join(words: Iterable[str], shell: Shell | None = None) -> str:
    """Return the command line for a program and its arguments."""
    return " ".join(quote(word, shell) for word in words)


def with_variable(name: str, value: str, command: str) -> str:
    """Return a command line that sets an environment variable for one command, and not for later ones."""
    return {
        "posix": f"{name}={shlex.quote(value)} {command}",
        "powershell": f"$env:{name}={_powershell_string(value)}; {command}; $env:{name}=$null",
        "cmd": f'set "{name}={value}" & {command} & set "{name}="',
    }[users_shell()]


def in_folder(folder: str, command: str) -> str:
    """Return a command line that changes to a folder and, if that succeeds, runs a command."""
    return {
        "posix": f"cd {quote(folder)} && {command}",
        # Windows PowerShell 5 has no &&
        "powershell": f"cd {quote(folder)}; if ($?) {{ {command} }}",
        "cmd": f"cd /d {quote(folder)} && {command}",
    }[users_shell()]


def _powershell_string(text: str) -> str:
    # typographic single quotes end a string too
    return "'" + re.sub("['‘’‚‛]", r"\g<0>\g<0>", text) + "'"


def _cmd_string(text: str) -> str:
    # the C runtime of the program halves the backslashes before a quote
    return '"' + re.sub(r'\\+(?="|\Z)', r"\g<0>\g<0>", text).replace('"', '""') + '"'
