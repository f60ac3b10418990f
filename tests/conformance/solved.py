"""Helpers that compare the SMT encoding with native Python on one state at a time, as `probe` does for the kernel.

The pre-state is symbolic and then constrained to equal a concrete state, so that no term is constant-folded away. The
successors are found by enumerating z3's solutions for the post-state.
"""

import z3

from quorate.compiler.build import ModelBuild
from quorate.execution.explanation.explain_property import explain_property
from quorate.smt.encoding import ModelEncoding
from quorate.smt.terms import not_, or_, to_z3_bool

MOST = 40


class Solved:
    """The SMT encoding of a model, queried about one concrete state at a time."""

    def __init__(self, model):
        self.model = model
        properties = [prop for prop in model._meta.model_properties() if not prop.is_temporal]
        self.encoding = ModelEncoding(ModelBuild(model), properties)
        self.state = self.encoding.fresh_state("s")
        self.steps = [
            self.encoding.encode_step(number, self.state.values, f"a{number}.")
            for number in range(len(self.encoding.system.actions))
        ]
        self.solver = z3.Solver()
        self.solver.add(to_z3_bool(self.state.well_typed))

    def at(self, state):
        """Constrain the symbolic state to equal `state`, until `forget` is called."""
        self.solver.push()
        self.solver.add(to_z3_bool(self.encoding.equal(self.state.values, self.encoding.encode_state(state))))
        assert self.solver.check() == z3.sat, f"no state of the types is\n{state}"
        assert self.encoding.decode_state(self.state.values, self.solver.model()) == state

    def forget(self):
        self.solver.pop()

    def can(self, condition):
        """Return True if the condition is satisfiable."""
        self.solver.push()
        self.solver.add(to_z3_bool(condition))
        status = self.solver.check()
        self.solver.pop()
        assert status != z3.unknown
        return status == z3.sat

    def overflows(self):
        return any(self.can(self.encoding.overflow_condition(step)) for step in self.steps)

    def _solutions(self, condition, values):
        """Return up to `MOST` states that satisfy the condition."""
        states = set()
        self.solver.push()
        self.solver.add(to_z3_bool(condition))
        while len(states) < MOST and self.solver.check() == z3.sat:
            found = self.encoding.decode_state(values, self.solver.model())
            assert found not in states
            states.add(found)
            self.solver.add(to_z3_bool(not_(self.encoding.equal(values, self.encoding.encode_state(found)))))
        self.solver.pop()
        return states

    def successors(self):
        """Map each action name to its successor states, whether a step is pruned, and whether a step fails."""
        found = {}
        for step in self.steps:
            states, cut, fails = found.setdefault(step.action.name, (set(), [], []))
            cut.append(self.can(step.pruned))
            fails.append(self.can(or_(*(condition for _, condition in step.faults))))
            states |= self._solutions(step.enabled, step.after)
        return {name: (states, any(cut), any(fails)) for name, (states, cut, fails) in found.items()}

    def values(self):
        """Map the name of each state property to whether it holds without error in the current state."""
        found = {}
        for number, prop in enumerate(self.encoding.properties):
            if prop.kind != "step_invariant":
                holds = self.encoding.encode_property(number, self.state.values)
                found[prop.name] = self.can(holds)
                assert found[prop.name] != self.can(not_(holds))
        return found


def native_successors(probe, model, state):
    """Compute the expected result of `Solved.successors` in native Python."""
    names = [*(action.name for action in model._meta.actions if action.kind != "init"), *probe.losses(model)]
    found = {name: (set(), [False], [False]) for name in names}
    for step in model._interpreter.transitions(state):
        states, cut, fails = found[step.action]
        cut.append(step.cut)
        if step.fault is not None:
            fails.append(True)
        elif step.state is not None:
            _, fault = probe.dropped_by(model, step.state)
            fails.append(bool(fault))
            if not fault:
                states.add(step.state)
    return {name: (states, any(cut), any(fails)) for name, (states, cut, fails) in found.items()}


def agree(probe, solved, most):
    """Assert that z3 and native Python agree on up to `most` reachable states. Return the number visited."""
    todo = probe.starts(solved.model)[:most]
    seen = set(todo)
    for state in todo:
        solved.at(state)
        if not solved.overflows():
            expected = native_successors(probe, solved.model, state)
            found = solved.successors()
            for name, answer in expected.items():
                if len(answer[0]) < MOST:
                    assert found.get(name, (set(), False, False)) == answer, f"{name} in\n{state}"
            values = {name: value is True for name, value in probe.native_values(solved.model, state).items()}
            assert solved.values() == values, f"in the state\n{state}"
            for prop in solved.model._meta.model_properties():
                if values.get(prop.name) is False:
                    # Every violation or error in a property must be explainable.
                    reason = explain_property(prop, solved.model.at(state))
                    assert reason is None or reason.line()
        solved.forget()
        for step in solved.model.successors(state):
            if step.state not in seen and len(seen) < most:
                seen.add(step.state)
                todo.append(step.state)
    return len(seen)
