"""Faults to plant in the encoder for any size, each with the models on which validation must catch it.

Every construct that the encoder handles needs a row here. A fault replaces a text that occurs once in its module. A
model is one of `encoder_models`, `everyday_models` or `lemma_models`, or a shipped one.
"""

import functools
import importlib
import inspect
import types
from dataclasses import dataclass
from pathlib import Path

PARAMETERIZED = "quorate.analyses.prove.parameterized"


@dataclass(frozen=True)
class Fault:
    name: str
    module: str
    old: str
    new: str
    models: str

    def faulty_source(self):
        source = Path(importlib.import_module(self.module).__file__).read_text(encoding="utf-8")
        assert source.count(self.old) == 1, f"update the planted fault {self.name!r}"
        return source.replace(self.old, self.new)

    def plant(self, monkeypatch):
        """Replace the code of the module's functions in place, so that every module that imported one has the fault."""
        module = importlib.import_module(self.module)
        faulty = {
            code.co_qualname: code for code in _nested_code(compile(self.faulty_source(), module.__file__, "exec"))
        }
        for function in _functions(module):
            monkeypatch.setattr(function, "__code__", faulty[function.__code__.co_qualname])


def _nested_code(code):
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield constant
            yield from _nested_code(constant)


def _functions(module):
    members = list(vars(module).values())
    members += [member for owner in members if isinstance(owner, type) for member in vars(owner).values()]
    for member in members:
        function = member.func if isinstance(member, functools.cached_property) else member
        if isinstance(function, types.FunctionType):
            function = inspect.unwrap(function)
            if function.__code__.co_filename == module.__file__:
                yield function


def fault(name, module, old, new, *, on):
    return Fault(name, f"{PARAMETERIZED}.{module}", old, new, on)


