"""In-place redirection of built-in functions, which reaches every reference to them, even one that C code holds.

time-machine does the same for the wall clock, but leaves out the monotonic clocks and `sleep`.
"""

from __future__ import annotations

import ctypes
import types
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from quorate.data.errors import UsageError

METH_VARARGS_AND_KEYWORDS = 0x0003
"""The calling convention `function(self, args, kwargs)`, which is also the signature of `PyObject_Call`."""


class PyMethodDef(ctypes.Structure):
    """CPython's description of a C function."""

    _fields_ = (
        ("name", ctypes.c_char_p),
        ("function", ctypes.c_void_p),
        ("flags", ctypes.c_int),
        ("doc", ctypes.c_char_p),
    )


class PyCFunctionFields(ctypes.Structure):
    """The fields of CPython's `PyCFunctionObject` that follow the object header."""

    _fields_ = (
        ("definition", ctypes.c_void_p),
        ("receiver", ctypes.c_void_p),
        ("module", ctypes.c_void_p),
        ("weak_references", ctypes.c_void_p),
        ("vectorcall", ctypes.c_void_p),
    )


class BuiltinRedirection:
    """A redirection of one built-in function of a module. It must live as long as the process.

    `replacement` receives a copy of the function that is never redirected, followed by the caller's arguments.
    """

    def __init__(self, module: types.ModuleType, name: str, replacement: Callable[..., Any]) -> None:
        function = getattr(module, name)
        self._function, self._fields = function, _fields_of(function, f"{module.__name__}.{name}")
        new_function = ctypes.PYFUNCTYPE(ctypes.py_object, ctypes.c_void_p, ctypes.py_object, ctypes.py_object)
        copy = new_function(("PyCFunction_NewEx", ctypes.pythonapi))
        self.real: Callable[..., Any] = copy(self._fields.definition, function.__self__, function.__module__)
        original = PyMethodDef.from_address(self._fields.definition)
        call = ctypes.cast(ctypes.pythonapi.PyObject_Call, ctypes.c_void_p)
        self._definition = PyMethodDef(original.name, call, METH_VARARGS_AND_KEYWORDS, original.doc)
        # The function is printed and pickled as before only if its receiver is a module.
        methods = {"__call__": staticmethod(types.MethodType(replacement, self.real))}
        self._receiver = type("CallableModule", (types.ModuleType,), methods)(function.__module__)
        # The function object owns a reference to its receiver.
        ctypes.pythonapi.Py_IncRef(ctypes.py_object(self._receiver))

    @contextmanager
    def applied(self) -> Iterator[None]:
        """Redirect all calls of the function, in all threads, during this block."""
        fields = self._fields
        saved = fields.definition, fields.receiver, fields.vectorcall
        redirected = ctypes.addressof(self._definition), id(self._receiver), None
        try:
            # One line without calls, so that no other thread or signal handler sees a partial update.
            fields.definition, fields.receiver, fields.vectorcall = redirected
            yield
        finally:
            fields.definition, fields.receiver, fields.vectorcall = saved


def _fields_of(function: object, name: str) -> PyCFunctionFields:
    """Return a writable view of a built-in function, after checking that it has the expected memory layout."""
    if type(function) is not types.BuiltinFunctionType:
        hint = "import quorate.schedules at the top of the test module, before any clock is mocked"
        raise UsageError(f"cannot simulate {name}, because it has been replaced by {function!r}", hint=hint)
    fields = PyCFunctionFields.from_address(id(function) + object.__basicsize__)
    has_expected_size = type(function).__basicsize__ == object.__basicsize__ + ctypes.sizeof(fields)
    if not has_expected_size or (fields.receiver, fields.module) != (id(function.__self__), id(function.__module__)):
        raise UsageError(f"cannot simulate {name} on this Python", hint="use CPython 3.11 to 3.14")
    return fields
