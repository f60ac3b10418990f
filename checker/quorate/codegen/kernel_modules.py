"""The assembly of a kernel's entry points and drivers, in one module or in the units of `quorate.codegen.units`."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from quorate.codegen.action_steps import ActionEmitter
from quorate.codegen.block_expansion import emit_expand, update_orbit_size
from quorate.codegen.constraints import DROPPED_CHECK, DROPPED_CHECK_PARAMETERS, emit_dropped_check
from quorate.codegen.coverage import CoveragePlan, plan_coverage
from quorate.codegen.guard_hoisting import schedule_guards
from quorate.codegen.guard_prefilter import GuardPrefilter, emit_prefilters, find_prefilter
from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.jit import ModuleSource
from quorate.codegen.llvm.lookup_tables import emit_module_init
from quorate.codegen.llvm.module import I64, POINTER, VOID, Function, Module, Value
from quorate.codegen.packing.layout import state_layout
from quorate.codegen.state_scans import PropertyCheckEmitter
from quorate.codegen.step_invariants import (
    STEP_CHECK,
    STEP_CHECK_PARAMETERS,
    STUTTER_CHECK,
    StepChecks,
    emit_step_check,
    emit_step_invariants,
    emit_stutter_check,
)
from quorate.codegen.step_memo import shares_step_check
from quorate.codegen.units import ActionPlace, SystemSource, action_units, placed_actions
from quorate.compiler import ir
from quorate.compiler.dead_code import switched_off_prefix
from quorate.compiler.fan_out import max_fan_out


def emit_kernel(module: Module, system: ir.System, *, with_deliveries: bool) -> None:
    """Add the entry points of all actions and properties to `module`. `with_deliveries` adds `expand_deliveries`, a
    variant of `expand` that runs only the actions that receive a message."""
    layout = state_layout(system.variables)
    plans = plan_coverage(system)
    steps = _emit_step_checks(module, system, is_shared=shares_step_check(system, layout))
    reserved = _reserved_steps(system)
    prefilters = []
    for index, (action, has_parts) in enumerate(zip(system.actions, _have_parts(system), strict=True)):
        emitter = ActionEmitter(
            module,
            system,
            layout,
            action,
            index,
            plans[index],
            steps=steps,
            reserved_steps=reserved,
            has_parts=has_parts,
        )
        emitter.emit_function()
        prefilters.append(emitter.prefilter)
    _emit_drivers(module, system, prefilters, with_deliveries=with_deliveries)
    _emit_state_properties(module, system, plans[len(system.actions) :])


def kernel_units(system: ir.System, *, with_deliveries: bool) -> list[ModuleSource]:
    """Return units that together define the functions of `emit_kernel`."""
    step_count = sum(prop.is_step_invariant for prop in system.properties)
    first_word = sum(plan.words for plan in plan_coverage(system)[: len(system.actions)])
    properties = replace(system, actions=())
    return [
        *action_units(system, _emit_action_unit, _have_parts(system), step_count, _reserved_steps(system)),
        SystemSource(_emit_property_unit, properties, first_word, name="properties"),
        # The drivers depend on a little of every action, so their text is their key.
        ModuleSource(str, str(_driver_unit(system, with_deliveries=with_deliveries))),
    ]


def _have_parts(system: ir.System) -> list[bool]:
    """Return, for each action, whether it is one of several parts that receive different types of message."""
    counts = Counter(action.name for action in system.actions)
    return [counts[action.name] > 1 for action in system.actions]


def _reserved_steps(system: ir.System) -> int:
    return max(map(max_fan_out, system.actions), default=0)


def _emit_action_unit(
    module: Module, part: ir.System, places: Sequence[ActionPlace], step_count: int, reserved: int
) -> None:
    layout = state_layout(part.variables)
    shared = Function(module, STEP_CHECK, I64, STEP_CHECK_PARAMETERS) if step_count else None
    dropped = Function(module, DROPPED_CHECK, I64, DROPPED_CHECK_PARAMETERS) if part.constraints else None
    new_emitter = partial(ActionEmitter, steps=StepChecks(step_count, (), shared, dropped), reserved_steps=reserved)
    for action, place, plan in placed_actions(part, places):
        new_emitter(module, part, layout, action, place.index, plan, has_parts=place.details).emit_function()


def _emit_property_unit(module: Module, part: ir.System, first_word: int) -> None:
    _emit_step_checks(module, part, is_shared=True)
    plans = [replace(plan, first_word=first_word + plan.first_word) for plan in plan_coverage(part)]
    _emit_state_properties(module, part, plans)


def _driver_unit(system: ir.System, *, with_deliveries: bool) -> Module:
    module = Module()
    Function(module, STUTTER_CHECK, VOID, {"job": POINTER})
    prefilters = []
    for index, action in enumerate(system.actions):
        Function(module, f"expand_{index}", I64, {"job": POINTER})
        live = switched_off_prefix(action) or action
        prefilters.append(find_prefilter(live, schedule_guards(live, system.variables)))
    _emit_drivers(module, system, prefilters, with_deliveries=with_deliveries)
    emit_module_init(module)
    return module


def _emit_step_checks(module: Module, system: ir.System, *, is_shared: bool) -> StepChecks:
    layout = state_layout(system.variables)
    invariants = emit_step_invariants(module, system, layout)
    emit_stutter_check(module, system, layout, invariants)
    shared = emit_step_check(module, system, layout, invariants) if is_shared else None
    dropped = emit_dropped_check(module, system, layout) if system.constraints else None
    return StepChecks(len(invariants), invariants, shared, dropped)


def _emit_state_properties(module: Module, system: ir.System, plans: Sequence[CoveragePlan]) -> None:
    layout = state_layout(system.variables)
    for index, prop in enumerate(system.properties):
        if not prop.is_step_invariant:
            PropertyCheckEmitter(module, system, layout, index, plans[index]).emit_function()


def _emit_drivers(
    module: Module, system: ir.System, prefilters: Sequence[GuardPrefilter | None], *, with_deliveries: bool
) -> None:
    """Add the functions that run the `expand_K` of all actions, which have these `prefilters`."""
    layout = state_layout(system.variables)
    plans = plan_coverage(system)
    stutter = module.functions[STUTTER_CHECK]
    expansions = [module.functions[f"expand_{index}"] for index in range(len(system.actions))]
    has_parts = _have_parts(system)
    last_parts = {action.name: index for index, action in enumerate(system.actions) if has_parts[index]}
    expand = partial(emit_expand, module, last_parts=last_parts.values())

    def emit_strip_prologue(b: LLVMBuilder, job: Value) -> None:
        b.call(stutter, [job])

    def emit_state_prologue(b: LLVMBuilder, job: Value) -> None:
        update_orbit_size(b, job)
        b.call(stutter, [job])

    tests = {index: test for index, test in enumerate(prefilters) if test is not None}
    filters = emit_prefilters(module, system, layout, tests, plans) if tests else None
    expand(expansions, prefilters=filters, before_strip=emit_strip_prologue)
    expand(expansions, name="expand_canonical", strip=1, prefilters=filters, before_strip=emit_state_prologue)
    if with_deliveries:
        receiving = {index for index, action in enumerate(system.actions) if action.receives is not None}
        deliveries = [function if index in receiving else None for index, function in enumerate(expansions)]
        tests = {index: test for index, test in tests.items() if index in receiving}
        filters = emit_prefilters(module, system, layout, tests, plans, "delivery_prefilters") if tests else None
        expand(deliveries, name="expand_deliveries", prefilters=filters, before_strip=emit_strip_prologue)
