"""Trace validation: check the log of a program, written in any language, against its model.

Start with `log_check`. It passes the events of each `reader` through `merge` to `trace_validation`.
"""
