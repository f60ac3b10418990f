"""Helpers that compare the compiled kernel with native Python, the reference, on one state at a time.

`Probe` queries the kernel. An `Answer` records what an action does in a state, up to its first runtime error: the
successors in order (without self-loops, which the kernel counts but does not emit), the number of steps, the number
pruned by `within`, the states dropped by each constraint, and the kind of error. A property evaluates to True, False or
the kind of its error.
"""

import ctypes
import functools
import hashlib
import importlib.util
import inspect
import sys
from collections import Counter
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field, replace
from unittest.mock import patch

from quorate.codegen.coverage import decode_coverage
from quorate.codegen.kernel import build_kernel
from quorate.codegen.kernel_abi import ExpansionStop, Job, StepResult, stutter_words
from quorate.compiler.compile import compile_model
from quorate.data.errors import LoadError
from quorate.language.actions import StepDisabled, StepPruned
from quorate.language.runtime.runtime_errors import classify_exception

BUFFER = 1 << 14
COVERAGE_WORDS = 1024


@dataclass
class Answer:
    states: list = field(default_factory=list)
    generated: int = 0
    cuts: int = 0
    dropped: dict = field(default_factory=dict)
    fault: str | None = None


class Probe:
    """The compiled kernel of a model, queried about one concrete state at a time."""

    def __init__(self, model):
        self.model = model
        self.system = compile_model(model)
        states = tuple(prop for prop in self.system.properties if prop.kind != "step_invariant")
        # Build optimized code, as long searches do, because optimization exposes undefined behavior.
        build = functools.partial(build_kernel, cache_dir=None, quick=False)
        # Omit step invariants, because a violation would end the expansion early.
        self.kernel = build(replace(self.system, properties=states))
        self.checking_steps = build(self.system) if states != self.system.properties else None
        words = self.kernel.layout.words
        self.room = BUFFER + self.kernel.fan_out
        self.store = (ctypes.c_uint64 * words)()
        self.buffer = (ctypes.c_uint64 * ((self.room + 1) * words))()
        self.origins = (ctypes.c_uint64 * (self.room + 1))()
        self.live = (ctypes.c_uint8 * 1)()
        # Coverage persists across states, as in a search, because it determines what the kernel skips.
        self.coverage = (ctypes.c_uint64 * COVERAGE_WORDS)()
        self.native_conditions = set()
        self.encoded = None, ()

    def encode(self, state):
        # Cache the last encoding, because each state is queried many times.
        if state is not self.encoded[0]:
            self.encoded = state, self.kernel.codec.encode(state)
        return self.encoded[1]

    def decode(self, words):
        return self.kernel.codec.decode(words, self.model._meta.variables)

    def _run(self, entry, state, *, still=False, coverage=None):
        """Run a kernel entry point on one state. Return the job, the counters of pruned steps and dropped states, and
        the entry point's result.

        With `still`, first evaluate the step invariants on the stuttering step. `coverage` is updated in place.
        """
        self.store[:] = self.encode(state)
        cuts = (ctypes.c_uint64 * max(1, len(self.system.sites)))()
        dropped = (ctypes.c_uint64 * max(1, len(self.system.constraints)))()
        job = (ctypes.c_uint64 * Job.CELLS)()
        job[Job.STORE], job[Job.LIVE] = ctypes.addressof(self.store), ctypes.addressof(self.live)
        job[Job.BUFFER], job[Job.ORIGINS] = ctypes.addressof(self.buffer), ctypes.addressof(self.origins)
        job[Job.PRUNED], job[Job.DROPPED] = ctypes.addressof(cuts), ctypes.addressof(dropped)
        coverage = coverage or (ctypes.c_uint64 * COVERAGE_WORDS)()
        job[Job.COVERAGE] = ctypes.addressof(coverage)
        noted = self._noted(state) if still else None
        job[Job.STUTTER] = ctypes.addressof(noted) if still else 0
        job[Job.CAPACITY], job[Job.END] = self.room, 1
        # A violation in a dropped state would end the expansion early. `test_dropped_steps.py` covers those.
        ignored = (ctypes.c_uint8 * len(self.system.properties))(*[1] * len(self.system.properties))
        job[Job.IGNORED] = ctypes.addressof(ignored)
        returned = entry(ctypes.addressof(job))
        return job, cuts, dropped, returned

    def _noted(self, state):
        """Evaluate the step invariants on the stuttering step of `state`, and return one byte for each."""
        self.store[:] = self.encode(state)
        count = sum(prop.kind == "step_invariant" for prop in self.system.properties)
        noted = (ctypes.c_uint8 * (8 * stutter_words(count)))()
        job = (ctypes.c_uint64 * Job.CELLS)()
        job[Job.STORE], job[Job.STUTTER], job[Job.END] = ctypes.addressof(self.store), ctypes.addressof(noted), 1
        self.checking_steps.code.function("check_stuttering", None, [ctypes.c_void_p])(ctypes.addressof(job))
        return noted

    def _fault(self, job):
        return self.system.sites[job[Job.DETAIL]].kind if job[Job.STOP_REASON] == ExpansionStop.FAULT else None

    def steps(self, state):
        """Map each action name to its `Answer` in `state`."""
        answers = {}
        for action, expand in zip(self.system.actions, self.kernel.expand, strict=True):
            answer = answers.setdefault(action.name, Answer())
            if answer.fault:
                continue
            job, cuts, dropped, _ = self._run(expand, state, coverage=self.coverage)
            words = self.kernel.layout.words
            for at in range(job[Job.FILLED]):
                answer.states.append(self.decode(self.buffer[at * words : (at + 1) * words]))
            answer.cuts += sum(cuts)
            answer.generated += job[Job.GENERATED]
            for prop, count in zip(self.system.constraints, dropped, strict=False):
                answer.dropped[prop.name] = answer.dropped.get(prop.name, 0) + count
            answer.fault = self._fault(job)
        return answers

    def conditions(self):
        """Return the (line, value) pairs of every `require` and `within` evaluated so far."""
        sites, seen = self.kernel.system.sites, set()
        for site, *values in decode_coverage(self.kernel.coverage_plans, list(self.coverage)):
            if sites[site].kind in ("require", "within"):
                line = sites[site].span.line
                seen |= {(line, value) for value, found in zip((True, False), values, strict=True) if found}
        return seen

    def values(self, state):
        """Map the name of each state property to its value in `state`."""
        values = {}
        for prop, check in zip(self.kernel.system.properties, self.kernel.check, strict=True):
            job, _, _, returned = self._run(check, state, coverage=self.coverage)
            # A check stops at the first state that it reports, so 1 means that it passed the only state.
            silent = returned == 1
            value = silent if prop.kind == "invariant" else not silent
            values[prop.name] = self._fault(job) or value
        return values

    def step_values(self, state, new):
        """Map the name of each step invariant to its value on the step from `state` to `new`."""
        if self.checking_steps is None:
            return {}
        words = ctypes.c_uint64 * self.kernel.layout.words
        old, new = words(*self.encode(state)), words(*self.encode(new))
        found, noted = {}, iter(self._noted(state))
        arguments = [ctypes.c_void_p, ctypes.c_void_p, ctypes.c_uint8]
        for number, prop in enumerate(self.system.properties):
            if prop.kind == "step_invariant":
                ask = self.checking_steps.code.function(f"step_{number}", ctypes.c_int64, arguments)
                value = ask(old, new, next(noted))
                fault = value >= StepResult.FAULT
                found[prop.name] = (
                    self.system.sites[value - StepResult.FAULT].kind if fault else value == StepResult.HOLDS
                )
        return found

    def step_findings(self, state):
        """Map each action name to its first finding: (1-based step number, violated step invariant), the kind of a
        runtime error, or None."""
        found = {action.name: None for action in self.system.actions}
        if self.checking_steps is None:
            return found
        steps = Counter()
        for action, expand in zip(self.system.actions, self.checking_steps.expand, strict=True):
            # Several compiled actions can share a name, one per network or message type.
            if found[action.name] is None:
                job, *_ = self._run(expand, state, still=True)
                steps[action.name] += job[Job.GENERATED]
                violated = job[Job.STOP_REASON] == ExpansionStop.STEP_VIOLATION
                name = self.system.properties[job[Job.DETAIL]].name if violated else None
                found[action.name] = (steps[action.name], name) if violated else self._fault(job)
        return found


