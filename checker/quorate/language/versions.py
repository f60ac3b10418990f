"""The `Version` declaration, for unbounded values of which only the order matters, and version allocation."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from quorate.data.errors import DeclarationError, ParameterError
from quorate.data.nouns import with_article
from quorate.data.trace import VERSION_COUNTER_PREFIX
from quorate.language.actions import Action, StepPruned
from quorate.language.declarations import Declaration, Resolver
from quorate.language.params import Expression
from quorate.language.properties.fairness import FairnessSpec
from quorate.language.state import State
from quorate.language.types import Compound, GivenType, LaterType, NetworkType, Type, VersionType, version_types
from quorate.language.types.versions import assign_ranks, iter_versions, live_versions

MAX_VERSIONS = 63
"""The maximum number of versions of one type that can be in use at once."""


class Version(Declaration):
    """A type of unbounded values of which only the order matters: versions, terms, timestamps or fresh names.

    `Ver = Version(5)` names the type and `version = Var(Ver, init=0)` declares a variable. In an action,
    `self.Ver.new()` returns a value greater than all earlier ones. At most `slots` versions are in use at once,
    counting those that variables hold and those that the step creates. A step that needs more is pruned, as by
    `within`.

    `plus=1` allows adding 1 to a version, and the sum has the type `Ver + 1`. Versions are then consecutive: `new()`
    returns exactly the last version plus one.
    """

    def __init__(self, slots: int | Expression, *, plus: int = 0) -> None:
        super().__init__()
        count: Any = slots
        if not isinstance(count, int | Expression):
            hint = "write Version(5), for at most five versions in use at once"
            raise DeclarationError("Q015", "Version needs the number of slots as an integer", hint)
        offset: Any = plus
        if isinstance(offset, Expression):
            raise DeclarationError("Q012", "plus= cannot be a parameter", "write a number, as in plus=1")
        self.slots, self.plus = slots, plus

    def __add__(self, offset: int) -> OffsetVersion:
        """Return the type of these versions with up to `offset` added."""
        if not 1 <= offset <= self.plus:
            hint = f"write Version(..., plus={offset})" if offset > 0 else "write Ver + 1"
            raise DeclarationError("Q015", f"this Version does not allow adding {offset}", hint)
        return OffsetVersion(self, offset)

    def resolve(self, resolver: Resolver) -> Type:
        slots = resolver.resolve_int(self.slots, "the number of versions in use")
        max_slots = MAX_VERSIONS // (self.plus + 1)
        if not 1 <= slots <= max_slots:
            raise ParameterError(f"{self.name or 'a Version'} has {slots} slots: it must be 1..{max_slots}")
        return VersionType(slots, self.plus)


class OffsetVersion(Declaration):
    """The type of versions with an offset added, written `Ver + 1`."""

    def __init__(self, of: Version, offset: int) -> None:
        super().__init__()
        self.of, self.offset = of, offset

    def resolve(self, resolver: Resolver) -> Type:
        of = resolver.type(self.of)
        assert isinstance(of, VersionType)
        return LaterType(of, self.offset)


class VersionCounter(Declaration):
    """The hidden variable that counts the allocated versions of a type."""

    def __init__(self, of: Version) -> None:
        super().__init__(init=0, hidden=True)
        self.of = of

    def resolve(self, resolver: Resolver) -> Type:
        of = resolver.type(self.of)
        assert isinstance(of, VersionType)
        return GivenType(of)


def version_counter_name(kind: Declaration | Type) -> str:
    return f"{VERSION_COUNTER_PREFIX}{kind.name}"


def declare_version_counters(declared: Mapping[str, Version]) -> Iterator[tuple[str, VersionCounter]]:
    """Yield the name and declaration of a counter variable for each version type."""
    for version in dict.fromkeys(declared.values()):
        counter = VersionCounter(version)
        counter.name = version_counter_name(version)
        yield counter.name, counter


def link_network(action: Action, variables: Mapping[str, Type]) -> str | None:
    """Return a handler's network if fairness for each message means fairness for each link. It does if the message has
    a version, so that its values are unbounded, and arrives on a single network, which is FIFO."""
    if action.message is None or not action.arg_names or not version_types(action.message):
        return None
    networks = {name: kind for name, kind in variables.items() if isinstance(kind, NetworkType)}
    carriers = [name for name, network in networks.items() if network.carried_types(action.message)]
    if len(carriers) != 1 or (network := networks[carriers[0]]).form != "fifo":
        return None
    links = map(network.link_type, network.carried_types(action.message))
    return None if any(map(version_types, links)) else carriers[0]


def link_argument(action: Action, variables: Mapping[str, Type]) -> str | None:
    """Return the name of a handler's message if the handler has a `link_network`."""
    return None if link_network(action, variables) is None else action.arg_names[0]


