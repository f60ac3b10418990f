"""What a model does: `@action`, `@receive`, `@init`, and the conditions inside their bodies."""

from __future__ import annotations

import dataclasses
import inspect
import types
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Literal, TypeVar

from quorate.data.errors import DeclarationError
from quorate.language.collection_arguments import Constants, Contents, contents_meant
from quorate.language.declarations import Declaration, Message, Resolver, Union, declared
from quorate.language.random_arguments import ChanceError, Random, number
from quorate.language.types import MessageType, Type, UnionType

if TYPE_CHECKING:
    from fractions import Fraction

Body = TypeVar("Body", bound=Callable[..., Any])
Fairness = Literal["weak", "strong"] | None


class Disabled(Exception):  # noqa: N818 - not an error: the step just cannot happen
    """A `require` was false: the step is not enabled."""


class CutOff(Exception):  # noqa: N818 - not an error: a bound cut the step
    """A `within` was false: the step is cut by a bound."""


def require(condition: object) -> None:
    """The step is enabled only if the condition is true."""
    if not condition:
        raise Disabled


def within(condition: object) -> None:
    """Like `require`, but for a bound of the search: the step is counted as cut, and the verdict says so."""
    if not condition and not _LIFTED.get():
        raise CutOff


_LIFTED: ContextVar[bool] = ContextVar("lifted", default=False)


@contextmanager
def without_bounds() -> Iterator[None]:
    """Have native Python take steps as if there were no `within`."""
    token = _LIFTED.set(True)
    try:
        yield
    finally:
        _LIFTED.reset(token)


@dataclass(frozen=True)
class _StepMethod:
    """The method of an atomic step. `kind` is "action", "receive" or "init".

    `fair` is the fairness of the action as a whole, or of its steps for each choice of the arguments in `fair_per`
    apart. A step that changes nothing counts neither as enabled nor as taken (TLA+'s `<A>_vars`).
    """

    kind: str
    body: Callable[..., None]
    fair: Fairness = None
    fair_per: tuple[str, ...] = ()

    def __post_init__(self) -> None:
        """Raises DeclarationError for an `async def`."""
        if inspect.iscoroutinefunction(self.body):
            cure = "write def; where the code awaits, one action ends and another begins"
            raise DeclarationError("Q101", f"{self.name} is async, and a step happens at once", cure)

    @property
    def name(self) -> str:
        """The name of the method."""
        return self.body.__name__

    @property
    def names(self) -> tuple[str, ...]:
        """The names of its arguments, as the method has them: that of a message first."""
        code = self.body.__code__
        return code.co_varnames[1 : code.co_argcount]

    @property
    def doc(self) -> str:
        """The docstring of the method."""
        return (self.body.__doc__ or "").strip()


@dataclass(frozen=True)
class Action(_StepMethod):
    """One kind of atomic step at given parameter values. A receive has its `message` and takes it as its first
    argument; `arguments` are the types of the others.

    Arguments in `drawn` are chosen by chance: each has the chances of its values in their order, or None if all are the
    same. `rate` says how often the step happens beside the others that are possible."""

    arguments: Mapping[str, Type] = dataclasses.field(default_factory=dict)
    message: MessageType | UnionType | None = None
    drawn: Mapping[str, tuple[Fraction, ...] | None] = dataclasses.field(default_factory=dict)
    rate: Fraction | int = 1
    contents: Mapping[str, Contents | Constants] = dataclasses.field(default_factory=dict)
    """The arguments that range over what is listed in the state or the module; others have all values of their type."""
    fair_as: str = ""
    """The name of the actions that are fair together, if it is one of them."""
    fair_where: Callable[..., Any] | None = None
    """Says of a step, by the model and its arguments, whether it has to be fair; None: each has."""

    @property
    def kinds(self) -> dict[str, Type]:
        """The types of its arguments, that of a message first."""
        received = {} if self.message is None else {self.names[0]: self.message}
        return {**received, **self.arguments}

    @property
    def told_apart(self) -> tuple[str, ...]:
        """The arguments that its fairness depends on."""
        return self.fair_per if self.fair_where is None else self.names

    def is_fair(self, model: Any, arguments: Mapping[str, Any]) -> bool:
        """True if a step with these arguments has to be fair."""
        return self.fair_where is None or bool(self.fair_where(model, *(arguments[name] for name in self.names)))


@dataclass(frozen=True)
class ActionDeclaration(_StepMethod):
    """An action as the class body has it, its types as they are declared."""

    arguments: Mapping[str, Declaration] = dataclasses.field(default_factory=dict)
    message: Message | Union | None = None
    drawn: Mapping[str, Random] = dataclasses.field(default_factory=dict)
    rate: Any = 1
    contents: Mapping[str, Contents | Constants] = dataclasses.field(default_factory=dict)
    fair_as: str = ""

    def __get__(self, instance: Any, owner: type | None = None) -> Any:
        return self if instance is None else self.body.__get__(instance, owner)

    def __call__(self, *args: Any, **kwargs: Any) -> None:
        self.body(*args, **kwargs)

    def overridden_by(self, body: Callable[..., None]) -> ActionDeclaration:
        """The same action with the body that a subclass gives it."""
        return dataclasses.replace(self, body=body)

    def resolve(self, resolver: Resolver) -> Action:
        """The action at the resolver's parameter values. Raises ChanceError for chances that are none."""
        arguments = {name: resolver.type(kind) for name, kind in self.arguments.items()}
        message = None if self.message is None else self.message.resolve(resolver)
        drawn = {name: random.resolve(arguments[name], resolver) for name, random in self.drawn.items()}
        is_usual = type(self.rate) is int and self.rate == 1
        rate = 1 if is_usual else number(self.rate, resolver, f"the rate of {self.name}")
        if not rate:
            raise ChanceError(f"the rate of {self.name} is 0", hint="an action that never happens needs a require")
        more = drawn, rate, self.contents, self.fair_as
        return Action(self.kind, self.body, self.fair, self.fair_per, arguments, message, *more)


