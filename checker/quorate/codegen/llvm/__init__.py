"""LLVM infrastructure."""
