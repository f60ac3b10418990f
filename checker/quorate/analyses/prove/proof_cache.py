"""Proofs that are kept for later checks, so that z3 is not asked again."""

from __future__ import annotations

import dataclasses
import itertools
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, get_args

from quorate.compiler.build import Build
from quorate.data.errors import LoadError
from quorate.data.reasons.inconclusive import WhyUnknown
from quorate.data.results import FoundLemma
from quorate.data.trace import StepData, Trace
from quorate.data.verdict import Induction, Preservation, Proof
from quorate.host.cache import keep
from quorate.host.digest import digest
from quorate.language.properties.base import Property
from quorate.smt.cache_key import answered_by_z3

PROVED = ("inductive", "trivial")
MOST_STARTS = 1_000
REASONS = {made.__name__: made for made in get_args(WhyUnknown)}
"""Why a proof has no answer, by the name of its class."""


@dataclass
class Kept:
    """What earlier checks brought: proofs, by the names of their properties; for how many seconds the last one waited
    for more in vain (`waited`); why z3 cannot be asked at all (`refused`); and the lemmas that a search `found`."""

    proofs: dict[str, Proof] = field(default_factory=dict)
    waited: float = 0.0
    refused: str | None = None
    found: tuple[FoundLemma, ...] = ()

    def is_open(self, name: str) -> bool:
        """Whether more time could say more."""
        return name not in self.proofs or self.proofs[name].status == "unknown"


def kept_lemmas(build: Build) -> tuple[FoundLemma, ...]:
    """The lemmas that an earlier search found for the model."""
    return read(entry_of(build, build.model.model_properties())).found


def keep_proofs(build: Build, proofs: Mapping[str, Proof], found: tuple[FoundLemma, ...] = ()) -> None:
    """Keep what was proved, by the names of the properties, and the lemmas that were found, for later questions about
    the model."""
    entry = entry_of(build, build.model.model_properties())
    if entry is not None:
        kept = read(entry)
        kept.proofs |= {name: proof for name, proof in proofs.items() if proof.status in PROVED}
        kept.found = found or kept.found
        write(entry, kept)


def entry_of(build: Build, chosen: Sequence[Property]) -> Path | None:
    """Where the answers on some properties of a model are kept: named by all that they depend on, which is the IR with
    these properties, the initial states and the lemmas. None if there are too many initial states to go through, or if
    something does not compile.
    """
    made = list(itertools.islice(build.model.initial_transitions(), MOST_STARTS + 1))
    if len(made) > MOST_STARTS:
        return None
    states = [json.dumps(one.state.to_data()) for one in made if one.state is not None]
    try:
        # in this order also the numbers of their sites are the same each time
        system, lemmas = build.system(chosen), build.system(build.model.model_lemmas()).properties
    except LoadError:
        return None
    key = digest(f"{answered_by_z3('execution', 'analyses/prove')}\n{system!r}\n{lemmas!r}\n{states}")
    return build.cache_dir / f"{key}.proof.json"


def write(entry: Path, kept: Kept) -> None:
    """Write it down for later checks."""
    proofs = {name: _data(proof) for name, proof in kept.proofs.items()}
    found = [dataclasses.asdict(lemma) for lemma in kept.found]
    keep(entry, json.dumps(vars(kept) | {"proofs": proofs, "found": found}).encode())


def read(entry: Path | None) -> Kept:
    """What was written down."""
    if entry is None:
        return Kept()
    try:
        data = json.loads(entry.read_text("utf-8"))
        proofs = {name: _proof(proof) for name, proof in data["proofs"].items()}
        found = tuple(FoundLemma(**lemma) for lemma in data["found"])
        return Kept(proofs, data["waited"], data["refused"], found)
    except (OSError, ValueError, TypeError, KeyError, AttributeError):
        return Kept()


def _data(proof: Proof) -> dict[str, Any]:
    """A proof as JSON has it: a reason is its name and its fields."""
    data = dataclasses.asdict(proof)
    whys = [proof.why, *(action.why for action in proof.actions)]
    for one, why in zip([data, *data["actions"]], whys, strict=True):
        if why is not None:
            one["why"] = [type(why).__name__, one["why"]]
    return data


def _proof(data: dict[str, Any]) -> Proof:
    for one in (data, *data["actions"]):
        if one["why"] is not None:
            name, fields = one["why"]
            one["why"] = REASONS[name](**fields)
    actions = tuple(Preservation(**action) for action in data.pop("actions"))
    cti = data.pop("cti")
    data |= {key: tuple(data[key]) for key in ("lemmas", "bounds", "possible_failures")}
    return Proof(**data, actions=actions, cti=None if cti is None else _induction(cti))


def _induction(data: dict[str, Any]) -> Induction:
    trace = data.pop("trace")
    steps = tuple(StepData(**step | {"sent": tuple(step["sent"])}) for step in trace.pop("steps"))
    names = {key: tuple(trace.get(key, ())) for key in ("lanes", "reads", "hidden")}
    whole = Trace(**trace | names, steps=steps)
    return Induction(**data | {"contradicts": tuple(data["contradicts"])}, trace=whole)
