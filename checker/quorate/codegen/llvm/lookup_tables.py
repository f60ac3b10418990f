"""Tables that machine code fills once, when it is loaded.

The functions that fill them are emitted like all others, from the same parts of a model, so nothing has a second
meaning.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from quorate.codegen.llvm.builder import Builder, begin_function
from quorate.codegen.llvm.jit import PREPARE
from quorate.codegen.llvm.module import VOID, Module

_FILL = "fill_"


def is_filled(module: Module, name: str) -> bool:
    """True if a module has the function that fills the table of this name."""
    return _FILL + name in module.functions


@contextmanager
def filling(module: Module, name: str, *, effort: str = "optsize") -> Iterator[Builder]:
    """Add the function to a module that fills a table, or several; its body is emitted inside. `effort` is LLVM's name
    for how far it is optimised: most are called once."""
    b, _ = begin_function(module, _FILL + name, VOID)
    b.function.internal = True
    b.function.attributes += ["noinline", effort]
    yield b
    b.ret_void()
    b.finish()


def emit_prepare(module: Module) -> None:
    """Add the function to a module that fills all its tables."""
    b, _ = begin_function(module, PREPARE, VOID)
    for name, function in list(module.functions.items()):
        if name.startswith(_FILL):
            b.call(function, [])
    b.ret_void()
