"""The declaration of a process: `@process(i=Worker, fair="weak")` on a generator method."""

import enum
import functools
import inspect
from collections.abc import Callable, Mapping
from types import FunctionType
from typing import Any

from quorate.data.errors import DeclarationError
from quorate.language.actions import Fairness, validate_fairness
from quorate.language.collections import Map
from quorate.language.declarations import Declaration, Resolver, as_declaration
from quorate.language.params import Flag
from quorate.language.types import Type

DONE = "done"
"""The program counter value of a process that has terminated."""


class ProcessLabel(enum.StrEnum):
    """Base class of the enums that list the program counter values of a process."""


@functools.cache
def make_label_enum(name: str, labels: tuple[str, ...]) -> Any:
    """Return the enum of a process's labels. It is cached so that model variants with equal labels share it."""
    factory: Any = ProcessLabel
    return factory(name, {label: label for label in labels})


class Process(Declaration):
    """A sequential process: a state variable with each node's program counter, and one step per yield point."""

    def __init__(self, body: FunctionType, arguments: Mapping[str, Any], fair: Fairness, *, durable: Flag) -> None:
        if inspect.iscoroutinefunction(body) or inspect.isasyncgenfunction(body):
            hint = "write def, and a yield where the code awaits"
            raise DeclarationError("Q610", f"{body.__name__} is async, but a process must be a plain generator", hint)
        # The initial label is only known once the class is built.
        super().__init__(init=..., durable=durable)
        self.body, self.fair = body, fair
        self.arguments = {name: as_declaration(kind) for name, kind in arguments.items()}
        self.label_enum: Any = None
        """The enum of the program counter values."""
        self.steps: dict[str, FunctionType] = {}
        """The step that starts at each yield point, by label."""
        self.choice_domains: dict[str, Any] = {}
        """The types and collections that the yields choose from, by attribute name."""

    def __set_name__(self, owner: type, name: str) -> None:
        super().__set_name__(owner, name)
        # This flag makes `Model` call `build_processes` on the class.
        owner._has_processes = True  # type: ignore[attr-defined]

    def resolve(self, resolver: Resolver) -> Type:
        pc_type = as_declaration(self.label_enum)
        for key in self.arguments.values():
            pc_type = Map(key, pc_type)
        return resolver.type(pc_type)

    def overridden_by(self, body: FunctionType, **changes: Any) -> Process:
        """Return a copy with the body, and optionally the fairness, that a subclass provides."""
        return Process(body, self.arguments, changes.get("fair", self.fair), durable=self.durable)


def process(
    method: Callable[..., Any] | None = None, /, *, fair: Fairness = None, durable: Flag = False, **arguments: Any
) -> Any:
    """Declare a sequential process: a generator method that pauses at each `yield`, run by the node in its argument.

    `yield "take"` labels a yield point and names the step that resumes there; `j = yield "take", self.Job` also chooses
    a job. `self.work[i] == "take"` tests where process `work` of node `i` is. The code between two yields is atomic.

    With `fair="weak"`, each node's process eventually takes a step if it stays enabled. A crash of the node restarts
    the process from the beginning, unless it is `durable=True`.
    """
    validate_fairness(fair, ())
    if len(arguments) > 1 or not (method is None or isinstance(method, FunctionType)):
        hint = "write @process(i=Worker), or @process for a single process"
        raise DeclarationError("Q610", "@process takes at most one keyword argument, its node", hint)

    def declare(body: FunctionType) -> Process:
        return Process(body, arguments, fair, durable=durable)

    return declare if method is None else declare(method)
