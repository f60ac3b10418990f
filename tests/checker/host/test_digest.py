"""The digest is SHA-256: the examples are those of FIPS 180-2, appendix B."""

from quorate.host.digest import digest


def test_text():
    assert digest("abc") == "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"


def test_bytes():
    assert digest(b"a" * 10**6) == "cdc76e5c9914fb9281a1c7e284d73e67f1809a48a497200e046d39ccc7112cd0"
