"""SHA-256 digests for naming cache entries and generated code."""

import hashlib


def digest(content: str | bytes) -> str:
    """Return the hexadecimal SHA-256 of bytes, or of a string encoded as UTF-8."""
    return hashlib.sha256(content.encode() if isinstance(content, str) else content).hexdigest()
