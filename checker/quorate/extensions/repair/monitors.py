"""The monitor of a model: variables and code that only feed its properties. A repair must leave them alone.

The analysis builds a data and control dependence graph over variables, locals and helper results. Then it removes the
nodes that influence nothing else, starting from the properties. State that guards a step, travels in a message or
flows in a cycle, as in gossip, belongs to the protocol.
"""

import ast
from collections import defaultdict
from collections.abc import Iterator, Sequence

from quorate.analyses.mutation.methods import find_methods
from quorate.compiler.source import SourceFunction
from quorate.extensions.repair.edits import DISABLE_ACTION, STANDALONE_KINDS, Edit, is_require
from quorate.extensions.repair.repair_target import RepairTarget
from quorate.extensions.repair.terms_in_scope import user_variables
from quorate.language.inspection.referenced_names import names_used_by_actions
from quorate.language.model import Model
from quorate.language.source.writes import own_write
from quorate.language.types import NetworkType

GUARD, PROTOCOL, ASSERTION = "<guard>", "<protocol>", "<assertion>"
"""The effects other than a write: disabling a step, any effect that is not analyzed, and failing an `assert`."""
DATABASE_WRITES = frozenset({"delete", "create", "save", "get_or_create", "select_for_update"})
"""The methods of tables and rows that write or lock, even when their result is used."""


