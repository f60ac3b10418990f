"""The comparison of IR that comes from the cache with IR that is lowered afresh."""

from quorate.compiler.build import ModelBuild
from quorate.compiler.ir_digest import system_digest
from quorate.host.question import question_digest


def search_system(build):
    fallback = build.fallback()
    return build.system() if fallback is None else fallback.system


def assert_same_ir(stored, model):
    """Assert that a build has the IR of a fresh one, also in what `==` ignores."""
    ours, theirs = search_system(stored), search_system(ModelBuild(model))
    assert ours == theirs
    assert question_digest(ours) == question_digest(theirs)
    assert system_digest(ours) == system_digest(theirs)
    assert [site.span for site in ours.sites] == [site.span for site in theirs.sites]
