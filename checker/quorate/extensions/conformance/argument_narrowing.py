"""Restriction of an action's argument domains to the observed values, so that Python need not try every combination."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from quorate.codegen.packing.codec import decode
from quorate.extensions.conformance.observation_masks import NoMatchingValue, known_bits
from quorate.language.actions import Action
from quorate.language.collection_arguments import ConstantsDomain
from quorate.language.types import Type, version_types

MIN_VALUES_TO_NARROW = 8
"""Trying every value of a smaller type is cheaper than decoding the observation."""


class _WholeType(ConstantsDomain):
    """All values of an argument's type. Unlike the model's own enumeration, it does not list them in advance."""

    def values(self, state: Mapping[str, Any], kind: Type, arguments: Mapping[str, Any]) -> Iterator[Any]:
        return kind.values()


def narrow_action(action: Action, observed: Mapping[str, Any]) -> Action:
    """Return the action with each fully observed argument fixed. Its choices include all that match `observed`."""
    domains = {
        name: _matching_domain(kind, observed.get(name, ...))
        for name, kind in action.arguments.items()
        if name not in action.contents and not version_types(kind) and kind.cardinality >= MIN_VALUES_TO_NARROW
    }
    return replace(action, contents={**action.contents, **domains}) if domains else action


def _matching_domain(kind: Type, observed: Any) -> ConstantsDomain:
    try:
        bits = known_bits(kind, observed)
    except NoMatchingValue:
        return ConstantsDomain(())
    return ConstantsDomain((decode(kind, bits.value),)) if bits.is_complete else _WholeType(())
