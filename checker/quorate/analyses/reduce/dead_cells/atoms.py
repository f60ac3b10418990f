"""The atomic predicates from which the condition of a rule is built. They are taken from the model's own tests."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from quorate.analyses.reduce.dead_cells.candidates import BOOL, absent
from quorate.analyses.reduce.dead_cells.places import Place, message_option, message_types, places_read
from quorate.analyses.reduce.dead_cells.rules import KEY, Rule, free_slots, renumber_slots
from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes, inline_locals, map_children, walk_ir
from quorate.language.types import BoolType, EnumType, IntType, MapType, NodeType, OptionType, RecordType, Type

INLINING_DEPTH = 4


@dataclass
class RuleVocabulary:
    """Boolean expressions over the state and a cell's key, and the types of their local slots.

    If receiving actions take a node as an argument, `receiver` is the local that stands for it. A message is dead only
    if it is dead for every receiver.
    """

    slots: list[Type]
    atoms: list[ir.Expr] = field(default_factory=list)
    receiver: ir.Local | None = None


def collect_atoms(system: ir.System, rule: Rule, earlier: Sequence[Rule]) -> RuleVocabulary:
    """Return the atoms for a candidate rule. They have no side effects and do not read the rule's own place."""
    vocabulary = RuleVocabulary(list(rule.locals))
    if rule.place.option is None:
        vocabulary.atoms += _variable_atoms(system, rule)
    else:
        _add_message_atoms(vocabulary, system, rule, earlier)
    arguments = {KEY} if vocabulary.receiver is None else {KEY, vocabulary.receiver.slot}
    vocabulary.atoms = [
        _without_coverage(atom)
        for atom in dict.fromkeys(vocabulary.atoms)
        if free_slots(atom) <= arguments
        and rule.place not in places_read(system, atom)
        and not any(isinstance(node, ir.Guard | ir.Store | ir.Update) for node in walk_ir(atom))
    ]
    return vocabulary


def _without_coverage(node: Any) -> Any:
    """Copy an expression, and mark its branches as generated so that a sweep does not count as covering them."""
    if not child_nodes(node):
        return node
    copy = map_children(node, _without_coverage)
    return replace(copy, site=None) if isinstance(copy, ir.Branch) else copy


def _variable_atoms(system: ir.System, rule: Rule) -> Iterator[ir.Expr]:
    """Yield tests of the flags, enums and options that are read together with a variable, under the same key."""
    read_sets = [places_read(system, part) for part in (*system.actions, *system.properties)]
    related = {place for places in read_sets if rule.place in places for place in places}
    for index, (_, kind) in enumerate(system.variables):
        if Place(index, None) not in related:
            continue
        value: ir.Expr = ir.Variable(kind, index)
        if isinstance(kind, MapType) and kind.key_type == rule.key:
            value = ir.Index(kind.value_type, value, ir.Local(kind.key_type, KEY), ir.NO_SITE)
        match value.type:
            case BoolType():
                yield value
            case EnumType() as members:
                yield from (ir.Operate(BOOL, "eq", (value, ir.Const(members, n))) for n in range(members.cardinality))
            case OptionType() as option:
                yield ir.Operate(BOOL, "eq", (value, absent(option)))


def _add_message_atoms(vocabulary: RuleVocabulary, system: ir.System, rule: Rule, earlier: Sequence[Rule]) -> None:
    """Add the tests of the actions that receive a message, or else of the quantifiers that range over its type."""
    assert isinstance(rule.key, RecordType)
    network = ir.Variable(system.variables[rule.place.variable][1], rule.place.variable)
    domain = ir.Elements(rule.key, network, rule.place.option)
    receivers = [action for action in system.actions if action.choices and action.choices[0].domain == domain]
    if not receivers:
        vocabulary.atoms += _request_atoms(network, rule.key)
    for action in receivers or [action for action in system.actions if rule.place in places_read(system, action)]:
        binders = action.choices[:1] if receivers else [node for node in walk_ir(action) if isinstance(node, ir.Loop)]
        body = _import_body(vocabulary, action, {binder.slot for binder in binders if binder.domain == domain})
        definitions = _definitions(body)
        for node in walk_ir(body):
            for test in _tests_in(node):
                vocabulary.atoms += _split(inline_locals(test, definitions))
            if receivers and isinstance(node, ir.Update) and node.operator == "add":
                redundant = _redundancy_test(vocabulary, system, node, earlier)
                vocabulary.atoms += [] if redundant is None else [inline_locals(redundant, definitions)]


