"""Finding and importing models."""
