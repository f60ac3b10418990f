"""A missing capacity or bound is an error whose hint is the user's own declaration, with the number added."""

import pytest

from quorate import LoadError, ParameterError, Seq
from quorate.compiler.compile import compile_model
from quorate.data.errors import DeclarationError
from quorate.language.inspection.unbounded_int import reject_unbounded_ints
from quorate.language.loading.finder import find_model

MODEL = """\
import quorate
from quorate import *

class Sample(Model):
    top = Param(99999)
    Peer = Node(2)
    Big = Int(0, top)
    Data = Message(value=Big)
    done = Bool(init=False)
    {declarations}
"""


@pytest.fixture
def load(tmp_path_factory):
    def of(declarations, **parameters):
        path = tmp_path_factory.mktemp("model") / "sample.py"
        path.write_text(MODEL.format(declarations=declarations))
        model = find_model(str(path))(**parameters)
        reject_unbounded_ints(model)
        compile_model(model)

    return of


# Each declaration has its error code, the declaration that the hint shows, and a word of the number's meaning.
CASES = {
    "x = Set(Int(0, 9999), init=set())": ("Q016", "x = Set(Int(0, 9999), init=set(), capacity=4)", "the set"),
    "x = Map(Peer, Set(Big), init=set())": ("Q016", "x = Map(Peer, Set(Big, capacity=4), init=set())", "the set"),
    "x = Seq(Peer, init=())": ("Q015", "x = Seq(Peer, init=(), max_len=4)", "the sequence"),
    "Log = quorate.Seq(Peer)": ("Q015", "Log = quorate.Seq(Peer, max_len=4)", "the sequence"),
    "x = Seq(Big, init=(1, 2, 3, 4, 5))": ("Q015", "x = Seq(Big, init=(1, 2, 3, 4, 5), max_len=5)", "the sequence"),
    "x = Map(Peer, Seq(Peer), init=())": ("Q015", "x = Map(Peer, Seq(Peer, max_len=4), init=())", "the sequence"),
    "x = Bag(Peer, init=())": ("Q015", "x = Bag(Peer, init=(), capacity=4)", "the bag"),
    "x = Timer(init=9)": ("Q015", "x = Timer(init=9, most=9)", "ticks"),
    "Epoch = Version()": ("Q015", "Epoch = Version(slots=4)", "versions"),
    "x = Int(init=0)": ("Q004", "x = Int(0, 4, init=0)", "highest value"),
    "x = Int(init=-7)": ("Q004", "x = Int(-7, 7, init=-7)", "highest value"),
    "x = Map(Peer, Int(), init=10)": ("Q004", "x = Map(Peer, Int(0, 10), init=10)", "highest value"),
}


@pytest.mark.parametrize("declaration", CASES)
def test_the_hint_shows_a_declaration_that_loads(load, declaration):
    code, repaired, meaning = CASES[declaration]
    with pytest.raises(LoadError) as refusal:
        load(declaration)
    [diagnostic] = refusal.value.diagnostics
    assert diagnostic.code == code
    assert diagnostic.hint.startswith(f"write {repaired}, with your own number")
    assert meaning in diagnostic.hint
    load(repaired)


def test_an_unbounded_named_type_is_repaired_where_it_is_declared(load):
    with pytest.raises(LoadError) as refusal:
        load("Count = Int(); x = Var(Count, init=5)")
    assert refusal.value.diagnostics[0].hint.startswith("write Count = Int(0, 5),")
    load("Count = Int(0, 5); x = Var(Count, init=5)")


def test_a_set_that_a_parameter_makes_too_large_gets_the_same_hint(load):
    with pytest.raises(ParameterError) as refusal:
        load("x = Set(Big, init=set())", top=5000)
    assert refusal.value.hint.startswith("write x = Set(Big, init=set(), capacity=4),")


def test_one_of_several_sets_is_not_guessed(load):
    with pytest.raises(LoadError) as refusal:
        load("Pair = Record(small=Set(Peer), large=Set(Big))")
    assert refusal.value.diagnostics[0].hint.startswith("give it capacity=")


def test_a_call_without_source_names_the_keyword():
    with pytest.raises(DeclarationError) as refusal:
        eval("Seq(bool)", {"Seq": Seq})
    assert refusal.value.hint.startswith("add max_len=4,")
