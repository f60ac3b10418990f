"""Recognition of the steps with which a model loses messages or crashes itself, instead of declaring faults."""

from collections.abc import Collection

from quorate.data.nouns import name_words
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.language.types import NetworkType, loss_actions

LOSS_WORDS = frozenset({"lose", "loses", "lost", "loss"})
DROP_WORDS = frozenset({"drop", "drops", "message", "msg", "packet", "network"})


def is_loss_or_crash(model: Model, action: str) -> bool:
    """Return True for a generated loss or crash, and for an action whose name starts or ends with such a verb."""
    if action in loss_actions(model._meta.variables) or type(model).fault_actions.get(action) in ("crash", "loss"):
        return True
    # `detect_crash` and `on_loss` react to a fault.
    words = name_words(action)
    return words[0] in ("crash", "lose") or words[-1] == "crashes"


def is_own_loss_step(model: Model, before: State, step: Transition, counters: Collection[str]) -> bool:
    """Return True if a step only consumes a message and advances `counters`, and its name says that it is lost.

    The effect alone cannot tell a loss from a node that ignores a message, as in `drop_stale_reply`.
    """
    words = set(name_words(step.action))
    is_named = bool(words & LOSS_WORDS) or (words <= DROP_WORDS and "drop" in step.action)
    is_handler = any(action.name == step.action and action.message is not None for action in model._meta.actions)
    if not is_named or not is_handler or step.sent or step.state is None:
        return False
    others = (name for name, kind in model._meta.variables.items() if not isinstance(kind, NetworkType))
    return all(name in counters or before[name] == step.state[name] for name in others)
