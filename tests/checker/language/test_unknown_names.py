"""A name or keyword that Quorate lacks leads to the right declaration, and one run reports all of them."""

import re

import pytest
from lint_file import lint

import quorate
from quorate import Bool, Model, Network, Node, always, eventually
from quorate.data.errors import DeclarationError
from quorate.host.signatures import signature_of
from quorate.language.hints import foreign_names, keyword_hints
from quorate.language.hints.declaration_hints import hint_for_missing_export

HEADER = """\
from quorate import *
class Sample(Model):
    Worker = Node(2)
    Ping = Message(src=Worker, dst=Worker)
    done = Bool(init=False)
"""


@pytest.fixture
def errors(tmp_path_factory):
    def of(source):
        path = tmp_path_factory.mktemp("model") / "sample.py"
        path.write_text(source)
        return [diagnostic for diagnostic in lint(str(path)) if diagnostic.severity == "error"]

    return of


def decorated(decorator, parameters="self"):
    return f"{HEADER}    {decorator}\n    def method({parameters}):\n        return self.done\n"


# -- keywords

CLOSED_SIGNATURES = """
    Int Bool Map Set Seq Bag Network Node Party Option Var Param Bound Timer Version Assume Random History
    invariant step_invariant reachable constraint chance expected weak strong refines violates milestone linearizable
    table Postgres
""".split()  # noqa: SIM905 - a list literal would take one line for each name


@pytest.mark.parametrize("name", CLOSED_SIGNATURES)
def test_an_unknown_keyword_lists_the_keywords_of_the_signature(errors, name):
    [error] = errors(f"from quorate import {name}\nx = {name}(zzz=1)\n")
    assert error.code in ("Q011", "Q015")
    assert error.message == f"{name} takes no zzz="
    callee = getattr(quorate, name)
    parameters = signature_of(callee.__init__ if isinstance(callee, type) else callee).parameters
    listed = set(re.findall(r"(\w+)=", error.hint))
    assert {key for key, item in parameters.items() if item.kind is item.KEYWORD_ONLY} <= listed <= set(parameters)


def test_a_declaration_lists_its_keywords_without_a_file():
    """A notebook shows the raw exception."""
    with pytest.raises(DeclarationError) as refused:
        Network(lossy=True, fifo=True)
    assert str(refused.value) == "Network takes no lossy= or fifo="
    assert "order=, duplicates=, loss=, capacity=, late= and when_full=" in refused.value.hint
    assert all(model in refused.value.hint for model in keyword_hints.DELIVERY_MODELS)


@pytest.mark.parametrize(
    ("declaration", "advice"),
    [
        ("Network(Ping, lossy=True)", "`loss=True`"),
        ("Network(Ping, duplicating=False)", "`duplicates=False`"),
        ("Network(Ping, ordered=True)", '`order="fifo"`'),
        ("Network(Ping, FIFO=True)", '`order="fifo"`'),
        ("Network(Ping, capacty=2)", "did you mean capacity?"),
        ("Node(2, ordered=True)", "`symmetric=False`"),
        ("Int(min_value=0, max_value=3)", "write lo= instead of min_value=. Write hi="),
        ("Seq(Worker, capacity=2)", "write max_len= instead"),
        ("Set(Worker, max_len=2)", "write capacity= instead"),
        ("Param(2, min=1)", "write minimum= instead"),
        ("Record(ok=Bool(), hidden=True)", "Var("),
    ],
)
def test_a_guessed_keyword_gets_its_replacement_first(errors, declaration, advice):
    [error] = errors(f"{HEADER}    x = {declaration}\n")
    assert (error.code, error.span.text()) == ("Q015", declaration)
    assert advice in error.hint.partition("he keywords of")[0]


