"""Faults of the environment that any model can be given: crashes, partitions, lost and duplicated messages.

`with_faults(Raft, crash=1)` is a subclass of Raft, written as text like any other model and compiled like it: its
faults are actions, their budgets parameters, and what cannot happen to a node that is down, or between nodes that are
parted, is a `require` in front of the model's own action.
"""

from __future__ import annotations

import enum
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from quorate.data.errors import ParameterError, UsageError, listed, nearest
from quorate.host.digest import digest
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.processes.declared import Process
from quorate.language.source_text import run_text
from quorate.language.types import (
    BagType,
    MapType,
    MessageType,
    NetworkType,
    NodeType,
    RecordType,
    RecordValue,
    SeqType,
    SetType,
    Type,
    node_types,
)

FAULTS = {"crash": "crashes", "partition": "partitions", "loss": "losses", "duplication": "duplications"}
"""The faults, each with the parameter that is its budget."""
MOST = 16


def with_faults(model: type[Model], **budgets: Any) -> type[Model]:
    """The model in an environment that fails: `with_faults(Raft, crash=1, partition=1)`.

    A budget is how often the fault may happen in a run, 1..16, and becomes a parameter (`crashes`, `partitions`,
    `losses`, `duplications`).

    * `crash`: a node goes down, at any time, and may come back (`restart`) or not. Variables `Map(Node, …)` of that
      node type go back to their `init=` there, and its process to its beginning, unless they are `durable=True`. A node
      that is down does nothing and receives nothing.
    * `partition`: some nodes are parted from the others, until the partition heals, which is weakly fair. Messages
      with `src` and `dst` on both sides wait; in a model without a network, steps of two nodes do.
    * `loss`, `duplication`: a message on its way is dropped, or there once more (in a queue: delivered, and again at
      the end of the queue). A network that keeps the set of all messages has both built in.

    Who crashes, or is parted, are the nodes that have a process, or else take steps and have variables of their own.
    Where there are several kinds of them, say which: `crash={"Server": 1}`, or `**{"crash(Server)": 1}`.

    Raises ParameterError for a fault or budget that there is not, UsageError for a model that does not say what the
    fault means.
    """
    budgets, kinds = _with_kinds(budgets)
    for name, budget in budgets.items():
        if name not in FAULTS:
            hint = nearest(name, FAULTS) or f"the faults are {', '.join(FAULTS)}"
            raise ParameterError(f"there is no fault {name}", hint=hint)
        if not isinstance(budget, int) or not 1 <= budget <= MOST:
            raise ParameterError(f"{name}={budget}: the budget of a fault is 1..{MOST}")
    return _FaultyModelText(model, budgets, kinds).build() if budgets else model


def _with_kinds(budgets: Mapping[str, Any]) -> tuple[dict[str, Any], tuple[str, ...]]:
    """The budgets by the names of the faults alone, and the kinds of nodes that were named with them, each once."""
    found, kinds = {}, list[str]()
    for name, budget in budgets.items():
        fault, _, kind = name.removesuffix(")").partition("(")
        if isinstance(budget, Mapping) and len(budget) == 1:
            ((kind, budget),) = budget.items()
        if fault in found:
            raise ParameterError(f"{fault} is there twice", hint="one kind of nodes can fail at a time")
        if kind and fault not in ("crash", "partition"):
            raise ParameterError(f"{fault} is of messages, and of no {kind}", hint=f"write {fault}=1")
        found[fault] = budget
        kinds += [kind] if kind else []
    return found, tuple(dict.fromkeys(kinds))


