"""`python -m quorate`: the command `quorate`.

The checker knows no reports, so the command is found as it is installed.
"""

from __future__ import annotations

from importlib.metadata import distribution


def main() -> None:
    """Run the command line, and exit with its code."""
    [command] = distribution("quorate-checker").entry_points.select(group="console_scripts", name="quorate")
    command.load()()


if __name__ == "__main__":
    main()
