"""Finding and patching captured references to clocks and locks. Their holders are cached between tests."""

import threading
import time
from types import SimpleNamespace

import pytest

from quorate.extensions.conformance.simulation.reference_patching import PatchSiteFinder


@pytest.mark.slow
@pytest.mark.parametrize("another", [{time.monotonic: "another"}, {threading.Lock(): "another"}])
def test_cached_patch_sites_follow_moved_references(another):
    services = [SimpleNamespace(its=None) for _ in range(3)]
    finder = PatchSiteFinder()

    def found():
        sites = finder.find([*another])
        for site in sites:
            site.patch(another)
        patched = [service.its == "another" for service in services]
        for site in sites:
            site.restore()
        assert [service.its in another for service in services] == patched
        return patched

    (services[0].its,) = another
    for _ in range(3):
        assert found() == [True, False, False]
    (services[1].its,) = another
    assert found() == [True, True, False]
    # The reference count stays the same, but the holder changes.
    services[0].its, services[2].its = None, services[0].its
    for _ in range(3):
        assert found() == [False, True, True]


def test_captured_bound_method_is_patched():
    lock = threading.Lock()
    service = SimpleNamespace(wait=lock.acquire)
    finder = PatchSiteFinder()
    for _ in range(3):
        (site,) = [candidate for candidate in finder.find([lock]) if candidate.method_name == "acquire"]
        site.patch({lock: SimpleNamespace(acquire="another")})
        assert service.wait == "another"
        site.restore()
        assert service.wait == lock.acquire


def test_function_captured_by_a_subclass_is_patched_as_a_static_method():
    class Service(SimpleNamespace):
        now = time.process_time

    replacements = {time.process_time: lambda: "virtual"}
    sites = PatchSiteFinder().find([time.process_time], [replacements, vars(time)])
    for site in sites:
        site.patch(replacements)
    try:
        assert Service().now() == "virtual"
    finally:
        for site in sites:
            site.restore()