class _FaultyModelText:
    """The source of the subclass, and what it refers to."""

    def __init__(self, model: type[Model], budgets: Mapping[str, int], kinds: tuple[str, ...]) -> None:
        self.base, self.budgets, self.kinds = model, budgets, kinds
        self.example = model()
        self.scope: dict[str, Any] = {"Base": model}
        self.node = self._node()
        self.lines: list[str] = []
        self.faults: dict[str, str] = {}

    def build(self) -> type[Model]:
        """The class. Its source is known to `linecache`, for the compiler and for messages."""
        for name in self.budgets:
            getattr(self, f"_{name}")()
        self._guards()
        imports = "from quorate import Int, Param, Set, action, receive, require, within\n\n\n"
        title = f'"""{self.base.__name__}, whose environment may fail: {", ".join(self.budgets)}."""'
        faults = f"fault_actions = {self.faults!r}"
        failing = f"_failing = {self.node.name!r}"
        body = "\n".join(f"    {line}" if line else "" for line in [title, "", faults, failing, *self.lines])
        text = f"{imports}class {self.base.__name__}(Base):\n{body}\n"
        # the same faults of the same text are the same place
        mark = digest(f"{self.base.__module__}.{self.base.__qualname__}\n{text}")[:8]
        place = f"<{self.base.__name__} with faults {mark}>"
        scope = {**self.scope, "__name__": self.base.__module__}
        made: type[Model] = run_text(text, place, scope)[self.base.__name__]
        return made

    # -- what the model says

    def _node(self) -> NodeType:
        """The type of the nodes that fail: the one that was named, or else the only one that can be meant."""
        declared = {str(kind.name): kind for kind in node_types(self.example.types.values())}
        types = {name: kind for name, kind in declared.items() if not kind.is_party}
        if not {"crash", "partition"} & set(self.budgets):
            return next(iter(types.values()), NodeType(1))
        for name in self.kinds:
            if name in declared and name not in types:
                what = f"no variable of {self.base.__name__} belongs to {name}"
                hint = f"declare {name.capitalize()} = Node(1), and its state as Map({name.capitalize()}, ...)"
                raise ParameterError(what, hint=hint)
            if name not in types:
                hint = nearest(name, types) or f"it has {listed([*types]) or 'none'}"
                raise ParameterError(f"{self.base.__name__} has no nodes {name}", hint=hint)
        if not self.kinds and "crash" in self.budgets:
            self._refuse_lone_processes(types)
        possible = list(self.kinds) or self._who_may_fail(types)
        if len(possible) != 1:
            fault = next(fault for fault in ("crash", "partition") if fault in self.budgets)
            whose = " or of ".join(types[name].in_words() for name in possible)
            which = f"may be that of {whose}" if possible else "needs nodes"
            hint = (
                f"write {fault}({possible[0]})={self.budgets[fault]}" if possible else "declare some: Server = Node(2)"
            )
            raise UsageError(f"a {fault} in {self.base.__name__} {which}", hint=hint)
        return types[possible[0]]

    def _refuse_lone_processes(self, types: Mapping[str, NodeType]) -> None:
        """Refuses a crash where the processes belong to no nodes: people want to crash the processes, not what they
        work on."""
        alone = {name: one for name, one in self.base._declarations(Process).items() if not one.arguments}
        if alone and len(alone) == len(self.base._declarations(Process)):
            others = f"; or name who crashes: crash({next(iter(types))})={self.budgets['crash']}" if types else ""
            what = f"{listed([*alone])} cannot crash: {'it belongs' if len(alone) == 1 else 'they belong'} to no node"
            raise UsageError(what, hint=f"declare Worker = Node(1), and write @process(w=Worker){others}")

    def _who_may_fail(self, types: Mapping[str, NodeType]) -> list[str]:
        """The kinds of nodes that have a process; if there are none, those that take steps and have variables of their
        own, or else those that take steps, or all."""
        resolver, processes = self.example._resolver, self.base._declarations(Process).values()
        running = [resolver.type(kind) for process in processes for kind in process.arguments.values()]
        if running:
            return [name for name, kind in types.items() if kind in running]
        kept = {kind.key_type for kind in self.example.variables.values() if isinstance(kind, MapType)}
        acting = {actor for action in self.example.actions if (actor := _actor(action)) is not None}
        found = [name for name, kind in types.items() if kind in acting]
        return [name for name in found if types[name] in kept] or found or list(types)

    def _networks(self, fault: str) -> list[tuple[str, NetworkType]]:
        """The networks that can lose or duplicate messages."""
        found = [(name, kind) for name, kind in self.example.variables.items() if isinstance(kind, NetworkType)]
        plain = [(name, kind) for name, kind in found if kind.form != "set"]
        carried = [message.name for _, kind in plain for message in kind.messages]
        why = ""
        if not found:
            why = "it has no network"
        elif not plain:
            why = "its network keeps every message: any may be lost, or come twice, already"
        elif len(set(carried)) < len(carried):
            why = "several of its networks carry the same messages"
        if why:
            raise UsageError(f"{fault} means nothing for {self.base.__name__}: {why}")
        return plain

    def _declare(self, name: str, *lines: str) -> None:
        """Add the declaration or the method of a name; one that the model has already is refused."""
        if self.base.lookup(name) is not None:
            message = f"{self.base.__name__} has a {name} of its own, and its faults need that name"
            raise UsageError(message, hint="give it another name in the model")
        self.lines += ["", *lines]

    def _action(self, fault: str, name: str, *lines: str) -> None:
        """The same for an action, which is this fault."""
        self._declare(name, *lines)
        self.faults[name] = fault

    def _budget(self, fault: str, count: str) -> str:
        """Declare a budget and its counter; the condition that some is left."""
        parameter = FAULTS[fault]
        what = {"crash": "nodes crash", "partition": "the network is parted"}.get(fault, f"a message suffers {fault}")
        most = f'maximum={MOST}, doc="how often {what} at most"'
        self._declare(parameter, f"{parameter} = Param({self.budgets[fault]}, minimum=0, {most})")
        self._declare(count, f"{count} = Int(0, {parameter}, init=0)")
        return f"self.{count} < self.{parameter}"

    # -- faults

    def _crash(self) -> None:
        node, client = self.node.name, self._client()
        left = self._budget("crash", "crashed")
        self._declare("down", f"down = Set(Base.{node}, init=set())")
        resets = [f"    self.{name}[i] = {text}" for name, text in self._volatile(self.node)]
        if client not in ("", "i"):
            # what the database remembers of clients of several types
            kind = self.example._resolver.type(self.base.lookup("_Client"))
            resets += [f"    self.{name}[{client}] = {text}" for name, text in self._volatile(kind) if name[0] == "_"]
        self._action(
            "crash",
            "crash",
            f"@action(i=Base.{node})",
            "def crash(self, i):",
            '    """A node goes down; what is not durable is lost."""',
            f"    require(i not in self.down and {left})",
            "    self.crashed += 1",
            "    self.down.add(i)",
            # its database sees that the connection is gone
            *([f"    self._rollback({client})"] if client else []),
            *resets,
        )
        self._action(
            "restart",
            "restart",
            f"@action(i=Base.{node})",
            "def restart(self, i):",
            '    """A node that is down comes back."""',
            "    require(i in self.down)",
            "    self.down.discard(i)",
        )

    def _client(self) -> str:
        """The client of a database that the node i is, as text; "" if it is none."""
        types = [self.example._resolver.type(kind) for kind in getattr(self.base, "_client_types", ())]
        if self.node not in types:
            return ""
        return "i" if len(types) == 1 else f"i.index + self._first_client{types.index(self.node)}"

    def _volatile(self, key: Type) -> Iterator[tuple[str, str]]:
        """The variables that a crash of a node resets there, with the text of the value."""
        for name, kind in self.example.variables.items():
            declared = self.example._declared[name]
            if not isinstance(kind, MapType) or kind.key_type != key or declared.durable:
                continue
            text = None
            if declared.init is not ...:
                text = self._same(self.example._declared_value(name).values(), kind.value_type)
            if text is None:
                hint = "give it an init= that is the same for every node, or durable=True"
                raise UsageError(f"a crash cannot reset {name}: it has no one initial value", hint=hint)
            yield name, text

    def _same(self, values: Any, kind: Type) -> str | None:
        """The text of the value that all of some are; None if they differ or it cannot be written."""
        found = list(dict.fromkeys(values))
        return self._value(found[0], kind) if len(found) == 1 else None

    def _value(self, value: Any, kind: Type) -> str | None:
        """A value as the language writes it."""
        if value is None or isinstance(value, bool | int):
            return repr(value)
        if isinstance(value, enum.Enum):
            name = type(value).__name__
            while self.scope.setdefault(name, type(value)) is not type(value):
                name += "_"
            return f"{name}.{value.name}"
        if isinstance(kind, SetType | SeqType | BagType):
            items = [self._value(item, kind.element) for item in value]
            if None in items:
                return None
            listed = "".join(f"{item}, " for item in items)
            braces = "{}" if isinstance(kind, SetType) else "()"
            return "set()" if isinstance(kind, SetType) and not items else f"{braces[0]}{listed.strip()}{braces[1]}"
        if isinstance(kind, MapType) and kind.key_type.name is not None:
            inner = self._same(value.values(), kind.value_type)
            return None if inner is None else f"{{k: {inner} for k in self.{kind.key_type.name}}}"
        if isinstance(kind, RecordType) and not isinstance(kind, MessageType) and isinstance(value, RecordValue):
            fields = {name: self._value(getattr(value, name), part) for name, part in kind.fields.items()}
            if None not in fields.values() and self.base.lookup(str(kind.name)) is not None:
                return f"self.{kind.name}({', '.join(f'{name}={text}' for name, text in fields.items())})"
        return None

    def _partition(self) -> None:
        node = self.node.name
        left = self._budget("partition", "parted")
        self._declare("away", f"away = Set(Base.{node}, init=set())")
        self._action(
            "partition",
            "partition",
            f"@action(side=Set(Base.{node}))",
            "def partition(self, side):",
            '    """The nodes of one side hear nothing from the others any more."""',
            f"    require(len(self.away) == 0 and {left})",
            f"    require(0 < len(side) and 2 * len(side) <= len(self.{node}))",
            "    self.parted += 1",
            "    self.away = side",
        )
        self._action(
            "heal",
            "heal",
            '@action(fair="weak")',
            "def heal(self):",
            '    """The partition is over."""',
            "    require(len(self.away) > 0)",
            "    self.away = set()",
        )

    def _loss(self) -> None:
        left = self._budget("loss", "lost")
        for _, network in self._networks("loss"):
            for message in network.messages:
                name = f"lose_{str(message.name).lower()}"
                self._action(
                    "loss",
                    name,
                    f"@receive(Base.{message.name})",
                    f"def {name}(self, m):",
                    '    """The network drops a message."""',
                    f"    require({left})",
                    "    self.lost += 1",
                )

    def _duplication(self) -> None:
        left = self._budget("duplication", "duplicated")
        for name, network in self._networks("duplication"):
            self.scope[f"ROOM_{name}"] = self.base.lookup(name).capacity
            self._declare(f"room_of_{name}", f"room_of_{name} = ROOM_{name}")
            if network.form == "bag":
                for message in network.messages:
                    self._duplicate(name, message, left)
            else:
                for action in self.example.actions:
                    if action.message is not None and network.carries(action.message):
                        self._repeat(name, action, left)

    def _duplicate(self, network: str, message: MessageType, left: str) -> None:
        name = f"duplicate_{str(message.name).lower()}"
        self._action(
            "duplication",
            name,
            f"@receive(Base.{message.name})",
            f"def {name}(self, m):",
            '    """A message is there once more."""',
            # the message that is received has been taken out
            f"    require({left})",
            f"    within(len(self.{network}) + 2 <= self.room_of_{network})",
            "    self.duplicated += 1",
            f"    self.{network}.send(m)",
            f"    self.{network}.send(m)",
        )

    def _repeat(self, network: str, action: Action, left: str) -> None:
        assert action.message is not None
        names = action.names
        declared, types = self.base.lookup(action.name), ""
        for name, kind in declared.arguments.items():
            # its type may have no name, or it may be one of those in a collection
            self.scope[f"{name}_of_{action.name}"] = declared.contents.get(name, kind)
            types += f", {name}={name}_of_{action.name}"
        messages = [f"{message.name}" for message in action.message.options]
        of_link = "if o.src == m.src and o.dst == m.dst"
        waiting = " + ".join(f"sum(1 for o in self.{network}.of(self.{one}) {of_link})" for one in messages)
        self._action(
            "repeat",
            f"repeat_{action.name}",
            f"@receive({' | '.join(f'Base.{one}' for one in messages)}{types})",
            f"def repeat_{action.name}({', '.join(['self', 'm', *names[1:]])}):",
            '    """A message is delivered, and comes again behind those that wait."""',
            f"    require({left})",
            f"    within({waiting} < self.room_of_{network})",
            *self._guard_of(action, ["m", *names[1:]]),
            "    self.duplicated += 1",
            f"    super().{action.name}({', '.join(['m', *names[1:]])})",
            f"    self.{network}.send(m)",
        )

    # -- what cannot happen meanwhile

    def _guards(self) -> None:
        """Override each action of the model that a fault can keep from happening."""
        for action in self.example.actions:
            names = action.names
            guard = self._guard_of(action, names) if action.kind != "init" else []
            if guard:
                arguments = ", ".join(names)
                self.lines += [
                    "",
                    f"def {action.name}({', '.join(['self', *names])}):",
                    '    """As in the model, where no fault is in the way."""',
                    *guard,
                    f"    super().{action.name}({arguments})",
                ]

    def _guard_of(self, action: Action, names: Sequence[str]) -> list[str]:
        """What an action requires of its nodes; `names` are its arguments as the text calls them."""
        message = names[0] if action.message is not None else ""
        chosen = zip(names[bool(message) :], action.arguments.values(), strict=True)
        own = [name for name, kind in chosen if kind == self.node]
        fields = {} if action.message is None else action.message.fields
        ends = [f"{message}.{end}" for end in ("src", "dst") if fields.get(end) == self.node]
        networks = any(isinstance(kind, NetworkType) for kind in self.example.variables.values())
        if message:
            # who gets it: the one it is addressed to, or the one that the action is taken by
            receiver = next((end for end in ends if end.endswith(".dst")), own[0] if own else None)
            sender = next((end for end in ends if end.endswith(".src")), None)
            acting, pair = [receiver] if receiver else [], [sender, receiver] if sender and receiver else []
        elif networks:
            acting, pair = own[:1], []
        else:
            # without messages a step of two nodes is a conversation
            acting, pair = own[:2], own[:2] if len(own) > 1 else []
        actor = _actor(action)
        if networks and not message and actor is not None and actor.is_party:
            # the party takes the step, which may be about a node that is down
            acting = []
        lines = []
        if "crash" in self.budgets and acting:
            lines.append(f"    require({' and '.join(f'{name} not in self.down' for name in acting)})")
        if "partition" in self.budgets and pair:
            lines.append(f"    require(({pair[0]} in self.away) == ({pair[1]} in self.away))")
        elif "partition" in self.budgets and len(ends) == 1 and self._is_with_party(fields, own):
            # a party is always among those who are not away
            lines.append(f"    require({ends[0]} not in self.away)")
        return lines

    def _is_with_party(self, fields: Mapping[str, Type], own: Sequence[str]) -> bool:
        """True if a message, of which one end is a node, goes from or to a party."""
        others = [kind for end in ("src", "dst") if (kind := fields.get(end)) is not None and kind != self.node]
        if others:
            return isinstance(others[0], NodeType) and others[0].is_party
        return not own and sum(kind.is_party for kind in node_types(self.example.types.values())) == 1


def _actor(action: Action) -> NodeType | None:
    """The type of the node that takes a step: whom its message is for, or else the first among its arguments."""
    if action.kind == "init":
        return None
    addressed = [] if action.message is None else [action.message.fields.get("dst")]
    return next((kind for kind in [*addressed, *action.arguments.values()] if isinstance(kind, NodeType)), None)
