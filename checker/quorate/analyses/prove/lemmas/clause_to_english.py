"""Render a clause as an English sentence that uses the model's own names.

Example: *If role of server i is LEADER, then the size of votes of i is at least majority.*

The same operator means different things for different types, so every phrase is chosen by form and by type. A clause
with any other form or type gets no sentence. Names are not interpreted: `served[i]` may mean "has" or "was served".
"""

import ast
import re
from collections.abc import Mapping, Sequence
from types import UnionType

from quorate.analyses.prove.lemmas.bound_variables import BoundVariables, derived_integers
from quorate.data.nouns import node_noun, plural_noun, with_article
from quorate.language.types import (
    BagType,
    BoolType,
    IntType,
    MapType,
    NetworkType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
)

EQUALITIES = {ast.Eq: "is", ast.Is: "is", ast.NotEq: "is not", ast.IsNot: "is not"}
ORDERINGS = {ast.Lt: "is less than", ast.LtE: "is at most", ast.Gt: "is more than", ast.GtE: "is at least"}
SEQUENCE_PHRASES = (
    (r"len\((\S+)\) > 0 and \1\[0\] == (\S+)", "the first entry of {0} is {1}", Type),
    (r"(\S+) == (\S+)\[:len\(\1\)\]", "{0} is a prefix of {1}", Type),
    (
        r"all\((\S+)\[other\] < \1\[one\] for one in range\(len\(\1\)\) for other in range\(one\)\)",
        "{0} is strictly increasing",
        IntType,
    ),
    (r"all\((\S+)\[one\] == \1\[0\] \+ one for one in range\(len\(\1\)\)\)", "{0} increases in steps of 1", IntType),
)
"""Patterns of atoms about a whole sequence, each with its English template and the type that the elements must have."""
BOUNDS_CHECK = re.compile(r"(\w) < len\((\S+)\) and (?=\2\[\1\][\w.]* == [\w.]+$)")
"""The test that an entry exists, which "entry n of log is v" implies."""
PREPOSITIONS = {"src": "from", "dst": "to"}
LOOP_NAME = "s"
"""The name of the variable that an atom binds itself. No variable of a lemma has it."""
NUMBER = IntType(0, 0)
"""The type of a computed integer, whose range does not matter here."""
Noun = tuple[str, Type | None]
"""A noun phrase and the type of its value. The type is None for a literal that only equality applies to."""


class _NoPhraseError(Exception):
    """An expression has no phrase that is certainly right."""


def describe_implication(premises: Sequence[str], conclusions: Sequence[str], variables: BoundVariables) -> str:
    """Return a sentence stating that all `premises` together imply one of the `conclusions`, or an empty string."""
    renderer = _EnglishRenderer(variables)
    try:
        given = " and ".join(renderer.atom(text, "and") for text in premises)
        then = " or ".join(renderer.atom(text, "or") for text in conclusions)
    except _NoPhraseError:
        return ""
    if given and then:
        return f"If {given}, then {then}."
    return f"It is {'never' if given else 'always'} the case that {given or then}."


