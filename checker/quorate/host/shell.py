"""Quoting of commands that the user can paste into a POSIX shell, PowerShell or cmd."""

import functools
import re
import shlex
import sys
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Literal

type Shell = Literal["posix", "powershell", "cmd"]

_SHELL_BY_PROGRAM: dict[str, Shell] = {
    "cmd": "cmd",
    "powershell": "powershell",
    "pwsh": "powershell",
    "bash": "posix",
    "sh": "posix",
    "zsh": "posix",
}
# PowerShell splits a word that starts with a hyphen at a dot or a colon.
_SAFE_ON_WINDOWS = re.compile(r"-[\w-]*|[\w./\\][\w./\\:=+-]*")


@functools.cache
def detect_shell() -> Shell:
    """Return the shell to print commands for. On Windows it is the nearest ancestor process that is a shell."""
    if sys.platform == "win32":
        import psutil

        with suppress(psutil.Error, OSError):
            process = psutil.Process()
            while process := process.parent():
                # Wine reports the command line of a process, but not its name.
                if shell := _SHELL_BY_PROGRAM.get(Path("".join(process.cmdline()[:1])).stem.lower()):
                    return shell
    return "powershell" if sys.platform == "win32" else "posix"


def quote(argument: str, shell: Shell | None = None) -> str:
    """Quote one argument for a shell, by default the user's."""
    shell = shell or detect_shell()
    if shell == "posix":
        return shlex.quote(argument)
    if _SAFE_ON_WINDOWS.fullmatch(argument):
        return argument
    if shell == "powershell":
        return _quote_powershell(argument)
    # cmd expands %NAME% even inside quotes, but no variable has quotes in its name.
    return "%".join(part and _quote_cmd(part) for part in argument.split("%")) or '""'


def join_command(arguments: Iterable[str], shell: Shell | None = None) -> str:
    """Quote a program and its arguments as one command line."""
    return " ".join(quote(argument, shell) for argument in arguments)


def with_env_var(name: str, value: str, command: str) -> str:
    """Return a command line that sets an environment variable for this command only."""
    return {
        "posix": f"{name}={shlex.quote(value)} {command}",
        "powershell": f"$env:{name}={_quote_powershell(value)}; {command}; $env:{name}=$null",
        "cmd": f'set "{name}={value}" & {command} & set "{name}="',
    }[detect_shell()]


def with_working_dir(folder: str, command: str) -> str:
    """Return a command line that changes to a folder and, if that succeeds, runs a command."""
    return {
        "posix": f"cd {quote(folder)} && {command}",
        # Windows PowerShell 5 has no && operator.
        "powershell": f"cd {quote(folder)}; if ($?) {{ {command} }}",
        "cmd": f"cd /d {quote(folder)} && {command}",
    }[detect_shell()]


def _quote_powershell(text: str) -> str:
    # Typographic single quotes also end a string.
    return "'" + re.sub("['‘’‚‛]", r"\g<0>\g<0>", text) + "'"


def _quote_cmd(text: str) -> str:
    # The program's C runtime halves the backslashes before a quote.
    return '"' + re.sub(r'\\+(?="|\Z)', r"\g<0>\g<0>", text).replace('"', '""') + '"'