def evaluated(predicate, *states):
    """Evaluate a property in native Python. Return True, False or the kind of its runtime error."""
    try:
        return bool(predicate(*states))
    except StepDisabled, StepPruned:
        raise
    except Exception as error:  # noqa: BLE001 - any exception from the model is a result to compare
        kind = classify_exception(error)
    assert kind is not None, "native Python raises what is no fault of a model"
    return kind


def starts(model):
    """Return the initial states, or an empty list if an `init=` value is out of range or an `@init` method fails."""
    try:
        return model.initial_states()
    except LoadError:
        return []


@functools.lru_cache(maxsize=8)
def declared(model):
    """Return the model's properties and constraints, cached because the lookup is slower than evaluating them."""
    return model._meta.model_properties(), model._meta.constraints()


def dropped_by(model, state):
    """Return the name of the first constraint that `state` violates and the kind of its error, each possibly None."""
    for prop in declared(model)[1]:
        value = evaluated(prop, model.at(state))
        if value is not True:
            return prop.name, value or None
    return None, None


def native_steps(model, state):
    """Compute the expected result of `Probe.steps` in native Python."""
    answers = {action.name: Answer() for action in model._meta.actions if action.kind != "init"}
    for step in model._interpreter.transitions(state):
        answer = answers.setdefault(step.action, Answer())
        if answer.fault:
            continue
        if step.fault:
            assert step.fault.kind != "exception", f"native Python raises {step.fault}, which is no fault of a model"
            answer.fault = step.fault.kind
        elif step.cut:
            answer.cuts += 1
        else:
            answer.generated += 1
            value, fault = dropped_by(model, step.state)
            if fault:
                answer.fault = fault
            elif value is not None:
                answer.dropped[value] = answer.dropped.get(value, 0) + 1
            elif not step.state._is_identical(state):
                answer.states.append(step.state)
    return answers


