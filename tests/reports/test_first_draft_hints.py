"""Declarations that first drafts often contain either work, or get a hint that does."""

import pytest

from quorate import LoadError, check
from quorate.compiler.lint import lint_model
from quorate.language.loading.finder import find_model

HEADER = """\
from http import HTTPStatus

from quorate import Bool, Int, Map, Model, Node, action, invariant
"""


@pytest.fixture
def load(tmp_path_factory):
    def load_source(source):
        path = tmp_path_factory.mktemp("model") / "draft.py"
        path.write_text(HEADER + source, encoding="utf-8")
        return find_model(str(path))

    return load_source


def test_an_enum_of_the_standard_library_is_a_constant(load):
    result = check(
        load("""
class Server(Model):
    status = Int(0, 599, init=0)

    @action()
    def respond(self):
        self.status = int(HTTPStatus.CONFLICT)

    @invariant
    def succeeds(self):
        return self.status != 409
""")
    )
    assert result.trace.steps[-1].state["status"] == 409


def test_the_inner_dict_of_a_map_of_maps_gets_the_outer_keys(load):
    source = """
Server = Node(2)

class Flags(Model):
    seen = Map(Server, Map(Bool(), Int(0, 1)), init=INIT)
"""
    inner = "{False: 0, True: 1}"
    [error] = (item for item in lint_model(load(source.replace("INIT", inner))) if item.code == "Q006")
    rewritten = error.hint.partition("init=")[2].replace("DICT", inner)
    [start] = load(source.replace("INIT", rewritten))().initial_states()
    assert [dict(flags) for flags in start.seen.values()] == [{False: 0, True: 1}] * 2


def test_a_table_of_nodes_works_in_the_method_that_uses_it(load):
    source = """
Site = Node(2, symmetric=False)
{outside}
class Pair(Model):
    visited = Map(Site, Bool(), init=False)

    @action(s=Site)
    def visit_other(self, s):
        {inside}
        self.visited[OTHER[s]] = True

    @invariant
    def not_both(self):
        return not all(self.visited.values())
"""
    table = "A, B = Site; OTHER = {A: B, B: A}"
    with pytest.raises(LoadError) as raised:
        load(source.format(outside=table, inside=""))
    assert "into the methods that use it" in raised.value.diagnostics[0].hint
    result = check(load(source.format(outside="", inside=table)))
    assert [step.action for step in result.trace.steps[1:]] == ["visit_other"] * 2
