"""The hooks that raise ModelFault for a test whose result is the same in every state, such as `node == 1`.

The compiler reports these mistakes in the code that it can read. Other code calls these hooks through `runtime_hooks`.
"""

import enum
import functools
import operator
from collections.abc import Callable, ItemsView, Iterator, Mapping, Set
from types import FunctionType, GeneratorType, MethodType
from typing import Any

from quorate.host.step_polling import polled
from quorate.language.objects.constant_sets import ATOM_CLASSES
from quorate.language.objects.python_sets import AnyOrderSet
from quorate.language.python_types import enum_classes
from quorate.language.runtime.set_order import ascending
from quorate.language.type_forms.aliases import running_model
from quorate.language.types import Compound, ModelFault, NodeValue, SeqValue
from quorate.language.types.networks import ComparableNetwork
from quorate.language.types.python_classes import is_mutable_class
from quorate.language.types.unordered import members
from quorate.language.types.value_kinds import kind_of


def quantify_claims(quantifier: Callable[[Any], bool], items: Any, /) -> bool:
    """Evaluate `any(items)` or `all(items)`, with each item as a `claim`."""
    if type(items) is not GeneratorType and isinstance(items, Mapping | ItemsView):
        raise ModelFault("type", f"{quantifier.__name__} over a map tests its keys: write .values()")
    return quantifier(map(claim, polled(ascending(items))))


def condition(value: Any) -> Any:
    """Return a value that is tested for truth. Raise ModelFault for one that is true regardless of the state."""
    if type(value) in ATOM_CLASSES:
        return value
    if isinstance(value, FunctionType | MethodType):
        raise ModelFault("type", f"{value.__name__} is a function, so it is always true: call it")
    if isinstance(value, Iterator):
        raise ModelFault("type", "an iterator is always true: pass it to any, all or list")
    if type(value) is tuple and value and type(value[0]) is bool and set(map(type, value)) <= {bool, str}:
        raise ModelFault("type", "a tuple is always true: test the condition alone, or join several with `and`")
    return value


def claim(value: Any) -> Any:
    """Like `condition`, for a value that must be true. Only a branch or a loop may test a message or a work list."""
    if type(value) is bool:
        return value
    if type(value) is str and value:
        raise ModelFault("type", f"the string {value!r} is always true: use a boolean")
    if type(value) in (list, set, AnyOrderSet) and set(map(type, members(value))) == {bool}:
        raise ModelFault("type", "a collection of booleans is true even if they are false: pass it to all, any or len")
    return condition(value)


def equal(left: Any, right: Any) -> Any:
    """Evaluate `left == right`. Raise ModelFault if the values are of kinds that are never equal."""
    if type(left) is type(right) is not tuple and (type(left) is not NodeValue or left._type is right._type):
        return left == right
    if _are_unrelated(left, right):
        has_iterator = isinstance(left, Iterator) or isinstance(right, Iterator)
        advice = "pass the iterator to set or list first" if has_iterator else "they are never equal"
        raise ModelFault("type", f"cannot compare {kind_of(left)} with {kind_of(right)}: {advice}")
    if {type(left), type(right)} == {list, tuple}:
        raise ModelFault("type", "a list never equals a tuple in Python")
    for member, text in (left, right), (right, left):
        if isinstance(member, enum.StrEnum) and type(text) is str and _is_misspelled(text, type(member)):
            raise ModelFault("type", f"{type(member).__name__} has no value {text!r}")
    if type(left) is type(right) is tuple and len(left) == len(right):
        # As in Python, the first difference ends the comparison.
        return all(map(equal, left, right))
    # A `Seq` or a `Bag` would answer False without deferring to the network.
    return right == left if isinstance(right, ComparableNetwork) else left == right


def _is_misspelled(text: str, kind: Any) -> bool:
    if text in list(kind):
        return False
    # Until the step ends, a field keeps the member of another Literal that was assigned to it.
    model = running_model()
    others = [] if model is None else _enum_members(model.__class__)
    return not any(text in members and not members.isdisjoint(kind) for members in others)


@functools.lru_cache(maxsize=64)
def _enum_members(model: Any) -> list[set[Any]]:
    return [set(kind) for kind in enum_classes(model)]  # type: ignore[call-overload]


def subject(value: Any, *patterns: Any) -> Any:
    """Return the subject of a `match`. Raise ModelFault if it is of a kind that no value of its `patterns` has."""
    if all(_are_unrelated(value, pattern) for pattern in patterns):
        equal(value, patterns[0])
    for pattern in patterns:
        if isinstance(value, enum.StrEnum) and type(pattern) is str:
            equal(value, pattern)
    return value


def contained(item: Any, container: Any) -> bool:
    """Evaluate `item in container`. Raise ModelFault if no element is of the item's kind."""
    if isinstance(item, enum.StrEnum) and type(container) in (tuple, list, set, AnyOrderSet):
        # Any of the strings may be misspelled.
        for text in sorted(element for element in members(container) if type(element) is str):
            equal(item, text)
    if operator.contains(container if type(container) is range else polled(container), item):
        return True
    is_collection = isinstance(container, (set, list, tuple, Set, Mapping, SeqValue))
    if is_collection and len(container) and all(_are_unrelated(item, element) for element in members(container)):
        elements = kind_of(next(iter(ascending(container))))
        raise ModelFault("type", f"{kind_of(item)} is never in a collection whose elements are each {elements}")
    return False


def identical(left: Any, right: Any) -> bool:
    """Evaluate `left is right`. Two values that were read from the state are never the same Python object."""
    if right is None:
        return left is None
    if not isinstance(left, Compound | NodeValue) or not isinstance(right, Compound | NodeValue):
        if isinstance(left, enum.Enum) or isinstance(right, enum.Enum):
            equal(left, right)
        return left is right
    if not is_mutable_class(left.__class__) or not isinstance(left, Compound) or not isinstance(right, Compound):
        raise ModelFault("type", "`is` cannot compare these values: write ==")
    if left._place is None or right._place is None:
        return left is right
    return left._place.follow().is_same(right._place.follow())


def _are_unrelated(left: Any, right: Any) -> bool:
    kinds = kind_of(left), kind_of(right)
    return None not in kinds and kinds[0] != kinds[1]