@pytest.mark.parametrize(
    ("decorator", "code", "advice"),
    [
        ('@action(fairness="weak")', "Q011", "write fair= instead"),
        ("@action(guard=lambda m: m.done)", "Q011", "require("),
        ("@action(zzz=1)", "Q011", "fair=, fair_per= and rate="),
        ("@receive(Ping, weak=True)", "Q011", 'fair="weak"'),
        ("@process(zzz=1)", "Q011", "fair= and durable="),
        ("@init(zzz=1)", "Q011", "type of a parameter"),
        ('@invariant(name="safe")', "Q011", "uses="),
        ("@eventually(always=True)", "Q008", "@eventually_always"),
        ("@eventually(always=True)", "Q008", "@always_eventually"),
        ("@always(eventually=True)", "Q008", "@always_eventually"),
        ('@always_eventually(fair="weak")', "Q008", '@action(fair="weak")'),
        ("@eventually_always(zzz=3)", "Q008", "quantifies the property over a type"),
        ("@recoverable(zzz=None)", "Q008", "quantifies the property over a type"),
    ],
)
def test_a_setting_that_a_decorator_lacks_is_not_taken_for_an_argument(errors, decorator, code, advice):
    """Regression: `@eventually(always=True)` was told to add a parameter `always`, whose type would be True."""
    [error] = errors(decorated(decorator))
    assert error.code == code
    assert advice in error.hint


@pytest.mark.parametrize("quantifier", [eventually, always])
def test_a_temporal_property_refuses_a_setting_without_a_file(quantifier):
    with pytest.raises(DeclarationError) as refused:
        quantifier(forever=True)(lambda model: True)
    assert "over a type" in refused.value.hint


def test_a_quantified_type_still_asks_for_its_parameter():
    with pytest.raises(DeclarationError) as refused:

        class Sample(Model):
            done = Bool(init=False)

            @eventually(w=Node(2))
            def settles(self):
                return self.done

    assert refused.value.hint == "write def settles(self, w)"


# -- names

GUESSES = [(guess, advice) for row, advice in foreign_names.NAME_ADVICE.items() for guess in row.split()]


def test_a_listed_name_gets_its_advice_in_any_case_and_no_spelling_suggestion():
    assert len(dict(GUESSES)) == len(GUESSES)
    for guess, advice in GUESSES:
        assert {hint_for_missing_export(name) for name in (guess, guess.title(), guess.upper())} == {advice}


@pytest.mark.parametrize(
    ("name", "advice"),
    [
        ("choose", "@init(x=Worker)"),
        ("oneOf", "@action(x=Worker)"),
        ("transition", "(old, new)"),
        ("Channel", "Network("),
        ("Enum", "from enum import Enum"),
        ("proces", "did you mean process?"),
        ("zzz", "quorate help language"),
    ],
)
@pytest.mark.parametrize("form", ["from quorate import {}", "import quorate\nquorate.{}"])
def test_an_unknown_name_gets_advice(errors, form, name, advice):
    [error] = errors(form.format(name))
    assert error.code == "Q002"
    assert advice in error.hint


@pytest.mark.parametrize(("callee", "code"), [("choose", "Q201"), ("quorate.choose", "Q209")])
def test_a_guess_in_a_method_gets_the_same_advice(errors, callee, code):
    [error] = errors(f"import quorate\n{HEADER}    @action\n    def step(self):\n        w = {callee}(self.Worker)\n")
    assert (error.code, error.hint) == (code, hint_for_missing_export("choose"))


def test_a_misspelled_local_is_not_taken_for_a_guess(errors):
    [error] = errors(f"{HEADER}    @action(msgs=bool)\n    def step(self, msgs):\n        self.done = msg\n")
    assert error.hint == "did you mean msgs?"


MANY_GUESSES = """\
import quorate as q
from quorate import Model, choose, Network as Net, transition
from quorate import (
    Message,
    Chan,
)

class Sample(Model):
    Ping = Message()
    network = Net(Ping, lossy=True)
    n = q.Int(0, 3, default=0)
    m = q.Nat()

    @rule
    def step(self):
        self.n = q.oneOf(1, 2)
"""


def test_all_unknown_names_and_keywords_of_a_file_are_reported_together(errors):
    reported = errors(MANY_GUESSES)
    assert [(error.span.line, error.span.text()) for error in reported] == [
        (2, "choose"),
        (2, "transition"),
        (5, "Chan"),
        (10, "Net(Ping, lossy=True)"),
        (11, "q.Int(0, 3, default=0)"),
        (12, "q.Nat"),
        (14, "rule"),
        (16, "q.oneOf"),
    ]
    assert all(error.hint for error in reported)


def test_an_unrelated_failure_is_reported_beside_them(errors):
    reported = errors("x = 1 // 0\nfrom quorate import choose\n")
    assert [error.span.text() for error in reported] == ["1 // 0", "choose"]


