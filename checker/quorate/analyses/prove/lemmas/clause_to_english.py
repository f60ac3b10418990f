"""A clause as an English sentence, made of the model's own names.

*If role of server i is leader, then a majority is in votes of i.*
"""

from __future__ import annotations

import ast
import re
from collections.abc import Mapping, Sequence

from quorate.analyses.prove.lemmas.vocabulary import Vocabulary
from quorate.language.types import IntType, NetworkType, NodeType

COMPARED = {
    ast.Eq: ("is", "is not"),
    ast.Is: ("is", "is not"),
    ast.Lt: ("is less than", "is at least"),
    ast.LtE: ("is at most", "is more than"),
    ast.Gt: ("is more than", "is at most"),
    ast.GtE: ("is at least", "is less than"),
}
"""What a comparison says, and what its negation does."""

OF_SEQUENCES = (
    (re.compile(r"len\((.+)\) > 0 and \1\[0\] == (.+)"), "{1} is the first in {0}"),
    (re.compile(r"(\w) < len\(([^()]+)\)"), "{1} has an entry {0}"),
    (re.compile(r"all\((.+)\[other\] < \1\[one\] for .+"), "{0} is in ascending order"),
    (re.compile(r"all\((.+)\[one\] == \1\[0\] \+ one for .+"), "{0} is a row of numbers without a gap"),
)
"""What is said of a whole sequence."""
IS_THERE = re.compile(r"^(0 < \w <=|\w <) len\([^()]+\) and ")

TURNED = {"is less than": "is more than", "is at most": "is at least"}
"""The same with its sides exchanged."""
RECKONED = {ast.Add: "plus", ast.Sub: "minus", ast.Mult: "times"}
QUORUMS = ("majority", "quorum")
"""Names of numbers that are said with an article."""

WAYS = {"src": "from", "dst": "to"}
"""What a message says of who sent it, and who gets it."""


def sentence(conditions: Sequence[str], consequences: Sequence[str], vocabulary: Vocabulary) -> str:
    """That one of some consequences is true under some conditions, in words, with its full stop."""
    speaker = _Speaker(vocabulary)
    given, then = ([speaker.said(text) for text in side] for side in (conditions, consequences))
    if not given:
        whole = f"either {', or '.join(then)}" if len(then) > 1 else _always(then[0])
    elif then:
        whole = f"if {' and '.join(given)}, then {' or '.join(then)}"
    elif len(given) == 1:
        whole = f"never {given[0]}"
    else:
        whole = f"never both {' and '.join(given)}" if len(given) == 2 else f"never all of {', '.join(given)}"
    return f"{whole[0].upper()}{whole[1:]}."


