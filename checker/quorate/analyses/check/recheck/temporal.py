"""The recheck of temporal properties: LTL formulas, `recoverable` and refinement."""

from collections.abc import Collection, Container, Mapping

from quorate.analyses.check.recheck.cycles import Arc, Vertex, has_fair_cycle
from quorate.analyses.check.recheck.state_space import FairSteps, LazyStateSpace
from quorate.analyses.check.recheck.tableau import has_violating_execution
from quorate.language.fair_loss import messages_in_transit
from quorate.language.properties.base import Property
from quorate.language.refinement import Refinement
from quorate.language.state import State


def temporal_property_holds(
    space: LazyStateSpace, prop: Property, assumed: Container[str], stopping: Collection[str] = ()
) -> bool:
    """Decide a property. An LTL formula must hold under the `assumed` fairness constraints alone."""
    if isinstance(prop, Refinement):
        return _refines(space, prop)
    if prop.kind == "recoverable":
        return _is_recoverable(space, prop)
    return not has_violating_execution(space, prop.of_runs, assumed, stopping)


def _is_recoverable(space: LazyStateSpace, prop: Property) -> bool:
    states = list(space.reachable())
    recovering = space.states_reaching(state for state in states if space.holds(prop, state))
    return len(recovering) == len(states)


def _refines(space: LazyStateSpace, prop: Refinement) -> bool:
    abstract = LazyStateSpace(prop.abstract_model(space.model), space.budget, with_fairness=True)
    images = {state: prop.abstract_state(space.interpreter.at(state), abstract.model) for state in space.reachable()}
    if not {images[state] for state in space.initial} <= set(abstract.initial):
        return False
    for state, image in images.items():
        allowed = {image, *(target for target, _ in abstract.successors(image).steps)}
        if any(images[target] not in allowed for target, _ in space.successors(state).steps):
            return False
    fairness = {steps for image in images.values() for steps in abstract.successors(image).enabled}
    return not any(_can_starve(space, abstract, images, steps) for steps in fairness)


def _can_starve(
    space: LazyStateSpace, abstract: LazyStateSpace, images: Mapping[State, State], starved: FairSteps
) -> bool:
    """Return True if a fair cycle of the model maps to one that is unfair to some steps of the abstract model."""
    numbers = {state: number for number, state in enumerate(images)}
    graph = []
    for state, image in images.items():
        own = space.successors(state)
        mapped = abstract.successors(image)
        is_enabled = starved in mapped.enabled
        # The cycle must enable the steps somewhere, and excuse them nowhere.
        if Vertex((), mapped.enabled, messages_in_transit(image)).excuses(starved):
            graph.append(Vertex((), own.enabled))
            continue
        postponed = frozenset(() if is_enabled else [starved])
        avoided = {target for target, taken in mapped.steps if starved in taken}
        arcs = [Arc(numbers[target], taken, postponed) for target, taken in own.steps if images[target] not in avoided]
        stuttering = Arc(numbers[state], frozenset(), postponed)
        graph.append(Vertex([*arcs, stuttering], own.enabled, messages_in_transit(state)))
    return has_fair_cycle(graph, space.budget)