def _arguments(arguments: Mapping[str, Any], *, has_state: bool = True) -> dict[str, Any]:
    """The fields of a declaration that its arguments are: their types, which are drawn at random, and which range over
    what is in the state, if there is one yet."""
    drawn = {name: kind for name, kind in arguments.items() if isinstance(kind, Random)}
    contents = {name: found for name, kind in arguments.items() if (found := contents_meant(kind, has_state=has_state))}
    kinds = {name: contents[name].element if name in contents else kind for name, kind in arguments.items()}
    types = {name: kind.of if isinstance(kind, Random) else declared(kind) for name, kind in kinds.items()}
    return {"arguments": types, "drawn": drawn, "contents": contents}


def action(
    method: Callable[..., None] | None = None,
    /,
    *misused: Any,
    fair: Fairness = None,
    fair_per: tuple[str, ...] = (),
    rate: Any = 1,
    **arguments: Any,
) -> Any:
    """Declare an atomic step, possible for each choice of its arguments: `@action(i=Server, j=Server)`.

    Where there is nothing to declare, `@action` is enough. An argument ranges over all values of its type; or, if that
    is a variable that is a `Set`, `Seq` or `Bag`, over what is in it now: `@action(job=queue)`. With a table of the
    module it is one of the constants in there: `@action(edge=EDGES)`.

    `quorate chance` draws the arguments that are `Random`, and `--schedule uniform` has a step with `rate=2` happen
    twice as often as others.

    `fair` is "weak" (a step that stays enabled happens at last) or "strong" (one that is enabled again and again does).
    With `fair_per=("i",)` that is so for each i; without, for the action as a whole.
    """
    _refuse_positional("action", method, misused)
    refuse_fairness(fair, fair_per)

    def declare(body: Callable[..., None]) -> ActionDeclaration:
        return _per(ActionDeclaration("action", body, fair, tuple(fair_per), rate=rate, **_arguments(arguments)))

    return declare if method is None else declare(method)


def receive(
    message: Message | Union, *, fair: Fairness = None, fair_per: tuple[str, ...] = (), rate: Any = 1, **arguments: Any
) -> Callable[[Callable[..., None]], Any]:
    """Declare what a node does with a message of this type, or one of several; it is the method's first argument.

    Further arguments are chosen freely, such as the receiver of a broadcast: `@receive(Prepare, a=Acceptor)`. Fairness
    is as of an `@action`; the message too may be in `fair_per`, by the name the method gives it.
    """
    if not all(isinstance(one, Message) for one in (message.options if isinstance(message, Union) else [message])):
        raise DeclarationError(
            "Q010", "@receive is given the message that it receives", "write @receive(Vote), with Vote = Message(...)"
        )
    refuse_fairness(fair, fair_per)
    return lambda body: _per(
        ActionDeclaration("receive", body, fair, tuple(fair_per), message=message, rate=rate, **_arguments(arguments))
    )


def init(method: Callable[..., None] | None = None, /, *misused: Any, **arguments: Any) -> Any:
    """Declare initial states: one for each choice of the arguments, made from the declared `init=` values."""
    _refuse_positional("init", method, misused)

    def declare(body: Callable[..., None]) -> ActionDeclaration:
        return ActionDeclaration("init", body, **_arguments(arguments, has_state=False))

    return declare if method is None else declare(method)


def _refuse_positional(name: str, method: object, misused: tuple[Any, ...]) -> None:
    """The decorator alone, without brackets, is called with the method; but types are given by name."""
    if misused or not (method is None or isinstance(method, types.FunctionType)):
        raise DeclarationError("Q011", "the types of arguments are given by name", f"write @{name}(w=Worker)")


def refuse_fairness(fair: object, fair_per: object) -> None:
    """Raises DeclarationError for a fairness that means nothing."""
    if fair not in (None, "weak", "strong"):
        raise DeclarationError("Q011", f"fair={fair!r} means nothing", 'fair is "weak" or "strong"')
    if not isinstance(fair_per, tuple | list) or (fair_per and fair is None):
        raise DeclarationError(
            "Q011",
            f"fair_per={fair_per!r} means nothing here",
            'write fair="weak", fair_per=("i",), with names of arguments',
        )


def _per(action: ActionDeclaration) -> ActionDeclaration:
    """The action, once `fair_per` is known to name its arguments."""
    known = [*([] if action.message is None else action.names[:1]), *action.arguments]
    for name in action.fair_per:
        if name not in known:
            cure = f"its arguments are {', '.join(known)}" if known else "it has no arguments"
            raise DeclarationError("Q011", f"fair_per names {name}, which is no argument of {action.name}", cure)
    return action
