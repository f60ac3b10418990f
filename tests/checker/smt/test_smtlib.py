"""Saved queries are standard SMT-LIB. Regression: cvc5 rejected a variable `store`, and z3 an enum member `true`."""

import cvc5
import z3

from quorate.smt.smtlib import format_script

NAMES = ("store", "true", "and", "let", "Int", "_", "?0", "t0.0", "@a", "0", "a|b\\c", "a\nb;", "höhe", "q.a", "_$2")


def answers(formulas, hypotheses=()):
    script = format_script("two\nlines é", formulas, hypotheses)
    assert script.isascii()
    solver = cvc5.Solver(cvc5.TermManager())
    solver.setOption("strict-parsing", "true")
    parser = cvc5.InputParser(solver)
    parser.setStringInput(cvc5.InputLanguage.SMT_LIB_2_6, script, "query")
    output = ""
    while not (command := parser.nextCommand()).isNull():
        output += command.invoke(solver, parser.getSymbolManager())
    context = z3.Context()
    return {output.strip(), z3.Z3_eval_smtlib2_string(context.ref(), script).strip()}


def test_any_name_can_be_a_sort_a_member_and_a_variable_at_once():
    context = z3.Context()
    formulas = []
    for name in NAMES:
        enum, (member, _) = z3.EnumSort(f"{name}!", [name, "other"], context)
        node = z3.DeclareSort(name, context)
        function = z3.Function(name, node, enum)
        formulas += [z3.Const(name, enum) != member, function(z3.Const(name, node)) == member]
    assert answers(formulas) == {"sat"}


def test_hypotheses_may_be_unused_or_from_another_context():
    context = z3.Context()
    assert answers([z3.Not(z3.Bool("a"))], [z3.Bool("a", context), z3.Bool("unused", context)]) == {"unsat"}


def test_operators_keep_their_meaning():
    a, b = z3.Bools("a b")
    word = z3.BitVecVal(-3, 4)
    theorems = [
        z3.PbLe([(a, 1), (b, 1)], 1) == z3.Not(z3.And(a, b)),
        z3.PbLe([(a, 1)], 0) == z3.Not(a),
        z3.And([a]) == z3.Or([a]),
        z3.And([]),
        z3.Not(z3.Or([])),
        z3.Distinct(a),
        z3.BV2Int(word, is_signed=True) == -3,
        z3.Extract(5, 1, z3.SignExt(2, word)) == -2,
        z3.SRem(word, 2) == -1,
        z3.IntVal(-7) / 2 == -4,
    ]
    assert answers([z3.Not(z3.And(theorems))]) == {"unsat"}
    assert answers(theorems) == {"sat"}


def test_nested_quantifiers_are_read_back_unchanged():
    x, y, z = z3.Ints("x y z")

    def formula(name):
        f = z3.Function(name, *[z3.IntSort()] * 3)
        return z3.ForAll([x, y], z3.And(f(x, y) > x, f(x, y) > y, z3.Exists([z], f(y, z) > x)), patterns=[f(x, y)])

    [parsed] = z3.parse_smt2_string(format_script("", [formula("f")], ()))
    assert str(parsed).replace("?0", "x").replace("?1", "y").replace("?2", "z").split() == str(formula("q.f")).split()
    assert parsed.pattern(0).eq(formula("q.f").pattern(0))


def test_deep_shared_terms_have_linear_size():
    term = z3.Int("x")
    for _ in range(1100):
        term = term * term
    assert len(format_script("", [term > 0], ())) < 100_000
