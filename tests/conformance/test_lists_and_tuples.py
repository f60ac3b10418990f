"""Python distinguishes lists from tuples, but the engines do not.

The tests combine all pairs of sequence expressions. The compiler must reject exactly the combinations on which Python
and the engines would differ. Regression: `[x for x in m.q if x > 1] == ()` held in every state, although it is always
false in Python.
"""

import itertools

import pytest

from quorate.data.errors import LoadError

pytestmark = pytest.mark.never_sampled

MODEL = """
class M(Model):
    Small = Int(0, 2)
    q = Seq(Small, 2, init=())
    rows = Set(Seq(Small, 2), init={{(1,), (2, 1)}})
    full = Bool(init=False)

    def either(self):
        if self.full:
            return [1, 2]
        return (1,)

    @action(x=Int(1, 2))
    def put(self, x):
        require(len(self.q) < 2)
        self.q.append(x)
        self.full = len(self.q) == 2

{properties}
"""

PROPERTY = """
    @invariant
    def p{number}(m):
        return {text}
"""

SEQUENCES = [
    "m.q", "m.q[1:]", "(m.q + [1])", "[]", "()", "[1]", "(1, 2)", "[1, 2][:1]", "[x for x in m.q]", "list(m.q)",
    "tuple(m.q)", "tuple(x for x in m.q)", "([1] + [2])", "m.either()", "(m.q if m.full else [1])",
]  # fmt: skip

# For each form, a predicate on the operands' Python types that is true if Python and the engines agree.
SAME = {
    "{0} == {1}": lambda one, other: {one, other} != {list, tuple},
    "[{0}] != [{1}]": lambda one, other: {one, other} != {list, tuple},
    "{0} in ((2,), {1})": lambda one, other: one is not list and {one, other} != {list, tuple},
    "len({0} + {1}) == 2": lambda one, other: {one, other} != {list, tuple},
    "{0} in {{(1,), {1}}}": lambda one, other: list not in (one, other),
    "({0} in m.rows) == ({1} in m.rows | {{(7,)}})": lambda one, other: True,
}


@pytest.fixture(scope="module")
def kinds(probe, folder):
    """The Python types that each sequence expression has, over all states."""
    model = probe.load(MODEL.format(properties=""), folder)()
    states = list(model.initial_states())
    for state in states:
        states += [step.state for step in model.successors(state) if step.state not in states]
    return {text: {type(eval(text, {"m": model.at(state)})) for state in states} for text in SEQUENCES}


def expected(form, kinds, sequences=SEQUENCES):
    """Map each instance of a form to True if it means the same in Python and in the engines."""
    return {
        form.format(one, other): all(SAME[form](*pair) for pair in itertools.product(kinds[one], kinds[other]))
        for one, other in itertools.product(sequences, repeat=2)
    }


def model_of(texts, probe, folder):
    properties = (PROPERTY.format(number=number, text=text) for number, text in enumerate(texts))
    return probe.load(MODEL.format(properties="".join(properties)), folder)()


@pytest.mark.slow_after_first
@pytest.mark.parametrize("form", SAME)
def test_expression_that_depends_on_list_versus_tuple_is_rejected(form, kinds, probe, folder):
    texts = expected(form, kinds)
    with pytest.raises(LoadError) as caught:
        # The extra expression ensures that every form has at least one error.
        probe.compile_model(model_of([*texts, "[] == ()"], probe, folder))
    diagnostics = caught.value.diagnostics
    assert {diagnostic.code for diagnostic in diagnostics} <= {"Q313", "Q314"}
    lines = {diagnostic.span.source_line().strip().removeprefix("return ") for diagnostic in diagnostics}
    assert lines == {text for text, same in texts.items() if not same} | {"[] == ()"}


@pytest.mark.slow
def test_sample_of_accepted_expressions_matches_python(kinds, probe, folder):
    few = ["m.q", "[x for x in m.q]", "tuple(m.q)"]
    accepted = [text for form in SAME for text, same in expected(form, kinds, few).items() if same]
    assert len(accepted) > 30
    assert probe.agree(probe.Probe(model_of(accepted, probe, folder))) == 7


@pytest.mark.full
@pytest.mark.parametrize("form", SAME)
def test_all_accepted_expressions_match_python(form, kinds, probe, folder):
    accepted = [text for text, same in expected(form, kinds).items() if same]
    assert probe.agree(probe.Probe(model_of(accepted, probe, folder))) == 7
