"""Optional dependencies, and the command that adds one to the running installation of Quorate."""

import shutil
import sys
from importlib.util import find_spec
from pathlib import Path

from quorate.data.errors import UsageError
from quorate.host import shell

EXTRAS = {"chance": "scipy>=1.18", "cluster": "distributed>=2027.1", "mcp": "mcp>=2.4"}
"""The requirement of each extra in pyproject.toml."""


def missing_extra_error(extra: str, feature: str) -> UsageError:
    """Return the error for a feature whose extra is not installed. Its hint is the command that installs the extra."""
    # Quorate may come from a wheel or a repository, so `quorate-checker[extra]` need not resolve in a package index.
    requirement = EXTRAS[extra]
    return UsageError(
        f"{feature} needs the extra `{extra}` ({requirement}), which is not installed",
        hint=install_command(requirement),
    )


def install_command(requirement: str) -> str:
    """Return the command that installs a requirement into the running Python's environment, activated or not."""
    prefix = Path(sys.prefix)
    # The temporary environments of `pipx run` are not in `venvs`, and `pipx inject` cannot find them.
    if (prefix / "pipx_metadata.json").exists() and prefix.parent.name == "venvs":
        words = ["pipx", "inject", prefix.name]
    elif find_spec("pip") is not None:
        words = [sys.executable, "-m", "pip", "install"]
    elif _is_made_by_uv(prefix) or shutil.which("uv"):
        # This includes `uv tool`, whose `install --with` would need the original source and drop earlier additions.
        words = ["uv", "pip", "install", "--python", sys.executable]
    else:
        words = ["pip", "--python", sys.executable, "install"]
    command = shell.join_command([*words, requirement])
    # PowerShell needs its call operator to run a quoted path.
    return f"& {command}" if shell.detect_shell() == "powershell" and command.startswith("'") else command


def _is_made_by_uv(prefix: Path) -> bool:
    try:
        lines = (prefix / "pyvenv.cfg").read_text(encoding="utf-8", errors="replace").splitlines()
    except OSError:
        return False
    return any(line.partition("=")[0].strip() == "uv" for line in lines)