class _Speaker:
    """Says conditions, and what a variable is when it is first mentioned."""

    def __init__(self, vocabulary: Vocabulary) -> None:
        self.vocabulary = vocabulary
        self.introduced: set[str] = set()
        networks = [kind for kind in vocabulary.model.variables.values() if isinstance(kind, NetworkType)]
        self.sent = "was sent" if any(kind.form == "set" for kind in networks) else "is on its way"

    def is_number(self, name: str) -> bool:
        """Whether a bound variable is the number of a place."""
        return isinstance(self.vocabulary.bound.get(name), IntType)

    def said(self, text: str) -> str:
        """A condition in words."""
        for form, words in OF_SEQUENCES:
            if found := form.fullmatch(text):
                return words.format(*(self.value(ast.parse(part, mode="eval").body) for part in found.groups()))
        # who speaks of an entry says that there is one
        return self.condition(ast.parse(IS_THERE.sub("", text), mode="eval").body, True)

    def condition(self, node: ast.expr, meant: bool) -> str:
        match node:
            case ast.BoolOp():
                word = " and " if isinstance(node.op, ast.And) == meant else " or "
                return word.join(self.condition(value, meant) for value in node.values)
            case ast.UnaryOp(op=ast.Not()):
                return self.condition(node.operand, not meant)
            case ast.Compare(left=left, ops=[ast.In() | ast.NotIn() as op], comparators=[whole]):
                return self.inside(left, whole, meant == isinstance(op, ast.In))
            case ast.Compare(left=ast.Subscript(slice=who), ops=[op], comparators=[ast.Constant(value=str(place))]):
                return f"{self.value(who)} is {'' if meant == isinstance(op, ast.Eq) else 'not '}at {_plain(place)}"
            case ast.Compare(left=left, ops=[op], comparators=[right]):
                positive = {ast.NotEq: ast.Eq, ast.IsNot: ast.Is}.get(type(op))
                words = COMPARED[positive or type(op)]
                return self.compared(left, words[meant == (positive is not None)], right)
            case ast.Call(func=ast.Name(id="any" | "all" as which), args=[ast.GeneratorExp() as each]):
                return self.quantified(which, each, meant)
        if isinstance(node, ast.Subscript) and isinstance(node.value, ast.Attribute):
            return self.flag(node.value.attr, node.slice, meant)
        return f"{self.value(node)} is {'true' if meant else 'false'}"

    def flag(self, name: str, key: ast.expr, meant: bool) -> str:
        """`voted[i]` and `busy[i]`: that somebody has voted, or is busy."""
        verb, _, rest = _plain(name).partition(" ")
        if re.search(r"[^aisu]s$", verb) and verb != "has":
            # `holds[w]`, `uses[w]`
            return f"{self.value(key)} {_plain(name) if meant else f'does not {verb[:-1]} {rest}'.rstrip()}"
        if verb not in ("is", "has", "had", "can", "may", "was", "will"):
            verb, rest = "has" if name.endswith("ed") else "is", _plain(name)
        return f"{self.value(key)} {verb} {'' if meant else 'not '}{rest}".rstrip()

    def compared(self, left: ast.expr, word: str, right: ast.expr) -> str:
        match left:
            case ast.Call(func=ast.Attribute(attr="count"), args=[message]):
                return f"the number of copies of {_a(self.message(message))} {word} {self.value(right)}"
            case ast.Call(func=ast.Name(id="len"), args=[whole]):
                if word == "is at least" and _last(right) in QUORUMS:
                    return f"a {_last(right)} is in {self.value(whole)}"
                return f"the size of {self.value(whole)} {word} {self.value(right)}"
            case ast.Call(func=ast.Name(id="sum"), args=[ast.GeneratorExp(generators=[loop])]) if loop.ifs:
                those = _those(*self.each(loop))
                if word == "is at least" and _last(right) in QUORUMS:
                    return f"there is a {_last(right)} of {those}"
                if word in ("is at least", "is less than"):
                    return (
                        f"there are {'at least' if word == 'is at least' else 'fewer than'} {self.value(right)} {those}"
                    )
                return f"the number of {those} {word} {self.value(right)}"
        match right:
            case ast.Subscript(value=whole, slice=ast.Slice()):
                return f"{self.value(left)} {word} the beginning of {self.value(whole)}"
        if word in TURNED and _is_of_it(right) and not _is_of_it(left):
            return f"{self.value(right)} {TURNED[word]} {self.value(left)}"
        return f"{self.value(left)} {word} {self.value(right)}"

    def inside(self, left: ast.expr, whole: ast.expr, meant: bool) -> str:
        if isinstance(whole, ast.Attribute) and isinstance(
            self.vocabulary.model.variables.get(whole.attr), NetworkType
        ):
            return f"{_a(self.message(left)) if meant else f'no {self.message(left)}'} {self.sent}"
        return f"{self.value(left)} is {'' if meant else 'not '}in {self.value(whole)}"

    def quantified(self, which: str, each: ast.GeneratorExp, meant: bool) -> str:
        (loop, *_) = each.generators
        if isinstance(loop.iter, ast.Call) and isinstance(loop.iter.func, ast.Attribute) and which == "any":
            fields = _fields(each.elt)
            if fields is not None:
                sending = self.sending(_last(loop.iter.args[0]), fields)
                return f"{_a(sending) if meant else f'no {sending}'} {self.sent}"
        who, _ = self.each(loop)
        told = self.condition(each.elt, True)
        if which == "all":
            return f"{'for each' if meant else 'not for each'} {who} {told}"
        one = _those(who, told, are_many=False)
        return f"there is {_a(one)}" if meant else f"there is no {one}"

    def share(self, node: ast.expr) -> str:
        """What each of some things adds to a sum."""
        match node:
            case ast.Subscript(value=whole, slice=ast.Name(id="one")):
                return self.value(whole)
            case ast.Attribute(value=ast.Name(id="one"), attr=name):
                return _plain(name)
        return self.value(node)

    def each(self, loop: ast.comprehension) -> tuple[str, str]:
        """What a loop goes through, and the conditions on it."""
        match loop.iter:
            case ast.Call(func=ast.Attribute(attr="of"), args=[ast.Attribute(attr=name)]):
                who = f"{_plain(name)} on its way"
            case ast.Attribute(attr=name):
                who = _noun(name)
            case _:
                who = "number"
        return who, " and ".join(self.condition(one, True) for one in loop.ifs)

    def message(self, node: ast.expr) -> str:
        """`Vote from i to j with term t`."""
        if not (isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute)):
            return self.value(node)
        return self.sending(node.func.attr, {str(one.arg): one.value for one in node.keywords})

    def sending(self, message: str, fields: Mapping[str, ast.expr]) -> str:
        """A message with some of its fields."""
        ways = [f" {WAYS[name]} {self.value(given)}" for name, given in fields.items() if name in WAYS]
        content = self.content({name: given for name, given in fields.items() if name not in WAYS})
        return f"{message}{''.join(ways)}{' with ' if content else ''}{content}"

    def content(self, fields: Mapping[str, ast.expr]) -> str:
        """Fields with their values: `term t and granted true`."""
        told = []
        for name, given in fields.items():
            value, field = self.value(given), _plain(name)
            # `term t`, but not `term term of i`
            told.append(value if value.startswith(field) else f"{field} {value}")
        return " and ".join(filter(None, (", ".join(told[:-1]), *told[-1:])))

    def value(self, node: ast.expr) -> str:
        match node:
            case ast.Name(id=name) if name in self.vocabulary.bound and name not in self.introduced:
                self.introduced.add(name)
                kind = self.vocabulary.bound[name]
                return f"{_noun(kind.describe())} {name}" if isinstance(kind, NodeType) else name
            case ast.Name(id=name):
                return {"one": "it", "further": "it"}.get(name, name)
            case ast.Call(func=ast.Name(id="sum"), args=[ast.GeneratorExp(generators=[loop])]) if loop.ifs:
                who, told = self.each(loop)
                return f"the number of {_those(who, told)}"
            case ast.Call(func=ast.Name(id="sum"), args=[ast.GeneratorExp(elt=ast.Constant(), generators=[loop])]):
                return f"the number of {self.each(loop)[0].replace(' on its way', 's on their way')}"
            case ast.Call(func=ast.Name(id="sum"), args=[ast.GeneratorExp(elt=share, generators=[loop])]):
                who, _ = self.each(loop)
                return f"the sum of {self.share(share)} over every {who}"
            case ast.BinOp(left=left, op=op, right=right) if type(op) in RECKONED:
                return f"{self.value(left)} {RECKONED[type(op)]} {self.value(right)}"
            case ast.Call(func=ast.Name(id="len"), args=[whole]):
                return f"the length of {self.value(whole)}"
            case ast.Subscript(value=whole, slice=ast.Name(id=name)) if self.is_number(name):
                return f"entry {self.value(ast.Name(name))} of {self.value(whole)}"
            case ast.Subscript(value=whole, slice=ast.BinOp(left=place, op=ast.Sub())):
                return f"the entry before {self.value(place)} of {self.value(whole)}"
            case ast.Subscript(value=whole, slice=ast.Name(id="one" | "further")):
                return f"its {self.value(whole)}"
            case ast.Subscript(value=whole, slice=key):
                return f"{self.value(whole)} of {self.value(key)}"
            case ast.Attribute(value=ast.Name(id="m"), attr=name):
                return _plain(name)
            case ast.Attribute(value=ast.Name(id="one" | "further"), attr=name):
                return f"its {_plain(name)}"
            case ast.Attribute(value=whole, attr="index"):
                return f"the place of {self.value(whole)}"
            case ast.Attribute(attr=name) if name.isupper():
                return name.lower().replace("_", " ")
            case ast.Attribute(value=ast.Subscript() | ast.Attribute() as whole, attr=name):
                return f"the {_plain(name)} of {self.value(whole)}"
            case ast.Constant(value=bool(truth)):
                return str(truth).lower()
            case ast.Constant(value=None):
                return "empty"
            case ast.Call(func=ast.Attribute(value=ast.Name(id="m"))):
                return f"({self.content({str(one.arg): one.value for one in node.keywords})})"
        return ast.unparse(node)


