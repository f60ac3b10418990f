"""The contents of the wheel. The tests use the file named by QUORATE_WHEEL, or else build one offline."""

import configparser
import os
import subprocess
import sys
import tomllib
import zipfile
from email.parser import HeaderParser
from pathlib import Path

import pytest

from quorate_reports.text.version import __version__

ROOTS = {
    "checker": "quorate",
    "invariants": "quorate_invariants",
    "models": "quorate_models",
    "reports": "quorate_reports",
}


@pytest.fixture(scope="module")
def wheel(repository, tmp_path_factory):
    if given := os.environ.get("QUORATE_WHEEL"):
        path = Path(given)
    else:
        folder = tmp_path_factory.mktemp("wheel")
        command = [sys.executable, "-m", "build", "--wheel", "--no-isolation", "--outdir", str(folder), str(repository)]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        [path] = folder.glob("*.whl")
    with zipfile.ZipFile(path) as archive:
        yield archive


@pytest.fixture(scope="module")
def project(repository):
    return tomllib.loads((repository / "pyproject.toml").read_text())["project"]


def metadata_file(wheel: zipfile.ZipFile, name: str) -> str:
    [path] = [path for path in wheel.namelist() if path.endswith(f".dist-info/{name}")]
    return wheel.read(path).decode()


@pytest.mark.slow
def test_top_level_contains_only_the_four_packages(wheel):
    top = {path.split("/")[0] for path in wheel.namelist()}
    assert {name for name in top if not name.endswith(".dist-info")} == set(ROOTS.values())


@pytest.mark.slow
@pytest.mark.parametrize(("root", "package"), ROOTS.items())
def test_wheel_contains_exactly_the_package_files(wheel, repository, root, package):
    files = (path.relative_to(repository / root) for path in (repository / root / package).rglob("*") if path.is_file())
    expected = {path.as_posix() for path in files if "__pycache__" not in path.parts}
    assert {f"{package}/__init__.py", f"{package}/py.typed"} <= expected
    assert {path for path in wheel.namelist() if path.startswith(f"{package}/")} == expected


@pytest.mark.slow
def test_entry_points_match_pyproject(wheel, project):
    entry_points = configparser.ConfigParser(delimiters="=")
    entry_points.optionxform = str
    entry_points.read_string(metadata_file(wheel, "entry_points.txt"))
    assert {group: dict(entry_points[group]) for group in entry_points.sections()} == {
        "console_scripts": project["scripts"],
        **project["entry-points"],
    }


def test_metadata_has_name_version_python_and_license(wheel):
    metadata = HeaderParser().parsestr(metadata_file(wheel, "METADATA"))
    assert metadata["Name"] == "quorate-checker"
    assert metadata["Version"] == __version__
    assert metadata["Requires-Python"] == ">=3.15"
    assert metadata["License-Expression"] == "MIT"
    assert metadata["Description-Content-Type"] == "text/markdown"
    assert "The Quorate authors" in metadata_file(wheel, "licenses/LICENSE")
