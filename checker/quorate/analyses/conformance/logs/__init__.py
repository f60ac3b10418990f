"""Trace validation: check the log of a program, written in any language, against its model.

Start with `trace_validation`, which consumes the events that `reader` produces.
"""
