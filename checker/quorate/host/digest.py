"""SHA-256, for the names of cache entries and of generated code."""

from __future__ import annotations

import hashlib


def digest(content: str | bytes) -> str:
    """Return the SHA-256 of bytes, or of text in UTF-8, in hexadecimal."""
    return hashlib.sha256(content.encode() if isinstance(content, str) else content).hexdigest()
