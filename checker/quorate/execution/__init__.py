"""Native execution: running a model in CPython to replay traces and to match steps.

Start with `native_run.py`, which defines an execution; `rerun.py` replays a saved trace. `trace_building/` turns an
execution into a trace, and `explanation/` says why it violates a property.
"""
