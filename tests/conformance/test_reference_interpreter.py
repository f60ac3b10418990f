"""`quorate.check` against a reference interpreter written from the language reference alone, on random models.

The interpreter shares no code with Quorate, so only these tests detect undocumented behavior that all of Quorate's
engines share.
"""

import ast
import contextlib
import itertools
import random
import re
from pathlib import Path

import pytest
from hypothesis import HealthCheck, assume, given, note, settings
from hypothesis import strategies as st
from sample_sizes import scaled

import quorate
from quorate import check
from quorate.compiler import ir, ir_walk
from quorate.compiler.build import ModelBuild
from quorate.compiler.compile import compile_model
from quorate.compiler.ops import COLLECTION_OPERATORS, OPERATORS
from quorate.data.errors import LoadError
from quorate.data.trace import TEMPORAL_KINDS
from quorate.data.verdict import Inconclusive, Violated

REFERENCE = Path(__file__).parents[2] / "docs" / "reference" / "language"
PAGES = "\n".join(page.read_text() for page in sorted(REFERENCE.glob("*.md")))
EXAMPLES = re.sub("#.*", "", " ".join(re.findall(r"```python\n(.*?)```", PAGES, re.DOTALL)))
# Documented constructs that are excluded: those for variants, proofs, diagrams and analyses other than `check`.
UNKNOWN = {
    "with_faults",
    "violates",
    "chance",
    "expected",
    "refines",
    "milestone",
    "linearizable",
    "Assume",
    "History",
    "checkpoint",
    "after_step",
    # The reference interpreter has only `Record` and `|`, which these two are translated to.
    "Tuple",
    "Union",
}
LANGUAGE = {name for name in quorate.__all__ if re.search(rf"\b{name}\b", EXAMPLES)} - UNKNOWN
SETTINGS = {"deadline": None, "suppress_health_check": list(HealthCheck)}


def test_reference_interpreter_imports_nothing_from_quorate():
    for path in Path(__file__).parent.glob("naive*.py"):
        nodes = list(ast.walk(ast.parse(path.read_text())))
        modules = {node.module for node in nodes if isinstance(node, ast.ImportFrom)}
        modules |= {name.name for node in nodes if isinstance(node, ast.Import) for name in node.names}
        assert modules <= {
            "collections",
            "dataclasses",
            "enum",
            "functools",
            "itertools",
            "naive_processes",
            "naive_runs",
            "naive_values",
            "types",
        }


def lively(choose, naive, probe, programs, folder):
    """Return a random model and its reference result, trying up to 12 models to get one with at least 3 levels."""
    pairs = []
    while not pairs or (len(pairs) < 12 and len(pairs[-1][1].levels) < 3):
        text = programs.Writer(choose).model()
        try:
            pairs.append((text, naive.explore(text, most=60)))
        except TypeError, naive.naive_values.UntypedError:
            # The model is ill-typed, as when it adds a list to a tuple, so the compiler must also reject it.
            with pytest.raises(LoadError):
                compile_model(probe.load(text, folder)())
    return pairs[-1]


def traces(result):
    """Return a result's trace lengths in the format of `Found`, and its violated temporal properties."""
    states, failing, steps, runs = {}, {}, {}, set()
    named = {prop.name for prop in result.properties if prop.kind in ("invariant", "reachable")}
    for prop in result.properties:
        trace = prop.verdict.trace if isinstance(prop.verdict, Violated) else prop.witness
        if trace is None:
            continue
        if trace.fault and trace.fault.action in named:
            failing[trace.fault.action] = len(trace.steps)
        elif trace.fault:
            steps["assert" if trace.fault.kind == "assert" else "fault"] = len(trace.steps)
        elif prop.kind in TEMPORAL_KINDS:
            runs.add(prop.name)
        else:
            (steps if prop.kind == "step_invariant" else states)[prop.name] = len(trace.steps)
    return states, failing, steps, runs


