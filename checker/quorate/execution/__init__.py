"""Native execution: running a model in CPython to replay traces and to explain properties and steps. Start with
`native_run`, which defines an execution; `rerun` replays a saved trace, and `explain_property` finds the subexpression
that decides a property."""