@contextmanager
def noting_conditions(model, seen):
    """Add to `seen` the (line, value) pair of each `require` and `within` that native Python evaluates."""

    def noting(guard):
        def noted(condition):
            seen.add((sys._getframe(1).f_lineno, bool(condition)))
            guard(condition)

        return noted

    members = (value for base in type(model).__mro__ for value in vars(base).values())
    functions = [inner for value in members if inspect.isfunction(inner := getattr(value, "body", value))]
    with ExitStack() as stack:
        for names in {id(function.__globals__): function.__globals__ for function in functions}.values():
            guards = {name: noting(names[name]) for name in ("require", "within") if name in names}
            stack.enter_context(patch.dict(names, guards))
        yield


def native_values(model, state):
    """Compute the expected result of `Probe.values` in native Python."""
    kinds = ("invariant", "reachable")
    return {p.name: evaluated(p, model.at(state)) for p in declared(model)[0] if p.kind in kinds}


def native_step_values(model, state, new):
    """Compute the expected result of `Probe.step_values` in native Python."""
    invariants = [prop for prop in declared(model)[0] if prop.kind == "step_invariant"]
    return {prop.name: evaluated(prop, model.at(state), model.at(new)) for prop in invariants}


def native_step_findings(model, state):
    """Compute the expected result of `Probe.step_findings` in native Python, assuming that no step fails."""
    names = [*(action.name for action in model._meta.actions if action.kind != "init"), *losses(model)]
    found, steps = dict.fromkeys(names), Counter()
    invariants = [prop for prop in declared(model)[0] if prop.kind == "step_invariant"]
    for step in model._interpreter.transitions(state):
        if step.state is None or found[step.action] is not None:
            continue
        steps[step.action] += 1
        for prop in invariants:
            value = evaluated(prop, model.at(state), model.at(step.state))
            if value is not True:
                found[step.action] = (steps[step.action], prop.name) if value is False else value
                break
    return found