def compare(text, found, probe, folder):
    """Assert that `check` agrees with the reference interpreter's result."""
    model = probe.load(text, folder)()
    if found.steps and not found.levels:
        with pytest.raises(LoadError):
            check(model, threads=1, cache_dir=folder, strategy="exact")
        return
    depth = len(found.levels) if not found.complete and not found.steps else None
    result = check(model, keep_going=True, threads=1, cache_dir=folder, max_depth=depth)
    if isinstance(result.verdict, Inconclusive) and "2**61" in result.verdict.reason:
        # The kernel reports an integer overflow and gives no verdict.
        return
    states, failing, steps, runs = traces(result)
    assert states.items() <= found.shortest.items()
    assert failing.items() <= found.failing.items()
    if found.steps:
        # The search stops at the first failing step.
        assert steps
        assert steps.items() <= found.steps.items()
        return
    assert not steps
    # A property that raises in one state and is false in another of the same level may be reported either way.
    assert states.keys() | failing.keys() == found.shortest.keys() | found.failing.keys()
    assert result.levels == tuple(found.levels)
    assert {action.name: action.generated for action in result.actions if action.generated} == found.generated
    assert (result.states.terminal, result.states.cut) == (found.terminal, found.cut)
    assert result.states.generated == found.initial + sum(found.generated.values())
    if found.complete:
        assert runs == {name for name, is_violated in found.runs.items() if is_violated}


def is_beyond_the_reference(model):
    """The reference interpreter tries one order of a set (Q111), and copies an object that has two names (Q509).
    test_set_order.py and the tests of objects compare such code with plain Python."""
    fallback = ModelBuild(model).fallback()
    return fallback is not None and any(limit.code in ("Q111", "Q509") for limit in fallback.limits)


def hold_against(drawn, naive, probe, programs, folder):
    # Use a plain generator, because Hypothesis's would record each of the thousands of draws for a model.
    choose = random.Random(drawn.getrandbits(64))
    text, found = lively(choose, naive, probe, programs, folder)
    note(text)
    try:
        assume(not is_beyond_the_reference(probe.load(text, folder)()))
        compare(text, found, probe, folder)
    except LoadError as refused:
        # Rarely, a random helper has no inferable return type, or a random loop has no bound.
        if not refused.diagnostics:
            raise


@pytest.mark.slow
@settings(max_examples=2, **SETTINGS)
@given(drawn=st.randoms(use_true_random=True))
def test_two_random_models_match_the_reference(drawn, naive, probe, programs, folder):
    hold_against(drawn, naive, probe, programs, folder)


@pytest.mark.slow
@settings(max_examples=12, **SETTINGS)
@given(drawn=st.randoms(use_true_random=True))
def test_random_models_match_the_reference(drawn, naive, probe, programs, folder):
    hold_against(drawn, naive, probe, programs, folder)


@pytest.mark.full
@settings(max_examples=scaled(1_000), **SETTINGS)
@given(drawn=st.randoms(use_true_random=True))
def test_many_random_models_match_the_reference(drawn, naive, probe, programs, folder):
    hold_against(drawn, naive, probe, programs, folder)


PROPERTY_THAT_FAILS = """
class M(Model):
    n = Int(0, 5, init=0)

    @action()
    def up(self):
        require(self.n < 5)
        self.n += 1

    @invariant
    def not_99(m):
        return 6 // (3 - m.n) != 99

    @reachable
    def minus_3(m):
        return 6 // (3 - m.n) == -3

    @invariant
    def small(m):
        return m.n < 5
"""


# Regression: a lasso with a message step failed to replay if an earlier action of the same name took another message
# type, or the same type from another network.
LOOPS_WITH_MESSAGES = """
class M(Model):
    Ask = Message(n=Int(0, 1))
    Nil = Message()
    heard = Bool(init=False)
    one = Network(Ask, Nil, duplicates=False, capacity=1{loss})
    other = Network(Ask, duplicates=False, capacity=1)

    @action()
    def send(self):
        require(len(self.one) + len(self.other) == 0 and not self.heard)
        self.{sent}

    @receive(Nil, fair="weak")
    def hear(self, m):
        self.heard = True

    @receive(Ask, fair="weak")
    def on_ask(self, m):
        pass

    @eventually_always
    def silence(m):
        return len(m.one) + len(m.other) == 0
"""


