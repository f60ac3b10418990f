"""Faults of the environment that any model can be given: crashes, partitions, lost and duplicated messages.

`with_faults(Raft, crash=1)` is a generated subclass of Raft. Its faults are actions, their budgets are parameters, and
a guard in front of each of the model's actions disables it for nodes that are down or partitioned. The generated code
is in `transform/fault_templates.py`.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from quorate.data.errors import ParameterError, UsageError, nearest
from quorate.language.actions import Action
from quorate.language.collections import Map
from quorate.language.declarations import Declaration
from quorate.language.faults.guards import Guards, failing_nodes
from quorate.language.faults.initial_values import InexpressibleError, InitialValues
from quorate.language.model import Model
from quorate.language.networks import Network
from quorate.language.params import Expression, GrowingCapacity
from quorate.language.timers import nested_declarations
from quorate.language.transform import fault_templates as templates
from quorate.language.transform.syntax import assign, fold, item, load, same_code
from quorate.language.types import MapType, NetworkType
from quorate.language.wrappers import Subclass, call_inherited, parameters_of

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
    fault means. Where a parameter chooses the order of a network, creating an instance may raise that UsageError.
    """
    budgets, kinds = _with_kinds(budgets)
    for name, budget in budgets.items():
        if name not in FAULTS:
            hint = nearest(name, FAULTS) or f"the faults are {', '.join(FAULTS)}"
            raise ParameterError(f"there is no fault {name}", hint=hint)
        if not isinstance(budget, int) or not 1 <= budget <= MOST:
            raise ParameterError(f"{name}={budget}: the budget of a fault is 1..{MOST}")
    return _FaultyModel(model, budgets, kinds).build() if budgets else model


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