FORMULAS = [
    # Sequences
    fault(
        "a slice is not clamped to the end",
        "sequences",
        "return ite(int_lt(seq.length, offset), seq.length, offset)",
        "return offset",
        on="Replication raft",
    ),
    fault(
        "an empty slice has a negative length",
        "sequences",
        "SymbolicSeq(ite(int_lt(length, 0), 0, length), lambda i: seq.at",
        "SymbolicSeq(length, lambda i: seq.at",
        on="Replication",
    ),
    fault("a slice starts at 0", "sequences", "seq.at(int_add(i, first))", "seq.at(i)", on="Replication raft"),
    fault(
        "a concatenation does not shift", "sequences", "b.at(int_sub(i, a.length))", "b.at(i)", on="Replication raft"
    ),
    fault(
        "a negative index reads the first item",
        "sequences",
        "return ite(int_lt(index, 0), int_add(index, seq.length), index)",
        "return ite(int_lt(index, 0), 0, index)",
        on="Replication raft",
    ),
    fault(
        "equal sequences may differ in the last item",
        "collection_encodings",
        "implies(in_bounds(a, i), same)",
        "implies(and_(in_bounds(a, i), in_bounds(a, i + 1)), same)",
        on="Replication raft",
    ),
    fault(
        "equal sequences agree beyond their end",
        "collection_encodings",
        "implies(in_bounds(a, i), same)",
        "implies(and_(0 <= i, i < 2), same)",
        on="Replication",
    ),
    # Counts
    fault(
        "> counts as >=",
        "cardinality",
        'case "gt":\n            return encode_at_least(theory, count, number + 1)',
        'case "gt":\n            return encode_at_least(theory, count, number)',
        on="Election",
    ),
    fault(
        ">= counts as >",
        "cardinality",
        'case "ge":\n            return encode_at_least(theory, count, number)',
        'case "ge":\n            return encode_at_least(theory, count, number + 1)',
        on="Election paxos raft",
    ),
    fault(
        "a threshold is rounded up too far",
        "cardinality",
        "else (threshold + (count.factor - 1)) / count.factor",
        "else (threshold + count.factor) / count.factor",
        on="Election BestCandidate",
    ),
    fault("a count loses its offset", "cardinality", "number - count.offset", "number", on="Election"),
    fault(
        "a summand is too high",
        "sum_abstraction",
        "to_term(ite(guard, summand, 0))",
        "to_term(ite(guard, summand + 1, 0))",
        on="Accounts",
    ),
    fault(
        "a majority is one of the complement",
        "node_sets",
        "return self._lift_branches(to_z3_bool(condition), {})",
        "return self._lift_branches(to_z3_bool(not_(condition)), {})",
        on="Reconfiguration",
    ),
    # Unrolling, distinctness and tuples
    fault(
        "an unrolled sequence loses its last item",
        "comprehensions",
        "for k in range(kind.max_len)}",
        "for k in range(kind.max_len - 1)}",
        on="Unrolled",
    ),
    fault(
        "an unrolled filter keeps every item",
        "comprehensions",
        "sequences.int_add(result.length, ite(guard, 1, 0))",
        "sequences.int_add(result.length, 1)",
        on="Unrolled",
    ),
    fault(
        "distinctness ignores a filter",
        "cardinality",
        "collide = and_(guard, other_guard, ",
        "collide = and_(guard, ",
        on="Distinct",
    ),
    fault(
        "an IntEnum is ordered by declaration",
        "lists",
        "member.value, number)",
        "kind.members[0].value + rank, number)",
        on="Tuples",
    ),
    # Comprehensions
    fault(
        "a range loses its last number",
        "comprehensions",
        "int_lt(number, last)), number, 1",
        "int_lt(number + 1, last)), number, 1",
        on="Replication raft",
    ),
    fault(
        "max() has another default",
        "comprehensions",
        "None if is_optional else default, is_min",
        "None if is_optional or default is None else default + 1, is_min",
        on="Election",
    ),
    fault(
        "min() and max() are swapped",
        "comprehensions",
        'is_min=node.kind == "min"',
        'is_min=node.kind == "max"',
        on="Election BestCandidate raft",
    ),
    fault(
        "a comprehension loses its last filter",
        "comprehensions",
        "for condition in loop.conditions:",
        "for condition in loop.conditions[:-1] or loop.conditions:",
        on="Election",
    ),
    fault(
        "an outer loop loses its filter",
        "comprehensions",
        "and_(*guards, inner_guard), total_copies",
        "and_(*(guards[:1] if loops[1:] else guards), inner_guard), total_copies",
        on="Election raft",
    ),
    fault(
        "a nested any() needs every element",
        "comprehensions",
        "exists(v, and_(c, self.evaluate(node.element))) for v, c, _",
        "and_(exists(v, and_(c, e := self.evaluate(node.element))), self.loop_depth < 2 or for_all(v, implies(c, e)))"
        " for v, c, _",
        on="Election paxos raft",
    ),
    fault(
        "all() of nothing disables a step",
        "comprehensions",
        "        return for_all(variables, body)\n",
        '        return and_(for_all(variables, body), not hasattr(self, "writes") or exists(variables, guard))\n',
        on="Election paxos raft",
    ),
    fault(
        "the first match is the last",
        "extrema",
        "guard, variable)], None, is_min=True,",
        "guard, variable)], None, is_min=False,",
        on="Replication",
    ),
    fault(
        "the position after the first match does not match",
        "extrema",
        "substitute(bound, [(position, best - 1)])",
        "substitute(not_(guard), [(position, best + 1)])",
        on="Replication",
    ),
    fault(
        "the maximum of nothing does not exist",
        "extrema",
        "attained.append(is_empty if default is None else and_(is_empty, equal_terms(best, default)))",
        "pass",
        on="Election",
    ),
    # Lists
    fault(
        "the k-th value is the next one",
        "expressions",
        "rank = ite(applies, -1 - index if is_from_end else index, 0)",
        "rank = ite(applies, -1 - index if is_from_end else index + 1, 0)",
        on="OwnLog",
    ),
    fault(
        "a negative index of a sorted list counts from the start",
        "expressions",
        "from_largest = items.is_descending != is_from_end",
        "from_largest = items.is_descending",
        on="CommitIndex",
    ),
    fault(
        "all nodes but one are all nodes",
        "cardinality",
        "theory.params.node_count(node) - len(filters)",
        "theory.params.node_count(node)",
        on="OwnLog",
    ),
    fault(
        "a concatenation loses its second list",
        "lists",
        "parts[0].shapes + parts[1].shapes",
        "parts[0].shapes",
        on="Tally",
    ),
    fault(
        "a loop takes its first iteration, match or not",
        "evaluator",
        "(search.matches,))",
        "())",
        on="FirstMatch",
    ),
    fault("ordered pairs are reversed", "lists", "or_(int_lt(x, y),", "or_(int_lt(y, x),", on="OrderedPairs"),
    fault(
        "two copies of a message are no pair",
        "lists",
        "is_pair = or_(not_(is_same), int_lt(1, copies))",
        "is_pair = not_(is_same)",
        on="Batons",
    ),
    fault(
        "two loops over a bag ignore the inner copies",
        "comprehensions",
        "total_copies = copies * inner_copies",
        "total_copies = copies",
        on="Batons",
    ),
    fault(
        "the best tuple is decided by its first item",
        "lists",
        "for column in zip(*rows, strict=True):",
        "for column in list(zip(*rows, strict=True))[:1]:",
        on="OrderedNewest",
    ),
    Fault(
        "an accumulation ignores a continue",
        "quorate.compiler.accumulating_loops",
        "if label in jump_targets(statement) else None",
        "if False else None",
        "Tally",
    ),
    Fault(
        "a combination may be too short",
        "quorate.compiler.lowering.combinatorics",
        "equals(ctx, length_of(ctx, subset), size, call)",
        'ir.Operate(BOOL, "le", (length_of(ctx, subset), size))',
        "Combinations",
    ),
    # Thresholds
    fault(
        "a subtracted count keeps its comparison",
        "count_arithmetic",
        "_multiply(difference, -1), SWAPPED_COMPARISON[operator]",
        "_multiply(difference, -1), operator",
        on="FewAreMissing",
    ),
    fault(
        "a blocking set is one too small",
        "cardinality",
        "theory.exists_quorum(node, size - k + 1, lambda",
        "theory.exists_quorum(node, size - k + 2, lambda",
        on="HalfMeetsMajority",
    ),
    fault(
        "one short of a majority needs a majority",
        "cardinality",
        "or_(equal_terms(member, extra), predicate(member))",
        "predicate(member)",
        on="CountsItself",
    ),
    fault(
        "a conditional increment always counts",
        "count_arithmetic",
        "plus(a.guarded_by(test))",
        "plus(a)",
        on="CountsInSteps",
    ),
    # Statements
    fault(
        "a step depends on a variable that it does not read",
        "statements",
        "and_(*preconditions, executor.running)",
        'and_(*preconditions, executor.running, action.name != "tick" or executor.states[1][0] != 617)',
        on="Accounts",
    ),
    fault(
        "a local ignores its branch",
        "evaluator",
        "elif live is not True:",
        "elif False:",
        on="Replication raft",
    ),
    fault(
        "a write ignores its innermost branch",
        "statements",
        "state, live = self.states[0], self.path_condition()",
        "tests = [test for test in self.path if test is not True]\n"
        "        state, live = self.states[0], and_(*(tests[:-1] or tests))",
        on="Election raft",
    ),
    fault(
        "a conditional write is lost",
        "statements",
        "ite(live, self._replace_at_path(kind, old, path, update), old)",
        "ite(live is True, self._replace_at_path(kind, old, path, update), old)",
        on="Counting",
    ),
    fault(
        "a loop loses its writes",
        "loops",
        "return substitute(iterated(key), list(zip(self.variables, map(to_term, bindings), strict=True)))",
        "return before(key)",
        on="Election gossip:Convergence raft",
    ),
    fault(
        "a loop sends nothing",
        "loops",
        "or_(before(item), exists(variables, iterated(item)))",
        "before(item)",
        on="Election",
    ),
    fault(
        "a loop forgets the value that it returns",
        "evaluator",
        "self.locals.keys() | read_outside",
        "self.locals.keys()",
        on="AdoptsOlderVote Backoff",
    ),
    fault(
        "a step never fails",
        "statements",
        "self.failures.append((site, and_(self.running, self.path_condition(), condition)))",
        "pass",
        on="Accounts",
    ),
    # Values and networks
    fault(
        "receiving removes every copy",
        "statements",
        "ite(int_lt(0, before), before - 1, 0)",
        "0",
        on="Accounts raft",
    ),
    fault(
        "receiving leaves the message in its queue",
        "fifo_channels",
        "rest = sequences.remove_at(queue, 0)",
        "rest = sequences.remove_at(queue, queue.length - 1)",
        on="Channels",
    ),
    fault(
        "None differs from a stored None",
        "scalar_encodings",
        "return or_(and_(not_(a.present), not_(b.present)), same_payload)",
        "is_literal = isinstance(a.present, bool) or isinstance(b.present, bool)\n"
        "        return or_(and_(is_literal, not_(a.present), not_(b.present)), same_payload)",
        on="Election",
    ),
    fault(
        "equal records may differ in the last field",
        "scalar_encodings",
        "return and_(*(field.equal(x, y) for field, x, y in zip(self.fields.values(), a, b, strict=True)))",
        "same = [field.equal(x, y) for field, x, y in zip(self.fields.values(), a, b, strict=True)]\n"
        "        return and_(*(same[:-1] or same))",
        on="Election paxos raft",
    ),
    fault(
        "one wide integer is encoded as its neighbor",
        "scalar_encodings",
        "variable\n\n    def literal(self, value: Any) -> Value:\n        return value",
        "variable\n\n    def literal(self, value: Any) -> Value:\n        return value + (value == 617)",
        on="Accounts",
    ),
]

