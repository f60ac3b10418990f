"""The common fixes of transactions are among the candidates, as source text that keeps the method's comments."""

import textwrap

import pytest

from quorate import check
from quorate.analyses.mutation.mutants import generate_mutants
from quorate.compiler.build import ModelBuild
from quorate.extensions.repair.call_samples import CallSampler
from quorate.extensions.repair.patched_model import load_patched
from quorate.extensions.repair.repair import mend
from quorate.extensions.repair.repair_target import RepairTarget
from quorate.extensions.repair.results import Mend
from quorate.extensions.repair.source_patches import patch_files
from quorate.extensions.repair.transaction_candidates import find_sql_methods, transaction_candidates
from quorate.language.loading.finder import find_model

TEMPLATE = """\
from quorate import Bool, Int, Model, Node, Postgres, Record, autocommit, invariant, table


class Bank(Model):
    Client = Node(2)
    db = Postgres(advisory=Int(1, 1))
    rows = table(Record(n=Int(0, 2)), id=Int(1, 2))
    log = table(Record(ok=Bool()), count=2, rows=None)

    @autocommit(c=Client, a=Int(1, 2), b=Int(1, 2))
    def run(bank, c, a, b):
{}

    @invariant
    def logged_once(self):
        return self.log.count() <= 1
"""
READ, LOCK = "row = bank.rows.get(id=a)", "row = bank.rows.select_for_update().get(id=a)"
ATOMIC, LOG, ADVISORY = "with bank.db.atomic():", "bank.log.create(ok=True)", "bank.db.advisory_lock(1)"
SET_A, SET_B = "bank.rows.filter(id=a).update(n=1)", "bank.rows.filter(id=b).update(n=2)"
IN_ORDER = 'len(bank.rows.filter(id__in=[a, b]).order_by("id").select_for_update())'
UNCHANGED = "bank.rows.filter(id=row.id, n=row.n)"


def atomic(*lines):
    return [ATOMIC, *(f"    {line}" for line in lines)]


FIXES = {
    "add a row lock": (atomic(READ, "row.update(n=1)"), atomic(LOCK, "row.update(n=1)")),
    "add an advisory lock": (atomic(LOG), atomic(ADVISORY, LOG)),
    "drop a row lock": (atomic(LOCK), atomic(READ)),
    "drop an advisory lock": (atomic(ADVISORY, LOG), atomic(LOG)),
    "wait for a lock": (atomic(LOCK.replace("update()", "update(nowait=True)")), atomic(LOCK)),
    "lock exclusively": (atomic(LOCK.replace("update", "share")), atomic(LOCK)),
    "lock before reading": (atomic(READ, "# Why.", ADVISORY), atomic("# Why.", ADVISORY, READ)),
    "exchange writes": (atomic(SET_A, SET_B), atomic(SET_B, SET_A)),
    "lock in id order": (atomic(SET_A, SET_B), atomic(IN_ORDER, SET_A, SET_B)),
    "move a write in": ([*atomic(SET_A), "# Why.", f"{LOG}  # Too."], atomic(SET_A, "# Why.", f"{LOG}  # Too.")),
    "move a read in and lock it": ([READ, *atomic("row.update(n=1)")], atomic(LOCK, "row.update(n=1)")),
    "start a transaction": ([SET_A, LOG], atomic(SET_A, LOG)),
    "compare and set": ([READ, "row.update(n=1)", LOG], [READ, f"if {UNCHANGED}.update(n=1):", f"    {LOG}"]),
    "conditional save": ([READ, "row.n += 1", "row.save()"], [READ, f"{UNCHANGED}.update(n=row.n + 1)"]),
    "repeat a check": (
        [READ, "if row.n >= 1:", "    return", SET_A],
        [READ, "if row.n >= 1:", "    return", SET_A.replace("id=a", "id=a, n__lt=1")],
    ),
}


def source(lines):
    return TEMPLATE.format(textwrap.indent("\n".join(lines), " " * 8))


