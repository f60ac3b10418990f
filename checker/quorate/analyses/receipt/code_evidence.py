"""What tests with schedules have shown of the code, and how such a test can be empty."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate.compiler.build import Build
from quorate.compiler.ir_walk import read, written
from quorate.data.reasons.receipt_findings import (
    Doubt,
    NeverSeen,
    NobodyReports,
    NothingIsLate,
    OfAnotherModel,
    TakesStepsItself,
    TestEnds,
    WithoutSchedules,
)


@dataclass(frozen=True)
class TestedCode:
    """A test that judges code by a model: the name of that and its `file`, how many `runs` there were and how many
    `different` ones, and for each action that was taken the files of the code that led to it. `never` are the actions
    that nobody reported, `hidden` those that nobody has to. `outcome` is that of pytest; of a test that does not judge
    anything there is nothing else."""

    test: str
    outcome: str
    model: str = ""
    file: Path = Path()
    runs: int = 0
    different: int = 0
    callers: tuple[tuple[str, tuple[Path, ...]], ...] = ()
    never: tuple[str, ...] = ()
    hidden: tuple[str, ...] = ()

    def code(self, tests: Sequence[Path]) -> set[Path]:
        """The files that steps were taken by, without the tests themselves."""
        return {file for _, files in self.callers for file in files if file not in tests and file != self.file}


def doubts_of_code(build: Build, source: Path, tests: Sequence[Path], found: Sequence[TestedCode]) -> Iterator[Doubt]:
    """What speaks against the tests in some files. `source` is where the model stands."""
    for one in found:
        if one.outcome != "passed":
            yield TestEnds(one.test, one.outcome)
    judging = [one for one in found if one.runs]
    if not judging:
        if all(one.outcome == "passed" for one in found):
            yield WithoutSchedules(tuple(test.name for test in tests))
        return
    own = []
    for one in judging:
        if (one.model, one.file) != (type(build.model).__name__, source):
            yield OfAnotherModel(one.test, one.model)
            continue
        own.append(one)
        if one.different < 2:
            yield NothingIsLate(one.test)
        if not one.code(tests):
            yield TakesStepsItself(one.test)
    if own:
        yield from _unseen(build, own)


def _unseen(build: Build, own: Sequence[TestedCode]) -> Iterator[Doubt]:
    """The actions that no test has seen, as far as they matter."""
    seen = {action for one in own for action, _ in one.callers}
    never = [name for name in own[0].never if name not in seen and all(name in one.never for one in own)]
    if never:
        yield NeverSeen(tuple(never))
    system = build.system()
    promised = read((system.properties, system.temporal))
    hidden = [
        action.name
        for action in system.actions
        if action.name not in seen
        and action.name not in never
        and written(action.body) & promised
        and any(action.name in one.hidden for one in own)
    ]
    if hidden:
        yield NobodyReports(tuple(dict.fromkeys(hidden)))
