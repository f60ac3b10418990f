"""The operating system layer: processes, memory, files, the console and the shell.

All platform differences live in this package. Start with `processes`.
"""
