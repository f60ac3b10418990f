"""The examples of python-subset.md and python_examples.md behave as in CPython, and cover its syntax and library."""

import ast
import builtins
import itertools
import random
import re
import textwrap
from pathlib import Path

import pytest

from quorate.compiler.compile import compile_model
from quorate.data.errors import LoadError

pytestmark = pytest.mark.never_sampled

PAGE = (Path(__file__).parents[2] / "docs/reference/python-subset.md").read_text()
EXAMPLES = PAGE + Path(__file__).with_name("python_examples.md").read_text()
MODEL, ENUM, HELPERS, *BLOCKS = re.findall(r"```py\n(.*?)```", EXAMPLES, re.DOTALL)
ACCEPTED = [example for block in BLOCKS for example in block.split("\n\n")]
PAGE_LIMITS, MISTAKES, OTHER_LIMITS = (
    block.split("\n\n") for block in re.findall(r"```diff\n(.*?)```", EXAMPLES, re.DOTALL)
)
LIMITS = [*PAGE_LIMITS, *OTHER_LIMITS]
DIFFS = [*LIMITS, *MISTAKES]
REFUSED = ["\n".join(re.findall(r"(?m)^-(.*)", diff)) for diff in DIFFS]
REWRITES = ["\n".join(re.findall(r"(?m)^\+(.*)", diff)) for diff in DIFFS]

# The page describes these in prose, or they are too rare in a method to need an example.
WITHOUT_EXAMPLE = """
FunctionDef AsyncFunctionDef ClassDef TypeAlias Import ImportFrom Global Nonlocal With AsyncWith AsyncFor Await Yield
YieldFrom TryStar TemplateStr Interpolation
"""


@pytest.fixture
def load(probe, folder):
    """A function that returns the page's model with one action for each body."""

    def with_actions(bodies):
        actions = (
            f"\n    @action(n=N)\n    def example_{number}(self, n):\n{textwrap.indent(body, ' ' * 8)}\n"
            for number, body in enumerate(bodies)
        )
        imports = "from collections import Counter\nfrom enum import IntEnum\nfrom itertools import *\n"
        return probe.load(imports + ENUM + MODEL + HELPERS + "".join(actions), folder)()

    return with_actions


def nodes_of(examples):
    return [node for example in examples for node in ast.walk(ast.parse(example))]


def errors_of(model):
    with pytest.raises(LoadError) as raised:
        compile_model(model)
    return raised.value.diagnostics


@pytest.mark.slow_after_first
@pytest.mark.parametrize("examples", [REWRITES[:3], REWRITES[3:], ACCEPTED], ids=["first", "rewrites", "accepted"])
def test_examples_behave_as_in_cpython(examples, load, probe):
    model = load(examples)
    kernel = probe.Probe(model)
    choose = random.Random(0).choice
    domains = {name: [kind.to_data(value) for value in kind.values()] for name, kind in model._meta.variables.items()}
    # Short sequences are rare among all sequences.
    domains["log"] += [log for log in domains["log"] if len(log) < 2] * 10
    for _ in range(100):
        state = model._interpreter.state_from_data({name: choose(values) for name, values in domains.items()})
        assert probe.differences(kernel, state) == [], state


@pytest.mark.parametrize("example", REFUSED)
def test_a_refusal_has_a_hint_and_is_in_the_right_section(example, load):
    errors = errors_of(load([example]))
    assert errors[0].hint
    assert all(error.is_limit for error in errors) == (example in REFUSED[: len(LIMITS)])


def test_the_page_covers_every_statement_and_expression():
    grammar = {
        kind.__name__ for base in (ast.stmt, ast.expr) for kind in base.__subclasses__() if kind.__module__ == "ast"
    }
    shown = {type(node).__name__ for node in nodes_of([*ACCEPTED, *REFUSED])}
    assert grammar - shown <= set(WITHOUT_EXAMPLE.split())


def test_every_function_and_method_is_shown_or_refused_with_a_hint(load):
    shown = {getattr(node, "id", None) or getattr(node, "attr", None) for node in nodes_of(ACCEPTED)}
    functions = {name for module in (builtins, itertools) for name, value in vars(module).items() if callable(value)}
    calls = [f"y = {name}(self.log)" for name in sorted(functions - shown) if name[0].islower()]
    for variable, kind in [("group", set), ("log", list), ("log", tuple), ("term", dict)]:
        calls += [f"self.{variable}.{name}()" for name in dir(kind) if name not in shown and name[0] != "_"]
    errors = errors_of(load(calls))
    assert len({error.span.line for error in errors if error.hint}) == len(calls) > 50
