"""The product of two versions of a model: the new system, whose steps also assert that the old version agrees.

Before an edited action runs, each of its versions takes a *dry run* with the same arguments: it records its sends
without performing them, and its writes are read and then undone. An assertion compares the two. The product therefore
has the states of the new version, and a step fails wherever the versions differ. Every reduction preserves a failing
step, so a search of the product also compares the states that it only covers.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from quorate.analyses.suite.edits.shared_state import InstancePair, OtherTypesError
from quorate.compiler import ir
from quorate.compiler.ir_digest import StableDigester, mapped_sites
from quorate.compiler.ir_walk import map_children, read_set, walk_ir, write_set
from quorate.compiler.lowering.coercion import BOOL
from quorate.compiler.lowering.iteration_order import OrderUses
from quorate.language.types import IntType, MapType, NetworkType, RecordType, SeqType, Type
from quorate.search.cover.accesses import KnownValues

MAX_SENDS = 32
"""The most messages that a dry run records for one network. One more fails the step, but not as a difference."""
POSITION = IntType(0, MAX_SENDS)


def with_old_steps(system: ir.System, pair: InstancePair, old: ir.System, new: ir.System) -> tuple[ir.System, int]:
    """Return the product of the new version's `system`, and the site of the assertion that fails at a difference.

    `old` and `new` have only the edited actions, in the same order. Raises OtherTypesError if they do not correspond.
    """
    if [action.name for action in old.actions] != [action.name for action in new.actions]:
        raise OtherTypesError("it receives from other networks")
    used = read_set(old.actions) | write_set(old.actions)
    counterparts = pair.counterparts(old, new, used)
    if missing := used - counterparts.keys():
        raise OtherTypesError(f"{old.variables[min(missing)][0]} was removed")
    versions = (
        _EditedVersion(old, counterparts, len(system.sites)),
        _EditedVersion(new, {index: index for index in range(len(new.variables))}, len(system.sites) + len(old.sites)),
    )
    sites = (*system.sites, *old.sites, *new.sites)
    span = sites[-1].span
    sites += (ir.Site("capacity", span, is_written=False), ir.Site("assert", span, is_written=False))
    product = replace(system, sites=sites)
    declared = enumerate(pair.new._meta.variables.values())
    networks = {index: kind for index, kind in declared if isinstance(kind, NetworkType)}
    digesters = StableDigester(old, pair.old._meta.variables), StableDigester(new, pair.new._meta.variables)
    pending = list(zip(old.actions, new.actions, strict=True))
    actions = []
    for action in system.actions:
        if not pending or pending[0][1].name != action.name:
            actions.append(action)
            continue
        parts = pending.pop(0)
        domains = [tuple(choice.domain for choice in part.choices) for part in parts]
        if digesters[0].digest(domains[0]) != digesters[1].digest(domains[1]):
            raise OtherTypesError("the arguments have changed")
        actions.append(_ProductAction(product, action, networks).build(list(zip(versions, parts, strict=True))))
    assert not pending
    return replace(product, actions=tuple(actions)), len(sites) - 1


@dataclass(frozen=True)
class _EditedVersion:
    """The edited actions of one version, with the numbers that its `variables` and its sites have in the product."""

    system: ir.System
    variables: Mapping[int, int]
    first_site: int


@dataclass
class _DryRun:
    """The locals with the result of one version's step. `sent` has a list for each network."""

    is_enabled: ir.Local
    label: int
    sent: dict[int, ir.Local] = field(default_factory=dict)
    queues: dict[int, ir.Local] = field(default_factory=dict)
    """The link of each message that was sent to a FIFO network, or for a bag the message itself."""


