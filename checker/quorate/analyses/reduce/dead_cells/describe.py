"""One-line descriptions of dead-cell rules."""

from quorate.analyses.reduce.dead_cells.places import Place, message_types, places_read
from quorate.analyses.reduce.dead_cells.rules import KEY, Rule
from quorate.compiler import ir
from quorate.compiler.ops import OPERATORS
from quorate.language.types import EnumType, NodeType, RecordType

MAX_CONDITION_LENGTH = 90
_NEGATED = {"lt": ">=", "le": ">", "gt": "<=", "ge": "<", "eq": "!="}
_LOOP_NAMES = "xyzuvw"


class _NoShortFormError(Exception):
    """The condition has a construct that is not worth printing."""


def describe_rule(system: ir.System, rule: Rule) -> str:
    """Return a phrase such as `votes[i] when role[i] != CANDIDATE`. A long condition is summarized by what it reads."""
    subject, key = _place_name(system, rule.place), "i" if rule.place.option is None else "m"
    is_keyed = rule.key is not None
    if isinstance(rule.condition, ir.Const):
        return f"{subject}, always"
    try:
        condition = _Printer(system, key).show(rule.condition)
        if len(condition) <= MAX_CONDITION_LENGTH:
            cell = f"{subject} m" if rule.place.option is not None else f"{subject}[i]" if is_keyed else subject
            return f"{cell} when {condition}"
    except _NoShortFormError:
        pass
    reads = [_place_name(system, place) for place in sorted(places_read(system, rule.condition))] or ["the key"]
    listed = reads[0] if len(reads) == 1 else f"{', '.join(reads[:-1])} and {reads[-1]}"
    return f"{subject} when made obsolete by {listed}"


def _place_name(system: ir.System, place: Place) -> str:
    name, kind = system.variables[place.variable]
    return name if place.option is None else f"{message_types(kind)[place.option].name} messages"


class _Printer:
    """A printer of conditions in Python syntax, without `self.`."""

    def __init__(self, system: ir.System, key: str) -> None:
        self.system, self.names = system, {KEY: key}

    def show(self, node: ir.Expr) -> str:
        match node:
            case ir.Const(EnumType() as kind, int(rank)):
                return kind.unrank(rank).name
            case ir.Const(NodeType() as kind, int(rank)):
                return kind.show(kind.unrank(rank))
            case ir.Const(_, value):
                return str(value)
            case ir.Local(_, slot) if slot in self.names:
                return self.names[slot]
            case ir.Variable(_, index):
                return self.system.variables[index][0]
            case ir.Field(_, record, name):
                return f"{self.show(record)}.{name}"
            case ir.Index(_, container, index):
                return f"{self.show(container)}[{self.show(index)}]"
            case ir.Convert(_, inner):
                return self.show(inner)
            case ir.Make(RecordType() as kind, fields) if kind.name:
                return f"{kind.name}({', '.join(map(self.show, fields))})"
            case ir.Lazy(_, operator, arguments):
                return f" {operator} ".join(map(self._operand, arguments))
            case ir.Operate():
                return self._operation(node)
            case ir.Fold(_, "any" | "all", (ir.Loop(slot, domain, (), ()),), element):
                name = self.names.setdefault(slot, _LOOP_NAMES[(len(self.names) - 1) % len(_LOOP_NAMES)])
                return f"{node.kind}({self.show(element)} for {name} in {self._domain(domain)})"
        raise _NoShortFormError

    def _operand(self, node: ir.Expr) -> str:
        return f"({self.show(node)})" if isinstance(node, ir.Lazy) else self.show(node)

    def _term(self, node: ir.Expr) -> str:
        if isinstance(node, ir.Convert):
            return self._term(node.value)
        is_compound = isinstance(node, ir.Operate) and node.operator != "len"
        return f"({self.show(node)})" if is_compound else self._operand(node)

    def _operation(self, node: ir.Operate) -> str:
        match node.operator, node.arguments:
            case "not", (ir.Operate(_, operator, (left, right)),) if operator in _NEGATED:
                return f"{self._term(left)} {_NEGATED[operator]} {self._term(right)}"
            case "not", (ir.Operate(_, "contains", (collection, element)),):
                return f"{self._term(element)} not in {self._term(collection)}"
            case "not", (operand,):
                return f"not {self._operand(operand)}"
            case "contains", (collection, element):
                return f"{self._term(element)} in {self._term(collection)}"
            case "len", (collection,):
                return f"len({self.show(collection)})"
            case "eq", (left, right):
                return f"{self._term(left)} == {self._term(right)}"
            case "lt" | "le" | "gt" | "ge" | "add" | "sub" | "mul" | "mod" | "floordiv", (left, right):
                return f"{self._term(left)} {OPERATORS[node.operator].symbol} {self._term(right)}"
        raise _NoShortFormError

    def _domain(self, domain: ir.Domain) -> str:
        match domain:
            case ir.AllOf(kind):
                return kind.name or kind.describe()
            case ir.Elements(kind, container, option):
                return self.show(container) if option is None else f"{self.show(container)}.of({kind.name})"
        raise _NoShortFormError
