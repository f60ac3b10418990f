"""Render a clause as an English sentence that uses the model's own names.

Example: *If role of server i is leader, then a majority is in votes of i.*
"""

from __future__ import annotations

import ast
import re
from collections.abc import Mapping, Sequence

from quorate.analyses.prove.lemmas.vocabulary import Vocabulary
from quorate.data.nouns import node_noun, plural_noun, with_article
from quorate.language.types import IntType, NetworkType, NodeType

COMPARISON_PHRASES = {
    ast.Eq: ("is", "is not"),
    ast.Is: ("is", "is not"),
    ast.Lt: ("is less than", "is at least"),
    ast.LtE: ("is at most", "is more than"),
    ast.Gt: ("is more than", "is at most"),
    ast.GtE: ("is at least", "is less than"),
}
"""The English phrase for each comparison operator and for its negation."""

SEQUENCE_PHRASES = (
    (re.compile(r"len\((.+)\) > 0 and \1\[0\] == (.+)"), "{1} is the first in {0}"),
    (re.compile(r"(\w) < len\(([^()]+)\)"), "{1} has an entry {0}"),
    (re.compile(r"all\((.+)\[other\] < \1\[one\] for .+"), "{0} is in ascending order"),
    (re.compile(r"all\((.+)\[one\] == \1\[0\] \+ one for .+"), "{0} is a row of numbers without a gap"),
)
"""Patterns of atoms about a whole sequence, each with its English template."""
BOUNDS_CHECK = re.compile(r"^(0 < \w <=|\w <) len\([^()]+\) and ")

MIRRORED_PHRASES = {"is less than": "is more than", "is at most": "is at least"}
"""The equivalent comparison phrase when the operands are swapped."""
ARITHMETIC_PHRASES = {ast.Add: "plus", ast.Sub: "minus", ast.Mult: "times"}
QUORUM_NAMES = ("majority", "quorum")
"""Names of thresholds that read as nouns with an article, as in "a majority"."""

PREPOSITIONS = {"src": "from", "dst": "to"}


def describe_implication(premises: Sequence[str], conclusions: Sequence[str], vocabulary: Vocabulary) -> str:
    """Return an English sentence stating that all `premises` together imply one of the `conclusions`."""
    renderer = _EnglishRenderer(vocabulary)
    ifs, thens = ([renderer.render_atom(text) for text in side] for side in (premises, conclusions))
    if not ifs:
        sentence = f"either {', or '.join(thens)}" if len(thens) > 1 else _insert_word_always(thens[0])
    elif thens:
        sentence = f"if {' and '.join(ifs)}, then {' or '.join(thens)}"
    elif len(ifs) == 1:
        sentence = f"never {ifs[0]}"
    else:
        sentence = f"never both {' and '.join(ifs)}" if len(ifs) == 2 else f"never all of {', '.join(ifs)}"
    return f"{sentence[0].upper()}{sentence[1:]}."