@pytest.mark.parametrize(("loss", "sent"), [(", loss=True", "one.send(self.Nil())"), ("", "other.send(self.Ask(n=1))")])
def test_lasso_with_a_message_step_is_confirmed(loss, sent, naive, probe, folder):
    text = LOOPS_WITH_MESSAGES.format(loss=loss, sent=sent)
    reference = naive.explore(text)
    assert reference.runs == {"silence": True}
    compare(text, reference, probe, folder)


# Regression: a comprehension took the capacity of the other operand, and overflowed where Python does not.
SETS_OF_ALL = """
class M(Model):
    Item = Int(0, {top})
    few = Set(Item, capacity=2, init=set())
    log = Seq(Item, 4, init=(0, 1, 2, 3))

    @action(x=Int(0, 3))
    def add(self, x):
        require(len(self.few) < 2)
        self.few.add(x)

    @action()
    def keep(self):
        self.few = {made} & self.few

    @invariant
    def greater(m):
        return {made} > m.few

    @action()
    def overflow(self):
        require(len(self.few) == 2{never})
        self.few = {made}
"""


@pytest.mark.slow_after_first
@pytest.mark.never_sampled
@pytest.mark.parametrize("made", ["{x for x in range(4)}", "set(x for x in range(4))", "set(SELF.log)", "{0, 1, 2, 3}"])
@pytest.mark.parametrize("top", [3, 9999])
def test_set_expression_is_not_limited_by_the_other_operands_capacity(top, made, naive, probe, folder):
    for never, fails in ((" and False", {}), ("", {"fault": 3})):
        text = SETS_OF_ALL.format(top=top, made=made, never=never)
        text = text.replace("return set(SELF", "return set(m").replace("SELF", "self")
        reference = naive.explore(text)
        assert reference.steps == fails
        compare(text, reference, probe, folder)


def test_property_that_raises_is_inconclusive(naive, probe, folder):
    """Regression: with `keep_going`, an invariant that raised and was then skipped was reported to hold."""
    compare(PROPERTY_THAT_FAILS, naive.explore(PROPERTY_THAT_FAILS), probe, folder)
    result = check(
        probe.load(PROPERTY_THAT_FAILS, folder)(), keep_going=True, threads=1, cache_dir=folder, strategy="exact"
    )
    verdicts = {prop.name: type(prop.verdict) for prop in result.properties if prop.kind != "fault"}
    assert verdicts == {"not_99": Inconclusive, "minus_3": Inconclusive, "small": Violated}


BODIES = """
If Match For Break Continue Return IfExp Starred ListComp SetComp DictComp GeneratorExp Slice AugAssign Assert
any all sum min max len abs range int set super require within
"""


@pytest.mark.slow
@pytest.mark.never_sampled
def test_random_models_cover_the_whole_language(probe, programs, module, folder):
    """They use every name, method and construct in docs/reference/language/, and every operator."""
    methods = set(re.findall(r"`(?:net)?\.(\w+)\(", PAGES))
    assert {"issubset", "pop", "items", "send"} <= methods
    missing = {*methods, *BODIES.split(), *LANGUAGE}
    operators = {*OPERATORS, *COLLECTION_OPERATORS}
    builtins = module("builtin_programs")
    writers = (programs.Writer, builtins.BuiltinWriter, builtins.CounterWriter)
    for seed, writer in itertools.product(range(300), writers):
        text = writer(random.Random(seed)).model()
        for node in ast.walk(ast.parse(text)):
            missing -= {type(node).__name__, getattr(node, "id", None), getattr(node, "attr", None)}
        if operators:
            with contextlib.suppress(LoadError):
                system = compile_model(probe.load(text, folder)())
                bodies = ir_walk.walk_ir(system.actions + system.properties)
                operators -= {node.operator for node in bodies if isinstance(node, ir.Operate)}
        if not missing and not operators:
            return
    pytest.fail(f"never written: {missing or operators}")
