"""A reference interpreter of the modeling language, written from the documentation and sharing no code with Quorate.

CPython executes a model's source with this module's definitions in place of Quorate's. `explore` then searches the
state space breadth-first. The code favors brevity over speed.
"""

import enum
import itertools
from collections import Counter
from dataclasses import dataclass, field
from functools import partial
from types import FunctionType, SimpleNamespace

import naive_runs
import naive_values
from naive_processes import Process, process
from naive_values import UNSET, CutOff, Fault, Type, as_type, at, ranked, read, versions_of

# -- the modeling language


class Disabled(Exception):  # noqa: N818 - control flow, not an error
    """Raised when the condition of a `require` is false."""


def require(condition):
    if not condition:
        raise Disabled


def within(condition):
    if not condition:
        raise CutOff


class Param:
    def __init__(self, default, **more):
        self.default = default


class Bound(Param):
    pass


class Declarations(dict):
    """A class namespace that replaces each parameter with its default value on assignment."""

    def __setitem__(self, name, value):
        super().__setitem__(name, value.default if isinstance(value, Param) else value)


class Body(type):
    @classmethod
    def __prepare__(cls, name, bases):
        return Declarations()


class Model(metaclass=Body):
    """A view of one state, passed to the model's methods as `self`."""

    def __init__(self, state):
        object.__setattr__(self, "_state", dict(state))

    def __getattribute__(self, name):
        state = object.__getattribute__(self, "_state")
        if name in state:
            return at(state[name], lambda value: setattr(self, name, value))
        return read(object.__getattribute__(self, name))

    def __setattr__(self, name, value):
        self._state[name] = getattr(type(self), name).make(value)


def marks(kind):
    """Return the decorator for a kind of property."""

    def decorator(function=None, **each):
        if function is None:
            return partial(decorator, **each)
        if hasattr(function, "formula"):
            return formula(kind)(function, **each)
        # Mark a copy, because other properties may use the same function as a condition.
        function = copied(function)
        function.kind, function.conditions, function.each = kind, (function,), each
        return function

    return decorator


def leads_to(premise, goal, **each):
    def never_called(m):
        raise NotImplementedError

    never_called.kind, never_called.conditions, never_called.each = "leads_to", (premise, goal), each
    return never_called


def copied(function):
    return FunctionType(
        function.__code__, function.__globals__, function.__name__, function.__defaults__, function.__closure__
    )


def formula(operator):
    """Return the function that applies a temporal or logical operator to conditions and subformulas."""

    def composed(*parts, **each):
        def never_called(m):
            raise NotImplementedError

        trees = []
        for part in parts:
            if hasattr(part, "formula"):
                trees.append(part.formula)
            else:
                condition = ("is", part.conditions[0] if hasattr(part, "kind") else part)
                trees.append((part.kind, condition) if hasattr(part, "kind") else condition)
        never_called.kind, never_called.each = "formula", each
        never_called.formula = naive_runs.plain((operator, *trees))
        never_called.conditions = ()
        return never_called

    return composed


def takes(kind):
    """Return the decorator for a kind of step (`action`, `receive` or `init`), which declares its argument types."""

    def declared(message=None, *, fair=None, fair_per=(), **arguments):
        def decorator(function, message=message):
            function.kind, function.message, function.arguments = kind, message, arguments
            function.fair, function.fair_per = fair, fair_per
            return function

        # Used without parentheses, the decorator receives the method itself.
        return decorator(message, None) if isinstance(message, FunctionType) else decorator

    return declared


def fairly(strength):
    """Return the `weak` or `strong` function, which declares joint fairness for several actions."""

    def together(*actions, per=(), where=None):
        names = {getattr(action, "__name__", action) for action in actions}
        return strength, names, (per,) if isinstance(per, str) else per, where

    return together


COLLECTIONS = naive_values.Set, naive_values.Seq, naive_values.Bag
PROPERTIES = ("invariant", "step_invariant", "reachable", "constraint")
TEMPORAL = ("eventually", "always_eventually", "eventually_always", "recoverable")
TYPES = ("Bag", "Bool", "Int", "Map", "Message", "Network", "Node", "Option", "Party", "Record", "Seq", "Set")
LANGUAGE = {name: getattr(naive_values, name) for name in (*TYPES, "Random", "Timer", "Var", "Version")}
LANGUAGE |= {item.__name__: item for item in (Bound, Model, Param, leads_to, require, within)}
LANGUAGE |= {kind: marks(kind) for kind in PROPERTIES + TEMPORAL}
LANGUAGE |= {kind: takes(kind) for kind in ("action", "receive", "init")}
LANGUAGE |= {strength: fairly(strength) for strength in ("weak", "strong")}
LANGUAGE |= {name: formula(name.strip("_")) for name in ("always", "until", "implies", "not_", "and_", "or_")}
LANGUAGE |= {"Enum": enum.Enum, "process": process, "elements": lambda variable: variable}