class _FaultyModel:
    """Builds the subclass.

    `example` is the model at its default parameters. It provides only structure that no parameter changes: names,
    and which types are the same. Values, capacities and the order of a network are left to each instance.
    """

    def __init__(self, model: type[Model], budgets: Mapping[str, int], kinds: tuple[str, ...]) -> None:
        self.base, self.budgets, self.example = model, budgets, model()
        self.node = failing_nodes(self.example, budgets, kinds)
        self.guards = Guards(self.example, self.node, budgets)
        self.subclass = Subclass(model, "with faults", templates.NAMES)
        self.declared: set[str] = set()
        self.fault_actions: dict[str, str] = {}

    def build(self) -> type[Model]:
        """Return the class."""
        add = {"crash": self._crash, "partition": self._partition, "loss": self._loss, "duplication": self._duplication}
        for fault in self.budgets:
            add[fault]()
        self._guard_actions()
        self.subclass.members += [
            assign("fault_actions", load(self.subclass.module.bind("fault_actions", self.fault_actions))),
            assign("_failing", ast.Constant(self.node.name)),
        ]
        result = self.subclass.build()
        result.__doc__ = f"{self.base.__name__}, whose environment may fail: {', '.join(self.budgets)}."
        return result

    def _guard_actions(self) -> None:
        actions = [action for action in self.example.actions if action.kind != "init"]
        guards, uses = {action.name: self.guards.of(action) for action in actions}, self.subclass.uses
        for action in actions:
            name, guard = action.name, guards[action.name]
            if not guard:
                continue
            # a call is unaffected by the guard if the caller is a step that has just passed the same one
            is_helper = any(
                passed != action.names or caller in uses.called or not same_code(guards.get(caller, []), guard)
                for caller, passed in uses.called.get(name, ())
            )
            if is_helper and name in uses.queried:
                what = f"faults cannot guard {name}: it is both called as a helper and passed to enabled"
                raise UsageError(what, hint=f"move the body of {name} into a helper method, and call that instead")
            self.subclass.wrap(action, guard, is_helper=is_helper, doc="As in the model, where no fault is in the way.")

    # -- members

    def _claim(self, name: str) -> None:
        """Reserve the name of a member. Raises UsageError if it is taken."""
        if self.base.lookup(name) is not None:
            message = f"{self.base.__name__} has a {name} of its own, and its faults need that name"
            raise UsageError(message, hint="give it another name in the model")
        if name in self.declared:
            message = f"the faults of {self.base.__name__} need two actions called {name}"
            raise UsageError(message, hint="give each network its own actions, and each message a distinct name")
        self.declared.add(name)

    def _declare(self, name: str, value: ast.expr) -> None:
        self._claim(name)
        self.subclass.members.append(assign(name, value))

    def _add_actions(self, definitions: list[ast.stmt], fault: str | None = None) -> list[str]:
        """Add actions and return their names. Each stands for `fault`, or else for the fault of its own name."""
        names = [definition.name for definition in definitions if isinstance(definition, ast.FunctionDef)]
        for name in names:
            self._claim(name)
            self.fault_actions[name] = fault or name
        self.subclass.members += definitions
        return names

    def _budget(self, fault: str, counter: str) -> None:
        what = {"crash": "nodes crash", "partition": "the network is parted"}.get(fault, f"a message suffers {fault}")
        doc = ast.Constant(f"how often {what} at most")
        self._declare(FAULTS[fault], templates.budget.expression(DEFAULT=self.budgets[fault], MAXIMUM=MOST, DOC=doc))
        self._declare(counter, templates.counter.expression(BUDGET=FAULTS[fault]))

    # -- faults of nodes

    def _crash(self) -> None:
        node, client = str(self.node.name), self._client()
        self._budget("crash", "crashed")
        self._declare("down", templates.node_set.expression(NODE=node))
        maps = {name: kind for name, kind in self.example.variables.items() if isinstance(kind, MapType)}
        keys = {name: load("i") for name, kind in maps.items() if kind.key_type == self.node}
        if client is not None:
            # clients of several types are numbers, and other maps may have the same range of keys by coincidence
            clients = self.base.lookup("_Client")
            keys |= {name: client for name in maps if getattr(self.base.lookup(name), "key_type", None) is clients}
        resets = [statement for name, key in keys.items() for statement in self._reset(name, maps[name], key)]
        rollback = [] if client is None else templates.rollback.statements(CLIENT=client)
        self._add_actions(templates.crash.statements(NODE=node, ROLLBACK=rollback, RESETS=resets))
        self.subclass.rewrites.append(_RefuseStaleResets(self.base, tuple(keys)))

    def _client(self) -> ast.expr | None:
        """Return the database client that node `i` is; None if it is none."""
        types = [self.example._resolver.type(kind) for kind in getattr(self.base, "_client_types", ())]
        if self.node not in types:
            return None
        if len(types) == 1:
            return load("i")
        return templates.client_number.expression(FIRST=f"_first_client{types.index(self.node)}")

    def _reset(self, name: str, kind: MapType, key: ast.expr) -> list[ast.stmt]:
        """Return the statements with which a crash resets one entry of a map."""
        declared = self.example._declared[name]
        if declared.durable:
            return []
        if any(part.durable and not part.is_variable for part in _value_types(declared)):
            what = f"durable=True has no effect inside the type of {name}"
            raise UsageError(what, hint=f"write durable=True beside the init= of {name}")
        values = InitialValues(self.example, self.subclass.module)
        try:
            value = values.of_entry(declared.init, kind, item(load("self", name), key))
        except InexpressibleError as error:
            reason, hint = error.args
            raise UsageError(f"a crash cannot reset {name}: {reason}", hint=hint) from None
        return templates.reset.statements(VARIABLE=name, KEY=key, VALUE=value)

    def _partition(self) -> None:
        self._budget("partition", "parted")
        self._declare("away", templates.node_set.expression(NODE=str(self.node.name)))
        self._add_actions(templates.partition.statements(NODE=str(self.node.name)))

    # -- faults of networks

    def _networks(self, fault: str) -> Iterator[tuple[str, NetworkType, set[str]]]:
        """Yield the networks that can lose or duplicate messages at some parameters, with the forms they may have."""
        networks = {name: kind for name, kind in self.example.variables.items() if isinstance(kind, NetworkType)}
        forms = {name: _forms(self.example._declared[name]) - {"set"} for name in networks}
        affected = [message for name, kind in networks.items() if forms[name] for message in kind.messages]
        # duplication would also copy a message from a set into the other network
        rivals = [m for kind in networks.values() for m in kind.messages] if fault == "duplication" else affected
        if not networks:
            raise _meaningless(self.base, fault, "it has no network")
        if not affected:
            raise _meaningless(self.base, fault, _KEEPS_ALL)
        if any(rivals.count(message) > 1 for message in affected):
            raise _meaningless(self.base, fault, "several of its networks carry the same messages")
        return ((name, kind, forms[name]) for name, kind in networks.items() if forms[name])

    def _loss(self) -> None:
        self._budget("loss", "lost")
        needs: dict[str, tuple[str, set[str]]] = {}
        for name, network, forms in self._networks("loss"):
            for message in (str(message.name) for message in network.messages):
                lose = templates.lose.statements(NAME=f"lose_{message.lower()}", MESSAGE=message)
                needs |= dict.fromkeys(self._add_actions(lose, "loss"), (name, forms))
        self.subclass.rewrites.append(_SelectByForm("loss", needs))

    def _duplication(self) -> None:
        self._budget("duplication", "duplicated")
        needs: dict[str, tuple[str, set[str]]] = {}
        for name, network, forms in self._networks("duplication"):
            capacity = self._capacity(name)
            for message in (str(message.name) for message in network.messages if "bag" in forms):
                duplicate = templates.duplicate.statements(
                    NAME=f"duplicate_{message.lower()}", MESSAGE=message, NETWORK=name, CAPACITY=capacity
                )
                needs |= dict.fromkeys(self._add_actions(duplicate, "duplication"), (name, {"bag"}))
            for action in self.example.actions if "fifo" in forms else ():
                if action.message is not None and (messages := network.carries(action.message)):
                    carried = [str(option.name) for option in action.message.options if option in messages]
                    repeat = self._repeat(action, carried, name, capacity)
                    needs |= dict.fromkeys(self._add_actions(repeat, "repeat"), (name, {"fifo"}))
        self.subclass.rewrites.append(_SelectByForm("duplication", needs))

    def _capacity(self, network: str) -> str:
        """Declare a constant for the capacity of a network, and return its name."""
        capacity, counts = self.base.lookup(network).capacity, self.base._node_counts()
        if isinstance(capacity, int) and counts:
            capacity = GrowingCapacity(capacity, counts)
        self._declare(f"room_of_{network}", load(self.subclass.module.bind(f"capacity_of_{network}", capacity)))
        return f"room_of_{network}"

    def _repeat(self, action: Action, messages: list[str], network: str, capacity: str) -> list[ast.stmt]:
        """Return the action that delivers the head of a queue to `action`, and enqueues it again."""
        own_name, *arguments = parameters_of(self.base, action)
        m = own_name if "m" in arguments else "m"
        declared = self.base.lookup(action.name)
        domains = {**declared.arguments, **declared.contents, **declared.drawn}
        bind, other = self.subclass.module.bind, "other" if m == "o" else "o"
        queued = [templates.queued.expression(NETWORK=network, MESSAGE=name, M=m, OTHER=other) for name in messages]
        return templates.repeat.statements(
            NAME=f"repeat_{action.name}",
            MESSAGES=fold(ast.BitOr(), [load("Base", name) for name in messages]),
            DOMAINS={name: load(bind(f"{name}_of_{action.name}", domain)) for name, domain in domains.items()},
            M=m,
            ARGUMENTS=tuple(arguments),
            QUEUED=fold(ast.Add(), queued),
            CAPACITY=capacity,
            GUARD=self.guards.of(action, m),
            DELIVER=call_inherited.statements(ACTION=action.name, ARGUMENTS=(m, *arguments)),
            NETWORK=network,
        )


