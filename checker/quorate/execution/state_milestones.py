"""The milestones of one state, for the explorer: the texts of the `@milestone` helpers that are true there."""

import sys
from types import FrameType, FunctionType
from typing import Any

from quorate.compiler.source import SourceCache
from quorate.execution.conditions import find_condition_fault
from quorate.execution.explanation.explain_property import Explainer
from quorate.execution.explanation.violation_parts import declared_parts
from quorate.execution.expressions.expression_text import SourcePrinter
from quorate.language.milestones import milestone_templates
from quorate.language.model import Model
from quorate.language.state import State


def state_milestones(model: Model, state: State) -> list[str]:
    """Return the text of each `@milestone` helper that a state property calls in `state`, and that returns True."""
    calls = []

    # The parameters of a helper have no declared types, so its arguments can only be observed.
    def record_call(frame: FrameType, event: str, result: Any) -> None:
        if event == "return" and result is True:
            helper = getattr(type(model), frame.f_code.co_name, None) or frame.f_globals.get(frame.f_code.co_name)
            if isinstance(helper, FunctionType) and helper.__code__ is frame.f_code and milestone_templates(helper):
                calls.append((helper, dict(frame.f_locals)))

    profiler = sys.getprofile()
    sys.setprofile(record_call)
    try:
        for prop in model._meta.model_properties():
            if prop.kind in ("invariant", "reachable"):
                # Only the calls matter, and not the property's value or its error.
                find_condition_fault(prop, model._interpreter.at(state))
    finally:
        sys.setprofile(profiler)
    texts = []
    for helper, names in calls:
        function = SourceCache().function(helper)
        reason = Explainer(is_property=True).explain_function(function, names, SourcePrinter(function.path, {}))
        texts += [] if reason is None else [part.text for part in declared_parts(helper, reason.evidence)]
    return list(dict.fromkeys(texts))
