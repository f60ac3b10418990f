"""Where clocks and locks are found that somebody has put away. Who holds them is remembered from test to test."""

import threading
import time
from types import SimpleNamespace

import pytest

from quorate.analyses.conformance.simulation.reference_patching import HidingPlaces


@pytest.mark.slow
@pytest.mark.parametrize("another", [{time.monotonic: "another"}, {threading.Lock(): "another"}])
def test_what_is_put_away_elsewhere_later_is_found_there(another):
    services = [SimpleNamespace(its=None) for _ in range(3)]
    places = HidingPlaces()

    def found():
        there = places.of([*another])
        for place in there:
            place.exchange(another)
        having = [service.its == "another" for service in services]
        for place in there:
            place.restore()
        assert [service.its in another for service in services] == having
        return having

    (services[0].its,) = another
    for _ in range(3):
        assert found() == [True, False, False]
    (services[1].its,) = another
    assert found() == [True, True, False]
    # it is referred to as often as before, but by another
    services[0].its, services[2].its = None, services[0].its
    for _ in range(3):
        assert found() == [False, True, True]


def test_the_method_of_a_thing_is_found_too():
    lock = threading.Lock()
    service = SimpleNamespace(wait=lock.acquire)
    places = HidingPlaces()
    for _ in range(3):
        (place,) = [one for one in places.of([lock]) if one.method == "acquire"]
        place.exchange({lock: SimpleNamespace(acquire="another")})
        assert service.wait == "another"
        place.restore()
        assert service.wait == lock.acquire