AXIOMS = [
    fault(
        "halves intersect",
        "signature",
        "int_lt(self.params.node_count(node), threshold + other_min)",
        "int_lt(self.params.node_count(node), threshold + other_min + 1)",
        on="Survivors",
    ),
    fault(
        "an empty quorum has a member",
        "signature",
        "if self.params.is_valid(int_lt(0, threshold)):",
        "if True:",
        on="Survivors",
    ),
    fault(
        "sets that cover all nodes intersect",
        "sum_abstraction",
        "a.constant + b.constant)",
        "a.constant + b.constant + 1)",
        on="Complements",
    ),
    fault(
        "a set meets a quorum of the remaining nodes",
        "sum_abstraction",
        "count.constant + threshold)",
        "count.constant + threshold + 1)",
        on="Halves",
    ),
    fault(
        "two quorums share a node outside a set as large as their overlap",
        "sum_abstraction",
        "int_lt(count.constant, overlap)",
        "int_lt(count.constant, overlap + 1)",
        on="Byzantine",
    ),
    fault("a count is positive", "sum_abstraction", "add(n >= 0, n.decl())", "add(n > 0, n.decl())", on="Halves"),
    fault("a count misses a node", "sum_abstraction", "and_(total <= size,", "and_(total < size,", on="Halves"),
    fault(
        "sums are strictly monotonic",
        "sum_abstraction",
        "lo.constant <= hi.constant",
        "lo.constant < hi.constant",
        on="Accounts",
    ),
    fault(
        "majorities of any two sets intersect",
        "node_sets",
        "claim = or_(self._differ_twice(voters, voters2), intersect)",
        "claim = intersect",
        on="Reconfiguration",
    ),
    fault(
        "an integer never has its highest value",
        "scalar_encodings",
        "for_all(arguments, self.in_range(function(*arguments)))",
        "for_all(arguments, self.in_range(function(*arguments) + 1))",
        on="Election",
    ),
    fault("a node type has two nodes", "scalar_encodings", "minimum = 1\n", "minimum = 2\n", on="Election"),
    fault(
        "a maximum is assumed to be too high",
        "background_axioms",
        "z3.substitute(to_z3_bool(claim), (value, function(*free)))",
        "z3.substitute(to_z3_bool(claim), (value, function(*free) - 1))",
        on="Election",
    ),
]