def losses(model):
    return [f"lose_{name}" for name, kind in model._meta.variables.items() if getattr(kind, "loss", False)]


# Only the kernel fails on results beyond 64 bits, since Python's integers are unbounded.
LIMITS = {"overflow"}


def comparable(answer):
    dropped = {name: count for name, count in answer.dropped.items() if count}
    return answer.states, answer.generated, answer.cuts, dropped, bool(answer.fault)


def differences(probe, state):
    """Return a description of each difference between the kernel and native Python in `state`."""
    model, found = probe.model, []
    assert probe.decode(probe.encode(state)) == state
    if dropped_by(model, state) != (None, None):
        # A search never expands a state that violates a constraint, and the kernel relies on that.
        return unequal(native_values(model, state), probe.values(state))
    known, seen = bytes(probe.coverage), set()
    with noting_conditions(model, seen):
        native = native_steps(model, state)
    kernel = probe.steps(state)
    if any(answer.fault for answers in (native, kernel) for answer in answers.values()):
        # The kernel stops at a runtime error, so its coverage of this state is incomplete.
        probe.coverage[:] = (ctypes.c_uint64 * COVERAGE_WORDS).from_buffer_copy(known)
    else:
        probe.native_conditions |= seen
    for name, expected in native.items():
        got = kernel.get(name, Answer())
        if got.fault in LIMITS:
            return []
        if comparable(expected) != comparable(got):
            found.append(f"{name}: native {expected}\n        kernel {got}")
    pairs = [(native_values(model, state), probe.values(state))]
    if not any(answer.fault for answer in native.values()):
        pairs.append((native_step_findings(model, state), probe.step_findings(state)))
        # Versions cannot be matched up between two separately encoded states.
        steps = () if state._has_versions else model._interpreter.transitions(state)
        for new in dict.fromkeys(step.state for step in steps if step.state is not None):
            pairs.append((native_step_values(model, state, new), probe.step_values(state, new)))
    return found + [line for pair in pairs for line in unequal(*pair)]


def unequal(expected, got):
    """Return a description of each property whose values differ."""
    found = []
    for key, value in expected.items():
        same = isinstance(got[key], str) if isinstance(value, str) else got[key] == value
        if not same and got[key] not in LIMITS:
            found.append(f"{key}: native {value!r}, kernel {got[key]!r}")
    return found


def agree(probe, most=200):
    """Assert that the kernel and native Python agree on up to `most` reachable states. Return the number visited."""
    todo = starts(probe.model)
    seen = set(todo)
    for state in todo:
        found = differences(probe, state)
        assert not found, f"in the state\n{state}\n" + "\n".join(found)
        for step in probe.model.successors(state):
            if step.state not in seen and len(seen) < most:
                seen.add(step.state)
                todo.append(step.state)
    assert probe.conditions() == probe.native_conditions
    return len(seen)


HEADER = """
from enum import Enum
from quorate import *
from quorate import (Bag, Bool, Bound, Int, Map, Message, Model, Network, Node, Option, Param, Record, Seq, Set, Var,
    action, constraint, init, invariant, reachable, receive, require, step_invariant, within)

"""


def load(text, folder):
    """Write model source to a file in `folder`, import it, and return its class `M`."""
    digest = hashlib.sha256(text.encode()).hexdigest()[:16]
    path = folder / f"model_{digest}.py"
    path.write_text(HEADER + text)
    spec = importlib.util.spec_from_file_location(path.stem, path)
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module.M
