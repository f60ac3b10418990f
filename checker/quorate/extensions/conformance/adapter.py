"""The adapter, which connects an implementation to its model for every kind of conformance test."""

import enum
from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from quorate.data.errors import ParameterError, UsageError, did_you_mean, join_names
from quorate.data.trace_values import to_python
from quorate.language.actions import ActionDeclaration
from quorate.language.loading.finder import find_module, split_spec
from quorate.language.model import Model, as_model_instance
from quorate.language.state import Transition, value_to_data


class NotAsTheModel(AssertionError):  # noqa: N818 - a test shows only its message
    """The code took a step that its model forbids. The message lists the steps that lead to it."""

    # pytest prints this module name in front of the class name.
    __module__ = "quorate"


class Adapter:
    """The connection between the code under test and its `model`, which is a class or an instance.

    Tests that drive the code create one adapter per run. Define a method for each action that the code implements. It
    receives the step's arguments by keyword, as plain Python values: a node is its name, and a message has its fields
    as attributes.

    Code that runs on its own reports its steps with `quorate.step`. Lines that it logs, to the logger named `logger` or
    to a file for `quorate check-log`, also count as reports, and `observe` translates them. The actions in `hidden` are
    never reported and may happen at any time. Set `per` to a node type, as in `per = "Order"`, to check a log
    separately for each node of that type.
    """

    model: ClassVar[Model | type[Model]]
    hidden: ClassVar[Sequence[str]] = ()
    logger: ClassVar[str | None] = None
    per: ClassVar[str | None] = None
    log_file: str | None = None
    """The path of the log file that this instance reads. Each file gets an instance of its own."""

    def __init_subclass__(cls) -> None:
        super().__init_subclass__()
        # Accept a single action, because the comma in ("time_out",) is easy to forget.
        hidden = (cls.hidden,) if isinstance(cls.hidden, str | ActionDeclaration) else cls.hidden
        cls.hidden = tuple(map(action_name, hidden))

    def state(self) -> Mapping[str, Any]:
        """Return the code's observable state as plain values by model variable. Omitted variables are not compared."""
        return {}

    def teardown(self) -> None:
        """Shut down the code under test at the end of a run."""

    def observe(self, line: Any) -> Mapping[str, Any] | None:
        """Translate a log line into an event of the model, or return None if the line is irrelevant.

        An event looks like `{"action": "take", "arguments": {"w": "w1"}, "state": {"charges": 0}}`; omit any unknown
        part. The state is the one directly after the action. `line` is a dict if it is a JSON object or a log record
        with `extra` values, and otherwise a string. The default implementation requires every line to be such an event
        already. Add `"time"` if the line has its timestamp in an unusual place.

        If a step has two lines, add `"begins": id` to the first. For the second, return `{"ends": id}` with any
        results, or `{"cancels": id}` if the step definitely did not happen.
        """
        if not isinstance(line, Mapping):
            hint = "define observe(line) to return a dict with action, arguments and state, or None"
            raise UsageError(f"{type(self).__name__} needs an observe method to read plain-text lines", hint=hint)
        return line


def action_name(action: Any) -> Any:
    """Return the name of an action that is given as `"time_out"` or as `JobQueue.time_out`."""
    return action.name if isinstance(action, ActionDeclaration | enum.Enum) else action


def require_adapter_class(adapter: object) -> None:
    """Raise UsageError unless `adapter` is a subclass of Adapter that has a model."""
    if not (isinstance(adapter, type) and issubclass(adapter, Adapter) and hasattr(adapter, "model")):
        hint = "define class Jobs(Adapter) with model = JobQueue"
        raise UsageError("expected a subclass of Adapter with a model attribute", hint=hint)


def find_adapter(spec: str) -> type[Adapter]:
    """Load the adapter class named by `FILE.py`, `FILE.py:NAME` or `pkg.mod:NAME`. Raises LoadError if the module is
    missing or fails to load, and ParameterError if it has no such adapter or the choice is ambiguous."""
    path, name = split_spec(spec)
    module = find_module(path)
    names = [
        key
        for key, member in vars(module).items()
        if isinstance(member, type) and issubclass(member, Adapter) and hasattr(member, "model")
    ]
    if not names:
        hint = "define class Jobs(Adapter) with model = JobQueue"
        raise ParameterError(f"{path} has no adapter with a model", hint=hint)
    if name and name not in names:
        hint = did_you_mean(name, names) or f"it defines {join_names(names)}"
        raise ParameterError(f"{path} has no adapter {name}", hint=hint)
    if not name and len(names) > 1:
        raise ParameterError(f"{path} has {len(names)} adapters", hint=f"choose one: {path}:{names[0]}")
    adapter: type[Adapter] = getattr(module, name or names[0])
    return adapter


def implemented_actions(adapter: type[Adapter]) -> list[str]:
    """Return the actions that the adapter has a method for, excluding names that `Adapter` itself defines. Raises
    UsageError if there are none, or if the adapter does not override `state`."""
    require_adapter_class(adapter)
    model = as_model_instance(adapter.model)
    actions = [action.name for action in model._meta.actions if action.kind != "init"]
    # An action may be named `per` or `log_file`, because only adapters for logs use those attributes.
    reserved = {*dir(Adapter), *Adapter.__annotations__} - {"per", "log_file"}
    implemented = [name for name in actions if name not in reserved and callable(getattr(adapter, name, None))]
    if not implemented:
        hint = f"add methods such as {join_names(actions[:3])}"
        raise UsageError(f"{adapter.__name__} implements no action of {type(model).__name__}", hint=hint)
    if adapter.state is Adapter.state:
        hint = f"define state() to return variables such as {join_names(list(model._meta.variables)[:3])}"
        raise UsageError(f"{adapter.__name__} has no state method, so nothing would be compared", hint=hint)
    return implemented


def adapter_arguments(step: Transition) -> dict[str, Any]:
    return {name: to_python(value_to_data(value)) for name, value in step.arguments.items()}
