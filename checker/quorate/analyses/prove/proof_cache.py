"""On-disk cache of proofs and inferred lemmas, so that later checks do not repeat solver queries.

A model instance has one entry, keyed by its IR. That IR does not determine the model at other sizes, so the entry
claims nothing about them. The scope of a parameterized proof has a second entry, keyed by the parametric IR.
"""

import dataclasses
import itertools
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, get_args

from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.compile import compile_inits
from quorate.data.errors import LoadError, ParameterError
from quorate.data.proof_scope import ParameterRange, ProofScope
from quorate.data.reasons.inconclusive import StopReason
from quorate.data.results import FoundLemma
from quorate.data.validation import InductionReach, ValidationCoverage
from quorate.data.verdict import PROVED_STATUSES, FairAction, Induction, Preservation, Proof
from quorate.host.cache import CacheEntry
from quorate.host.question import UndescribableError, question_digest
from quorate.language.inspection.scope_limits import fixed_limits
from quorate.language.loading.property_selection import usable_lemmas
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.smt.cache_key import solver_cache_entry

MAX_KEY_INITIAL_STATES = 1_000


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


class ProofCache:
    """The cached proofs of some properties of one model instance."""

    def __init__(self, build: ModelBuild, properties: Sequence[Property]) -> None:
        self.build = build
        self.properties = tuple(properties)
        self.entry = self._instance_entry()

    def read(self) -> CachedProofs:
        """Load the proofs, or return none if the entry is missing or damaged."""
        data = self.entry.read_json()
        if data is None:
            return CachedProofs()
        proofs = {name: self._proof_from_json(name, proof) for name, proof in data["proofs"].items()}
        lemmas = tuple(FoundLemma(**lemma) for lemma in data["found"])
        return CachedProofs(self._with_valid_scopes(proofs), data["waited"], data["refused"], lemmas)

    def write(self, cached: CachedProofs) -> None:
        proofs = {name: _proof_to_json(proof) for name, proof in cached.proofs.items()}
        lemmas = [dataclasses.asdict(lemma) for lemma in cached.found]
        self.entry.write_json(vars(cached) | {"proofs": proofs, "found": lemmas})

    def add(self, proofs: Mapping[str, Proof], lemmas: tuple[FoundLemma, ...] = ()) -> None:
        """Store the proofs that have just succeeded, by property name, and the lemmas that were inferred for them."""
        proved = {name: proof for name, proof in proofs.items() if proof.status in PROVED_STATUSES}
        for name, proof in proved.items():
            self._scope_entry(name, proof).write(b"proved")
        cached = self.read()
        cached.proofs |= proved
        cached.found = lemmas or cached.found
        self.write(cached)

    def withdraw(self) -> None:
        """Forget the stored proofs, because validation has found the model to be mistranslated."""
        self.write(CachedProofs(found=self.read().found))

    def _instance_entry(self) -> CacheEntry:
        """Return the instance's entry, or none if the model does not compile or has too many initial states."""
        build, model = self.build, self.build.model
        try:
            # Compiling in this order keeps the site numbers the same on every run.
            system = build.system(self.properties)
            lemmas = build.system(usable_lemmas(model)).properties
        except LoadError:
            return CacheEntry(None)
        # `@init` runs only after compilation, whose errors explain a mistake better than a failure does.
        starts = list(itertools.islice(model._interpreter.initial_transitions(), MAX_KEY_INITIAL_STATES + 1))
        if len(starts) > MAX_KEY_INITIAL_STATES:
            return CacheEntry(None)
        uses = {
            prop.name: prop.used_names
            for prop in (*self.properties, *model._meta.model_lemmas())
            if prop.uses is not None
        }
        states = [None if start.state is None else start.state.to_data() for start in starts]
        # Declared types distinguish a FIFO network from a map. History decides which failures a proof may assume.
        variables = [(kind, model._declared[name]._is_history) for name, kind in model._meta.variables.items()]
        question = (system, lemmas, uses, states, variables, model._meta.parameter_values, _bound_texts(system))
        return solver_cache_entry(build.cache_dir, "proof", *question, _declared_fairness(model))

    def _scope_entry(self, name: str, proof: Proof) -> CacheEntry:
        """Return the entry that exists if the current model's property was proved in the scope of `proof`."""
        if not proof.scope.free:
            return CacheEntry(None)
        try:
            question = self.build.cached(_parametric_question, proof.scope.names, self.properties)
        except LoadError, ParameterError, UndescribableError:
            return CacheEntry(None)
        claim = (name, proof.scope, proof.bounds, proof.possible_failures)
        return solver_cache_entry(self.build.cache_dir, "scope", question, claim)

    def _with_valid_scopes(self, proofs: Mapping[str, Proof]) -> dict[str, Proof]:
        """Drop each parameterized proof whose model has changed at other sizes, so that it is proved again."""
        return {
            name: proof
            for name, proof in proofs.items()
            if not proof.scope.free or self._scope_entry(name, proof).read() is not None
        }

    def _proof_from_json(self, name: str, data: dict[str, Any]) -> Proof:
        for record in (data, *data["actions"]):
            if record["why"] is not None:
                reason, fields = record["why"]
                record["why"] = _reason_classes()[reason](**fields)
        data |= {key: tuple(data[key]) for key in ("lemmas", "bounds", "possible_failures", "uncompared")}
        data["actions"] = tuple(Preservation(**action) for action in data["actions"])
        undecided, reduced = data["validation"]["undecided"], data["validation"]["reduced"]
        data["scope"] = _scope_from_json(data["scope"], self.build.model)
        reach = data["validation"]["second_induction"]
        second_induction = None if reach is None else InductionReach(**reach)
        data["validation"] = ValidationCoverage(tuple(undecided), tuple(map(tuple, reduced)), second_induction)
        data["fairness"] = tuple(FairAction(**fair | {"per": tuple(fair["per"])}) for fair in data["fairness"])
        data["cti"] = None if data["cti"] is None else self._replay_cti(name, data["cti"])
        return Proof(**data)

    def _replay_cti(self, name: str, data: dict[str, Any]) -> Induction:
        """Rebuild a counterexample to induction from its states, since its explanation quotes the source."""
        from quorate.analyses.prove.cti import replay_trace

        prop = next(prop for prop in self.properties if prop.name == name)
        trace = replay_trace(self.build.model, prop, data["action"], data["states"])
        return Induction(name, data["action"], trace, None, tuple(data["contradicts"]))