def candidate_texts(spec):
    methods = find_sql_methods(RepairTarget(find_model(str(spec)), {}, {}))
    sources = {sql.method.name: sql.method for sql in methods}
    return [patch_files(repair.edits, sources)[0].after() for repair in transaction_candidates(methods)]


@pytest.mark.parametrize("name", FIXES)
def test_fix_is_a_candidate(tmp_path, name):
    broken, fixed = FIXES[name]
    path = tmp_path / "bank.py"
    path.write_text(source(broken))
    assert source(fixed) in candidate_texts(path)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["lock in id order", "conditional save", "move a read in and lock it"])
def test_fix_compiles(tmp_path, name):
    path = tmp_path / "bank.py"
    path.write_text(source(FIXES[name][1]))
    assert ModelBuild(find_model(str(path))(), None).system().actions


def test_write_does_not_move_ahead_of_a_check(tmp_path):
    path = tmp_path / "bank.py"
    path.write_text(source(atomic("if bank.log.exists():", "    return", LOG)))
    assert all(text.index("exists") < text.index("create") for text in candidate_texts(path))


def test_update_that_is_computed_from_a_read_requires_that_value(tmp_path):
    """With `n__gt=0` alone, the update would still be lost whenever `n` starts above 1."""
    path = tmp_path / "bank.py"
    path.write_text(source([READ, "if row.n > 0:", "    row.update(n=row.n - 1)"]))
    conditional = [text for text in candidate_texts(path) if "id=row.id" in text]
    assert conditional == [source([READ, "if row.n > 0:", f"    {UNCHANGED}.update(n=row.n - 1)"])]


@pytest.mark.slow
def test_insert_is_moved_under_the_lock(tmp_path):
    path, check_first = tmp_path / "bank.py", (ADVISORY, "count = bank.log.count()")
    path.write_text(source([*atomic(*check_first), "if count == 0:", f"    {LOG}"]))
    best = mend(find_model(str(path))).changes[0]
    assert best.text == "move `if count == 0: ...` into the transaction"
    path.write_bytes(best.files[0].content())
    assert path.read_text() == source(atomic(*check_first, "if count == 0:", f"    {LOG}"))
    assert check(find_model(str(path)), z3_time=0)


@pytest.mark.parametrize("decorator", ["", "@autocommit(c=Bank.Client, a=Int(1, 2), b=Int(1, 2))"])
def test_overridden_transaction_is_not_edited(tmp_path, decorator):
    path, base = tmp_path / "bank.py", source([READ, "row.update(n=1)"])
    override = f"class Other(Bank):\n    {decorator}\n    def run(bank, c, a, b):\n        {READ}\n        {SET_B}\n"
    path.write_text(f"{base}\n\n{override}")
    for texts in (candidate_texts(f"{path}:Other"), [m.after() for m in generate_mutants(find_model(f"{path}:Other"))]):
        assert texts
        assert all(text.startswith(base) for text in texts)


def test_lock_is_added_in_a_helper(tmp_path):
    path = tmp_path / "bank.py"
    text = source(atomic("bank.bump(a)")) + f"\n    def bump(bank, a):\n        {READ}\n        row.update(n=1)\n"
    path.write_text(text)
    assert text.replace(READ, LOCK) in candidate_texts(path)
    model = find_model(str(path))
    sampler = CallSampler(model(), RepairTarget(model, {}, {}).methods)
    assert sampler.instrumented._meta.variables.keys() == model()._meta.variables.keys()


def test_patched_transaction_may_take_a_table_as_an_argument_type(tmp_path):
    path = tmp_path / "bank.py"
    path.write_text(source(atomic(SET_A, SET_B)).replace("a=Int(1, 2)", "a=rows"))
    target = RepairTarget(find_model(str(path)), {}, {})
    [sql] = find_sql_methods(target)
    edits = next(transaction_candidates([sql])).edits
    patched = load_patched(target, Mend((), patch_files(edits, {"run": sql.method}), 0, edits=edits))
    assert patched.cls._meta.lookup("run").arguments["a"] is target.cls._meta.lookup("run").arguments["a"]
