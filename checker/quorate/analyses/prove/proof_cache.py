"""On-disk cache of proofs and inferred lemmas, so that later checks do not repeat solver queries."""

from __future__ import annotations

import dataclasses
import itertools
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, get_args

from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.data.reasons.inconclusive import InconclusiveReason
from quorate.data.results import FoundLemma
from quorate.data.trace import StepData, Trace
from quorate.data.verdict import Induction, Preservation, Proof
from quorate.host.cache import write_cache_entry
from quorate.host.digest import digest
from quorate.language.loading.property_selection import usable_lemmas
from quorate.language.properties.base import Property
from quorate.smt.cache_key import solver_cache_key

PROVED_STATUSES = ("inductive", "trivial")
MAX_KEY_INITIAL_STATES = 1_000
REASON_CLASSES = {cls.__name__: cls for cls in get_args(InconclusiveReason)}
"""The classes that explain an unknown result, by name, for deserialization."""


@dataclass
class CachedProofs:
    """The cached results of proving one model. `proofs` is keyed by property name, and `found` holds inferred lemmas.
    `waited` is the seconds last spent without a result. `refused` is the encoder's error message, if any."""

    proofs: dict[str, Proof] = field(default_factory=dict)
    waited: float = 0.0
    refused: str | None = None
    found: tuple[FoundLemma, ...] = ()

    def may_need_more_time(self, name: str) -> bool:
        """Return True if more solver time could change the result for the property `name`."""
        return name not in self.proofs or self.proofs[name].status == "unknown"


def cached_lemmas(build: ModelBuild) -> tuple[FoundLemma, ...]:
    """Return the lemmas that an earlier run inferred for the model."""
    return read_proofs(proof_cache_path(build, build.model.model_properties())).found


def cache_proofs(build: ModelBuild, proofs: Mapping[str, Proof], lemmas: tuple[FoundLemma, ...] = ()) -> None:
    """Add the successful proofs (by property name) and the inferred lemmas to the model's cache entry."""
    path = proof_cache_path(build, build.model.model_properties())
    if path is not None:
        cached = read_proofs(path)
        cached.proofs |= {name: proof for name, proof in proofs.items() if proof.status in PROVED_STATUSES}
        cached.found = lemmas or cached.found
        write_proofs(path, cached)


def proof_cache_path(build: ModelBuild, properties: Sequence[Property]) -> Path | None:
    """Return the cache file for proofs of `properties`, keyed by the IR, the initial states, the lemmas and `uses`.

    Return None if there are too many initial states to hash, or if the model does not compile.
    """
    starts = list(itertools.islice(build.model.initial_transitions(), MAX_KEY_INITIAL_STATES + 1))
    if len(starts) > MAX_KEY_INITIAL_STATES:
        return None
    states = [json.dumps(start.state.to_data()) for start in starts if start.state is not None]
    try:
        # Compiling in this order keeps the site numbers the same on every run.
        system, lemmas = build.system(properties), build.system(usable_lemmas(build.model)).properties
    except LoadError:
        return None
    uses = {prop.name: prop.used_names for prop in (*properties, *build.model.model_lemmas()) if prop.uses is not None}
    key = digest(f"{solver_cache_key('execution', 'analyses/prove')}\n{system!r}\n{lemmas!r}\n{uses}\n{states}")
    return build.cache_dir / f"{key}.proof.json"


def write_proofs(path: Path, cached: CachedProofs) -> None:
    proofs = {name: _proof_to_json(proof) for name, proof in cached.proofs.items()}
    lemmas = [dataclasses.asdict(lemma) for lemma in cached.found]
    write_cache_entry(path, json.dumps(vars(cached) | {"proofs": proofs, "found": lemmas}).encode())


def read_proofs(path: Path | None) -> CachedProofs:
    """Load a cache entry, or return an empty one if the file is missing or malformed."""
    if path is None:
        return CachedProofs()
    try:
        data = json.loads(path.read_text("utf-8"))
        proofs = {name: _proof_from_json(proof) for name, proof in data["proofs"].items()}
        lemmas = tuple(FoundLemma(**lemma) for lemma in data["found"])
        return CachedProofs(proofs, data["waited"], data["refused"], lemmas)
    except (OSError, ValueError, TypeError, KeyError, AttributeError):
        return CachedProofs()


def _proof_to_json(proof: Proof) -> dict[str, Any]:
    """Convert a proof to JSON data, storing each reason as [class name, fields]."""
    data = dataclasses.asdict(proof)
    reasons = [proof.why, *(action.why for action in proof.actions)]
    for record, reason in zip([data, *data["actions"]], reasons, strict=True):
        if reason is not None:
            record["why"] = [type(reason).__name__, record["why"]]
    return data


def _proof_from_json(data: dict[str, Any]) -> Proof:
    for record in (data, *data["actions"]):
        if record["why"] is not None:
            name, fields = record["why"]
            record["why"] = REASON_CLASSES[name](**fields)
    actions = tuple(Preservation(**action) for action in data.pop("actions"))
    cti = data.pop("cti")
    data |= {key: tuple(data[key]) for key in ("lemmas", "bounds", "possible_failures")}
    return Proof(**data, actions=actions, cti=None if cti is None else _cti_from_json(cti))


def _cti_from_json(data: dict[str, Any]) -> Induction:
    trace = data.pop("trace")
    steps = tuple(
        StepData(**step | {key: tuple(value) for key, value in step.items() if isinstance(value, list)})
        for step in trace.pop("steps")
    )
    names = {key: tuple(trace.get(key, ())) for key in ("lanes", "reads", "hidden", "unhandled", "diagram_variables")}
    restored = Trace(**trace | names, steps=steps)
    return Induction(**data | {"contradicts": tuple(data["contradicts"])}, trace=restored)