def _reason_classes() -> dict[str, Any]:
    """Return the classes that explain an unknown result, by name."""
    from quorate.data.reasons.unproved import UnprovedReason

    return {cls.__name__: cls for cls in get_args(StopReason | UnprovedReason)}


def _parametric_question(build: ModelBuild, free: tuple[str, ...], properties: tuple[Property, ...]) -> str:
    """Return a digest of everything that determines the model's behavior at all values of the parameters `free`."""
    from quorate.analyses.prove.parameterized.parametric_model import parameterize_build

    # Use a fresh build, because site numbers depend on what was compiled before.
    parametric, resolver = parameterize_build(build, free)
    model = parametric.model
    system = parametric.system([prop for prop in properties if prop._is_provable])
    inits = compile_inits(model)
    variables = [(kind, model._declared[name].init) for name, kind in model._meta.variables.items()]
    fixed = {name: value for name, value in model._meta.parameters_in_use.items() if name not in free}
    return question_digest(system, inits, variables, fixed, resolver.conditions, _bound_texts(inits))


def _declared_fairness(model: Model) -> list[tuple[object, ...]]:
    """Return the fairness of each fair action, which the IR omits. No proof uses the fairness of a `where=` filter."""
    return [(spec.name, spec.actions, spec.strength, spec.per, spec.where is None) for spec in model._meta.fairness]


def _bound_texts(system: ir.System) -> list[str | None]:
    """Return the source text of each `within`, which a proof quotes as an assumption."""
    return [site.span.text() for site in system.sites if site.kind == "within"]


def _proof_to_json(proof: Proof) -> dict[str, Any]:
    """Convert a proof to JSON data, storing each reason as [class name, fields]."""
    data = dataclasses.asdict(replace(proof, cti=None))
    reasons = [proof.why, *(action.why for action in proof.actions)]
    for record, reason in zip([data, *data["actions"]], reasons, strict=True):
        if reason is not None:
            record["why"] = [type(reason).__name__, record["why"]]
    if proof.cti is not None:
        states = [dict(step.state) for step in proof.cti.trace.steps]
        data["cti"] = {"action": proof.cti.action, "states": states, "contradicts": proof.cti.contradicts}
    return data


def _scope_from_json(data: dict[str, Any], model: Model) -> ProofScope:
    free = tuple(ParameterRange(**entry) for entry in data["free"])
    fixed = tuple((name, value) for name, value in data["fixed"])
    # The key of a proof does not cover the names of constants.
    limits = fixed_limits(model, [entry.name for entry in free])
    return ProofScope(free, fixed, tuple(data["conditions"]), tuple(data.get("capped", ())), limits)