@pytest.mark.parametrize(
    "valid",
    [
        "from quorate import language, prove, transaction",
        "try:\n    from quorate import choose\nexcept ImportError:\n    pass",
        "from quorate import Set\ndef Set(size): pass\nSet(size=1)",
        "from quorate import *\nfrom argparse import Namespace as Node\nNode(size=1)",
        "from random import *\nchoice([1])",
        "import quorate as q\ndef first(q): return q.head",
        "from quorate import *\nRecord(size=Int(0, 1), default=Bool())",
        "from quorate import *\nInt(0, 1, **{'init': 0})",
        "from quorate import *\n@action(name=Bool(), guard=bool)\ndef step(self, name, guard): pass",
    ],
)
def test_valid_code_is_not_blamed_for_another_failure(errors, valid):
    [error] = errors(f"{valid}\n1 // 0\n")
    assert error.span.text() == "1 // 0"


# -- the advice compiles

FOLLOWS_THE_ADVICE = """\
from quorate import *

class Base(Model):
    size = Param(3)
    Worker = Node(2)
    Ranked = Node(2, symmetric=False)
    Ping = Message(src=Worker, dst=Worker)
    Ask = Record(key=Bool())
    Vote = Record(ok=Bool())
    last = Var(Ask | Vote, init=Ask(key=False))
    n = Int(0, 3, init=0)
    Small = Int(0, 3)
    done = Map(Worker, Bool(), init=False)
    owner = Var(Worker | None, init=None)
    first = Var(Worker, init=...)
    alarm = Var(Timer(3), init=None, hidden=True)
    seen = History(Bool(init=False))
    network = Network(Ping)

    @init(x=Worker)
    def start(self, x):
        self.first = x

    @action(x=Worker)
    def step(self, x):
        condition = any(self.done[w] for w in self.Worker)
        require(condition)
        self.n += 1

    @action(fair="weak")
    def finish(self):
        require(all(self.done[w] for w in self.Worker))

    @action(fair="strong")
    def retry(self):
        pass

    @receive(Ping)
    def echo(self, m):
        self.network.send(m)

    @process(w=Worker)
    def work(self, w):
        yield "finish_work"
        self.done[w] = True

    @step_invariant
    def grows(old, new):
        return old.n <= new.n

    @invariant
    def is_paid(self):
        return self.n > 0

    @reachable
    def is_served(self):
        return self.n > 1

    served = leads_to(is_paid, is_served)

    @eventually
    def once(self):
        return self.n > 0

    @always_eventually
    def often(self):
        return self.n > 0

    @eventually_always
    def stays(self):
        return self.n > 0

class Unordered(Base):
    Ping = Base.Ping
    network = Network(Ping, duplicates=False)

class Ordered(Base):
    Ping = Base.Ping
    network = Network(Ping, order="fifo")

class Lossy(Base):
    Ping = Base.Ping
    network = Network(Ping, order="fifo", capacity=4, loss=True)
"""


def test_the_code_in_the_advice_compiles(errors):
    tables = (foreign_names.NAME_ADVICE, foreign_names.KEYWORD_ADVICE, keyword_hints.OTHER_KEYWORDS)
    texts = [*(text for table in tables for text in table.values()), *keyword_hints.DELIVERY_MODELS]
    fragments = {fragment for text in texts for fragment in re.findall(r"`(.+?)`", text)}
    assert len(fragments) > 30
    assert {fragment for fragment in fragments if fragment not in FOLLOWS_THE_ADVICE} == set()
    assert errors(FOLLOWS_THE_ADVICE) == []


@pytest.mark.parametrize("guess", ["Dict", "List", "Struct", "SUBSET", "Multiset"])
def test_the_declaration_for_a_guessed_type_compiles(errors, guess):
    declaration = hint_for_missing_export(guess).removeprefix("write ").replace(", init=...", "").replace(", ...", "")
    declaration = re.sub(r"max_len|capacity", "2", re.sub(r"\b[TKV]\b", "Worker", declaration))
    assert errors(f"{HEADER}    Kind = {declaration}\n") == []


def test_advice_on_keywords_names_real_declarations_and_keywords():
    callees = {name for row, _ in foreign_names.KEYWORD_ADVICE for name in row.split()}
    signatures = [keyword_hints.CalleeKeywords(getattr(quorate, name)) for name in (*callees, *CLOSED_SIGNATURES)]
    assert set(foreign_names.RENAMED_KEYWORDS) <= {keyword for signature in signatures for keyword in signature.listed}
