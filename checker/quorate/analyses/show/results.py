"""State graphs as plain data, independent of engines and models. Values are encoded as in `quorate.data.trace`."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from quorate.data.renderer_hook import Renderable
from quorate.data.trace import Data, Fault

FLAGS = ("initial", "terminal", "still", "violating", "loop", "stays", "trace", "cut", "hidden", "fault")
"""The flags of a node. terminal: no step is enabled. still: no step changes the state. violating: an invariant is
false, or a property can no longer become true. loop: on the cycle of a lasso. stays: a lasso stutters here forever.
trace: on the given trace. cut: a bound prunes steps from here. hidden: some successors are not shown. fault: the node
represents a failing step, not a state."""


@dataclass(frozen=True)
class StateNode:
    """A node for one state or a group of states. `flags` counts the states that have each flag in `FLAGS`.

    A single state has its variables in `state`, a group has the values of the grouping expressions in `group`, and a
    failing step has its `fault`. `depth` is the distance within the shown graph from an initial state, or from the
    first state of the given trace. `violates` names the violated properties. `step` is the node's position in the given
    trace, starting at 0. `others` counts, by action, the steps to states that are not shown.
    """

    id: str
    depth: int | None
    flags: Mapping[str, int]
    state: Mapping[str, Data] | None = None
    group: tuple[Data, ...] | None = None
    states: int = 1
    violates: tuple[str, ...] = ()
    fault: Fault | None = None
    step: int | None = None
    others: Mapping[str, int] = field(default_factory=dict)


@dataclass(frozen=True)
class StateEdge:
    """A step between two node ids. Between groups, it represents `steps` steps of one action and has no `arguments`.

    Its flags are "loop", "trace", "violating" (it violates the step invariants in `violates`) and "fault".
    """

    source: str
    target: str
    action: str
    arguments: Mapping[str, Data] | None
    steps: int = 1
    flags: frozenset[str] = frozenset()
    violates: tuple[str, ...] = ()
    label: str = ""
    """The name to display instead of `action`, for a step of a database transaction."""
    title: str = ""
    """The text to draw instead of the action call, for a step of the given trace that has a title."""


@dataclass(frozen=True, repr=False)
class StateGraph(Renderable):
    """The state graph of a model for given parameters. `group_by` lists the expressions that group its states.

    `lassos` names the temporal properties whose counterexample cycles are marked. If the graph has only the states
    within `radius` steps of a trace, `around` is that trace's property or kind. `notes` describe what could not be
    decided. The variables in `hidden` are not drawn.

    `inevitable_after` is the least number of trace steps after which every maximal execution violates the trace's
    invariant, step invariant or deadlock freedom. It is None for other traces, and if that is undecided.
    """

    model: str
    parameters: Mapping[str, Data]
    nodes: tuple[StateNode, ...]
    edges: tuple[StateEdge, ...]
    group_by: tuple[str, ...] = ()
    lassos: tuple[str, ...] = ()
    around: str | None = None
    radius: int | None = None
    notes: tuple[str, ...] = ()
    hidden: tuple[str, ...] = ()
    inevitable_after: int | None = None

    @property
    def states(self) -> int:
        """The number of states, counting every member of a group."""
        return sum(node.states for node in self.nodes)

    @property
    def steps(self) -> int:
        """The number of steps, excluding those that fail."""
        return sum(edge.steps for edge in self.edges if "fault" not in edge.flags)
