"""Which change comes first: it says little, looks at what its method knows anyway, and keeps what went well."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator

from quorate.analyses.repair.candidates import Candidate, counts
from quorate.analyses.repair.edits import APART, Edit, MethodText, bound_in, places_in, with_edits
from quorate.analyses.repair.guard_synthesis import promises
from quorate.analyses.repair.repair_target import Subject
from quorate.analyses.repair.terms_in_scope import variables_of_text
from quorate.language.model import Model
from quorate.language.types import IntType, MapType, NetworkType

FORBIDS = 3.0
"""What a change costs that leaves none of the good steps."""
CHANGES = 4.0
"""What it costs to have every good step lead elsewhere."""
LOSES, EMPTIES = 8.0, 16.0
"""What it costs to leave none of the kinds of good runs, and none of the values that come about in them."""
INVENTS = 5.0
"""What it costs to have nothing but states that are new, as far as the promises can tell."""
FORGETS = 1.0
"""What it costs to reach none of the states that were reached while all went well, as far as the promises can tell."""
ONLY_HERE = 6.0
"""What it costs to help at these parameters, and not where one of them is larger."""
CELL, VARIABLE, WRITTEN = 2.5, 1.0, 2.0
"""What it costs to look at a cell, or a variable, that a method does not know yet, and how much more to write to it: it
may be on another machine."""
EVERYBODY = 4.0
"""What it costs to look at the cells of all nodes, or at what only the promises speak of: nobody in the system sees
that."""
NOTED = 0.5
"""What it costs to look at what steps only write down, for the promises to speak of."""
COUNTER = 4.0
"""What it costs to look at how often some other step was taken: such a counter is there to end the model. So is a
clock, where it is compared with a number."""
NUMBER = 3.0
"""What it costs to compare with a number that the text has nowhere beside the same name: it may be right only because
the model is small."""
HAPPENS = re.compile(
    r"(?:(?:^|_)(?:crash|fail|lose|loss|lost|disconnect|die|tick|pass_time|(restart|time_?out|expire|drop))"
    r"|^(?:part|partition|delay|duplicate))(?:e?s|e?d|ing)?(?:_|$)"
)
"""How actions are called that nobody decides about, and in a group those that one may wait for."""
ORDERED, COMMANDED = 12.0, 3.0
"""What it costs to give orders to such an action, and to one that one may wait for."""
WAITS = 2.0
"""What it costs to leave a message on its way that can be received once: nobody may ever take it."""


def forbids(one: Candidate) -> float:
    """What a candidate costs for the good steps that it seems to forbid."""
    return FORBIDS * (1 - one.keeps)


def _orders(method: str) -> float:
    """What it costs to give orders to an action with some name."""
    found = HAPPENS.search(method)
    return 0.0 if found is None else ORDERED if found[1] is None else COMMANDED


def _numbers(tree: ast.AST) -> Iterator[tuple[str, int]]:
    """What a text compares with numbers, and sets to them: the name of a variable, an argument or a field, each with
    the number."""
    for node in ast.walk(tree):
        match node:
            case ast.Compare(left=one, comparators=[other]) | ast.Assign(targets=[one], value=other):
                for side, value in ((one, other), (other, one)):
                    while isinstance(side, ast.Subscript):
                        side = side.value
                    name = (
                        side.attr if isinstance(side, ast.Attribute) else side.id if isinstance(side, ast.Name) else ""
                    )
                    if name and isinstance(value, ast.Constant) and type(value.value) is int:
                        yield name, value.value


class Prices:
    """What candidates cost before anybody has searched: a search makes none cheaper."""

    def __init__(self, subject: Subject, model: Model) -> None:
        self.methods, self.variables = subject.whole_methods, variables_of_text(model)
        self.unseen = subject.only_promised
        networks = [kind for kind in model.variables.values() if isinstance(kind, NetworkType) and kind.form != "set"]
        once = {message for network in networks for message in network.messages}
        self.read = {name for method in self.methods.values() for name in method.read}
        self.actions = {action.name for action in model.actions}
        self.takers = {action.name for action in model.actions if action.message and once & {*action.message.options}}
        texts = [*(method.source for method in self.methods.values()), *promises(model)]
        self.numbers = {known for text in texts for known in _numbers(text.tree)}
        # of what is promised it is plain how it begins: nobody has paid yet
        promised = ((name, subject.cls.lookup(name)) for name in subject.spoken_of & set(self.variables))
        self.numbers |= {(name, one.init) for name, one in promised if type(one.init) is int}
        self.clocks = {name for name in set(self.variables) - subject.spoken_of if self._is_counted(name)}
        alone = {name for name in self.clocks if len(self._users(name)) == 1}
        self.counters = {name for name in alone if not isinstance(self.variables[name], MapType)}

    def _users(self, name: str) -> list[MethodText]:
        return [one for one in self.methods.values() if name in one.mentioned]

    def _is_counted(self, name: str) -> bool:
        """True for a variable that is only counted up or down; of several cells one may take over what another has."""
        written = [
            (node, method.me)
            for method in self._users(name)
            for node in method.nodes
            if isinstance(node, ast.Assign | ast.AugAssign)
            for target in ([node.target] if isinstance(node, ast.AugAssign) else node.targets)
            if name in {place for place, _ in places_in(target, method.me)}
        ]
        return any(counts(node) for node, _ in written) and all(
            counts(node) or {place for place, _ in places_in(node.value, me)} == {name} for node, me in written
        )

    def of(self, one: Candidate) -> float:
        """What a candidate costs."""
        within = [(self.methods[edit.method], edit, ast.parse(edit.new)) for edit in one.edits if edit.how not in APART]
        news = sum(self._news(*each) for each in within)
        orders = max(_orders(edit.method) if edit.method in self.actions else 0.0 for edit in one.edits)
        waits = WAITS * any(edit.method in self.takers and edit.new.startswith("require(") for edit in one.edits)
        numbers = max((self._new_number(*each) for each in within), default=0.0)
        return one.size + news + orders + waits + numbers + forbids(one)

    def _new_number(self, method: MethodText, edit: Edit, tree: ast.AST) -> float:
        """What it costs that an edit compares something with a number."""
        old = method.nodes[edit.part]
        if isinstance(old, ast.Constant):
            # of a number that is another it counts what it is compared with
            tree, old = with_edits(method, [edit]), method.source.tree
        new = {*_numbers(tree)} - ({*_numbers(old)} if edit.how == "instead" else set())
        if any(name in self.clocks for name, _ in new):
            return COUNTER
        return NUMBER * any(pair not in self.numbers and not self._is_truth(pair[0]) for pair in new)

    def _is_truth(self, name: str) -> bool:
        """True for a variable that says yes or no by numbers."""
        kind = self.variables.get(name)
        while isinstance(kind, MapType):
            kind = kind.value_type
        return isinstance(kind, IntType) and kind.hi - kind.lo <= 1

    def _news(self, method: MethodText, edit: Edit, tree: ast.AST) -> float:
        """What it costs that an edit has a method look at, or write, what it does not know yet."""
        cost, everybody = 0.0, False
        bound = bound_in(tree)
        # what only says yes or no so far may look at all that it is asked about
        keys = {key for _, key in method.places if key}
        asked = set() if method.places else {*method.arguments}
        for name, key in places_in(tree, method.me):
            if name in self.unseen:
                everybody = True
            elif name in self.variables:
                if bound.intersection(re.findall(r"\w+", key)):
                    everybody |= name not in method.known_of_all
                elif key and key not in keys and key.partition(".")[0] not in asked:
                    cost += CELL
                elif method.places and name not in method.mentioned:
                    cost += VARIABLE
                cost += COUNTER * (name in self.counters and name not in method.mentioned)
                cost += NOTED * (name not in self.read)
        if edit.how == "after":
            targets = [target for node in ast.walk(tree) if isinstance(node, ast.Assign) for target in node.targets]
            written = {name for target in targets for name, _ in places_in(target, method.me)}
            cost += WRITTEN * (not written <= method.mentioned)
        return cost + EVERYBODY * everybody
