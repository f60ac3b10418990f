"""`Version`: values without an end of which only the order matters, and how a model makes new ones."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from quorate.data.errors import DeclarationError, ParameterError
from quorate.data.trace import GIVEN
from quorate.language.actions import Action, CutOff
from quorate.language.declarations import Declaration, Resolver
from quorate.language.params import Expression
from quorate.language.state import State
from quorate.language.types import Compound, GivenType, LaterType, Type, VersionType, versions_in
from quorate.language.types.versions import held, in_use, numbering

MOST_VERSIONS = 63
"""The most versions of a type that can be in use at once."""


class Version(Declaration):
    """Values without an end of which only the order matters: versions, terms, time stamps, generated names.

    `Ver = Version(5)` names the type, `version = Var(Ver, init=0)` is a variable, and `self.Ver.new()` in a step gives
    a value greater than all before it. At most so many are in use at once, with those that the step makes: a step that
    needs more is cut, as by `within`. What no variable holds any more is not in use.

    With `plus=1` one may be added to a version. What holds such a sum is a `Ver + 1`. Versions are then consecutive:
    `new()` returns exactly the last version plus one.
    """

    def __init__(self, slots: int | Expression, *, plus: int = 0) -> None:
        super().__init__()
        given: Any = slots
        if not isinstance(given, int | Expression):
            cure = "write Version(5), for at most five different ones at once"
            raise DeclarationError("Q015", "a Version type is declared with how many are in use at once", cure)
        self.slots, self.plus = slots, plus

    def __add__(self, more: int) -> Later:
        """The type of these versions, and of those to which up to so much was added."""
        if not 1 <= more <= self.plus:
            cure = f"write Version(..., plus={more})" if more > 0 else "write Ver + 1"
            raise DeclarationError("Q015", f"nothing said that {more} may be added to this Version", cure)
        return Later(self, more)

    def resolve(self, resolver: Resolver) -> Type:
        slots = resolver.number(self.slots, "the number of versions in use")
        most = MOST_VERSIONS // (self.plus + 1)
        if not 1 <= slots <= most:
            raise ParameterError(f"{self.name or 'a Version'} has {slots} slots: it must be 1..{most}")
        return VersionType(slots, self.plus)


class Later(Declaration):
    """Versions to which something may have been added: `Ver + 1`."""

    def __init__(self, of: Version, more: int) -> None:
        super().__init__()
        self.of, self.more = of, more

    def resolve(self, resolver: Resolver) -> Type:
        of = resolver.type(self.of)
        assert isinstance(of, VersionType)
        return LaterType(of, self.more)


class Given(Declaration):
    """The counter of a type of versions."""

    def __init__(self, of: Version) -> None:
        super().__init__(init=0, hidden=True)
        self.of = of

    def resolve(self, resolver: Resolver) -> Type:
        of = resolver.type(self.of)
        assert isinstance(of, VersionType)
        return GivenType(of)


def counter_name(kind: Declaration | Type) -> str:
    """The name of the variable that counts the versions of a type."""
    return f"{GIVEN}{kind.name}"


def counters(declared: Mapping[str, Version]) -> Iterator[tuple[str, Given]]:
    """The variables that types of versions need, by name."""
    for one in dict.fromkeys(declared.values()):
        counter = Given(one)
        counter.name = counter_name(one)
        yield counter.name, counter


def misused(action: Action) -> tuple[str, str] | None:
    """What an action does with versions that it cannot, and the cure; None if there is nothing."""
    for name, kind in action.kinds.items():
        for version in versions_in(kind):
            own = version.describe()
            if version.plus:
                what = f"{name} of {action.name} cannot be {version.in_words()}, to which something is added elsewhere"
                return what, "take the node that has it as an argument"
            if action.kind == "init":
                return f"there is no {own} yet that {action.name} could choose", f"write self.{own}.new() in it"
            if name in action.drawn:
                return f"{name} is {version.in_words()}, and has no end to draw from", f"write {name}={own}"
            if action.fair_where is not None:
                what = f"whether a step of {action.name} is fair would depend on its {own}, of which there is no end"
                return what, f"say it of all steps of {action.name}"
            if name in action.fair_per:
                what = f"fairness for each {own} would ask for one after another without an end"
                return what, f"leave {name} out of {'per=' if action.fair_as else 'fair_per'}"
    return None


def without_name(variables: Mapping[str, Type]) -> tuple[str, str] | None:
    """A variable with versions of a type that has no name, and the cure; None if there is none."""
    known = {kind.of for kind in variables.values() if isinstance(kind, GivenType)}
    for name, kind in variables.items():
        for version in versions_in(kind) - known:
            return name, f"name the type: Ver = Version({version.slots}), and write Ver here"
    return None


def too_many(state: State) -> str | None:
    """Why an initial state has too many versions; None if it has not."""
    for kind in state._types.values():
        if isinstance(kind, GivenType) and len(in_use(state._types, state._values, kind.of, room=True)) > kind.hi:
            return f"there are more than {kind.of.slots} different ones of {kind.of.describe()} at the start"
    return None


class Giver:
    """A type of versions as an action reads it: `self.Ver.new()`. Its step began with `before` and `arguments`."""

    def __init__(self, kind: VersionType, working: dict[str, Any], before: State, arguments: Mapping[str, Any]) -> None:
        self._kind, self._working, self._before, self._arguments = kind, working, before, arguments

    def new(self) -> int:
        """A version that is greater than all before it. The step is cut if too many are in use."""
        name = counter_name(self._kind)
        given: int = self._working[name]
        used = in_use(self._before._types, self._before._values, self._kind, room=True)
        for value in self._arguments.values():
            # a message that it receives is in no variable any more
            used |= set(held(value._type, value, self._kind, room=True)) if isinstance(value, Compound) else set()
        _, before = numbering(self._kind, used, self._before[name])
        if before + given - self._before[name] >= self._kind.cardinality - self._kind.plus:
            raise CutOff
        self._working[name] = given + 1
        return given
