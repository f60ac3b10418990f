"""Compilation of Quorate's own search code, written in a typed subset of Python, to machine code.

An algorithm with linked data structures is unreadable as calls of `LLVMBuilder`, and too slow in CPython.
`primitives.py` defines the subset, `translator.py` emits it as LLVM IR, and `program.py` runs it.
"""