# -- the search


@dataclass
class Found:
    """The results of a breadth-first search.

    `initial` counts the initial states and `levels` the new states per level. `shortest` maps each violated invariant
    and each satisfied reachability property to the number of states in a shortest trace. `failing` does the same for
    properties that raise an error, and `steps` for each kind of step failure: the name of a violated step invariant,
    "fault" or "assert". The search stops one level after the first failing step. If it completes, `runs` records which
    temporal properties are violated.
    """

    initial: int = 0
    levels: list = field(default_factory=list)
    generated: Counter = field(default_factory=Counter)
    terminal: int = 0
    cut: int = 0
    shortest: dict = field(default_factory=dict)
    failing: dict = field(default_factory=dict)
    steps: dict = field(default_factory=dict)
    runs: dict = field(default_factory=dict)
    complete: bool = False


def failure(error):
    """Classify an exception from a model as "assert" or "fault". Re-raise any other as a bug in this interpreter."""
    if isinstance(error, AssertionError):
        return "assert"
    # Random models look up numbers in module-level dicts.
    no_key = isinstance(error, KeyError) and isinstance(error.args[0], int | tuple | None)
    known = no_key or isinstance(error, Fault | ArithmeticError | IndexError | ValueError)
    if known or (isinstance(error, TypeError | AttributeError) and "NoneType" in str(error)):
        return "fault"
    raise error


def tick(alone, mapped, model):
    """Advance all timers by one tick. `alone` names the timer variables and `mapped` the maps of timers."""
    left = [getattr(model, name) for name in alone]
    left += [value for name in mapped for value in getattr(model, name).values()]
    require(0 not in left and any(value is not None for value in left))
    for name in alone:
        if getattr(model, name) is not None:
            setattr(model, name, getattr(model, name) - 1)
    for name in mapped:
        for key, value in getattr(model, name).items():
            if value is not None:
                getattr(model, name)[key] = value - 1


