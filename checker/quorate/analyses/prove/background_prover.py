"""What z3 says of the invariants, while a long search runs or after it: one process more."""

from __future__ import annotations

import dataclasses
import time
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from quorate.analyses.prove.proof_cache import PROVED, entry_of, read, write
from quorate.compiler.build import Build
from quorate.data.errors import InternalError, QuorateError
from quorate.data.reasons.unproved import NoFormula, NotDoneBeside, ReachableFailure
from quorate.data.results import CheckResult, PropertyResult, PropertyResults
from quorate.data.verdict import Inconclusive, Induction, Proof, Proved, Violated
from quorate.host.processes import Child, is_readable, lower_priority, start
from quorate.language.loading.property_selection import of_states
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.search.results import Explored

if TYPE_CHECKING:
    from multiprocessing.connection import Connection

QUERY_SECONDS = 20.0
LEAST_SECONDS = 1.0
SHORT_SECONDS = 2.0
START_UP_SECONDS = 10.0
"""The longest wait for a spawned process to start and to compile the model. It does not count as time for proofs."""


class Beside:
    """Proofs of the invariants of a model, made in a process of their own from `start` on, or once they are asked for.

    The check `began` then, if before now. Answers that are known from an earlier time are taken from the cache.
    """

    def __init__(
        self,
        build: Build,
        chosen: Sequence[Property],
        began: float | None = None,
    ) -> None:
        self.build = build
        self.proved = [prop for prop in of_states(chosen) if prop.kind != "reachable"]
        self.began = time.perf_counter() if began is None else began
        self._process: Child | None = None
        self._pipe: Connection | None = None
        self._entry = entry_of(build, chosen)
        self._kept = read(self._entry)
        self._open = [prop.name for prop in self.proved if self._kept.is_open(prop.name)]

    def start(self) -> None:
        """Begin with what is not known yet, unless that has been done. No other thread may be at work."""
        if self._process is None and self._open and self._kept.refused is None:
            self._process, self._pipe = start(_prove, self.build, self.proved, self._open)

    def proofs(self, seconds: float) -> Mapping[str, Proof]:
        """The proofs by the names of their properties, waited for so many seconds at most. Where that is no more than
        `SHORT_SECONDS`, they are not waited for longer than all has taken so far either (a second at least), so
        that a small check stays a short one; nor are they waited for again if the last check settled none in that time.

        Raises InternalError when z3 and native Python disagree.
        """
        patience = seconds
        if seconds <= SHORT_SECONDS:
            patience = min(seconds, max(LEAST_SECONDS, time.perf_counter() - self.began))
        if patience > self._kept.waited:
            self.start()
        if self._process is not None:
            try:
                self._listen(patience)
            finally:
                self.close()
            if self._entry is not None:
                write(self._entry, self._kept)
        refused = self._kept.refused
        unknown = Proof("unknown", why=NotDoneBeside() if refused is None else NoFormula(refused))
        return {prop.name: self._kept.proofs.get(prop.name, unknown) for prop in self.proved}

    def _listen(self, patience: float) -> None:
        """Note what the process says in time."""
        assert self._pipe is not None
        kept = self._kept
        waits = patience if patience > kept.waited else 0.0
        if waits:
            is_readable(self._pipe, START_UP_SECONDS)
        until = time.perf_counter() + waits
        while is_readable(self._pipe, max(0.0, until - time.perf_counter())):
            try:
                message = self._pipe.recv()
            except (EOFError, OSError):
                break
            if isinstance(message, QuorateError):
                raise message
            if message is None:
                continue
            if isinstance(message, str):
                kept.refused = message
                break
            name, proof = message
            kept.proofs[name] = proof
        if any(not kept.is_open(name) for name in self._open):
            kept.waited = 0.0
        elif waits:
            kept.waited = waits

    def close(self) -> None:
        """End the process."""
        if self._process is not None:
            self._process.kill()
            self._process.join()
            self._process = None
        if self._pipe is not None:
            self._pipe.close()
            self._pipe = None


def _prove(build: Build, chosen: Sequence[Property], names: Sequence[str], pipe: Connection) -> None:
    """What the process does: send the proofs of those of the chosen properties as they come, or in words why there are
    none."""
    # the search has the right of way
    lower_priority()
    try:
        # None announces that the model is compiled; a forked process has inherited that work
        build.system(chosen)
        pipe.send(None)
        for named in _proofs(build, chosen, names):
            pipe.send(named)
    except InternalError:
        raise
    except QuorateError as error:
        pipe.send(str(error))


def _proofs(build: Build, chosen: Sequence[Property], names: Sequence[str]) -> Iterator[tuple[str, Proof]]:
    """The proofs one after the other, each by the name of its property."""
    from quorate.analyses.prove.assumptions import unchecked_assumptions
    from quorate.analyses.prove.induction import Prover
    from quorate.analyses.prove.workers import Here

    lemmas = [lemma for lemma in build.model.model_lemmas() if lemma not in chosen]
    prover = Prover(build, [*chosen, *lemmas], QUERY_SECONDS, lambda: False, lambda line: None, spare=False)
    asker = prover.asker()
    pool, assumptions = (
        Here(asker),
        unchecked_assumptions(build.model, asker.encoding.system, asker.encoding.first_steps),
    )
    numbers = {prop.name: number for number, prop in enumerate(chosen)}
    for name in names:
        prover.run(pool, [numbers[name]], 1)
        yield name, assumptions.qualify(prover.proof_alone(numbers[name]))


# -- together with what the search found


def with_proofs(result: CheckResult, proofs: Mapping[str, Proof], model: Model, search: Explored) -> CheckResult:
    """The result of a search with what z3 said of each property. A counterexample to induction is looked up among the
    states of the search; what the search left open and z3 proved is *proved*."""
    if any(prop.kind == "fault" and isinstance(prop.verdict, Violated) for prop in result.properties):
        # every proof assumes that no step fails
        proofs = {
            name: Proof("unknown", why=ReachableFailure()) if one.status in PROVED else one
            for name, one in proofs.items()
        }
    elif search.finished and not isinstance(result.verdict, Inconclusive):
        proofs = {name: _discharged(proof, is_cut=bool(result.cuts)) for name, proof in proofs.items()}
    properties = (_with_proof(prop, proofs.get(prop.name), model, search) for prop in result.properties)
    return dataclasses.replace(result, properties=PropertyResults(properties))


def _discharged(proof: Proof, *, is_cut: bool) -> Proof:
    """Drop the assumptions of a fixed-size proof that a complete search has confirmed."""
    if proof.for_any:
        return proof
    return dataclasses.replace(proof, bounds=proof.bounds if is_cut else (), possible_failures=())


def _with_proof(prop: PropertyResult, proof: Proof | None, model: Model, search: Explored) -> PropertyResult:
    # of what is violated no lemma makes a proof
    if proof is None or isinstance(prop.verdict, Violated):
        return prop
    if proof.cti is not None:
        proof = dataclasses.replace(proof, cti=_looked_up(proof.cti, model, search))
    proved = proof.status in PROVED
    verdict = Proved(proof.lemmas) if proved and isinstance(prop.verdict, Inconclusive) else prop.verdict
    return dataclasses.replace(prop, proof=proof, verdict=verdict)


def _looked_up(cti: Induction, model: Model, search: Explored) -> Induction:
    first = model.state_from_data(dict(cti.trace.steps[0].state))
    found: bool | None = search.has(search.kernel.codec.encode(first))
    if not found and not search.finished:
        found = None
    return dataclasses.replace(cti, reachable=found)
