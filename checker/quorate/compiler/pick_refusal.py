"""The refusal of compiled picks, by the analyses that would let the scheduler choose the candidate."""

from quorate.compiler import ir
from quorate.data.errors import Diagnostic, NotCompiledError

ARGUMENT_HINT = "make the pick an argument: @action(x=TYPE) and require(x in candidates)"


def refuse_picks(system: ir.System, analysis: str) -> None:
    """Raise NotCompiledError if an action picks from a set. `analysis` is the subject of the message."""
    spans = dict.fromkeys(system.sites[pick.site].span for action in system.actions for pick in action.picks)
    if spans:
        message = "this picks an arbitrary element of a set"
        errors = tuple(Diagnostic("Q111", message, span, ARGUMENT_HINT) for span in spans)
        raise NotCompiledError(f"{analysis} does not support the picks of {system.name}", diagnostics=errors)
