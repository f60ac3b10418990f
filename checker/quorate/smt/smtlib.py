"""Printing of z3 formulas as an SMT-LIB 2.6 script that other solvers accept.

z3's own printer writes names unchanged, so a variable `store` or an enum member `true` clashes with a built-in symbol.
Its output cannot be repaired, because the two then have the same text. It also writes operators that only z3 has.
"""

import re
from collections import Counter
from collections.abc import Hashable, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

import z3

SYMBOL_PREFIX = "q."
"""The start of every declared symbol. No theory uses it."""
_RENAMED_OPERATORS = {z3.Z3_OP_ITE: "ite", z3.Z3_OP_IFF: "="}
_NEUTRAL_ELEMENTS = {"and": "true", "or": "false", "+": "0", "*": "1"}


def format_script(title: str, formulas: Sequence[Any], hypotheses: Sequence[Any]) -> str:
    """Return an ASCII script that checks whether `formulas` are satisfiable together with the literals `hypotheses`."""
    symbols = _SymbolTable()
    printer = _TermPrinter(symbols)
    assertions = [f"(assert {printer.format(formula)})" for formula in formulas]
    literals = " ".join(map(printer.format, hypotheses))
    command = f"(check-sat-assuming ({literals}))" if hypotheses else "(check-sat)"
    return "\n".join([f"; {_escape(title)}", "(set-logic ALL)", *symbols.declarations, *assertions, command, ""])


def _escape(text: str) -> str:
    """Percent-encode the characters that some solver rejects in a quoted symbol or a comment."""
    return quote(text, safe=" !#'()*+,/:<=>?@[]{}", errors="backslashreplace")


class _SymbolTable:
    """The sorts and functions of a script. Each has its own symbol, because SMT-LIB has no overloading."""

    def __init__(self) -> None:
        self.declarations: list[str] = []
        # The keys are names instead of z3's identifiers, because hypotheses may belong to another z3 context.
        self._symbols: dict[Hashable, str] = {}
        self._name_counts: Counter[str] = Counter()

    def sort(self, sort: Any) -> str:
        """Return the text of a sort, and declare the sort on first use."""
        if sort.kind() not in (z3.Z3_UNINTERPRETED_SORT, z3.Z3_DATATYPE_SORT):
            return str(sort.sexpr())
        key = (sort.kind(), sort.name())
        if key not in self._symbols:
            symbol = self._add(key, sort.name())
            if sort.kind() == z3.Z3_UNINTERPRETED_SORT:
                self.declarations.append(f"(declare-sort {symbol} 0)")
            else:
                # Enumerations are the only datatypes in Quorate's encodings.
                names = (sort.constructor(index).name() for index in range(sort.num_constructors()))
                members = " ".join(f"({self._add((symbol, name), name)})" for name in names)
                self.declarations.append(f"(declare-datatypes (({symbol} 0)) (({members})))")
        return self._symbols[key]

    def function(self, function: Any) -> str:
        """Return the text of a function or operator, and declare an uninterpreted function on first use."""
        kind = function.kind()
        name: str = _RENAMED_OPERATORS.get(kind) or function.name()
        if kind == z3.Z3_OP_DT_CONSTRUCTOR:
            return self._symbols[self.sort(function.range()), name]
        if kind != z3.Z3_OP_UNINTERPRETED:
            indices = " ".join(map(str, function.params()))
            return f"(_ {name} {indices})" if indices else name
        domain = " ".join(self.sort(function.domain(index)) for index in range(function.arity()))
        result = self.sort(function.range())
        key = (name, domain, result)
        if key not in self._symbols:
            self.declarations.append(f"(declare-fun {self._add(key, name)} ({domain}) {result})")
        return self._symbols[key]

    def _add(self, key: Hashable, name: str) -> str:
        self._name_counts[name] += 1
        count = self._name_counts[name]
        # No escaped name contains a dollar sign.
        symbol = SYMBOL_PREFIX + _escape(name) + (f"${count}" if count > 1 else "")
        self._symbols[key] = symbol if re.fullmatch(r"[\w.!$%]+", symbol) else f"|{symbol}|"
        return self._symbols[key]


@dataclass(frozen=True)
class _Subterm:
    """A z3 `ast` with its kind. Only an application has `arguments`."""

    ast: Any
    kind: int
    arguments: Sequence[Any]


