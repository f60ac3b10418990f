"""Selection of the properties to check, by name and by kind."""

from collections.abc import Iterable, Sequence

from quorate.data.errors import ParameterError, did_you_mean
from quorate.language.model import Model, derive_model, with_history
from quorate.language.properties.base import Property


def non_temporal_properties(properties: Sequence[Property]) -> tuple[Property, ...]:
    """Return the properties of single states and steps, which the search itself evaluates."""
    return tuple(prop for prop in properties if not prop.is_temporal)


def renamed_properties(properties: Iterable[Property]) -> dict[str, str]:
    """Map each name of an instance that has changed since version 1.6, such as `served(n1)`, to `served(c1)`."""
    return {prop._former_name: prop.name for prop in properties if prop._former_name not in ("", prop.name)}


def select_properties(model: Model, names: Sequence[str] | None, *, temporal: bool = True) -> tuple[Property, ...]:
    """Return the named properties, or all if `names` is None. With `temporal=False`, exclude temporal properties.

    Raises ParameterError for an unknown name, suggesting the nearest one, or for an excluded temporal property.
    """
    declared = {prop.name: prop for prop in model._meta.model_properties()}
    if names is None:
        return tuple(declared.values()) if temporal else non_temporal_properties(tuple(declared.values()))
    renamed = renamed_properties(declared.values())
    names = [renamed.get(name, name) for name in names]
    # The bare name of a property template selects all of its instances, `name(...)`.
    expanded = {name: [key for key in declared if key.startswith(f"{name}(")] for name in names if name not in declared}
    names = [key for name in names for key in expanded.get(name) or [name]]
    for name in names:
        if name not in declared:
            lemmas = [lemma.name for lemma in model._meta.model_lemmas()]
            listing = f"its properties are {', '.join(declared)}" if declared else "it has no properties"
            hint = did_you_mean(name, [*declared, *(lemma for lemma in lemmas if lemma != name)]) or listing
            raise ParameterError(f"{type(model).__name__} has no property {name}", hint=hint)
        if declared[name].is_temporal and not temporal:
            raise ParameterError(f"{name} is a temporal property, which only `quorate check` can verify")
    witnesses = {witness for name in names for witness in declared[name]._witnesses}
    return tuple(prop for name, prop in declared.items() if name in names or name in witnesses)


def usable_lemmas(model: Model) -> tuple[Property, ...]:
    """Return the lemmas that can be evaluated in `model`: all except those that read history that it omits."""
    if model._keeps_history:
        return model._meta.model_lemmas()
    from quorate.language.history.effects import reads_history

    return tuple(lemma for lemma in model._meta.model_lemmas() if not reads_history(type(model), lemma.functions))


def with_selected_lemmas(model: Model, names: Sequence[str] | None) -> Model:
    """Return the model with the lemmas among `names` as properties, and with its history if one of them reads it.

    Raises ParameterError if history is needed and `names` includes a temporal property.
    """
    properties = {prop.name: prop for prop in model._meta.model_properties()}
    unknown = set(names or ()) - properties.keys()
    lemmas = tuple(lemma for lemma in model._meta.model_lemmas() if lemma.name in unknown) if unknown else ()
    if not lemmas:
        return model
    usable = usable_lemmas(model)
    if reader := next((lemma for lemma in lemmas if lemma not in usable), None):
        # History can turn a stuttering step into a step that fairness and temporal properties count.
        others = [name for name in names or () if name not in {lemma.name for lemma in lemmas}]
        for prop in select_properties(model, others):
            if prop.is_temporal:
                message = f"{reader.name} reads history, so it cannot be checked with the temporal property {prop.name}"
                raise ParameterError(message, hint="check them in separate runs")
        model = with_history(model)
    cls = type(model)
    members = {"properties": [*cls._meta.property_list("properties"), *lemmas], "_selected_lemmas": lemmas}
    return derive_model(cls, members)(**model._meta.parameters_in_use)
