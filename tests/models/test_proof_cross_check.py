"""The search that cross-checks a parameterized proof would notice if z3 proved a broken Raft."""

import pytest

from quorate.analyses.prove.defaults import free_parameters
from quorate.analyses.prove.parameterized.small_instance_check import find_contradicting_instance
from quorate.analyses.prove.reachability import StateSpaceCache
from quorate.analyses.suite.shipped import resolve_suite
from quorate.compiler.build import ModelBuild
from quorate.host.deadline import Deadline
from quorate.language.loading.finder import find_model


def is_contradicted(spec):
    build = ModelBuild(find_model(spec)()).with_history()
    properties = [prop for prop in build.model._meta.model_properties() if prop._is_provable]
    free = free_parameters(find_model("raft")(), ())
    with StateSpaceCache(properties) as spaces:
        return (
            find_contradicting_instance(build, free, [prop.name for prop in properties], spaces, Deadline()) is not None
        )


@pytest.mark.slow
def test_a_bug_that_needs_three_servers_is_found():
    assert is_contradicted("raft:DoubleVote")


@pytest.mark.full
def test_most_broken_variants_are_found():
    variants = {check.spec for check in resolve_suite("raft").checks if check.is_broken_variant}
    assert len(variants) == 14
    assert sum(map(is_contradicted, variants)) >= 10