class Machine:
    """An executable model, loaded from source."""

    def __init__(self, text, name="M"):
        names = dict(LANGUAGE)
        exec(compile(text, "model", "exec"), names)
        self.model = names[name]
        declared = {}
        for base in reversed(self.model.__mro__):
            declared |= {name: (base, item) for name, item in vars(base).items()}
        items = {name: item for name, (_, item) in declared.items()}
        self.variables = {n: kind for n, kind in items.items() if isinstance(kind, Type) and kind.init is not UNSET}
        self.versions = [kind for kind in items.values() if isinstance(kind, naive_values.Version)]
        self.met = {}
        timer = naive_values.Timer
        self.timers = [
            [name for name, kind in self.variables.items() if isinstance(kind, timer)],
            [name for name, kind in self.variables.items() if isinstance(getattr(kind, "value", None), timer)],
        ]
        self.processes = {name: kind for name, kind in items.items() if isinstance(kind, Process)}
        for kind in self.processes.values():
            kind.begin(self.model)
        functions = [*items.items(), *((item.__name__, item) for item in items.get("properties", ()))]
        # An overriding method needs no decorator: it inherits the declaration of the overridden method.
        self.marked = {name: (self.mark(name, item), item) for name, item in functions if callable(item)}

    def mark(self, name, function):
        for item in (function, *(vars(base).get(name) for base in self.model.__mro__)):
            if hasattr(item, "kind") and isinstance(item.kind, str):
                return item
        return None

    def of(self, kind):
        """Return the functions of a kind, as a dict of name to (declaring function, implementation)."""
        return {name: (mark, run) for name, (mark, run) in self.marked.items() if mark and mark.kind == kind}

    def begin(self, state, arguments=()):
        """Record the versions in use at the start of a step, in the state and in the received message."""
        for kind in self.versions:
            kind.begin(versions_of([*state.values(), *arguments], kind))

    def choices(self, mark, state):
        """Return every combination of argument values for a step."""
        self.begin(state)
        held = {id(kind): name for name, kind in self.variables.items() if isinstance(kind, COLLECTIONS)}
        values = []
        for kind in mark.arguments.values():
            if id(kind) in held and getattr(mark, "kind", "") in ("action", "receive"):
                # The argument ranges over the current elements of a collection variable.
                values.append([*dict.fromkeys(state[held[id(kind)]])])
            elif isinstance(kind, tuple | frozenset):
                values.append([*dict.fromkeys(kind)])
            else:
                values.append(list(as_type(kind).values()) if self.versions else as_type(kind).every)
        return [dict(zip(mark.arguments, choice, strict=True)) for choice in itertools.product(*values)]

    def key(self, state):
        """Return the state's key in the visited set, in which versions are reduced to their relative order."""
        if not self.versions:
            return tuple(state[name] for name in self.variables)
        key = tuple(ranked([state[name] for name in self.variables], self.versions))
        self.met.setdefault(key, state)
        return key

    def state(self, key):
        return self.met[key] if self.versions else dict(zip(self.variables, key, strict=True))

    def run(self, function, state, *arguments, **named):
        """Execute a step and return the successor state."""
        self.begin(state, arguments)
        model = self.model(state)
        function(model, *arguments, **named)
        return model._state

    def starts(self):
        """Yield the candidate initial states, in the same format as `attempts`."""
        for kind in self.versions:
            kind.is_start = True
        start = {name: kind.start(kind.init) for name, kind in self.variables.items() if kind.init is not ...}
        for kind in self.versions:
            kind.is_start = False
        for name, (mark, run) in self.of("init").items():
            for given in self.choices(mark, start):
                yield name, None, partial(self.run, run, start, **given)
        if not self.of("init"):
            yield "", None, lambda: start

    def group(self, name, mark, given, *message):
        """Return the fairness group of a step, or None if it has no fairness constraint."""
        for number, (strength, names, per, where) in enumerate(getattr(self.model, "fairness", ())):
            if name in names:
                is_fair = where is None or where(self.model({}), *message, *given.values())
                return (strength, number, *(given[argument] for argument in per)) if is_fair else None
        return (mark.fair, name, *(given[argument] for argument in mark.fair_per)) if mark.fair else None

    def attempts(self, state):
        """Yield the action name, fairness group and successor function of each candidate step in a state."""
        for name, (mark, run) in self.of("action").items():
            for given in self.choices(mark, state):
                yield name, self.group(name, mark, given), partial(self.run, run, state, **given)
        for name, kind in self.processes.items():
            yield from kind.attempts(name, self.model, state)
        if any(self.timers):
            yield "tick", None, partial(self.run, partial(tick, *self.timers), state)
        networks = {name: kind for name, kind in self.variables.items() if isinstance(kind, naive_values.Network)}
        for network, kind in networks.items():
            for message in state[network].receivable():
                left = state if kind.keeps else {**state, network: state[network].without(message)}
                if kind.loss:
                    yield f"lose_{network}", None, lambda left=left: left
                for name, (mark, run) in self.of("receive").items():
                    for given in self.choices(mark, state) if message.kind in mark.message.options else []:
                        take = partial(self.run, run, left, message, **given)
                        yield name, self.group(name, mark, given, message), take


