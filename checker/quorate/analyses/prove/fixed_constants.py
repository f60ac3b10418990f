"""The constants that keep a proof at one size, each with the edit that turns it into a parameter."""

from quorate.data.errors import Diagnostic
from quorate.language.code_analysis.constant_reads import LiteralConstant, constant_reads, model_constants
from quorate.language.model import Model
from quorate.language.params import FixedNodeCount
from quorate.language.source.locations import find_declaration


def find_fixed_constants(model: Model) -> tuple[Diagnostic, ...]:
    """Return a diagnostic for each constant that fixes a number of nodes or an integer range."""
    counts = {name: count for name, count in model._meta.literal_counts().items() if isinstance(count, FixedNodeCount)}
    if not counts and not model_constants(type(model)).values:
        return ()
    edits: dict[object, Diagnostic] = {}
    with constant_reads(type(model)) as reads:
        for name, count in counts.items():
            reason = f"the size of {name} is fixed, because other code also reads {count.constant}"
            literals = reads.literals_of(getattr(type(model), name))
            for literal in literals:
                edits.setdefault(literal, _edit(literal, reason, "Param"))
            if not literals:
                location = find_declaration(type(model), name)
                hint = f"declare `size = Param({count.default})`, and use it here and in that code"
                edits[name] = Diagnostic("Q801", reason, None if location is None else location.span(), hint)
        # Only a sequence of constant length can be unrolled.
        lengths = reads.literal_arguments("Seq", first=1)
        for literal in reads.literal_arguments("Int"):
            if literal not in lengths:
                kind = "Bound" if literal.name.lower().startswith("max") else "Param"
                edits.setdefault(literal, _edit(literal, f"{literal.name} fixes an integer range", kind))
    return tuple(edits.values())


def _edit(literal: LiteralConstant, reason: str, kind: str) -> Diagnostic:
    hint = f"import {kind} from quorate, and write\n    {literal.name} = {kind}({literal.value})"
    return Diagnostic("Q801", reason, literal.span, hint)
