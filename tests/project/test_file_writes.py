"""Files in a user's project are written only by `write_user_file`."""

import ast
import re

import pytest

WRITERS = {
    "checker/quorate/host/user_files.py": "write_user_file itself",
    "checker/quorate/host/bug_log.py": "a temporary log, only in these tests",
    "checker/quorate/host/cache.py": "the cache",
    "checker/quorate/analyses/disk_search/": "the locked folder of a stored search",
    "checker/quorate/analyses/mutation/mutant_task.py": "temporary copies of mutants",
    "checker/quorate/analyses/diff/tla/tlc.py": "a temporary TLC configuration",
    "checker/quorate/host/lazy_checkout.py": "temporary copies of committed files",
    "checker/quorate/smt/query_files.py": "files named by their content, in a folder without earlier queries",
    "reports/quorate_reports/cli/main.py": "the null device",
    "reports/quorate_reports/commands/suite/github.py": "the job summary, a file of GitHub's runner",
    "reports/quorate_reports/extensions/conformance/pytest_plugin.py": "a temporary file for the parent process",
    "reports/quorate_reports/extensions/playground/playground.py": "the browser's in-memory file system",
}
"""The modules that write files directly, and what they write."""
WRITING_CALL = re.compile(r".*\.write_bytes|replace_file|os\.(replace|rename|truncate)|shutil\.(copy\w*|move)")


def writes_file(call: ast.Call) -> bool:
    name = ast.unparse(call.func)
    if name.rpartition(".")[2] in ("open", "fdopen"):
        arguments = [*call.args, *(keyword.value for keyword in call.keywords if keyword.arg == "mode")]
        modes = [str(node.value) for node in arguments if isinstance(node, ast.Constant)]
        return any(re.fullmatch(r"[wax][bt+]*|r[bt]?\+[bt]?", mode) for mode in modes)
    # Reports have a `write_text` method too, with more arguments.
    return bool(WRITING_CALL.fullmatch(name)) or (name.endswith(".write_text") and len(call.args) == 1)


def direct_writes(source: str) -> list[int]:
    if not re.search(r"open\(|write_(text|bytes)|replace_file|os\.(replace|rename|truncate)|shutil\.", source):
        return []
    return [node.lineno for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Call) and writes_file(node)]


@pytest.mark.slow
def test_only_listed_modules_write_files_directly(repository):
    places = [
        f"{path.relative_to(repository).as_posix()}:{line}"
        for root in ("checker", "reports")
        for path in (repository / root).rglob("*.py")
        for line in direct_writes(path.read_text("utf-8"))
    ]
    assert [place for place in places if not place.startswith(tuple(WRITERS))] == []
    assert [writer for writer in WRITERS if not any(place.startswith(writer) for place in places)] == []


@pytest.mark.parametrize("call", ["p.write_text(t)", "open(p, 'w')", "p.open(mode='ab')", "shutil.copy(a, b)"])
def test_direct_write_is_detected(call):
    assert direct_writes(f"p.open('rb')\n{call}") == [2]
