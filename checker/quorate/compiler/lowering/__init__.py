"""Type inference and lowering of a model's Python syntax trees to the IR.

Read `bodies` first, then the dispatchers `statements` and `expressions`. Each construct has a module of functions whose
first argument is the `context.LoweringContext`; `values` has the conversions that all of them use.
"""