def find_version_misuse(
    action: Action, fairness: Sequence[FairnessSpec], variables: Mapping[str, Type]
) -> tuple[str, str] | None:
    """Return a message and a hint if an action's arguments or its `fairness` use versions in an unsupported way."""
    for name, kind in action.arg_types.items():
        for version in version_types(kind):
            label = version.describe()
            if version.plus:
                msg = f"{name} of {action.name} cannot be {version.noun_phrase()}, because {label} has plus="
                return msg, "take the node that holds the version as the argument"
            if action.kind == "init":
                return (
                    f"@init {action.name} cannot choose {with_article(label)}: none exists yet",
                    f"write self.{label}.new() in it",
                )
            if name in action.drawn:
                return f"{name} cannot be random, because {label} is unbounded", f"write {name}={label}"
            if any(spec.where is not None for spec in fairness):
                msg = f"the fairness of {action.name} cannot use where= with an argument of the unbounded type {label}"
                return msg, f"remove where= to cover all steps of {action.name}"
            if any(name in spec.per for spec in fairness) and name != link_argument(action, variables):
                msg = f"fairness cannot apply separately to each {label}, because the type is unbounded"
                return msg, f"leave {name} out of {'fair_per' if name in action.fair_per else 'per='}"
    return None


def find_unnamed_version_type(variables: Mapping[str, Type]) -> tuple[str, str] | None:
    """Return (variable name, hint) for a variable whose version type has no name, or None if there is none."""
    named = {kind.of for kind in variables.values() if isinstance(kind, GivenType)}
    for name, kind in variables.items():
        for version in version_types(kind) - named:
            return name, f"name the type: Ver = Version({version.slots}), and write Ver here"
    return None


def check_version_slots(state: State) -> str | None:
    """Return an error message if an initial state holds more distinct versions than their type allows."""
    types, values = state._types, state._values
    for kind in types.values():
        if isinstance(kind, GivenType) and len(live_versions(types, values, kind.of, sums=True)) > kind.hi:
            return f"an initial state uses more than {kind.of.slots} distinct values of {kind.of.describe()}"
    return None


class VersionAllocator:
    """The object behind `self.Ver.new()`, which allocates versions during one step from the state `before`."""

    def __init__(self, kind: VersionType, working: dict[str, Any], before: State, arguments: Mapping[str, Any]) -> None:
        self._kind, self._working, self._before, self._arguments = kind, working, before, arguments

    def new(self) -> int:
        """Return a version greater than all earlier ones, or prune the step if no slot is free."""
        name = version_counter_name(self._kind)
        version: int = self._working[name]
        used = live_versions(self._before._types, self._before._values, self._kind, sums=True)
        for value in self._arguments.values():
            # A received message may hold versions that are no longer in any variable.
            if isinstance(value, Compound):
                used.update(iter_versions(value._type, value, self._kind, sums=True))
        _, start_rank = assign_ranks(self._kind, used, self._before[name])
        if start_rank + version - self._before[name] >= self._kind.cardinality - self._kind.plus:
            raise StepPruned
        self._working[name] = version + 1
        return version
