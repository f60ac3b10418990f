"""The entry point of `python -m quorate`.

The checker package must not import the reports package, so the CLI is found through its installed entry point.
"""

import sys


def main() -> None:
    """Run the `quorate` command and exit with its status code."""
    from importlib.metadata import distribution

    [command] = distribution("quorate-checker").entry_points.select(group="console_scripts", name="quorate")
    command.load()()


if __name__ == "__main__":
    # `python -m` puts the current folder first, where a project's `random.py` would shadow the standard library.
    if not sys.flags.safe_path:
        sys.path.append(sys.path.pop(0))
    main()
