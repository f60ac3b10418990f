"""z3 terms as plain Python trees, which are much faster to traverse than z3's own wrappers."""

from typing import Any

import z3

from quorate.analyses.prove.parameterized.values import to_term
from quorate.smt.terms import to_z3_bool

OPERATOR_NAMES = {
    z3.Z3_OP_AND: "and",
    z3.Z3_OP_OR: "or",
    z3.Z3_OP_NOT: "not",
    z3.Z3_OP_ITE: "if",
    z3.Z3_OP_EQ: "==",
    z3.Z3_OP_DISTINCT: "distinct",
    z3.Z3_OP_LT: "<",
    z3.Z3_OP_LE: "<=",
    z3.Z3_OP_GT: ">",
    z3.Z3_OP_GE: ">=",
    z3.Z3_OP_ADD: "+",
    z3.Z3_OP_SUB: "-",
    z3.Z3_OP_UMINUS: "negate",
    z3.Z3_OP_MUL: "*",
    z3.Z3_OP_IDIV: "div",
    z3.Z3_OP_MOD: "mod",
}
"""The names of all z3 operators that the encoder uses."""


class TermNode:
    """A term with de Bruijn indices: variable 0 is the innermost and maps to the last value of an environment.

    `op` is one of `OPERATOR_NAMES`, or "literal", "variable", "apply", "exists" or "forall". `data` holds the value,
    the index, the function name, or the names of the bound sorts. `free` is the bit mask of the free variables.
    """

    __slots__ = ("args", "data", "free", "op")

    def __init__(self, op: str, args: tuple[TermNode, ...] = (), data: Any = None) -> None:
        self.op, self.args, self.data = op, args, data
        free = 1 << data if op == "variable" else 0
        for arg in args:
            free |= arg.free
        self.free: int = free >> len(data) if op in ("exists", "forall") else free


class TermConverter:
    """A sharing-preserving converter from z3 terms to `TermNode`. It records the sorts and functions that occur."""

    def __init__(self) -> None:
        self.sorts: dict[str, Any] = {}
        self.ranges: dict[str, str] = {}
        """The name of each uninterpreted function's result sort."""
        self._context = z3.main_ctx()
        self._ref = self._context.ref()
        self._terms: dict[int, TermNode] = {}
        self._functions: dict[int, tuple[str, Any]] = {}
        self._roots: list[Any] = []  # keeps terms alive, because z3 reuses the addresses of freed terms

    def __len__(self) -> int:
        return len(self._terms)

    def convert(self, value: Any, variables: Any = ()) -> TermNode:
        """Convert a z3 term or Python constant, binding `variables` to the positions of an environment in order."""
        if isinstance(value, int):
            return TermNode("literal", data=value)
        root = to_term(to_z3_bool(value))
        if variables:
            root = z3.Lambda(list(variables), root).body()
        self._roots.append(root)
        return self._convert(root.as_ast())

    def register_sort(self, sort: Any) -> str:
        name: str = sort.name()
        self.sorts[name] = sort
        return name

    def _convert(self, ast: Any) -> TermNode:
        converted = self._terms.get(ast.value)
        if converted is None:
            converted = self._terms[ast.value] = self._build_node(ast)
        return converted

    def _build_node(self, ast: Any) -> TermNode:
        ref = self._ref
        match z3.Z3_get_ast_kind(ref, ast):
            case z3.Z3_APP_AST:
                op, data = self._decode_function(z3.Z3_get_app_decl(ref, ast))
                count = z3.Z3_get_app_num_args(ref, ast)
                return TermNode(op, tuple([self._convert(z3.Z3_get_app_arg(ref, ast, i)) for i in range(count)]), data)
            case z3.Z3_NUMERAL_AST:
                return TermNode("literal", data=int(z3.Z3_get_numeral_string(ref, ast)))
            case z3.Z3_VAR_AST:
                return TermNode("variable", data=z3.Z3_get_index_value(ref, ast))
            case z3.Z3_QUANTIFIER_AST:
                quantifier = z3.QuantifierRef(ast, self._context)
                sorts = tuple(self.register_sort(quantifier.var_sort(i)) for i in range(quantifier.num_vars()))
                body = self._convert(z3.Z3_get_quantifier_body(ref, ast))
                return TermNode("forall" if quantifier.is_forall() else "exists", (body,), sorts)
            case kind:
                raise NotImplementedError(f"z3 term of kind {kind}")

    def _decode_function(self, pointer: Any) -> tuple[str, Any]:
        if pointer.value not in self._functions:
            function = z3.FuncDeclRef(pointer, self._context)
            meaning: tuple[str, Any]
            match kind := function.kind():
                case z3.Z3_OP_TRUE | z3.Z3_OP_FALSE:
                    meaning = "literal", kind == z3.Z3_OP_TRUE
                case z3.Z3_OP_DT_CONSTRUCTOR:
                    meaning = "literal", function.name()
                case z3.Z3_OP_UNINTERPRETED:
                    meaning = "apply", function.name()
                    self.ranges[function.name()] = self.register_sort(function.range())
                case _:
                    meaning = OPERATOR_NAMES[kind], None
            self._functions[pointer.value] = meaning
        return self._functions[pointer.value]
