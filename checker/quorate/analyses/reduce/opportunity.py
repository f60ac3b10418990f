"""Detection of the properties for which `--reduce` would remove something."""

from collections.abc import Sequence

from quorate.analyses.reduce.groups import group_by_cone
from quorate.analyses.reduce.slicing import slice_system
from quorate.compiler.build import ModelBuild
from quorate.host.deadline import Deadline, DeadlineExceeded
from quorate.language.loading.property_selection import non_temporal_properties
from quorate.language.properties.base import Property

MAX_SEPARATE_CONES = 6
"""More properties are sliced together. In a large model, a cone for each takes longer than the search."""


def reducible_properties(
    build: ModelBuild, properties: Sequence[Property], deadline: Deadline | None = None
) -> tuple[Property, ...]:
    """Return the properties whose cone is smaller than the model. If there are none, and `deadline` grants time for
    z3, return all non-temporal properties if a dead-cell rule is proved for them."""
    candidates = non_temporal_properties(properties)
    if len(candidates) > MAX_SEPARATE_CONES:
        sliced = [] if slice_system(build.system(candidates)) is None else list(candidates)
    else:
        sliced = [prop for group in group_by_cone(build, candidates) if group.slice for prop in group.properties]
    if sliced or not candidates or deadline is None:
        return tuple(prop for prop in candidates if prop in sliced)
    # Imported lazily because it loads z3.
    from quorate.analyses.reduce.dead_cells.sweep import sweep_dead_cells

    initial = next(
        (step.state for step in build.model._interpreter.initial_transitions() if step.state is not None), None
    )
    try:
        return candidates if initial and sweep_dead_cells(build.system(candidates), initial, deadline).rules else ()
    except DeadlineExceeded, KeyboardInterrupt:
        return ()
