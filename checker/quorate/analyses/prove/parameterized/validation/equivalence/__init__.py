"""Equivalence of the parameterized and the fixed-size encoding in all states of a small instance, decided by z3.

Start with `queries`. No code here depends on a construct of the modeling language: a new construct is covered if its
formulas use the existing kinds of symbol. A new kind of symbol needs a case in `Grounder._define`.
"""
