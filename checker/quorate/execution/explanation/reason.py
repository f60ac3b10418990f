"""An explanation as a tree of deciding subexpressions, and its compact formatting."""

import ast
from dataclasses import dataclass, field, replace

from quorate.data.trace import VIOLATED_HEADING, StatePath
from quorate.execution.explanation.causes.conditions import WrittenCondition
from quorate.execution.explanation.violation_parts import Evidence
from quorate.execution.expressions.expression_text import parenthesize_operand
from quorate.language.properties.base import Property

MAX_INLINE_LENGTH = 60
"""The maximum length in characters of a negated `and` or `or` that is printed on one line."""
BOOLEAN_REMARKS = ("it is True", "it is False")
NONE_TRUE, ALL_TRUE = "true for no choice", "true for every choice"
_NOT = ast.UnaryOp(ast.Not(), ast.Name("x"))


@dataclass(frozen=True)
class Reason:
    """An explanation: a tree of the subexpressions that decided the value of an expression.

    `text` is the expression with bound variables replaced by their values, and `remark` describes the values read.
    `bindings` is a quantifier's witness, and `whole` its full text. `parts` explain the operands, which `word` joins;
    `denied` replaces them under a `not`. `reads` lists the state locations read. `evidence` holds the
    conditions that can be evaluated in other states, to find milestones.

    For a property, `subject` is that property, and `conditions` are the leaves of the tree as the user wrote them.
    `positions` are the states of a lasso in which it was evaluated, starting with the one that is explained.
    """

    text: str
    remark: str = ""
    word: str = "and"
    bindings: tuple[tuple[str, str], ...] = ()
    parts: tuple[Reason, ...] = ()
    reads: tuple[StatePath, ...] = ()
    whole: str = ""
    denied: tuple[Reason, ...] = ()
    evidence: Evidence = field(default_factory=Evidence, compare=False, repr=False)
    conditions: tuple[WrittenCondition, ...] = field(default=(), compare=False, repr=False)
    subject: Property | None = field(default=None, compare=False, repr=False)
    positions: tuple[int, ...] = field(default=(), compare=False, repr=False)

    def places(self) -> tuple[StatePath, ...]:
        """Return the state locations that the deciding subexpressions name, without duplicates."""
        return tuple(dict.fromkeys((*self.reads, *(path for part in self.parts for path in part.places()))))

    def in_short(self) -> str:
        """Format only this condition, without quantifier bindings or sub-explanations, to embed in a larger one."""
        if self.whole or self.parts:
            return self.whole or self.text
        return self.text if self.remark in BOOLEAN_REMARKS else self._with_remark()

    def line(self) -> str:
        """Format the explanation as one line: the bindings, then the deciding conditions."""
        prefix = ", ".join(f"{name} = {value}" for name, value in self.bindings)
        inner = f" {self.word} ".join(part.line() for part in self.parts) if self.parts else self._with_remark()
        return f"{prefix}: {inner}" if prefix else inner

    def is_forbidden_conjunction(self) -> bool:
        """Return True if the explanation is that several conditions hold together, though they must not."""
        inner = self
        while len(inner.parts) == 1:
            inner = inner.parts[0]
        return bool(inner.denied) and inner.word == "and"

    def lines(self) -> list[str]:
        """Format the explanation with one line per deciding condition, preceded by the bindings.

        Reports do not use this form. It remains for the callers of the public `explain_property`.
        """
        inner, bindings = self, list(self.bindings)
        while len(inner.parts) == 1:
            inner = inner.parts[0]
            bindings += inner.bindings
        prefix = ", ".join(f"{name} = {value}" for name, value in bindings)
        if inner.denied and len(inner.text) > MAX_INLINE_LENGTH:
            # A conjunction has parts only if it is true, and a disjunction only if it is false.
            if inner.word == "and":
                heading = f"{VIOLATED_HEADING}{f' for {prefix},' if prefix else ''} because all of these hold:"
            else:
                heading = f"{prefix}{': ' if prefix else ''}none of these hold:"
            return [heading, *_distinct_lines(inner.denied)]
        if not inner.parts:
            return [self.line()]
        return [*([f"{prefix}:"] if prefix else []), *_distinct_lines(inner.parts)]

    def negated(self) -> Reason:
        """Return the explanation of the negated expression."""
        return replace(self._negated_text(), evidence=self.evidence, conditions=self.conditions)

    def _negated_text(self) -> Reason:
        source = self.whole and _negation(self.whole)
        if self.bindings:
            return replace(self, parts=tuple(part.negated() for part in self.parts), whole=source)
        if self.denied:
            return Reason(self.text.removeprefix("not "), word=self.word, parts=self.denied)
        if self.parts:
            inner = f" {self.word} ".join(part.in_short() for part in self.parts)
            return Reason(f"not ({inner})", word=self.word, reads=self.places(), denied=self.parts)
        # "it is True" would describe the operand of the `not`, so drop it.
        remark = "" if self.remark in BOOLEAN_REMARKS else self.remark
        if self.whole:
            old, new = (NONE_TRUE, ALL_TRUE) if remark.startswith(NONE_TRUE) else (ALL_TRUE, NONE_TRUE)
            remark = new + remark.removeprefix(old)
        return replace(self, text=_negation(self.text), remark=remark, whole=source)

    def _with_remark(self) -> str:
        return f"{self.text} ({self.remark})" if self.remark else self.text


def _negation(text: str) -> str:
    """Return the source of an expression's negation, cancelling a double `not`."""
    operand = text.removeprefix("not ")
    if operand != text and parenthesize_operand(text, _NOT) == text:
        return operand
    return f"not {parenthesize_operand(text, _NOT)}"


def _distinct_lines(parts: tuple[Reason, ...]) -> list[str]:
    """Return each part's line once, omitting a false `x is None` that only guards the use of `x` in another part."""

    def is_guard(part: Reason) -> bool:
        subject = part.text.removesuffix(" is None")
        is_false_test = subject != part.text and part.remark.startswith("it is ") and not part.parts
        return is_false_test and any(subject in other.line() for other in parts if not other.text.endswith(" is None"))

    return list(dict.fromkeys(part.line() for part in parts if not is_guard(part)))
