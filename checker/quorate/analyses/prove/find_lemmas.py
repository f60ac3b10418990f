"""`find_lemmas`: the public entry point for inductive invariant inference."""

import dataclasses
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate.analyses.prove.goals import skipped_properties
from quorate.analyses.prove.lemmas.inference import LemmaInference
from quorate.analyses.prove.lemmas.work_budget import WorkBudget
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized.parametric_model import node_count_parameters
from quorate.analyses.prove.prove import conclude, prove
from quorate.analyses.prove.reachability import StateSpaceCache
from quorate.compiler.build import ModelBuild, as_build
from quorate.data.errors import NothingCheckedError
from quorate.data.proof_results import ProofResult
from quorate.data.reasons.parameterized import InferenceFailure, LemmasUnconfirmed, describe_failure
from quorate.data.reasons.unproved import AssertMayFail
from quorate.data.results import FoundLemma
from quorate.data.verdict import Inconclusive, Proved
from quorate.host.deadline import Deadline
from quorate.host.interrupt import stop_signal
from quorate.language.loading.property_selection import select_properties
from quorate.language.model import Model
from quorate.smt.turns import taking_turns

DEFAULT_SECONDS = 600.0
"""The default time limit, and the least work budget."""


@dataclass(frozen=True)
class LemmaSearch:
    """The result of `find_lemmas`.

    If `found` is True, `lemmas` is an irredundant set of lemmas that proves the properties, and `proof` is the proof.
    Otherwise `reason` explains why; if a step may fail or the proof is vacuous, `proof` has that verdict.
    Of the `candidates` tried,
    `survived` held in all sampled states and `inductive` were jointly inductive, after `rounds` counterexamples to
    induction were examined. `seconds` is the elapsed time.
    """

    found: bool
    lemmas: tuple[FoundLemma, ...]
    candidates: int
    survived: int
    inductive: int
    rounds: int
    seconds: float
    why: InferenceFailure | None = None
    proof: ProofResult | None = None

    @property
    def reason(self) -> str:
        """A readable explanation of why no lemmas were found, or an empty string on success."""
        return "" if self.why is None else describe_failure(self.why)


@taking_turns()
def find_lemmas(
    model: Model | type[Model] | ModelBuild,
    *,
    properties: Sequence[str] | None = None,
    for_any: Sequence[str] = (),
    max_time: float = DEFAULT_SECONDS,
    on_progress: Callable[[str], None] | None = None,
    interrupted: Callable[[], bool] | None = None,
    cache_dir: Path | None = None,
) -> LemmaSearch:
    """Infer lemmas that make a model's invariants inductive, ignoring the lemmas that the model declares.

    `properties` names the invariants (all by default), and `for_any` the parameters to generalize over. The search
    gives up after `max_time` seconds or when `interrupted` returns True. `on_progress` receives status messages, and
    `cache_dir` overrides the cache directory.

    Raises LoadError if the model cannot be compiled or encoded, ParameterError for an unknown property, and
    NothingCheckedError if there is no invariant.
    """
    started, build = time.perf_counter(), as_build(model, cache_dir).with_history()
    selected = select_properties(build.model, properties, temporal=False)
    goals = [prop for prop in selected if prop.kind == "invariant" and prop._is_provable]
    if not goals:
        raise NothingCheckedError(f"{type(build.model).__name__} has no invariant to infer lemmas for")
    with (
        stop_signal(interrupted) as stopped,
        StateSpaceCache(goals) as spaces,
    ):
        free = tuple(dict.fromkeys([*for_any, *node_count_parameters(build.model)]))
        effort = WorkBudget(max(max_time, DEFAULT_SECONDS), Deadline(max_time, stopped))
        inference = LemmaInference(build, goals, (), free, spaces, effort, on_progress or (lambda line: None))
        inference.run()
        names = [goal.name for goal in goals]
        others = [p.name for p in build.model._meta.model_properties() if p.kind == "invariant" and p.name not in names]
        remaining = max(1.0, max_time - (time.perf_counter() - started))
        proof = prove(
            build, properties=names, lemmas=inference.lemmas, without=others, for_any=for_any, max_time=remaining,
            explore_time=1.0, diagnosis_time=0, generalize=False, interrupted=stopped,
        )  # fmt: skip
        found = isinstance(proof.verdict, Proved) or proof.verdict == Inconclusive(AssertMayFail())
        proof = dataclasses.replace(proof, skipped=skipped_properties(build.model, properties))
        if found:
            proof = conclude(proof, build, effort.deadline, ProofOptions(max_time=max_time))
    # If every goal is proved, the verdict has a cause that no lemma search can explain.
    is_final = all(isinstance(item.verdict, Proved) for item in proof.properties)
    has_failure = any(result.kind == "fault" for result in proof.properties)
    return LemmaSearch(
        found,
        inference.rendered if found else (),
        effort.stats.tried,
        effort.stats.survived,
        effort.stats.inductive,
        effort.stats.ctis,
        time.perf_counter() - started,
        None if found else inference.failure or LemmasUnconfirmed(),
        proof if found or is_final or has_failure else None,
    )
