"""The timers of a node that is down, which neither run nor stop time.

A generated `tick` is generated again, so that it skips them. A handwritten `tick` cannot be changed, so it is accepted
only if it never has such a timer to advance.
"""

import ast

from quorate.language.code_analysis.call_graph import CallGraph
from quorate.language.code_analysis.members import method_function
from quorate.language.model import Model
from quorate.language.reserved_names import error_at
from quorate.language.timers import TICK, any_timer_of_node, generate_tick, is_generated_tick, timer_variables
from quorate.language.transform import fault_templates, timer_templates
from quorate.language.transform.syntax import load
from quorate.language.types import MapType, NodeType


class PausedTimers:
    """The maps of timers whose keys are the nodes that can crash, of type `node_type`. None stands for no crashes.

    Raises LoadError if a handwritten `tick` would advance the timer of a node that is down.
    """

    def __init__(self, example: Model, node_type: NodeType | None) -> None:
        self.example = example
        self.model = type(example)
        self.node_type = node_type
        self.depths = timer_variables(self.model)
        kinds = {name: example._meta.variables[name] for name in self.depths}
        self.names = tuple(
            name for name, kind in kinds.items() if isinstance(kind, MapType) and kind.key_type == node_type
        )
        self.generated_by = [base for base in self.model.__mro__ if is_generated_tick(vars(base).get(TICK))]
        self.is_handwritten = bool(self.names) and not is_generated_tick(getattr(self.model, TICK))
        self.tick_assertions = [check for name in self._advanced_by_hand() for check in self._emit_assertion(name)]
        """The statements that must precede a handwritten `tick`."""

    def base_class(self) -> type[Model]:
        """Return the class to which faults are added. If a handwritten `tick` overrides a generated one, this is a
        subclass in which its `super().tick()` pauses the timers."""
        if not self.is_handwritten or not self.generated_by:
            return self.model
        mixin = type("PausingTick", (), {TICK: generate_tick(self.model, self.names)})
        # Listing the owner of the generated `tick` last puts the mixin just before it in the method resolution order.
        bases = (self.model, mixin, self.generated_by[0])
        return type(self.model.__name__, bases, {"__module__": self.model.__module__})

    def _advanced_by_hand(self) -> list[str]:
        """Return the maps that a handwritten `tick` mentions, other than as the entry of the node that takes it."""
        if not self.is_handwritten:
            return []
        tick = method_function(getattr(self.model, TICK))
        generated = [vars(base)[TICK].body for base in self.generated_by]
        actor = self._tick_actor()
        mentions: list[ast.Attribute] = []
        own_entries: list[ast.expr] = []
        for function, node in CallGraph(self.model, is_conservative=True).nodes([tick]):
            match node:
                case ast.Attribute(attr=name) if name in self.names and function not in generated:
                    mentions.append(node)
                case ast.Subscript(value, ast.Name(key)) if function is tick and key == actor:
                    own_entries.append(value)
        return [name for name in self.names if any(node.attr == name and node not in own_entries for node in mentions)]

    def _tick_actor(self) -> str | None:
        """Return the first argument of `tick` if it is a node that can crash. That node takes the step."""
        for action in self.example._meta.actions:
            if action.name == TICK and action.message is None and action.arg_names:
                first = action.arg_names[0]
                return first if action.arguments.get(first) == self.node_type else None
        return None

    def _emit_assertion(self, name: str) -> list[ast.stmt]:
        """Return the assertion that the timers in `name` are off while their node is down.

        Raises LoadError unless a crash turns them off, after which only a step of another node can set them.
        """
        declared = self.example._declared[name]
        message = f"the handwritten {TICK} cannot pause {name} while its node is down"
        is_action = any(action.name == TICK for action in self.example._meta.actions)
        if declared._may_be_durable or declared.init is not None or not is_action:
            hint = f"leave {name} to the generated {TICK}; a subclass can extend that by calling super().{TICK}()"
            raise error_at(self.model, "Q019", message, TICK, hint)
        is_running = any_timer_of_node(timer_templates.is_running, load("self", name), self.depths[name])
        return fault_templates.assert_off_while_down.statements(SOME_RUNNING=is_running, MESSAGE=ast.Constant(message))