class _EnglishRenderer:
    """A translator of atoms into English that introduces each node variable with its type on first mention."""

    def __init__(self, variables: BoundVariables) -> None:
        self.variables = variables
        self.meta = variables.model._meta
        self.introduced: set[str] = set()
        self.loop: dict[str, Type] = {}
        """The variable of the comprehension that is being rendered, if any."""

    # -- conditions

    def atom(self, source: str, connective: str) -> str:
        for pattern, template, element in SEQUENCE_PHRASES:
            if match := re.fullmatch(pattern, source):
                nouns = [self.noun(ast.parse(part, mode="eval").body) for part in match.groups()]
                if not (isinstance(kind := nouns[0][1], SeqType) and isinstance(kind.element, element)):
                    raise _NoPhraseError
                return template.format(*(text for text, _ in nouns))
        check = BOUNDS_CHECK.match(source)
        return self.condition(ast.parse(source[check.end() :] if check else source, mode="eval").body, connective)

    def condition(self, node: ast.expr, connective: str = "") -> str:
        """Describe a condition that `connective` joins to others."""
        match node:
            case ast.BoolOp(op=op, values=values):
                word = "and" if isinstance(op, ast.And) else "or"
                text = f" {word} ".join(self.condition(value, word) for value in values)
                return text if connective in (word, "") else f"({text})"
            case ast.UnaryOp(op=ast.Not(), operand=operand):
                return f"{self.typed(operand, BoolType)} is false"
            case ast.Compare(left=item, ops=[ast.In() | ast.NotIn() as op], comparators=[container]):
                return self.membership(item, container, is_member=isinstance(op, ast.In))
            case ast.Compare(left=left, ops=[op], comparators=[right]) if type(op) in EQUALITIES:
                return f"{self.noun(left)[0]} {EQUALITIES[type(op)]} {self.noun(right)[0]}"
            case ast.Compare(left=left, ops=[op], comparators=[right]):
                return f"{self.typed(left, IntType)} {ORDERINGS[type(op)]} {self.typed(right, IntType)}"
            case ast.Call(ast.Name("any" | "all" as quantifier), [ast.GeneratorExp(test, [loop])]) if not loop.ifs:
                noun = self.enter(loop)
                text = f"{'some' if quantifier == 'any' else 'every'} {noun} satisfies ({self.condition(test)})"
                self.loop = {}
                return text
        return f"{self.typed(node, BoolType)} is true"

    def membership(self, item: ast.expr, container: ast.expr, *, is_member: bool) -> str:
        if self.is_network(container):
            message = self.message(item)
            return f"{with_article(message) if is_member else f'no {message}'} is in {self.noun(container)[0]}"
        verb = "is in" if is_member else "is not in"
        return f"{self.noun(item)[0]} {verb} {self.typed(container, SetType | BagType | SeqType)}"

    # -- messages and loops

    def is_network(self, node: ast.expr) -> bool:
        return isinstance(self.meta.variables.get(_model_attribute(node)), NetworkType)

    def message(self, node: ast.expr) -> str:
        """Describe a constructor call, such as "Vote from i to j (term: t)"."""
        name, fields = self.constructor(node)
        address = [f"{word} {self.noun(fields.pop(key))[0]}" for key, word in PREPOSITIONS.items() if key in fields]
        return " ".join([name, *address, self.fields(fields)] if fields else [name, *address])

    def constructor(self, node: ast.expr) -> tuple[str, dict[str, ast.expr]]:
        """Return the type name and the fields of a call that builds a record or message, and names all its fields."""
        if isinstance(node, ast.Call):
            name = _model_attribute(node.func)
            fields = {str(keyword.arg): keyword.value for keyword in node.keywords}
            if isinstance(kind := self.meta.types.get(name), RecordType) and fields.keys() == kind.fields.keys():
                return name, fields
        raise _NoPhraseError

    def fields(self, fields: Mapping[str, ast.expr]) -> str:
        return f"({', '.join(f'{name}: {self.noun(value)[0]}' for name, value in fields.items())})"

    def enter(self, loop: ast.comprehension, *, is_plural: bool = False) -> str:
        """Bind the variable of a loop over a node type or a message type, and return a noun that introduces it."""
        if self.loop or not isinstance(loop.target, ast.Name):
            raise _NoPhraseError
        kind: Type | None = None
        match loop.iter:
            case ast.Call(ast.Attribute(network, "of"), [message]) if self.is_network(network):
                kind = self.meta.types.get(_model_attribute(message))
                noun, place = f"{_model_attribute(message)} message", f" in {self.noun(network)[0]}"
            case nodes if (kind := self.node_type(nodes)) is not None:
                noun, place = node_noun(kind.describe()), ""
        if kind is None:
            raise _NoPhraseError
        self.loop = {loop.target.id: kind}
        return f"{plural_noun(noun) if is_plural else noun} {LOOP_NAME}{place}"

    def node_type(self, node: ast.expr) -> NodeType | None:
        name = _model_attribute(node)
        kind = self.meta.types.get(name)
        return kind if isinstance(kind, NodeType) and name not in self.meta.variables else None

    # -- values

    def typed(self, node: ast.expr, expected: type[Type] | UnionType) -> str:
        text, kind = self.noun(node)
        # Wherever a lemma uses the value inside an option, it is present.
        if not isinstance(kind.of if isinstance(kind, OptionType) and expected is not BoolType else kind, expected):
            raise _NoPhraseError
        return text

    def noun(self, node: ast.expr) -> Noun:
        match node:
            case ast.Constant(bool(truth)):
                return str(truth).lower(), BoolType()
            case ast.Constant(int(number)):
                return str(number), NUMBER
            case ast.Constant(value) if value is None or (isinstance(value, str) and value.isidentifier()):
                return repr(value), None
            case ast.Attribute(enum, member) if ast.unparse(enum) in self.variables.enums.values():
                return member, None
            case ast.BinOp(left, ast.Add() | ast.Sub() as op, right) if not isinstance(right, ast.BinOp):
                word = "plus" if isinstance(op, ast.Add) else "minus"
                return f"{self.typed(left, IntType)} {word} {self.typed(right, IntType)}", NUMBER
            case ast.BinOp(ast.Constant(int(factor)), ast.Mult(), right) if not isinstance(right, ast.BinOp):
                return f"({factor} times {self.typed(right, IntType)})", NUMBER
            case ast.BinOp(left, ast.FloorDiv(), ast.Constant(2)) if not isinstance(left, ast.BinOp):
                return f"(half of {self.typed(left, IntType)}, rounded down)", NUMBER
            case ast.Call(ast.Name("len"), [nodes]) if (kind := self.node_type(nodes)) is not None:
                return f"the number of {plural_noun(node_noun(kind.describe()))}", NUMBER
            case ast.Call(ast.Name("len"), [container]):
                return f"the size of {self.typed(container, SetType | BagType | SeqType)}", NUMBER
            case ast.Call(ast.Name("sum"), [ast.GeneratorExp(summand, [loop])], []):
                return self.total(summand, loop), NUMBER
            case ast.Call(ast.Attribute(network, "count"), [message]) if self.is_network(network):
                copied = with_article(self.message(message))
                return f"the number of copies of {copied} in {self.noun(network)[0]}", NUMBER
            case ast.Call():
                name, fields = self.constructor(node)
                return f"the {name} {self.fields(fields)}", None
        return self.location(node)

    def total(self, summand: ast.expr, loop: ast.comprehension) -> str:
        noun = self.enter(loop, is_plural=True)
        if ast.unparse(summand) == "1":
            tests = " and ".join(self.condition(test, "and" if len(loop.ifs) > 1 else "") for test in loop.ifs)
            text = f"the number of {noun} that satisfy ({tests})" if tests else f"the number of {noun}"
        elif not loop.ifs:
            text = f"the sum of ({self.typed(summand, IntType)}) over all {noun}"
        else:
            raise _NoPhraseError
        self.loop = {}
        return text

    def location(self, node: ast.expr) -> Noun:
        """Describe a variable or a constant of the model, or a part of one."""
        match node:
            case ast.Name(name) if name in self.loop:
                return LOOP_NAME, self.loop[name]
            case ast.Name(name) if name in self.variables.types:
                kind = self.variables.types[name]
                is_new = isinstance(kind, NodeType) and name not in self.introduced
                self.introduced.add(name)
                return f"{node_noun(kind.describe())} {name}" if is_new else name, kind
            case ast.Attribute(ast.Name("m"), name) if name != LOOP_NAME and name not in self.variables.types:
                if name in self.meta.variables:
                    return name, self.meta.variables[name]
                if name in derived_integers(self.variables.model) or type(self.meta.parameter_values.get(name)) is int:
                    return name, NUMBER
            case ast.Attribute(owner, name):
                text, outer = self.location(owner)
                outer = outer.of if isinstance(outer, OptionType) else outer
                if isinstance(outer, RecordType) and name in outer.fields:
                    return f"the {name} of {text}", outer.fields[name]
                if isinstance(outer, NodeType) and name == "index":
                    return f"the index of {text}", NUMBER
            case ast.Subscript(container, key):
                return self.entry(container, key)
        raise _NoPhraseError

    def entry(self, container: ast.expr, key: ast.expr) -> Noun:
        # With a compound key, "a of b of i" could mean `a[b[i]]` or `a[b][i]`, and "a of i plus 1" `a[i] + 1`.
        if any(isinstance(part, ast.Subscript | ast.BinOp | ast.Call) for part in ast.walk(key)):
            raise _NoPhraseError
        text, kind = self.location(container)
        if isinstance(kind, MapType):
            return f"{text} {'of' if _model_attribute(container) else 'for'} {self.noun(key)[0]}", kind.value_type
        if isinstance(kind, SeqType):
            return f"entry {self.typed(key, IntType)} of {text}", kind.element
        raise _NoPhraseError


def _model_attribute(node: ast.expr) -> str:
    """Return the name in `m.name`, or an empty string for any other expression."""
    return node.attr if isinstance(node, ast.Attribute) and ast.unparse(node.value) == "m" else ""
