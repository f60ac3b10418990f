"""What z3 makes of one state at a time, in the terms of `probe`: successors, cuts and faults by action, properties.

The state before a step is unknown to z3 and then said to be equal to a native one, so that terms are built for
everything; all solutions for the state after it are asked for.
"""

import z3

from quorate.compiler.build import Build
from quorate.execution.explain_property import explain_property
from quorate.smt.encoding import Encoding
from quorate.smt.terms import not_, or_, truth

MOST = 40


class Solved:
    """The formulas of a model, asked about one native state after the other."""

    def __init__(self, model):
        self.model = model
        properties = [prop for prop in model.model_properties() if not prop.is_temporal]
        self.encoding = Encoding(Build(model), properties)
        self.state = self.encoding.state("s")
        self.steps = [
            self.encoding.step(number, self.state.values, f"a{number}.")
            for number in range(len(self.encoding.system.actions))
        ]
        self.solver = z3.Solver()
        self.solver.add(truth(self.state.typed))

    def at(self, state):
        """Say which state it is; `forget` takes it back."""
        self.solver.push()
        self.solver.add(truth(self.encoding.equal(self.state.values, self.encoding.literal(state))))
        assert self.solver.check() == z3.sat, f"no state of the types is\n{state}"
        assert self.encoding.native(self.state.values, self.solver.model()) == state

    def forget(self):
        self.solver.pop()

    def can(self, condition):
        """Whether a condition has a solution."""
        self.solver.push()
        self.solver.add(truth(condition))
        status = self.solver.check()
        self.solver.pop()
        assert status != z3.unknown
        return status == z3.sat

    def overflows(self):
        return any(self.can(self.encoding.overflows(step)) for step in self.steps)

    def _solutions(self, condition, values):
        """The states with a condition, `MOST` at most."""
        states = set()
        self.solver.push()
        self.solver.add(truth(condition))
        while len(states) < MOST and self.solver.check() == z3.sat:
            found = self.encoding.native(values, self.solver.model())
            assert found not in states
            states.add(found)
            self.solver.add(truth(not_(self.encoding.equal(values, self.encoding.literal(found)))))
        self.solver.pop()
        return states

    def successors(self):
        """By name of action: the states after a step, whether a bound cuts one, whether one fails."""
        found = {}
        for step in self.steps:
            states, cut, fails = found.setdefault(step.action.name, (set(), [], []))
            cut.append(self.can(step.cut))
            fails.append(self.can(or_(*(condition for _, condition in step.faults))))
            states |= self._solutions(step.enabled, step.after)
        return {name: (states, any(cut), any(fails)) for name, (states, cut, fails) in found.items()}

    def values(self):
        """By name, whether a property of states holds without failing: all solutions agree, there being one state."""
        found = {}
        for number, prop in enumerate(self.encoding.properties):
            if prop.kind != "step_invariant":
                holds = self.encoding.holds(number, self.state.values)
                found[prop.name] = self.can(holds)
                assert found[prop.name] != self.can(not_(holds))
        return found


def native_successors(probe, model, state):
    """What `Solved.successors` answers, by native Python."""
    names = [*(action.name for action in model.actions if action.kind != "init"), *probe.losses(model)]
    found = {name: (set(), [False], [False]) for name in names}
    for step in model.transitions(state):
        states, cut, fails = found[step.action]
        cut.append(step.cut)
        if step.fault is not None:
            fails.append(True)
        elif step.state is not None:
            dropped, fault = probe.dropped_by(model, step.state)
            fails.append(bool(fault))
            if dropped is None:
                states.add(step.state)
    return {name: (states, any(cut), any(fails)) for name, (states, cut, fails) in found.items()}


def agree(probe, solved, most):
    """Walk the states reachable natively, at most so many; z3 and native Python must agree on each. How many."""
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
            for prop in solved.model.model_properties():
                if values.get(prop.name) is False:
                    # what a property comes to, or fails of, is always explained
                    reason = explain_property(prop, solved.model.at(state))
                    assert reason is None or reason.line()
        solved.forget()
        for step in solved.model.successors(state):
            if step.state not in seen and len(seen) < most:
                seen.add(step.state)
                todo.append(step.state)
    return len(seen)