def _request_atoms(network: ir.Variable, reply: RecordType) -> Iterator[ir.Expr]:
    """Yield, for each message type whose fields a reply repeats, the test that such a message is in the network."""
    kind: Any = network.type
    for request in message_types(kind):
        if request != reply and request.fields.items() <= reply.fields.items():
            fields = tuple(ir.Field(part, ir.Local(reply, KEY), name) for name, part in request.fields.items())
            yield ir.Operate(
                BOOL, "contains", (network, ir.Convert(kind.element, ir.Make(request, fields), ir.NO_SITE))
            )


def _import_body(vocabulary: RuleVocabulary, action: ir.ActionIR, message_slots: set[int]) -> Any:
    """Return an action's body with its locals moved to the vocabulary's slots."""
    shared = dict.fromkeys(message_slots, KEY)
    for choice in action.choices:
        if isinstance(choice.domain, ir.AllOf) and isinstance(choice.domain.type, NodeType):
            if vocabulary.receiver is None:
                vocabulary.receiver = ir.Local(choice.domain.type, len(vocabulary.slots))
                vocabulary.slots.append(choice.domain.type)
            if vocabulary.receiver.type == choice.domain.type:
                shared[choice.slot] = vocabulary.receiver.slot
                break
    first = len(vocabulary.slots)
    vocabulary.slots += action.locals
    return renumber_slots(action.body, lambda slot: shared.get(slot, first + slot))


def _definitions(body: Any) -> dict[int, ir.Expr]:
    """Map each local that is assigned only once to its value, in terms of the state and the arguments."""
    assignments = [node for node in walk_ir(body) if isinstance(node, ir.Assign)]
    counts = Counter(node.slot for node in assignments)
    values: dict[int, ir.Expr] = {}
    for _ in range(INLINING_DEPTH):
        values = {node.slot: inline_locals(node.value, values) for node in assignments if counts[node.slot] == 1}
    return values


def _tests_in(node: Any) -> list[ir.Expr]:
    match node:
        case ir.Guard() | ir.Branch():
            return [node.condition]
        case ir.Assign(_, value) if value.type == BOOL:
            return [value]
        case ir.Fold(_, _, loops, element) if any(loop.slot == KEY for loop in loops):
            return [test for loop in loops for test in loop.conditions] + ([element] if element.type == BOOL else [])
    return []


def _split(test: ir.Expr) -> Iterator[ir.Expr]:
    """Yield the atoms of a Boolean expression. An integer comparison yields both strict orders."""
    match test:
        case ir.Lazy(_, _, arguments) | ir.Operate(_, "not", arguments):
            for argument in arguments:
                yield from _split(argument)
        case ir.Do(_, _, result):
            yield from _split(result)
        case ir.Choose(_, condition, then, otherwise):
            for branch in (condition, then, otherwise):
                yield from _split(branch)
        case ir.Operate(_, "lt" | "le" | "gt" | "ge" | "eq", (left, right)) if isinstance(left.type, IntType):
            yield ir.Operate(BOOL, "lt", (left, right))
            yield ir.Operate(BOOL, "lt", (right, left))
        case _:
            yield test


def _redundancy_test(
    vocabulary: RuleVocabulary, system: ir.System, update: ir.Update, earlier: Sequence[Rule]
) -> ir.Expr | None:
    """Return the test that an `add` has no effect, because its element is already present or is a dead message."""
    collection: ir.Expr = ir.Variable(system.variables[update.target.variable][1], update.target.variable)
    for step in update.target.path:
        if isinstance(step, str) and isinstance(collection.type, RecordType):
            collection = ir.Field(collection.type.fields[step], collection, step)
        elif not isinstance(step, str) and isinstance(collection.type, MapType):
            collection = ir.Index(collection.type.value_type, collection, *step)
        else:
            return None
    element = update.arguments[0]
    present = ir.Operate(BOOL, "contains", (collection, element))
    place = Place(update.target.variable, message_option(collection.type, element))
    rule = next((rule for rule in earlier if rule.place == place), None)
    if rule is None or place.option is None or not isinstance(element, ir.Convert):
        return present
    first = len(vocabulary.slots)
    vocabulary.slots += rule.locals
    is_dead = inline_locals(renumber_slots(rule.condition, lambda slot: first + slot), {first + KEY: element.value})
    return ir.Lazy(BOOL, "or", (present, is_dead))
