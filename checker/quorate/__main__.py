"""The entry point of `python -m quorate`.

The checker package must not import the reports package, so the CLI is found through its installed entry point.
"""

from __future__ import annotations

from importlib.metadata import distribution


def main() -> None:
    """Run the `quorate` command and exit with its status code."""
    [command] = distribution("quorate-checker").entry_points.select(group="console_scripts", name="quorate")
    command.load()()


if __name__ == "__main__":
    main()