_KEEPS_ALL = "its network keeps every message: any may be lost, or come twice, already"


def _meaningless(model: type[Model], fault: str, reason: str) -> UsageError:
    return UsageError(f"{fault} means nothing for {model.__name__}: {reason}")


def _forms(network: Declaration) -> set[str]:
    """Return the forms that a network has at any parameters."""
    assert isinstance(network, Network)
    return {network.form, "fifo"} if isinstance(network.order, Expression) else {network.form}


def _value_types(declared: Declaration) -> Iterator[Declaration]:
    """Yield the declarations nested in that of a variable, other than the keys of maps."""
    for part in [declared.value_type] if isinstance(declared, Map) else nested_declarations(declared):
        yield part
        yield from _value_types(part)


@dataclass(frozen=True)
class _SelectByForm:
    """Keeps the actions of a fault that fit the networks of an instance. `needs` has each one's network and forms."""

    fault: str
    needs: Mapping[str, tuple[str, set[str]]]

    def __call__(self, model: Model, actions: tuple[Action, ...]) -> tuple[Action, ...]:
        forms = {name: kind.form for name, kind in model.variables.items() if isinstance(kind, NetworkType)}
        if set(forms.values()) == {"set"}:
            raise _meaningless(type(model), self.fault, _KEEPS_ALL)
        unfit = {name for name, (network, wanted) in self.needs.items() if forms.get(network) not in wanted}
        return tuple(action for action in actions if action.name not in unfit)


@dataclass(frozen=True)
class _RefuseStaleResets:
    """Refuses a subclass of the generated class that changes what a crash should reset, but inherits `crash`."""

    base: type[Model]
    variables: tuple[str, ...]

    def __call__(self, model: Model, actions: tuple[Action, ...]) -> tuple[Action, ...]:
        crash = next((action for action in actions if action.name == "crash"), None)
        if crash is not None and crash.body.__code__.co_filename.startswith("<"):
            for name in self.variables:
                old, new = self.base.lookup(name), model._declared.get(name)
                if new is None or new.durable != old.durable or (not old.durable and new.init != old.init):
                    what = f"{type(model).__name__} redeclares {name} after its faults were added"
                    raise UsageError(what, hint="apply with_faults to the subclass instead")
        return actions
