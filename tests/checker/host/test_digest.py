"""Tests of `digest()` against the SHA-256 test vectors in FIPS 180-2, appendix B."""

from quorate.host.digest import digest


def test_digest_of_str_is_sha256():
    assert digest("abc") == "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"


def test_digest_of_bytes_is_sha256():
    assert digest(b"a" * 10**6) == "cdc76e5c9914fb9281a1c7e284d73e67f1809a48a497200e046d39ccc7112cd0"