class _EnglishRenderer:
    """A translator of atoms into English that introduces each node variable with its type on first mention."""

    def __init__(self, vocabulary: Vocabulary) -> None:
        self.vocabulary = vocabulary
        self.introduced: set[str] = set()
        networks = [kind for kind in vocabulary.model._meta.variables.values() if isinstance(kind, NetworkType)]
        self.sent = "was sent" if any(kind.form == "set" for kind in networks) else "is in transit"

    def is_integer_variable(self, name: str) -> bool:
        return isinstance(self.vocabulary.bound.get(name), IntType)

    def render_atom(self, source: str) -> str:
        for pattern, template in SEQUENCE_PHRASES:
            if match := pattern.fullmatch(source):
                return template.format(*(self.render(ast.parse(part, mode="eval").body) for part in match.groups()))
        # Mentioning an entry implies that it exists, so omit the bounds check.
        return self.render_condition(ast.parse(BOUNDS_CHECK.sub("", source), mode="eval").body, True)

    def render_condition(self, node: ast.expr, sign: bool) -> str:
        match node:
            case ast.BoolOp():
                word = " and " if isinstance(node.op, ast.And) == sign else " or "
                return word.join(self.render_condition(value, sign) for value in node.values)
            case ast.UnaryOp(op=ast.Not()):
                return self.render_condition(node.operand, not sign)
            case ast.Compare(left=left, ops=[ast.In() | ast.NotIn() as op], comparators=[container]):
                return self.render_membership(left, container, sign == isinstance(op, ast.In))
            case ast.Compare(left=ast.Subscript(slice=key), ops=[op], comparators=[ast.Constant(value=str(pc))]):
                return f"{self.render(key)} is {'' if sign == isinstance(op, ast.Eq) else 'not '}at {_humanize(pc)}"
            case ast.Compare(left=left, ops=[op], comparators=[right]):
                base_op = {ast.NotEq: ast.Eq, ast.IsNot: ast.Is}.get(type(op))
                phrases = COMPARISON_PHRASES[base_op or type(op)]
                return self.render_comparison(left, phrases[sign == (base_op is not None)], right)
            case ast.Call(func=ast.Name(id="any" | "all" as quantifier), args=[ast.GeneratorExp() as generator]):
                return self.render_quantifier(quantifier, generator, sign)
        if isinstance(node, ast.Subscript) and isinstance(node.value, ast.Attribute):
            return self.render_flag(node.value.attr, node.slice, sign)
        return f"{self.render(node)} is {'true' if sign else 'false'}"

    def render_flag(self, name: str, key: ast.expr, positive: bool) -> str:
        """Describe a boolean map entry: `voted[i]` becomes "i has voted", and `busy[i]` becomes "i is busy"."""
        verb, _, rest = _humanize(name).partition(" ")
        if re.search(r"[^aisu]s$", verb) and verb != "has":
            # The name is already a verb, as in `holds[w]` or `uses[w]`.
            return f"{self.render(key)} {_humanize(name) if positive else f'does not {verb[:-1]} {rest}'.rstrip()}"
        if verb not in ("is", "has", "had", "can", "may", "was", "will"):
            verb, rest = "has" if name.endswith("ed") else "is", _humanize(name)
        return f"{self.render(key)} {verb} {'' if positive else 'not '}{rest}".rstrip()

    def render_comparison(self, left: ast.expr, op: str, right: ast.expr) -> str:
        match left:
            case ast.Call(func=ast.Attribute(attr="count"), args=[message]):
                return f"the number of copies of {with_article(self.render_message(message))} {op} {self.render(right)}"
            case ast.Call(func=ast.Name(id="len"), args=[container]):
                if op == "is at least" and _unqualified_name(right) in QUORUM_NAMES:
                    return f"{with_article(_unqualified_name(right))} is in {self.render(container)}"
                return f"the size of {self.render(container)} {op} {self.render(right)}"
            case ast.Call(func=ast.Name(id="sum"), args=[ast.GeneratorExp(generators=[loop])]) if loop.ifs:
                noun = _qualify_noun(*self.render_loop(loop))
                if op == "is at least" and _unqualified_name(right) in QUORUM_NAMES:
                    return f"there is {with_article(_unqualified_name(right))} of {noun}"
                if op in ("is at least", "is less than"):
                    return (
                        f"there are {'at least' if op == 'is at least' else 'fewer than'} {self.render(right)} {noun}"
                    )
                return f"the number of {noun} {op} {self.render(right)}"
        match right:
            case ast.Subscript(value=container, slice=ast.Slice()):
                return f"{self.render(left)} {op} the beginning of {self.render(container)}"
        if op in MIRRORED_PHRASES and _uses_loop_var(right) and not _uses_loop_var(left):
            return f"{self.render(right)} {MIRRORED_PHRASES[op]} {self.render(left)}"
        return f"{self.render(left)} {op} {self.render(right)}"

    def render_membership(self, item: ast.expr, base: ast.expr, sign: bool) -> str:
        variables = self.vocabulary.model._meta.variables
        if isinstance(base, ast.Attribute) and isinstance(variables.get(base.attr), NetworkType):
            message = self.render_message(item)
            return f"{with_article(message) if sign else f'no {message}'} {self.sent}"
        return f"{self.render(item)} is {'' if sign else 'not '}in {self.render(base)}"

    def render_quantifier(self, quantifier: str, generator: ast.GeneratorExp, positive: bool) -> str:
        (loop, *_) = generator.generators
        if isinstance(loop.iter, ast.Call) and isinstance(loop.iter.func, ast.Attribute) and quantifier == "any":
            fields = _field_equalities(generator.elt)
            if fields is not None:
                message = self.format_message(_unqualified_name(loop.iter.args[0]), fields)
                return f"{with_article(message) if positive else f'no {message}'} {self.sent}"
        noun, _ = self.render_loop(loop)
        body = self.render_condition(generator.elt, True)
        if quantifier == "all":
            return f"{'for each' if positive else 'not for each'} {noun} {body}"
        phrase = _qualify_noun(noun, body, plural=False)
        return f"there is {with_article(phrase)}" if positive else f"there is no {phrase}"

    def render_summand(self, node: ast.expr) -> str:
        """Describe the element expression of a `sum` without mentioning its loop variable."""
        match node:
            case ast.Subscript(value=container, slice=ast.Name(id="one")):
                return self.render(container)
            case ast.Attribute(value=ast.Name(id="one"), attr=name):
                return _humanize(name)
        return self.render(node)

    def render_loop(self, loop: ast.comprehension) -> tuple[str, str]:
        """Return the noun for the elements of a comprehension loop, and a description of its filters."""
        match loop.iter:
            case ast.Call(func=ast.Attribute(attr="of"), args=[ast.Attribute(attr=name)]):
                noun = f"{_humanize(name)} in transit"
            case ast.Attribute(attr=name):
                noun = _type_noun(name)
            case _:
                noun = "number"
        return noun, " and ".join(self.render_condition(test, True) for test in loop.ifs)

    def render_message(self, node: ast.expr) -> str:
        """Describe a message expression, such as "Vote from i to j with term t"."""
        if not (isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute)):
            return self.render(node)
        return self.format_message(node.func.attr, {str(keyword.arg): keyword.value for keyword in node.keywords})

    def format_message(self, message: str, fields: Mapping[str, ast.expr]) -> str:
        """Describe a message by its type name and a subset of its fields, sender and recipient first."""
        address = [f" {PREPOSITIONS[name]} {self.render(arg)}" for name, arg in fields.items() if name in PREPOSITIONS]
        content = self.format_fields({name: arg for name, arg in fields.items() if name not in PREPOSITIONS})
        return f"{message}{''.join(address)}{' with ' if content else ''}{content}"

    def format_fields(self, fields: Mapping[str, ast.expr]) -> str:
        """Describe field values, such as "term t and granted true"."""
        phrases = []
        for name, node in fields.items():
            value, field = self.render(node), _humanize(name)
            # Write "term t", but avoid "term term of i".
            phrases.append(value if value.startswith(field) else f"{field} {value}")
        return " and ".join(filter(None, (", ".join(phrases[:-1]), *phrases[-1:])))

    def render(self, node: ast.expr) -> str:
        """Describe an expression as a noun phrase, falling back to its Python source."""
        match node:
            case ast.Name(id=name) if name in self.vocabulary.bound and name not in self.introduced:
                self.introduced.add(name)
                kind = self.vocabulary.bound[name]
                return f"{_type_noun(kind.describe())} {name}" if isinstance(kind, NodeType) else name
            case ast.Name(id=name):
                return {"one": "it", "further": "it"}.get(name, name)
            case ast.Call(func=ast.Name(id="sum"), args=[ast.GeneratorExp(generators=[loop])]) if loop.ifs:
                noun, filters = self.render_loop(loop)
                return f"the number of {_qualify_noun(noun, filters)}"
            case ast.Call(func=ast.Name(id="sum"), args=[ast.GeneratorExp(elt=ast.Constant(), generators=[loop])]):
                return f"the number of {plural_noun(self.render_loop(loop)[0])}"
            case ast.Call(func=ast.Name(id="sum"), args=[ast.GeneratorExp(elt=summand, generators=[loop])]):
                noun, _ = self.render_loop(loop)
                return f"the sum of {self.render_summand(summand)} over every {noun}"
            case ast.BinOp(left=left, op=op, right=right) if type(op) in ARITHMETIC_PHRASES:
                return f"{self.render(left)} {ARITHMETIC_PHRASES[type(op)]} {self.render(right)}"
            case ast.Call(func=ast.Name(id="len"), args=[base]):
                return f"the length of {self.render(base)}"
            case ast.Subscript(value=base, slice=ast.Name(id=name)) if self.is_integer_variable(name):
                return f"entry {self.render(ast.Name(name))} of {self.render(base)}"
            case ast.Subscript(value=base, slice=ast.BinOp(left=index, op=ast.Sub())):
                return f"the entry before {self.render(index)} of {self.render(base)}"
            case ast.Subscript(value=base, slice=ast.Name(id="one" | "further")):
                return f"its {self.render(base)}"
            case ast.Subscript(value=base, slice=key):
                return f"{self.render(base)} of {self.render(key)}"
            case ast.Attribute(value=ast.Name(id="m"), attr=name):
                return _humanize(name)
            case ast.Attribute(value=ast.Name(id="one" | "further"), attr=name):
                return f"its {_humanize(name)}"
            case ast.Attribute(value=base, attr="index"):
                return f"the index of {self.render(base)}"
            case ast.Attribute(attr=name) if name.isupper():
                return name.lower().replace("_", " ")
            case ast.Attribute(value=ast.Subscript() | ast.Attribute() as base, attr=name):
                return f"the {_humanize(name)} of {self.render(base)}"
            case ast.Constant(value=bool(truth)):
                return str(truth).lower()
            case ast.Constant(value=None):
                return "empty"
            case ast.Call(func=ast.Attribute(value=ast.Name(id="m"))):
                return f"({self.format_fields({str(keyword.arg): keyword.value for keyword in node.keywords})})"
        return ast.unparse(node)


