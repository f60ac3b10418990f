"""Type inference and lowering of a model's Python syntax trees to the IR.

The lowerer is one chain of subclasses, from `scope.Lowerer` to `bodies.BodyLowerer`. Read `bodies` first.
"""
