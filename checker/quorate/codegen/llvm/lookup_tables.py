"""Lookup tables that the generated code fills once, at load time.

The initializers are compiled from the same IR as the code that the tables replace, so the two cannot disagree.
"""

from collections.abc import Iterator
from contextlib import contextmanager

from quorate.codegen.llvm.builder import LLVMBuilder, begin_function
from quorate.codegen.llvm.jit import INIT_FUNCTION
from quorate.codegen.llvm.module import VOID, Module

_INITIALIZER_PREFIX = "fill_"


def has_initializer(module: Module, name: str) -> bool:
    return _INITIALIZER_PREFIX + name in module.functions


@contextmanager
def table_initializer(module: Module, name: str, *, attribute: str = "optsize") -> Iterator[LLVMBuilder]:
    """Add a function that fills one or more tables, and yield a builder for its body. `attribute` is the LLVM
    optimization attribute; the default optimizes for size because most initializers run once."""
    b, _ = begin_function(module, _INITIALIZER_PREFIX + name, VOID)
    b.function.internal = True
    b.function.attributes += ["noinline", attribute]
    yield b
    b.ret_void()
    b.finish()


def emit_module_init(module: Module) -> None:
    """Add the load-time function that calls every table initializer in `module`."""
    b, _ = begin_function(module, INIT_FUNCTION, VOID)
    call_initializers(b)
    b.ret_void()


def call_initializers(b: LLVMBuilder) -> None:
    for name, function in list(b.module.functions.items()):
        if name.startswith(_INITIALIZER_PREFIX):
            b.call(function, [])