class Search:
    """A breadth-first search that stops when it is complete or has more than `most` states at the end of a level."""

    def __init__(self, machine, most):
        self.machine, self.found, self.most = machine, Found(), most
        self.seen, self.level, self.steps = set(), [], {}

    def run(self):
        found = self.found
        starts = [state for _, _, state in self.outcomes(self.machine.starts()) if state is not None]
        for state in {self.machine.key(state): state for state in starts}.values():
            found.initial += 1
            if self.kept(state):
                self.add(state)
            else:
                self.look(state, is_dropped=True)
        starts = set(self.seen)
        while self.level and (found.levels or not found.steps):
            found.levels.append(len(self.level))
            for state in self.level:
                self.look(state)
            if found.steps or len(self.seen) > self.most:
                return found
            todo, self.level = self.level, []
            for state in todo:
                self.expand(state)
        found.complete = not found.steps
        if found.complete:
            self.look_at_runs(starts)
        return found

    def add(self, state):
        key = self.machine.key(state)
        if key not in self.seen:
            self.seen.add(key)
            self.level.append(state)

    def fails(self, how):
        """Record the first level at which this kind of failure occurs. Level 0 is initialization."""
        self.found.steps.setdefault(how, len(self.found.levels))

    def kept(self, state):
        """Return True if the state satisfies all constraints, evaluated in order."""
        for _, constraint in self.machine.of("constraint").values():
            value = self.holds(constraint, state)
            if value is not True:
                self.found.cut += value is False
                if value:
                    self.fails(value)
                return False
        return True

    def holds(self, function, *states):
        """Evaluate a condition on states. Return True, False, or the kind of failure."""
        try:
            return bool(function(*map(self.machine.model, states)))
        except Exception as error:  # noqa: BLE001 - `failure` re-raises non-model errors
            return failure(error)

    def look(self, state, *, is_dropped=False):
        """Check the state properties, except those already decided at an earlier level. A dropped state belongs to the
        next level, and reaches no goal."""
        level, known = len(self.found.levels) + is_dropped, {**self.found.shortest, **self.found.failing}
        for kind, telling in [("invariant", False)] + [("reachable", True)] * (not is_dropped):
            for name, (_, run) in self.machine.of(kind).items():
                value = self.holds(run, state) if known.get(name, level) == level else None
                if isinstance(value, str):
                    self.found.failing[name] = level
                elif value is telling:
                    self.found.shortest[name] = level

    def outcomes(self, attempts):
        """Yield (action, fairness group, successor) for each enabled step. A pruned step has the successor None."""
        for name, group, take in attempts:
            try:
                yield name, group, take()
            except Disabled:
                continue
            except CutOff:
                self.found.cut += 1
                yield name, group, None
            except Exception as error:  # noqa: BLE001 - `failure` re-raises non-model errors
                self.fails(failure(error))

    def expand(self, state):
        """Generate and record all successors of a state."""
        is_terminal = True
        steps = self.steps[self.machine.key(state)] = []
        for name, group, new in self.outcomes(self.machine.attempts(state)):
            is_terminal = False
            is_kept = False
            if new is not None:
                self.found.generated[name] += 1
                is_kept = self.kept(new)
                self.look_at_step(state, new)
                if not is_kept:
                    self.look(new, is_dropped=True)
            if is_kept:
                self.add(new)
            if not is_kept or new != state:
                steps.append((group, self.machine.key(new) if is_kept else None))
        self.found.terminal += is_terminal

    def look_at_step(self, state, new):
        for name, (_, run) in self.machine.of("step_invariant").items():
            value = self.holds(run, state, new)
            if value is False:
                # The trace includes the violating step.
                self.found.steps.setdefault(name, len(self.found.levels) + 1)
            elif value is not True:
                self.fails(value)

    def look_at_runs(self, starts):
        """Check the temporal properties."""
        graph = naive_runs.Graph(starts, self.steps)
        for kind in (*TEMPORAL, "leads_to", "formula"):
            for name, (mark, _) in self.machine.of(kind).items():
                for given in self.machine.choices(SimpleNamespace(arguments=mark.each), {}):
                    told = ", ".join(map(self.label, given.values()))
                    self.found.runs[f"{name}({told})" if told else name] = self.is_violated(graph, mark, given)

    def is_violated(self, graph, mark, given):
        """Return True if a fair execution violates a temporal property for the arguments `given`."""
        asked = mark.conditions or [p for p in _conditions(mark.formula) if p is not None]
        true = {}
        for condition in asked:
            p = partial(condition, **_taken(condition, given))
            true[condition] = {key for key in self.steps if self.holds(p, self.machine.state(key)) is True}
        if mark.kind == "formula":
            return naive_runs.Guesses(graph, mark.formula, true).is_false()
        return naive_runs.is_violated(graph, mark.kind, *(true[condition] for condition in asked))

    def label(self, node):
        """Return a node's display name: the initial of its type, followed by its number."""
        parts = (item for base in self.machine.model.__mro__ for item in vars(base).items())
        name = next(name for name, kind in parts if kind is node.kind)
        return f"{name[0].lower()}{node.index + 1}"


def _conditions(tree):
    """Return the atomic conditions of a formula."""
    return [tree[1]] if tree[0] == "is" else [one for part in tree[1:] for one in _conditions(part)]


def _taken(function, given):
    """Return the arguments in `given` that the function accepts."""
    return {name: value for name, value in given.items() if name in function.__code__.co_varnames}


def explore(text, name="M", most=200):
    """Search the model `name` defined in the source `text`, and return the results."""
    return Search(Machine(text, name), most).run()
