"""`find_lemmas`: lemmas for a model that has none, or others than those that were written by hand."""

from __future__ import annotations

import dataclasses
import time
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from dataclasses import dataclass
from pathlib import Path

from quorate.analyses.prove.lemmas.inference import Looking
from quorate.analyses.prove.lemmas.work_budget import Effort
from quorate.analyses.prove.parameterized.symbolic_parameters import numbers_of_nodes
from quorate.analyses.prove.prove import prove, skipped_properties
from quorate.analyses.prove.reachability import Spaces
from quorate.compiler.build import Build, build_of
from quorate.data.errors import NothingCheckedError
from quorate.data.reasons.parameterized import LemmasUnconfirmed, WhyNoLemmas, in_words
from quorate.data.results import FoundLemma, ProofResult
from quorate.data.verdict import Proved
from quorate.host.deadline import Patience
from quorate.host.interrupt import Interrupt
from quorate.language.loading.property_selection import chosen_properties
from quorate.language.model import Model


@dataclass(frozen=True)
class LemmaSearch:
    """What a search for lemmas came to.

    `found` says that the properties are proved with `lemmas`, of which none can be spared; then `proof` is the proof.
    If a step fails, `proof` has that violation.
    Of `candidates` that were tried, `survived` were true of all states looked at, and `inductive` together, after
    `rounds` of looking at a step that breaks something. `reason` says what stood in the way when nothing was found.
    """

    found: bool
    lemmas: tuple[FoundLemma, ...]
    candidates: int
    survived: int
    inductive: int
    rounds: int
    seconds: float
    why: WhyNoLemmas | None = None
    proof: ProofResult | None = None

    @property
    def reason(self) -> str:
        """What stood in the way when nothing was found, for a reader."""
        return "" if self.why is None else in_words(self.why)


def find_lemmas(
    model: Model | type[Model] | Build,
    *,
    properties: Sequence[str] | None = None,
    for_any: Sequence[str] = (),
    max_time: float = 600.0,
    on_progress: Callable[[str], None] | None = None,
    interrupted: Callable[[], bool] | None = None,
    cache_dir: Path | None = None,
) -> LemmaSearch:
    """Look for lemmas with which the invariants of a model are inductive, though there may be some in it.

    `properties` names the invariants (all by default), `for_any` the parameters for whose every value a proof is tried,
    and `max_time` is in seconds; what is not done by then is not found. `on_progress` is told in words what goes on.

    Raises LoadError for a model that does not compile or has no formula, ParameterError for an unknown property,
    NothingCheckedError if there is no invariant.
    """
    began, build = time.perf_counter(), build_of(model, cache_dir)
    goals = [prop for prop in chosen_properties(build.model, properties, temporal=False) if prop.kind == "invariant"]
    if not goals:
        raise NothingCheckedError(f"{type(build.model).__name__} has no invariant to look for lemmas of")
    with Interrupt() if interrupted is None else nullcontext(interrupted) as asked, Spaces(goals, asked) as spaces:
        free = tuple(dict.fromkeys([*for_any, *numbers_of_nodes(build.model)]))
        effort = Effort(max_time, Patience(max_time, asked))
        looking = Looking(build, goals, (), free, spaces, effort, on_progress or (lambda line: None))
        looking.run()
        names = [goal.name for goal in goals]
        others = [p.name for p in build.model.model_properties() if p.kind == "invariant" and p.name not in names]
        left = max(1.0, max_time - (time.perf_counter() - began))
        proof = prove(
            build, properties=names, lemmas=looking.lemmas, without=others, for_any=for_any, max_time=left,
            explore_time=1.0, interrupted=asked,
        )  # fmt: skip
    proof = dataclasses.replace(proof, skipped=skipped_properties(build.model, properties))
    found = isinstance(proof.verdict, Proved)
    has_failure = any(result.kind == "fault" for result in proof.properties)
    return LemmaSearch(
        found,
        looking.texts if found else (),
        effort.tally.tried,
        effort.tally.true,
        effort.tally.inductive,
        effort.tally.odd,
        time.perf_counter() - began,
        None if found else looking.why or LemmasUnconfirmed(),
        proof if found or has_failure else None,
    )
