"""Detection of records with exactly the fields `tag` and `value`, which have the same data form as a message."""

from quorate.language.model import Model
from quorate.language.types import RecordType, Type

VARIANT_FIELDS = frozenset(("tag", "value"))


def tagged_record_variables(model: Model) -> tuple[str, ...]:
    """Return the state variables whose types contain such a record."""
    return tuple(name for name, kind in model._meta.variables.items() if _has_tagged_record(kind))


def _has_tagged_record(kind: Type) -> bool:
    is_tagged = isinstance(kind, RecordType) and set(kind.fields) == VARIANT_FIELDS
    return is_tagged or any(map(_has_tagged_record, kind.parts))
