"""A user's text reaches the reader unchanged through source quotes, Markdown, Graphviz and Mermaid."""

import re
import shutil
from pathlib import Path
from xml.etree import ElementTree

import pytest
from markdown_it import MarkdownIt

from quorate.data.errors import Exit
from quorate.language.source.edits import short_diff
from quorate_reports.diagrams.sequence.mermaid import escape_mermaid
from quorate_reports.formats.markdown import code_cell, escape_markdown

COUNTER = '''from quorate import Int, Model, action, invariant, require
{separator}

class Counter(Model):
    a = Int(0, 4, init=0)
    b = Int(0, 3, init=0)

    @action
    def step(self):
        require(self.a < 3)
        self.a += 1
        if self.a*2 > self.b*2 + 1:
            self.b += 1

    @invariant
    def small(self):
        """The counter stays small."""
        return self.a <= {limit}
'''
FOLDERS = """
from enum import Enum

from quorate import Model, Var, action

Folder = Enum("Folder", {names!r})


class Paths(Model):
    folder = Var(Folder, init=Folder.none)

    @action(target=Folder)
    def move(self, target):
        self.folder = target
"""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("separator", ["\f", "# a\u2028b", "# a\x1cb\x85c\vd", '"""a\u2029b"""'], ids=ascii)
def test_characters_that_do_not_end_a_python_line_shift_no_quote(quorate, separator):
    Path("counter.py").write_text(COUNTER.format(separator=separator, limit=1), encoding="utf-8")
    outcome = quorate("check", "counter.py", "--no-z3")
    assert outcome.code == Exit.SAFETY
    assert " a <= 1  is false" in outcome.out
    assert short_diff(f"x = 1 {separator}\n", f"x = 2 {separator}\n") == f"-x = 1 {separator}\n+x = 2 {separator}"


def rendered_cells(markdown):
    """Return the text of the table cells, as an independent parser reads them."""
    tokens = MarkdownIt("commonmark").enable(["table", "strikethrough"]).parse(markdown)
    cells = [tokens[index + 1] for index, token in enumerate(tokens) if token.type == "td_open"]
    return ["".join(child.content for child in cell.children) for cell in cells]


@pytest.mark.parametrize("text", ["a*2 > b*2", "_a_ | __b__", "x[0](y)", "`a` ``b", "<b>&lt;", "C:\\|d", "~~a~~"])
def test_markdown_cell_keeps_text(text):
    assert rendered_cells(f"| a | b |\n|---|---|\n| {escape_markdown(text)} | {code_cell(text)} |") == [text, text]


@pytest.mark.slow
def test_suite_markdown_keeps_a_condition(quorate):
    source = COUNTER.format(separator="", limit=3)
    Path("counter.py").write_text(source)
    Path("quorate.toml").write_text('[[check]]\nmodel = "counter.py"\n')
    quorate("test", "--update", "--workers", 1)
    Path("counter.py").write_text(source.replace("+ 1:", "+ 9:"))
    cells = rendered_cells(quorate("test", "--workers", 1, "--format", "markdown").out)
    assert "self.a*2 > self.b*2 + 9" in cells[-1]


@pytest.mark.slow
@pytest.mark.skipif(shutil.which("dot") is None, reason="graphviz is not installed")
def test_state_graph_keeps_backslashes_in_labels_and_tooltips(quorate):
    names = ["C:\\New", "\\G\\E\\L", "a\\\\b\\"]
    Path("paths.py").write_text(FOLDERS.format(names=["none", *names]))
    assert quorate("show", "paths.py", "-o", "graph.svg").code == Exit.HOLDS
    elements = list(ElementTree.parse("graph.svg").iter())
    labels = [element.text or "" for element in elements if element.tag.endswith("text")]
    tooltips = [element.get("{http://www.w3.org/1999/xlink}title", "") for element in elements]
    for name in names:
        assert any(label.endswith(f"= {name}") for label in labels)
        assert any(f"move({name})" in tooltip for tooltip in tooltips)


@pytest.mark.parametrize("text", ['style:"bold" applied', 'a classDef:"x"', "\ufb02°lt¶ß", "the end; #35;"])
def test_mermaid_text_survives_preprocessing(text):
    """The substitutions are those that Mermaid applies around parsing."""
    line = f"Note over n0: {escape_mermaid(text)}"
    line = re.sub(r"(?:style|classDef).*:\S*#.*;", lambda match: match[0][:-1], line)
    assert "\ufb02°" not in line
    assert re.sub(r"#(\d+);", lambda match: chr(int(match[1])), line) == f"Note over n0: {text}"
