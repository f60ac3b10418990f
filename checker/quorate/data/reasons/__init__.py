"""Structured reasons for verdicts, warnings and advice, with the functions that format them as messages.

Engines return these dataclasses, and formatting happens last. To trace a message to its origin, grep for it here and
then find where its class is constructed. Start with `inconclusive`.
"""
