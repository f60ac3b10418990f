"""Equivalence of the parameterized and the fixed-size encoding in all states of a small instance, decided by z3.

Start with `queries`. A new construct is covered if its formulas use the existing types and kinds of symbol. A new kind
of symbol needs a case in `FiniteStructure` and in `Grounder._define`, and a new type in both correspondence modules.
"""
