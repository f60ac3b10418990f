"""The sizes of the long differential tests: a fixed sample in the full tier, and everything in `make test-random`."""

import os

IS_OPEN_ENDED = bool(os.environ.get("QUORATE_TEST_RANDOM"))
SAMPLE_RATIO = 10


def scaled(count):
    """Return how many of `count` random examples to try."""
    return count if IS_OPEN_ENDED else -(-count // SAMPLE_RATIO)


def scaled_range(start, stop):
    """Return the seeds to try from a range."""
    return range(start, start + scaled(stop - start))


def _needs_covering(variant):
    return "raft_paper" in variant.__module__ and variant.expected.found_at.get("max_log") != 0


def sample_variants(variants, always=()):
    """Return the broken variants of one protocol on which to compare engines, including those named in `always`."""
    variants = [variant for variant in variants if not _needs_covering(variant)]
    sample = variants[:: 1 if IS_OPEN_ENDED else SAMPLE_RATIO]
    return [variant for variant in variants if variant in sample or variant.__name__ in always]
