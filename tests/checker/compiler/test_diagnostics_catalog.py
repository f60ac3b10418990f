"""The diagnostics catalog: each example is reported with its code and severity at the marked location."""

import re

import pytest
from lint_file import lint

from quorate.analyses.prove.parameterized.parametric_model import parameterize_model
from quorate.compiler.build import ModelBuild
from quorate.compiler.diagnostics.errors_page import documented_entries
from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model

MARK = re.compile(r"^ *#( *)(\^+)$")


def marked(source):
    """Return the line, start column and end column that the `^^^` marker in a source points to."""
    lines = source.splitlines()
    [(number, mark)] = [(n, line) for n, line in enumerate(lines, start=1) if MARK.match(line)]
    return number - 1, mark.index("^"), len(mark)


@pytest.fixture
def written(tmp_path):
    def write(source):
        path = tmp_path / "example.py"
        path.write_text(source)
        return path

    return write


def found_in(path, entry):
    if entry.code == "Q911":
        return [ModelBuild(find_model(str(path))).fallback().note]
    if entry.free_parameter is None:
        return lint(str(path))
    with pytest.raises(LoadError) as refused:
        parameterize_model(find_model(str(path))(), [entry.free_parameter])
    return refused.value.diagnostics


@pytest.mark.slow_after_first
@pytest.mark.parametrize("entry", documented_entries(), ids=lambda entry: entry.code)
def test_each_example_reports_its_code_at_the_marked_span(entry, written):
    source = entry.source()
    found = [d for d in found_in(written(source), entry) if d.code[:2] != "Q9" or entry.code[:2] == "Q9"]
    assert [d.code for d in found] == [entry.code], [d.render() for d in found]
    [diagnostic] = found
    span = diagnostic.span
    line, first, last = marked(source)
    assert (span.line, span.column) == (line, first)
    # For a multi-line span, the marker covers only the first line.
    assert last == (span.end_column if span.end_line == line else len(span.source_line()))
    assert diagnostic.severity == entry.severity
    assert diagnostic.message


def test_codes_are_unique_and_well_formed():
    codes = [entry.code for entry in documented_entries()]
    assert len(set(codes)) == len(codes) >= 30
    assert all(re.fullmatch(r"Q\d{3}", code) for code in codes)


def test_error_reference_page_is_up_to_date(repository):
    from quorate.compiler.diagnostics.errors_page import render_errors_page

    assert (repository / "docs" / "reference" / "errors.md").read_text() == render_errors_page(), "run `make docs`"