def _fields(node: ast.expr) -> dict[str, ast.expr] | None:
    """The fields that a condition on `one` gives values, if that is all that it says."""
    found = {}
    for part in node.values if isinstance(node, ast.BoolOp) and isinstance(node.op, ast.And) else [node]:
        match part:
            case ast.Compare(left=ast.Attribute() as field, ops=[ast.Eq()], comparators=[value]) if _is_of_it(field):
                found[ast.unparse(field).partition(".")[2].replace(".", "_")] = value
            case _:
                return None
    return found


def _always(said: str) -> str:
    return said.replace("there is", "there is always", 1) if said.startswith("there is") else f"always {said}"


def _those(who: str, told: str, *, are_many: bool = True) -> str:
    """`workers that are busy` or `worker that is busy`, for a worker of which *it is busy* is true."""
    parts = re.split(r"( and | or )", told)
    if not all(part.startswith(("it ", "its ")) for part in parts[::2]):
        return f"{who}{'s' * are_many} for which {told}"
    for place in range(0, len(parts), 2):
        it, verb, *rest = parts[place].split()
        if it == "it" and are_many:
            verb = {"is": "are", "has": "have", "was": "were", "does": "do"}.get(verb, verb.removesuffix("s"))
        parts[place] = " ".join(["that" if it == "it" else "whose", verb, *rest])
    return f"{who}{'s' * are_many} {''.join(parts)}"


def _is_of_it(node: ast.expr) -> bool:
    """True if a value is one of the thing that is being gone through."""
    return any(isinstance(part, ast.Name) and part.id in ("one", "further") for part in ast.walk(node))


def _a(noun: str) -> str:
    return f"{'an' if noun[0].upper() in 'AEIO' else 'a'} {noun}"


def _last(node: ast.expr) -> str:
    return node.attr if isinstance(node, ast.Attribute) else ast.unparse(node)


def _noun(name: str) -> str:
    """What one of a type is called: that of `N` is a node."""
    return _plain(name) if len(name) > 1 else "node"


def _plain(name: str) -> str:
    """A name as words: `ResourceManager` and `resource_manager` are a resource manager."""
    return re.sub(r"(?<=[a-z0-9])(?=[A-Z])|_", " ", name).lower()
