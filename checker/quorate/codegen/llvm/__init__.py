"""Model-independent LLVM support: building textual LLVM IR, compiling it, and caching and loading the object code.

Start with `builder` for emitting instructions, and with `jit` for turning a module into callable functions.
"""
