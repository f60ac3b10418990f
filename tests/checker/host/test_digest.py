"""Both ways to a digest give SHA-256: the examples are those of FIPS 180-2, appendix B."""

from quorate.host.digest import LARGE, digest


def test_a_short_text():
    assert digest("abc") == "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"


def test_a_large_one():
    assert LARGE < 10**6
    assert digest(b"a" * 10**6) == "cdc76e5c9914fb9281a1c7e284d73e67f1809a48a497200e046d39ccc7112cd0"
