"""Temporal property checking for the reference interpreter, written from the language reference.

An infinite execution eventually stays in a strongly connected set of states. Stuttering is allowed, so a single state
is such a set too. An execution is fair if it takes every step that fairness requires.
"""

import itertools


class Graph:
    """A state graph. `steps` maps each state to its enabled steps, as (fairness group, successor) pairs. A group is
    None or a tuple that starts with "weak" or "strong". The successor is None if a bound prunes the step."""

    def __init__(self, starts, steps):
        self.starts, self.steps = starts, steps
        self.groups = {group for possible in steps.values() for group, _ in possible if group}

    def reach(self, starts, inside):
        """Return the states reachable from `starts` without leaving `inside`."""
        found, todo = set(), [state for state in starts if state in inside]
        while todo:
            state = todo.pop()
            if state not in found:
                found.add(state)
                todo += [new for _, new in self.steps[state] if new in inside]
        return found

    def components(self, inside):
        """Return the strongly connected components of the subgraph on `inside`."""
        ahead = {state: self.reach([state], inside) for state in inside}
        return {frozenset(other for other in ahead[state] if state in ahead[other]) for state in inside}

    def can_stay(self, component):
        """Return True if an execution can stay in the component forever, which stuttering always allows."""
        return True

    def possible(self, group, state):
        return any(group == other for other, _ in self.steps[state])

    def taken(self, group, inside):
        return any(group == other and new in inside for state in inside for other, new in self.steps[state])

    def loops(self, inside, *visiting):
        """Return the states of `inside` on a fair cycle that visits each set in `visiting` infinitely often."""
        found = set()
        for component in self.components(inside):
            if not all(component & some for some in visiting) or not self.can_stay(component):
                continue
            owed = [group for group in self.groups if not self.taken(group, component)]
            if any(all(self.possible(group, state) for state in component) for group in owed):
                continue
            # A strongly fair group that is never taken must eventually stay disabled.
            strong = [group for group in owed if group[0] == "strong"]
            owing = {state for state in component if any(self.possible(group, state) for group in strong)}
            found |= self.loops(component - owing, *visiting) if owing else component
        return found


def is_violated(graph, kind, true, answered=frozenset()):
    """Return True if a fair execution violates the property. `true` holds the states that satisfy its condition, and
    `answered` those that satisfy the goal of a `leads_to`."""
    every = set(graph.steps)
    false = every - true
    match kind:
        case "eventually":
            return bool(graph.reach(graph.starts, false) & graph.loops(false))
        case "always_eventually":
            return bool(graph.loops(false))
        case "eventually_always":
            return bool(graph.loops(every, false))
        case "leads_to":
            waiting = every - answered
            return bool(graph.reach(true, waiting) & graph.loops(waiting))
        case "recoverable":
            # The condition might hold again beyond a pruned step.
            hoped = true | {state for state in every if any(new is None for _, new in graph.steps[state])}
            return any(not graph.reach([state], every) & hoped for state in every)
    raise ValueError(kind)


class Guesses(Graph):
    """The product of a state graph with an LTL tableau, whose nodes guess which `until` subformulas hold. A guess is
    correct if it follows from the state and the next guess, and every eventuality is fulfilled (Lichtenstein and
    Pnueli, Checking that finite state concurrent programs satisfy their linear specification, 1985)."""

    def __init__(self, graph, formula, true):
        self.true, self.untils = true, list(dict.fromkeys(untils_in(formula)))
        self.guesses = list(itertools.product((False, True), repeat=len(self.untils)))
        starts = [(state, guess) for state in graph.starts for guess in self.guesses]
        starts = [node for node in starts if not self.value(formula, node)]
        steps, todo = {}, list(starts)
        while todo:
            node = todo.pop()
            if node not in steps:
                steps[node] = [(None, new) for new in self.after(node, node[0])]
                for group, target in graph.steps[node[0]]:
                    # For fairness, the step counts as enabled even if no guess is consistent with it.
                    steps[node] += [(group, new) for new in self.after(node, target)] or [(group, None)]
                todo += [new for _, new in steps[node] if new is not None]
        super().__init__(starts, steps)

    def can_stay(self, component):
        return len(component) > 1 or any(new in component for node in component for _, new in self.steps[node])

    def after(self, node, target):
        """Yield `target` paired with each guess that is consistent with the guess of `node`."""
        for guess in self.guesses if target is not None else ():
            if all(
                self.value(until, node) == (self.value(until[2], node) or (self.value(until[1], node) and later))
                for until, later in zip(self.untils, guess, strict=True)
            ):
                yield target, guess

    def value(self, formula, node):
        """Evaluate a formula at a node, using the node's guess for `until` subformulas."""
        match formula:
            case ("is", condition):
                return condition is None or node[0] in self.true[condition]
            case ("not", one):
                return not self.value(one, node)
            case ("and", *some):
                return all(self.value(one, node) for one in some)
            case _:
                return node[1][self.untils.index(formula)]

    def is_false(self):
        """Return True if some fair execution violates the formula."""
        kept = [
            {node for node in self.steps if not self.value(until, node) or self.value(until[2], node)}
            for until in self.untils
        ]
        return bool(self.loops(set(self.steps), *kept))


def untils_in(formula):
    """Return the `until` subformulas, innermost first."""
    if formula[0] == "is":
        return []
    return [
        *(until for part in formula[1:] for until in untils_in(part)),
        *([formula] if formula[0] == "until" else []),
    ]


def plain(formula):
    """Rewrite a formula using only "is", "not", "and" and "until". The condition `None` means true."""
    operator, *parts = formula
    if operator == "is":
        return formula
    parts = [plain(part) for part in parts]
    match operator:
        case "or":
            return ("not", ("and", *(("not", part) for part in parts)))
        case "implies":
            return ("not", ("and", parts[0], ("not", parts[1])))
        case "eventually":
            return ("until", ("is", None), parts[0])
        case "always":
            return ("not", ("until", ("is", None), ("not", parts[0])))
    return (operator, *parts)