class _TermPrinter:
    """A printer of terms. It calls z3's C API and compares addresses, because the Python wrappers are much slower."""

    def __init__(self, symbols: _SymbolTable) -> None:
        self._symbols = symbols
        self._operators: dict[int, str] = {}

    def format(self, root: Any, bound: tuple[str, ...] = (), *, uses_let: bool = True) -> str:
        """Return the text of a term. `bound` names the quantified variables in scope, with the innermost last."""
        subterms = _postorder(root)
        uses = Counter(argument.value for subterm in subterms for argument in subterm.arguments)
        texts: dict[int, str] = {}
        bindings: list[str] = []
        for subterm in subterms:
            arguments = [texts[argument.value] for argument in subterm.arguments]
            text = self._format_subterm(root.ctx, subterm, arguments, bound)
            # Repeating the shared subterms would make the text exponentially long.
            if uses_let and uses[subterm.ast.value] > 1 and (arguments or subterm.kind == z3.Z3_QUANTIFIER_AST):
                name = f"t{len(bound)}.{len(bindings)}"
                bindings.append(f"(let (({name} {text}))\n  ")
                text = name
            texts[subterm.ast.value] = text
        return "".join(bindings) + texts[root.as_ast().value] + ")" * len(bindings)

    def _format_subterm(self, context: Any, subterm: _Subterm, arguments: list[str], bound: tuple[str, ...]) -> str:
        if subterm.kind == z3.Z3_VAR_AST:
            index: int = z3.Z3_get_index_value(context.ref(), subterm.ast)
            return bound[-1 - index]
        if subterm.kind == z3.Z3_QUANTIFIER_AST:
            return self._format_quantifier(z3.QuantifierRef(subterm.ast, context), bound)
        function = z3.Z3_get_app_decl(context.ref(), subterm.ast)
        kind = z3.Z3_get_decl_kind(context.ref(), function)
        if kind == z3.Z3_OP_PB_AT_MOST:
            [maximum] = z3.FuncDeclRef(function, context).params()
            count = _apply("+", [f"(ite {argument} 1 0)" for argument in arguments])
            return f"(<= {count} {maximum})"
        if kind == z3.Z3_OP_BV2INT:
            # SMT-LIB 2.6 has no conversion from bit-vectors to integers.
            width = z3.BitVecRef(subterm.arguments[0], context).size()
            bits = [f"(ite (= ((_ extract {bit} {bit}) word) #b1) {1 << bit} 0)" for bit in range(width)]
            return f"(let ((word {arguments[0]})) {_apply('+', bits)})"
        if function.value not in self._operators:
            if kind in (z3.Z3_OP_ANUM, z3.Z3_OP_BNUM):
                self._operators[function.value] = z3.ExprRef(subterm.ast, context).sexpr()
            else:
                self._operators[function.value] = self._symbols.function(z3.FuncDeclRef(function, context))
        return _apply(self._operators[function.value], arguments)

    def _format_quantifier(self, quantifier: Any, outer: tuple[str, ...]) -> str:
        variables = {
            f"?{len(outer) + index}": self._symbols.sort(quantifier.var_sort(index))
            for index in range(quantifier.num_vars())
        }
        bound = (*outer, *variables)
        body = self.format(quantifier.body(), bound)
        patterns = []
        for index in range(quantifier.num_patterns()):
            terms = (self.format(term, bound, uses_let=False) for term in quantifier.pattern(index).children())
            patterns.append(f":pattern ({' '.join(terms)})")
        if patterns:
            body = f"(! {body} {' '.join(patterns)})"
        binder = "forall" if quantifier.is_forall() else "exists"
        declarations = " ".join(f"({name} {sort})" for name, sort in variables.items())
        return f"({binder} ({declarations}) {body})"


def _postorder(root: Any) -> list[_Subterm]:
    """Return the distinct subterms outside the bodies of quantifiers, each after its arguments."""
    context = root.ctx.ref()
    ordered = []
    visited = set()
    # A term may be deeper than Python's recursion limit.
    stack = [root.as_ast()]
    while stack:
        item = stack.pop()
        if isinstance(item, _Subterm):
            ordered.append(item)
        elif item.value not in visited:
            visited.add(item.value)
            kind = z3.Z3_get_ast_kind(context, item)
            count = z3.Z3_get_app_num_args(context, item) if kind == z3.Z3_APP_AST else 0
            arguments = [z3.Z3_get_app_arg(context, item, index) for index in range(count)]
            stack += [_Subterm(item, kind, arguments), *reversed(arguments)]
    return ordered


def _apply(operator: str, arguments: Sequence[str]) -> str:
    # Unlike z3, the standard requires two arguments for these operators.
    if len(arguments) < 2:
        if operator == "distinct":
            return "true"
        if operator in _NEUTRAL_ELEMENTS:
            return arguments[0] if arguments else _NEUTRAL_ELEMENTS[operator]
    return f"({operator} {' '.join(arguments)})" if arguments else operator
