"""The evaluation of constants in a model's class body, such as `init=` values."""

from typing import Any

from quorate.data.errors import ParameterError
from quorate.host.frozen_dict import frozendict
from quorate.language.declarations import RecordConstant, Resolver
from quorate.language.node_declarations import NodeConstant, Party
from quorate.language.params import Expression
from quorate.language.type_forms.whole_types import EveryValue
from quorate.language.types import RecordValue, to_hashable
from quorate.language.types.python_classes import fields_of, is_data_object


def resolve_constant(value: Any, resolver: Resolver) -> Any:
    """Evaluate a class-body constant, such as an `init=` value, for the resolver's parameter values."""
    match value:
        case Expression():
            return value.resolve(resolver.values)
        case Party():
            return resolver.type(value).unrank(0)
        case NodeConstant(declared, index):
            nodes = resolver.type(declared)
            if index >= nodes.cardinality:
                raise ParameterError(
                    f"an initial value names number {index + 1} of {nodes.describe()}, which has fewer"
                )
            return nodes.unrank(index)
        case RecordConstant(record, fields):
            kind: Any = resolver.type(record)
            # As with a variable, a map field may be initialized with one value for all keys.
            return kind(**{name: kind.fields[name].initial(resolve_constant(item, resolver)) for name, item in fields})
        case RecordValue():
            # A stored NamedTuple would match `tuple()`.
            return value
        case _ if is_data_object(value):
            return type(value)(**{name: resolve_constant(item, resolver) for name, item in fields_of(value).items()})
        case dict() | frozendict():
            entries = ((_expand(key, resolver), resolve_constant(item, resolver)) for key, item in value.items())
            return {key: item for keys, item in entries for key in keys}
        case list() | tuple():
            return tuple(element for item in value for element in _expand(item, resolver))
        case set() | frozenset():
            return {to_hashable(element) for item in value for element in _expand(item, resolver)}
    return value


def _expand(item: Any, resolver: Resolver) -> list[Any]:
    """Evaluate an element of a collection or a key of a dict, which may stand for all values of a type."""
    if not isinstance(item, EveryValue):
        return [resolve_constant(item, resolver)]
    if not resolver.is_concrete:
        raise ParameterError(f"a proof for any size needs an @init method in place of an init= over all of {item.type}")
    return list(resolver.type(item.type))
