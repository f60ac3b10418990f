"""What a receipt does not say: questions that a reader may have, and to which nobody has looked for an answer."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import TypeAlias, assert_never

from quorate.data.errors import listed
from quorate.data.fieldless import Fieldless


@dataclass(frozen=True)
class NoFault:
    """What becomes of it when this fails: "crash", "loss", "duplication" or "partition"."""

    kind: str


class NoProgress(Fieldless):
    """There is no promise that anything ever happens."""


@dataclass(frozen=True)
class Larger:
    """What becomes of it with more than that."""

    parameters: Mapping[str, object]


@dataclass(frozen=True)
class BehindBounds:
    """What happens behind these bounds, beyond a few steps."""

    bounds: tuple[str, ...]


@dataclass(frozen=True)
class SwitchedOff:
    """A parameter keeps these actions from happening."""

    actions: tuple[str, ...]


@dataclass(frozen=True)
class KnownLimit:
    """The model is not meant for these values, and says so under a `name`: that of a variant or of a limit."""

    broken: str
    parameters: Mapping[str, object]
    name: str


@dataclass(frozen=True)
class OnlyLarger:
    """These promises could be broken at larger values only."""

    promises: tuple[str, ...]


@dataclass(frozen=True)
class Unnoticed:
    """Whether these promises notice mistakes: so many were tried, and there are more."""

    promises: tuple[str, ...]
    tried: int


class NoCode(Fieldless):
    """Whether any code does what the design says."""


Unsaid: TypeAlias = (
    NoFault | NoProgress | Larger | BehindBounds | SwitchedOff | KnownLimit | OnlyLarger | Unnoticed | NoCode
)

FAULTS = {
    "crash": "what happens if somebody crashes",
    "partition": "what happens if some cannot reach the others for a while",
    "loss": "what happens if a message is lost",
    "duplication": "what happens if a message comes twice",
}


def in_words(unsaid: Unsaid) -> str:
    """The question, without its capital and mark."""
    match unsaid:
        case NoFault(kind):
            return FAULTS[kind]
        case NoProgress():
            return "whether anything ever gets done"
        case Larger(parameters):
            return f"whether it holds with more than {_at(parameters)}"
        case BehindBounds(bounds):
            return f"what happens far behind the bound{'s' * (len(bounds) > 1)} {listed(bounds)}"
        case SwitchedOff(actions):
            return f"what {listed(actions)} would do, which a parameter switches off"
        case KnownLimit(broken, parameters, name):
            return f"what to do with {_at(parameters)}, where {broken} fails, as {name} says"
        case OnlyLarger(promises):
            return f"whether {listed(promises)} holds: with these parameters it cannot fail"
        case Unnoticed(promises, tried):
            return f"whether {listed(promises)} would notice a mistake: none of {tried} did harm to it"
        case NoCode():
            return "whether the code does what the design says"
        case _:
            assert_never(unsaid)


def _at(parameters: Mapping[str, object]) -> str:
    return listed([f"{name}={value}" for name, value in parameters.items()])