class _ProductAction:
    """A builder that puts the comparison before the body of an `action` of the `product`."""

    def __init__(self, product: ir.System, action: ir.ActionIR, networks: Mapping[int, NetworkType]) -> None:
        self.product = product
        self.action = action
        self.networks = networks
        self.locals = list(action.locals)
        self.next_label = _next_label(action)
        self.capacity_site = len(product.sites) - 2
        self.difference_site = len(product.sites) - 1

    def build(self, parts: Sequence[tuple[_EditedVersion, ir.ActionIR]]) -> ir.ActionIR:
        bodies = tuple(self._adopt(version, part) for version, part in parts)
        self.sends = {node.target.variable: node for node in walk_ir(bodies) if self._is_send(node)}
        # A step can observe its own sends to these networks, so they are performed and undone like other writes.
        self.observed = {network for network in self.sends if any(self._observes(body, network) for body in bodies)}
        runs = [self._new_dry_run() for _ in bodies]
        bodies = tuple(self._dry(body, run) for body, run in zip(bodies, runs, strict=True))
        known = KnownValues(replace(self.action, body=(*bodies[0], *bodies[1]), locals=tuple(self.locals)))
        targets = (node for node in walk_ir(bodies) if isinstance(node, ir.Target))
        places = dict(self._enclosing_place(target, known) for target in targets)

        prefix: list[ir.Statement] = []
        saved = [self._copy(value, prefix) for value in places.values()]
        results = []
        for body, run in zip(bodies, runs, strict=True):
            lists = (*run.sent.values(), *run.queues.values())
            prefix += [ir.Assign(local.slot, ir.Display(local.type, (), self.capacity_site)) for local in lists]
            prefix += [ir.Assign(run.is_enabled.slot, ir.Const(BOOL, True)), ir.Block(run.label, body)]
            results.append([self._copy(value, prefix) for value in places.values()])
            prefix += map(ir.Store, places, saved)

        old, new = runs
        same = list(map(_equal, *results))
        for network in self.sends:
            same += [self._includes(old.sent[network], new.sent[network])]
            same += [self._includes(new.sent[network], old.sent[network])]
        has_same_effect = ir.Lazy(BOOL, "and", (new.is_enabled, *same))
        agree = ir.Choose(BOOL, old.is_enabled, has_same_effect, _not(new.is_enabled))
        body = (*prefix, ir.Guard("assert", agree, self.difference_site), *self.action.body)
        return replace(self.action, body=body, locals=tuple(self.locals))

    def _new_local(self, kind: Type) -> ir.Local:
        self.locals.append(kind)
        return ir.Local(kind, len(self.locals) - 1)

    def _copy(self, value: ir.Expr, statements: list[ir.Statement]) -> ir.Local:
        local = self._new_local(value.type)
        statements.append(ir.Assign(local.slot, value))
        return local

    def _adopt(self, version: _EditedVersion, part: ir.ActionIR) -> tuple[ir.Statement, ...]:
        """Return the body of a version's action, with the product's numbers, and with locals and labels of its own."""
        offsets = {"slot": len(self.locals), "label": self.next_label}
        self.locals += part.locals
        self.next_label += _next_label(part)
        order = OrderUses(part, version.system.variables)

        def renumber(node: Any) -> Any:
            if not _is_ir(node):
                return node
            copy = map_children(node, renumber)
            if isinstance(node, tuple):
                return copy
            fields = mapped_sites(copy, lambda site: site + version.first_site)
            fields |= {name: getattr(node, name) + offset for name, offset in offsets.items() if hasattr(node, name)}
            match node:
                case ir.Variable(_, index):
                    fields["index"] = version.variables[index]
                case ir.Target(_, variable):
                    fields["variable"] = version.variables[variable]
                case ir.For():
                    # The comparison ignores the order of sends, which the analysis of symmetry would not see.
                    fields["defers_guards"] = order.loop_dependence(node) is None
            return replace(copy, **fields)

        arguments = (
            ir.Assign(own.slot + offsets["slot"], ir.Local(self.locals[given.slot], given.slot))
            for own, given in zip(part.choices, self.action.choices, strict=True)
        )
        return *arguments, *renumber(part.body)

    # -- dry runs

    def _is_send(self, node: object) -> bool:
        is_insertion = isinstance(node, ir.Update) and node.operator in ("add", "append")
        return is_insertion and node.target.variable in self.networks  # type: ignore[attr-defined]

    def _is_network_bound(self, node: object) -> bool:
        site = self.product.sites[node.site] if isinstance(node, ir.Guard) else None
        return site is not None and (site.is_capacity or site.is_late)

    def _observes(self, body: tuple[ir.Statement, ...], network: int) -> bool:
        """Return True if a step may read a network after a send to it, or changes it otherwise than by sends."""

        def sends_in(root: object) -> bool:
            return any(self._is_send(node) and node.target.variable == network for node in walk_ir(root))

        in_bounds = {id(part) for node in walk_ir(body) if self._is_network_bound(node) for part in walk_ir(node)}
        has_sent = False
        for node in walk_ir(body):
            if isinstance(node, ir.Store | ir.Update) and node.target.variable == network and not self._is_send(node):
                return True
            # Each statement of a loop follows the sends of the previous iteration.
            has_sent |= isinstance(node, ir.For | ir.Update) and sends_in(node)
            if has_sent and isinstance(node, ir.Variable) and node.index == network and id(node) not in in_bounds:
                return True
        return False

    def _new_dry_run(self) -> _DryRun:
        run = _DryRun(self._new_local(BOOL), self.next_label)
        self.next_label += 1
        for network, send in self.sends.items():
            entry = RecordType(message=send.arguments[0].type, position=POSITION)
            run.sent[network] = self._new_local(SeqType(entry, MAX_SENDS))
            if self.networks[network].form != "set":
                run.queues[network] = self._new_local(SeqType(_queue_of(send).type, MAX_SENDS))
        return run

    def _dry(self, node: Any, run: _DryRun) -> Any:
        """Rewrite code so that a guard ends only the dry run, and a send is recorded."""
        if not _is_ir(node):
            return node
        node = map_children(node, lambda child: self._dry(child, run))
        match node:
            case ir.Guard("assert", condition):
                # The step itself checks the new assertions, but the condition may run an edited line.
                return ir.Branch(condition, (), ())
            case ir.Guard() if self._is_network_bound(node) and self.observed.isdisjoint(read_set(node)):
                return _NOTHING
            case ir.Guard(_, condition):
                disable = ir.Assign(run.is_enabled.slot, ir.Const(BOOL, False)), ir.Leave(run.label)
                return ir.Branch(_not(condition), disable, ())
            case ir.Branch(site=int(site)) if self.product.sites[site].kind != ir.LINE:
                return replace(node, site=None)
            case ir.Update() if self._is_send(node):
                performed = (node,) if node.target.variable in self.observed else ()
                return replace(_NOTHING, then=(*self._record(node, run), *performed))
        return node

    def _record(self, send: ir.Update, run: _DryRun) -> Iterator[ir.Statement]:
        """Record a message with its position among the step's messages to the same queue. Sets of these pairs are
        equal if the steps have the same effect on the network."""
        network = send.target.variable
        position: ir.Expr = ir.Const(POSITION, 0)
        if (queues := run.queues.get(network)) is not None:
            position = ir.Operate(POSITION, "count", (queues, _queue_of(send)))
        sent = run.sent[network]
        yield self._append(sent, ir.Make(sent.type.parts[0], (send.arguments[0], position)))
        if queues is not None:
            yield self._append(queues, _queue_of(send))

    def _append(self, items: ir.Local, item: ir.Expr) -> ir.Assign:
        [element] = items.type.parts
        last = ir.Display(SeqType(element, 1), (item,), self.capacity_site)
        longer = ir.Operate(SeqType(element, MAX_SENDS + 1), "concat", (items, last))
        each = self._new_local(element)
        loop = ir.Loop(each.slot, ir.Elements(element, longer), (), ())
        return ir.Assign(items.slot, ir.Fold(items.type, "seq", (loop,), each, None, self.capacity_site))

    # -- the comparison

    def _enclosing_place(self, target: ir.Target, known: KnownValues) -> tuple[ir.Target, ir.Expr]:
        """Return the smallest part of the state around a target that the arguments determine, and a read of it.

        Saving a whole map would make every actor's step access it, which costs the covering search its reductions.
        """
        value: ir.Expr = ir.Variable(self.product.variables[target.variable][1], target.variable)
        path: list[str | tuple[ir.Expr, int]] = []
        for step in target.path:
            kind = value.type
            if isinstance(step, str) and isinstance(kind, RecordType):
                value = ir.Field(kind.fields[step], value, step)
                path.append(step)
                continue
            key = None if isinstance(step, str) else known.of(step[0])
            if key is None or not isinstance(kind, MapType) or key.type != kind.key_type:
                break
            value = ir.Index(kind.value_type, value, key, ir.NO_SITE)
            path.append((key, ir.NO_SITE))
        return ir.Target(value.type, target.variable, tuple(path)), value

    def _includes(self, items: ir.Local, others: ir.Local) -> ir.Expr:
        item = self._new_local(others.type.parts[0])
        loop = ir.Loop(item.slot, ir.Elements(item.type, others), (), ())
        return ir.Fold(BOOL, "all", (loop,), ir.Operate(BOOL, "contains", (items, item)), None, self.capacity_site)


_NOTHING = ir.Branch(ir.Const(BOOL, True), (), ())


def _queue_of(send: ir.Update) -> ir.Expr:
    """Return the link of a send to a FIFO network. In a bag, only equal messages need telling apart."""
    return next((step[0] for step in send.target.path if not isinstance(step, str)), send.arguments[0])


def _is_ir(node: object) -> bool:
    return isinstance(node, tuple) or type(node).__module__ == ir.__name__


def _next_label(action: ir.ActionIR) -> int:
    return 1 + max((node.label for node in walk_ir(action) if isinstance(node, ir.For | ir.Block)), default=0)


def _not(condition: ir.Expr) -> ir.Expr:
    return ir.Operate(BOOL, "not", (condition,))


def _equal(first: ir.Expr, second: ir.Expr) -> ir.Expr:
    return ir.Operate(BOOL, "eq", (first, second))