def _field_equalities(node: ast.expr) -> dict[str, ast.expr] | None:
    """Return the field values of a conjunction of `one.field == value` tests, or None for any other condition."""
    fields = {}
    for part in node.values if isinstance(node, ast.BoolOp) and isinstance(node.op, ast.And) else [node]:
        match part:
            case ast.Compare(left=ast.Attribute() as field, ops=[ast.Eq()], comparators=[rhs]) if _uses_loop_var(field):
                fields[ast.unparse(field).partition(".")[2].replace(".", "_")] = rhs
            case _:
                return None
    return fields


def _insert_word_always(text: str) -> str:
    return text.replace("there is", "there is always", 1) if text.startswith("there is") else f"always {text}"


def _qualify_noun(noun: str, condition: str, *, plural: bool = True) -> str:
    """Attach a condition as a relative clause: "worker" and "it is busy" become "workers that are busy"."""
    subject = plural_noun(noun) if plural else noun
    parts = re.split(r"( and | or )", condition)
    if not all(part.startswith(("it ", "its ")) for part in parts[::2]):
        return f"{subject} for which {condition}"
    for index in range(0, len(parts), 2):
        pronoun, verb, *rest = parts[index].split()
        if pronoun == "it" and plural:
            verb = {"is": "are", "has": "have", "was": "were", "does": "do"}.get(verb, verb.removesuffix("s"))
        parts[index] = " ".join(["that" if pronoun == "it" else "whose", verb, *rest])
    return f"{subject} {''.join(parts)}"


def _uses_loop_var(node: ast.expr) -> bool:
    return any(isinstance(part, ast.Name) and part.id in ("one", "further") for part in ast.walk(node))


def _unqualified_name(node: ast.expr) -> str:
    return node.attr if isinstance(node, ast.Attribute) else ast.unparse(node)


def _type_noun(name: str) -> str:
    """Return the noun for a value of the named type. A single-letter type such as `N` is called "node"."""
    return node_noun(name) if len(name) > 1 else "node"


def _humanize(name: str) -> str:
    """Convert `ResourceManager` or `resource_manager` to "resource manager"."""
    return re.sub(r"(?<=[a-z0-9])(?=[A-Z])|_", " ", name).lower()
