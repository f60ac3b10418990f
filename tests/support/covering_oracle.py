"""The comparison of a covering search with the exact search, in both directions."""

from collections import Counter
from contextlib import closing
from itertools import product

import pytest

from quorate import check
from quorate.analyses.cover.space import CoveredSpace
from quorate.analyses.cover.traces import CoverTraces
from quorate.codegen.packing.buffers import join_words
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.limits import Limits
from quorate.search.options import SearchOptions

QUICK = {"z3_time": 0, "threads": 1, "with_advice": False}


def check_cover(model, on_complete=None, **options):
    """Run a covering search that reports its own traces, not those of a small exact search.

    `on_complete` receives the `CoveredSpace` of a complete search, after an audit and before its memory is released.
    """
    conclude = CoveredSpace.conclude

    def conclude_and_inspect(space, stopped):
        # Unlike `audit=True`, this omits the slow comparison of the kernel with CPython and z3.
        space.is_audited |= on_complete is not None
        conclude(space, stopped)
        if on_complete and space.is_complete:
            on_complete(space)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(CoverTraces, "_shallow_findings", lambda self, max_depth: [])
        patch.setattr(CoveredSpace, "conclude", conclude_and_inspect)
        return check(model, strategy="cover", **QUICK | options)


def stored_states(cover):
    """Yield the local state and the message codes of each model state that a kept state represents."""
    words, parts = cover.layout.local.words, cover.engine.parts
    values = [join_words(value.bits[:words]) for value in parts.values]
    codes = [message.code for message in parts.messages]
    for state in (stored for antichain in cover.engine.store.antichains for stored in antichain.states):
        bits = join_words(state.messages[: state.size])
        messages = frozenset(code for number, code in enumerate(codes) if code and bits >> number & 1)
        for numbers in product(*(tally.values[: tally.size] for tally in state.tallies)):
            yield join_words(state.antichain.key[:words]) + sum(values[number] for number in numbers), messages


def assert_stored_states_are_reachable(space):
    options = SearchOptions(Limits(), keep_going=True, threads=1)
    with closing(BreadthFirstSearch(space.kernel, space.initial, space.dropped, options)) as exact:
        exact.run()
        states = [space.cover.abstract(exact.store.state(number)) for number in range(exact.store.count)]
    stored = set(stored_states(space.cover))
    assert stored
    assert stored <= {(local, frozenset(codes)) for local, codes in states}
    if not space.cover.nodes:
        assert {local for local, _ in stored} == {local for local, _ in states}


def verdicts(result):
    return {item.name: type(item.verdict).__name__ for item in result.properties}


def fired_actions(result):
    return {action.name for action in result.actions if action.generated}


def bounds_hit(result):
    return {(cut.condition, cut.span) for cut in result.cuts}


def assert_coverage_agrees(result, exact, *, has_stubs=False):
    """Compare with the coverage of a complete exact search: each condition of an action either has the same record, or
    is undecided and has only real outcomes."""
    expected = {(point.kind, point.span): point for point in exact.coverage if point.kind != "quantifier"}
    records = (*result.coverage, *result.undecided_coverage)
    recorded = Counter((point.kind, point.span) for point in records)
    # No search records the conditions of code that runs in CPython.
    assert recorded <= Counter(expected.keys()) if has_stubs else recorded == Counter(expected.keys())
    for point in result.coverage:
        assert point == expected[point.kind, point.span]
    for point in result.undecided_coverage:
        real = expected[point.kind, point.span]
        assert point.suspicion
        assert point.was_true <= real.was_true
        assert point.was_false <= real.was_false


def assert_matches_exact(model, exact, *, has_stubs=False, **options):
    """Compare a covering search with the `exact` result of a model that has at most one failure. Return its result."""
    cover = check_cover(model, assert_stored_states_are_reachable, **options)
    assert cover.exit_code == exact.exit_code
    if exact.trace is None:
        assert cover.covering.confirmed >= exact.states.distinct
        assert verdicts(cover) == verdicts(exact)
        assert fired_actions(cover) == fired_actions(exact)
        assert bounds_hit(cover) == bounds_hit(exact)
        assert_coverage_agrees(cover, exact, has_stubs=has_stubs)
    else:
        assert (cover.trace.kind, cover.trace.property) == (exact.trace.kind, exact.trace.property)
        assert len(cover.trace.steps) >= len(exact.trace.steps)
    return cover