class Monitor:
    """The monitor of a model. `names` holds its variables, helpers and locals (as `method.local`)."""

    def __init__(self, target: RepairTarget, model: Model, *, liveness: bool = False) -> None:
        self.target, self.observed = target, target.names_used_by_properties
        self.variables = {name for name, kind in user_variables(model).items() if not isinstance(kind, NetworkType)}
        self.actions = {action.name for action in model._meta.actions}
        self.handlers = {action.name for action in model._meta.actions if action.kind == "receive"}
        self.functions: dict[str, list[SourceFunction]] = defaultdict(list)
        for _, name, source in find_methods(target.cls, names_used_by_actions(target.cls) - set(target.processes)):
            self.functions[name].append(source)
        for name, process in target.processes.items():
            self.functions[name].append(process.source)
        self._method_effects: dict[str, set[str]] = {}
        self.influences: dict[str, set[str]] = defaultdict(set)
        self.derived: set[str] = set()
        """The variables that are assigned a value computed from other variables."""
        for source in (source for sources in self.functions.values() for source in sources):
            self._add_dependences(source)
        self.names = self._find_sinks()
        # For a liveness property, copying such a step would only claim that the goal was reached.
        self.flag_steps = set[str]() if liveness else set(self._find_flag_steps())

    def is_tampered_by(self, edits: Sequence[Edit]) -> bool:
        """Return True if the edits change the monitor, or make the protocol read a value that only the monitor has."""
        if any(edit.code == DISABLE_ACTION for edit in edits):
            # Merging two actions moves code without changing it.
            return False
        return any(self._tampers(edit) for edit in edits if edit.kind not in STANDALONE_KINDS)

    def is_observer(self, action: str) -> bool:
        """Return True if an action writes to the monitor and to nothing else."""
        effects = self._effects_of_method(action) - {GUARD}
        return bool(effects) and effects <= self.names

    def _tampers(self, edit: Edit) -> bool:
        method, new = self.target.source_methods[edit.method], ast.parse(edit.code)
        source, node = method.source, method.nodes[edit.node_index]
        if edit.kind not in ("before", "after") and not self._ignores_messages(edit):
            enclosing = [part for part in source.nodes if isinstance(part, ast.stmt) and node in ast.walk(part)]
            effects = self._effects(enclosing[-1], source)
            if effects and effects <= self.names:
                return True
        foreign = (self.names & self.derived) - method.accessed_names
        if any(name in foreign for name, _ in self._reads(new, source)):
            return True
        is_added = edit.kind in ("before", "after") and edit.code not in self.flag_steps
        return is_added and bool(self._effects(new, source) & self.names & self.variables)

    def _ignores_messages(self, edit: Edit) -> bool:
        """Return True if an edit only makes a whole handler conditional on its message, as a guard would. The handler
        must not test the state already, because such a test may be what detects the violation."""
        method = self.target.source_methods[edit.method]
        if edit.method not in self.handlers or len(method.body) > 1:
            return False
        [statement], node = method.body, method.nodes[edit.node_index]
        names = {part.id for part in ast.walk(ast.parse(edit.code)) if isinstance(part, ast.Name)}
        match statement:
            case ast.If(test=test, orelse=[]) if node is test:
                is_stateless = all(name not in self.variables for name, _ in self._reads(test, method.source))
                is_narrowed = is_stateless and edit.code.startswith(f"{ast.unparse(test)} and ")
            case _:
                is_narrowed = node is statement and edit.kind == "only if" and not isinstance(statement, ast.If)
        return is_narrowed and method.arguments[0] in names

    def _find_flag_steps(self) -> Iterator[str]:
        """Yield the statement of each action that does nothing but set a flag. It models an event of the system, so a
        repair may make it part of another step."""
        for method in (method for name, method in self.target.methods.items() if name in self.actions):
            match [statement for statement in method.body if not is_require(statement)]:
                case [ast.Assign(value=ast.Constant(value=True)) as statement]:
                    yield ast.unparse(statement)

    # -- the dependence graph

    def _find_sinks(self) -> set[str]:
        """Return the nodes that influence only properties and assertions. A variable that a property reads is part of
        the protocol if it also flows into other variables."""
        locals_ = {f"{s.name}.{name}" for group in self.functions.values() for s in group for name in s.local_names}
        temporaries = locals_ | set(self.functions) - self.actions
        sinks = {ASSERTION}
        while new := {
            name
            for name in (self.variables | temporaries) - sinks
            if self.influences[name] <= sinks
            and not (name in self.observed & self.variables and self.influences[name] - {ASSERTION})
        }:
            sinks |= new
        return sinks

    def _add_dependences(self, source: SourceFunction) -> None:
        for node in (part for decorator in source.tree.decorator_list for part in ast.walk(decorator)):
            if isinstance(node, ast.Name | ast.Attribute):
                # For example, a variable whose elements are the arguments of an action.
                self.influences[node.id if isinstance(node, ast.Name) else node.attr].add(GUARD)
        for statement in source.nodes[1:]:
            if not isinstance(statement, ast.stmt):
                continue
            effects = self._effects(statement, source)
            written = {ast.unparse(place) for node in ast.walk(statement) for place in _written_places(node)}
            header = [part for part in ast.iter_child_nodes(statement) if not isinstance(part, ast.stmt)]
            for name, place in (read for part in header for read in self._reads(part, source)):
                # A counter or a running maximum depends on its own previous value.
                is_update = place in written or name not in self.variables
                self.influences[name] |= effects - {name} if is_update else effects
                if isinstance(statement, ast.Assign | ast.AugAssign) and (
                    name in self.variables or name in self.functions
                ):
                    self.derived |= (effects & self.variables) - {name}

    def _reads(self, node: ast.AST, source: SourceFunction) -> Iterator[tuple[str, str]]:
        """Yield the graph node and the source text of each place that the code mentions."""
        if isinstance(node, ast.Name | ast.Attribute | ast.Subscript) and (name := self._root(node, source)):
            yield name, ast.unparse(node)
            while isinstance(node, ast.Attribute | ast.Subscript):
                if isinstance(node, ast.Subscript):
                    yield from self._reads(node.slice, source)
                node = node.value
        elif isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and not self._helper(node, source):
            for part in (node.func.value, *node.args, *node.keywords):
                yield from self._reads(part, source)
        else:
            for child in ast.iter_child_nodes(node):
                yield from self._reads(child, source)

    @staticmethod
    def _root(node: ast.AST, source: SourceFunction) -> str:
        """Return the model attribute or the local at the root of a place such as `self.log[i].term`, or ""."""
        match node:
            case ast.Attribute(value=ast.Name(id=name), attr=attribute) if name in source.parameters[:1]:
                return attribute
            case ast.Attribute(value=ast.Call(func=ast.Name(id="super")), attr=attribute):
                return attribute
            case ast.Attribute(value=inner) | ast.Subscript(value=inner):
                return Monitor._root(inner, source)
            case ast.Name(id=name) if name in source.local_names:
                return f"{source.name}.{name}"
        return ""

    def _helper(self, call: ast.Call, source: SourceFunction) -> str:
        """Return the name of the model's method that a call invokes, or ""."""
        name = self._root(call.func, source)
        return name if name in self.functions else ""

    def _effects_of_method(self, name: str) -> set[str]:
        """Return the effects of a method that its caller can observe, apart from its result."""
        if name not in self._method_effects:
            self._method_effects[name] = set()
            effects = {
                effect for source in self.functions.get(name, ()) for effect in self._effects(source.tree, source)
            }
            self._method_effects[name] = {effect for effect in effects if "." not in effect} - {name}
        return self._method_effects[name]

    def _effects(self, root: ast.AST, source: SourceFunction) -> set[str]:
        """Return the graph nodes that code writes, or controls by jumping over other code."""
        effects = set[str]()
        for node in ast.walk(root):
            effects |= self._own_effects(node, source)
            if isinstance(node, ast.Return | ast.Break | ast.Continue):
                loops = [loop for loop in source.nodes if isinstance(loop, ast.For) and node in ast.walk(loop)]
                first = min(part.lineno for part in (node, *loops))
                skipped = (part for part in source.nodes if getattr(part, "lineno", 0) >= first)
                effects.update(*(self._own_effects(part, source) for part in skipped))
        return effects

    def _own_effects(self, node: ast.AST, source: SourceFunction) -> set[str]:
        match node:
            case ast.Name(ctx=ast.Store(), id=name) if name in source.local_names:
                return {f"{source.name}.{name}"}
            case ast.Assert():
                return {ASSERTION}
            case ast.Return(value=ast.expr()):
                return {source.name}
            case ast.Yield() | ast.Await() | ast.With() | ast.Raise() | ast.While():
                return {PROTOCOL}
            case ast.Call(func=ast.Name(id="require" | "within")):
                return {GUARD}
            case ast.Call() if name := self._helper(node, source):
                return set(self._effects_of_method(name))
            case ast.Expr(value=ast.Call() as call) if self._helper(call, source):
                return set()
            case ast.Expr(value=ast.Call(func=ast.Name(id=name))) if name not in ("require", "within"):
                return {PROTOCOL}
        # A write through a local may change any variable that the local refers to.
        roots = (self._root(place, source) for place in _written_places(node))
        return {name if name in self.variables else PROTOCOL for name in roots}


def _written_places(node: ast.AST) -> list[ast.expr]:
    """Return the places that this node, without its children, assigns or changes with a method call."""
    match node:
        case ast.Call(ast.Attribute(receiver, method)) if method in DATABASE_WRITES:
            return [receiver]
    write = own_write(node)
    return [] if write is None else [write.place]
