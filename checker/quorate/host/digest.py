"""SHA-256, for the names of cache entries and of generated code.

`hashlib` loads OpenSSL, which takes as long as Python's own, slower code takes for half a megabyte.
"""

from __future__ import annotations

import importlib
import sys

LARGE = 1 << 17
"""The bytes from which on OpenSSL is worth loading: a model with that much has several such things to name."""
_BUILT_IN = "_sha256" if sys.version_info < (3, 12) else "_sha2"


def digest(content: str | bytes) -> str:
    """The SHA-256 of some bytes, or of a text in UTF-8, in hexadecimal digits."""
    data = content.encode() if isinstance(content, str) else content
    try:
        module = importlib.import_module(_BUILT_IN if len(data) < LARGE else "hashlib")
    except ImportError:
        # Python can be built without its own
        module = importlib.import_module("hashlib")
    digits: str = module.sha256(data).hexdigest()
    return digits
