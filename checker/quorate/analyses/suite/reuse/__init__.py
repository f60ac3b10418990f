"""The reuse of passing checks. `docs/decisions/0025-jit-and-start-up.md` lists the keys.

A check is reused without compiling its model if no source or constant has changed (`outcomes`), and without searching
if the code that its parameters leave live has not changed (`searches`). Proofs also reuse single obligations.
"""
