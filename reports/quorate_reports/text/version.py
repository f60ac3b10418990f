"""The release number. The build reads it from here, and no stored file records it."""

__version__ = "2.0.0"
