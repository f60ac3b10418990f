"""Code generation: compiles the IR of a model to machine code that operates on bit-packed states.

Start with `kernel`, which builds and caches the code; `entry_points` describes the functions that a search calls.
Their emitters use the dispatchers `statements` and `expressions`, whose functions take a `context.EmitContext`.
`collections` and `packing` work on packed values and need only a builder.
"""
