"""The `History` declaration."""

import copy
from collections.abc import Iterator
from typing import Any

from quorate.data.errors import DeclarationError
from quorate.language.declarations import Declaration
from quorate.language.networks import Network
from quorate.language.timers import Timer
from quorate.language.versions import OffsetVersion, Version


def History[Variable: Declaration](variable: Variable) -> Variable:  # noqa: N802 - it is written like the other declarations
    """Declare a history variable: `elected = History(Map(Server, Bool(), init=False))`.

    Actions update it, but only lemmas and other history updates may read it. Proofs include it. A search omits it,
    unless a lemma is selected by name. It survives crashes.
    """
    argument: Any = variable
    if not isinstance(argument, Declaration) or not argument.is_variable:
        hint = "give the declaration an init=, as in History(Bool(init=False))"
        raise DeclarationError("Q025", "History needs the declaration of a variable", hint)
    for part in _parts(variable):
        # These types add steps or share state with ordinary variables.
        if isinstance(part, Network | Timer | Version | OffsetVersion):
            hint = "record messages in a Set or Seq, and numbers in an Int"
            raise DeclarationError("Q025", f"a history variable cannot hold a {type(part).__name__}", hint)
    history = copy.copy(variable)
    history.name, history.durable, history._is_history = None, True, True
    return history


def _parts(declared: Declaration) -> Iterator[Declaration]:
    yield declared
    for child in declared._parts():
        yield from _parts(child)