INITIAL_STATES = [
    fault(
        "a Boolean starts negated",
        "scalar_encodings",
        "return bool(self.theory.params.concrete_value(init))",
        "return not self.theory.params.concrete_value(init)",
        on="Election",
    ),
    fault(
        "a set starts empty",
        "collection_encodings",
        "for member in items))",
        "for member in items[:-1]))",
        on="Channels",
    ),
    fault(
        "the set of all nodes starts empty",
        "collection_encodings",
        "return self.keys.in_range",
        "return lambda item: False",
        on="Roster",
    ),
    fault(
        "a dict over all nodes starts with another value",
        "collection_encodings",
        "map(self.values.initial, init.values())\n",
        "map(self.values.initial, [1])\n",
        on="Roster",
    ),
    fault(
        "an @init method is skipped",
        "model_formulas",
        "encode_action(self.theory, self.inits, n, declared, {})",
        "dataclasses.replace(encode_action(self.theory, self.inits, n, declared, {}), after=declared)",
        on="Reconfiguration",
    ),
]

CHECKPOINTS = [
    fault(
        "a part keeps the state of the step's start",
        "step_parts",
        "self.states[0][:] = self._state\n",
        "self.states[0][:] = _arbitrary_state(self.theory, self.system)\n",
        on="Handover",
    ),
    fault(
        "a fact is assumed but not proved",
        "step_parts",
        "self.fact_fails = or_(self.fact_fails, and_(is_reached, is_false))",
        "pass",
        on="Handover",
    ),
    fault("later parts are lost", "step_parts", "if executor.has_started:", "if start is None:", on="Handover"),
    fault(
        "locals are computed from the state at the checkpoint",
        "step_parts",
        "first = before if start is None else _arbitrary_state(theory, system)",
        "first = before",
        on="Handover",
    ),
    fault(
        "a part assumes the opposite of its fact",
        "step_parts",
        'self.exec_guard("require", self.evaluate(checkpoint_fact(node)), node.site)',
        'self.exec_guard("require", not_(self.evaluate(checkpoint_fact(node))), node.site)',
        on="Handover",
    ),
]

# Both encoders have these, so only CPython can reveal them.
SHARED = [
    Fault("a return does not end its path", "quorate.smt.statements", "if has_jump:", "if False:", "Election"),
    Fault(
        "a require ignores its branch",
        "quorate.smt.statements",
        "blocks = and_(self.path_condition(), not_(holds))",
        "blocks = not_(holds)",
        "Election raft",
    ),
    Fault(
        "max() ignores the second part of its key",
        "quorate.compiler.lowering.aggregates",
        "    keys = _split_key(key)\n",
        "    keys = _split_key(key)[:1]\n",
        "BestCandidate",
    ),
    Fault(
        "a pick admits only the first node",
        "quorate.compiler.lowering.picks",
        'ir.Operate(BOOL, "contains", (items, argument))',
        'ir.Operate(BOOL, "eq", (ir.Const(kind, 0), argument))',
        "TiedCandidates",
    ),
]

FAULTS = {fault.name: fault for fault in (*FORMULAS, *AXIOMS, *INITIAL_STATES, *CHECKPOINTS, *SHARED)}
