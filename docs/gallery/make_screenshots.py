"""Takes screenshots of the report and the explorer, at desktop and phone sizes, in light and dark themes.

    python docs/gallery/make_screenshots.py

It needs the `dev` extra and the program `chromium`.
"""

from __future__ import annotations

import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from playwright.sync_api import Browser, sync_playwright

HERE = Path(__file__).parent
QUORATE = [sys.executable, "-c", "from quorate_reports.cli.main import main; main()"]
SIZES = {"1280": {"width": 1280, "height": 900}, "390": {"width": 390, "height": 844}}
SCHEMES = ("light", "dark")
PLACE = "?path=start.take(w1).time_out.take(w2)"
"""The explorer position to capture: three steps in, and two steps before the violation."""


def main() -> None:
    """Take all screenshots, using the job queue that `quorate new` generates."""
    program = shutil.which("chromium") or sys.exit("there is no chromium")
    with tempfile.TemporaryDirectory() as folder, sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=program, args=["--no-sandbox"])
        for command in (["new", "jobs.py"], ["check", "jobs.py", "--report", "report.html"]):
            subprocess.run([*QUORATE, *command], cwd=folder, stdout=subprocess.DEVNULL, check=False)
        report = (Path(folder) / "report.html").as_uri()
        with explorer("jobs.py", folder) as address:
            for size in SIZES:
                for scheme in SCHEMES:
                    take(browser, report, f"report-{size}-{scheme}", size, scheme)
                    take(browser, f"{address}{PLACE}", f"explore-{size}-{scheme}", size, scheme)
        browser.close()


@contextmanager
def explorer(model: str, folder: str) -> Iterator[str]:
    """Run an explorer for the duration of the context, and yield its URL."""
    command = [*QUORATE, "explore", model, "--port", "0"]
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout is not None
        try:
            yield process.stdout.readline().split()[-1]
        finally:
            process.send_signal(signal.SIGINT)


def take(browser: Browser, address: str, name: str, size: str, scheme: Any) -> None:
    """Take a screenshot of the viewport."""
    context = browser.new_context(viewport=SIZES[size], color_scheme=scheme, reduced_motion="reduce")
    page = context.new_page()
    page.goto(address)
    # Wait for the explorer's background check to finish.
    page.locator("[data-running]").wait_for(state="detached")
    page.screenshot(path=HERE / f"{name}.png")
    context.close()


if __name__ == "__main__":
    main()
