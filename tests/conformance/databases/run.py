"""Compare the database model with a real server on random schedules, and print the shortest disagreements."""

from __future__ import annotations

import argparse
import sys
import time
from contextlib import ExitStack, closing
from pathlib import Path

from differential import compare
from random_transactions import LEVELS, features_of
from server_drivers import DRIVERS
from server_processes import mariadb_server, postgres_server, server_folder


def main() -> int:
    """Run the comparison. Return 1 if the model lacks an outcome of the server or a program does not build."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("database", choices=LEVELS)
    parser.add_argument("--schedules", type=int, default=1000)
    parser.add_argument("--per-program", type=int, default=80, help="the number of schedules of each program")
    parser.add_argument("--seed", type=int, default=0, help="the seed of the first program")
    parser.add_argument("--features", help="the comma-separated features to draw from (default: all)")
    parser.add_argument("--without", default="", help="the comma-separated features to omit")
    parser.add_argument("--level", help="the isolation level (default: random for each program)")
    parser.add_argument("--show", type=int, default=3, help="the number of disagreements to print")
    options = parser.parse_args()
    available = features_of(options.database)
    included = set(available if options.features is None else options.features.split(",")) - {""}
    omitted = set(options.without.split(",")) - {""}
    if unknown := (included | omitted) - set(available):
        parser.error(f"unknown features {', '.join(sorted(unknown))}; choose from {', '.join(available)}")
    if options.level not in (None, *LEVELS[options.database]):
        parser.error(f"unknown level; choose from {', '.join(LEVELS[options.database])}")
    start = time.monotonic()
    with ExitStack() as stack:
        # Resetting the tables is much faster on a memory file system.
        address, user = stack.enter_context(server_folder("/dev/shm" if Path("/dev/shm").is_dir() else None))
        if server := {"postgres": postgres_server, "mariadb": mariadb_server}.get(options.database):
            address = stack.enter_context(server(address, user))
        report = compare(
            stack.enter_context(closing(DRIVERS[options.database](address))),
            options.database,
            included - omitted,
            seed=options.seed,
            schedules=options.schedules,
            per_program=options.per_program,
            level=options.level,
        )
    for failures in (report.rejections, report.disagreements):
        for text in sorted(failures, key=len)[: options.show]:
            sys.stdout.write(f"{text}\n\n")
    sys.stdout.write(f"{report}\nFinished in {time.monotonic() - start:.0f} s.\n")
    return int(bool(report.disagreements or report.rejections))


if __name__ == "__main__":
    sys.exit(main())
