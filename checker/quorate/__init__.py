"""Quorate: an explicit-state model checker for distributed protocols written as Python classes.

Subclass `Model` to describe a protocol and call `check` to explore its state space. Read `language/model.py` first.
"""

from __future__ import annotations

import importlib
from typing import TYPE_CHECKING, Any

from quorate.language.actions import action, init, receive, require, within
from quorate.language.collection_arguments import elements
from quorate.language.collections import Bag, Map, Seq, Set
from quorate.language.declarations import Bool, Int, Message, Node, Option, Party, Record, Var
from quorate.language.model import Model
from quorate.language.networks import Network
from quorate.language.params import Bound, Param
from quorate.language.processes.declarations import process
from quorate.language.properties.base import Property, constraint, invariant, reachable, step_invariant, violates
from quorate.language.properties.fairness import strong, weak
from quorate.language.properties.probabilistic import chance, expected
from quorate.language.properties.temporal import (
    always,
    always_eventually,
    and_,
    eventually,
    eventually_always,
    implies,
    leads_to,
    not_,
    or_,
    recoverable,
    until,
)
from quorate.language.random_arguments import Random
from quorate.language.refinement import refines
from quorate.language.state import State, Transition
from quorate.language.timers import Timer
from quorate.language.versions import Version

if TYPE_CHECKING:
    # The redundant `as` marks a name as re-exported for type checkers.
    from quorate.analyses.check.check import check as check
    from quorate.analyses.check.check import layout_report as layout_report
    from quorate.analyses.conformance.adapter import Adapter as Adapter
    from quorate.analyses.conformance.adapter import NotAsTheModel as NotAsTheModel
    from quorate.analyses.conformance.generated_tests import covers as covers
    from quorate.analyses.conformance.monitored_run import judged as judged
    from quorate.analyses.conformance.reported_steps import during as during
    from quorate.analyses.conformance.reported_steps import step as step
    from quorate.analyses.conformance.simulation.pause import pause as pause
    from quorate.analyses.conformance.simulation.schedules import schedules as schedules
    from quorate.analyses.conformance.simulation.simulated_host import Machine as Machine
    from quorate.analyses.conformance.stateful import stateful as stateful
    from quorate.analyses.diff.diff import compare as compare
    from quorate.analyses.probabilistic.analysis import how_likely as how_likely
    from quorate.analyses.prove.bmc import bounded_check as bounded_check
    from quorate.analyses.prove.find_lemmas import LemmaSearch as LemmaSearch
    from quorate.analyses.prove.find_lemmas import find_lemmas as find_lemmas
    from quorate.analyses.prove.prove import prove as prove
    from quorate.analyses.prove.prove import prove as prove_invariants  # noqa: F401 - legacy name
    from quorate.analyses.repair.repair import mend as mend
    from quorate.analyses.show.state_graph import state_graph as state_graph
    from quorate.analyses.simulate.simulate import simulate as simulate
    from quorate.data.errors import InternalError as InternalError
    from quorate.data.errors import LoadError as LoadError
    from quorate.data.errors import NothingCheckedError as NothingCheckedError
    from quorate.data.errors import ParameterError as ParameterError
    from quorate.data.errors import QuorateError as QuorateError
    from quorate.data.errors import UsageError as UsageError
    from quorate.data.results import FoundLemma as FoundLemma
    from quorate.execution.explain_property import explain_property as explain_property
    from quorate.execution.explain_step import why as why
    from quorate.execution.rerun import rerun as rerun
    from quorate.language.database.declarations import DatabaseError as DatabaseError
    from quorate.language.database.declarations import DoesNotExist as DoesNotExist
    from quorate.language.database.declarations import F as F
    from quorate.language.database.declarations import IntegrityError as IntegrityError
    from quorate.language.database.declarations import MariaDB as MariaDB
    from quorate.language.database.declarations import MySQL as MySQL
    from quorate.language.database.declarations import OperationalError as OperationalError
    from quorate.language.database.declarations import Postgres as Postgres
    from quorate.language.database.declarations import SQLite as SQLite
    from quorate.language.database.declarations import autocommit as autocommit
    from quorate.language.database.declarations import table as table
    from quorate.language.database.declarations import transaction as transaction
    from quorate.language.display_hints import title as title
    from quorate.language.faults.injection import with_faults

_ERROR_NAMES = ("InternalError", "LoadError", "NothingCheckedError", "ParameterError", "QuorateError", "UsageError")
_DATABASE_NAMES = (
    "DatabaseError",
    "DoesNotExist",
    "F",
    "IntegrityError",
    "OperationalError",
    "MariaDB",
    "MySQL",
    "Postgres",
    "SQLite",
    "autocommit",
    "table",
)
_LAZY_EXPORTS = {
    **dict.fromkeys(_ERROR_NAMES, "quorate.data.errors"),
    **dict.fromkeys((*_DATABASE_NAMES, "transaction"), "quorate.language.database.declarations"),
    "Adapter": "quorate.analyses.conformance.adapter",
    "Machine": "quorate.analyses.conformance.simulation.simulated_host",
    "NotAsTheModel": "quorate.analyses.conformance.adapter",
    "bounded_check": "quorate.analyses.prove.bmc",
    "check": "quorate.analyses.check.check",
    "compare": "quorate.analyses.diff.diff",
    "covers": "quorate.analyses.conformance.generated_tests",
    "during": "quorate.analyses.conformance.reported_steps",
    "explain_property": "quorate.execution.explain_property",
    "FoundLemma": "quorate.data.results",
    "LemmaSearch": "quorate.analyses.prove.find_lemmas",
    "find_lemmas": "quorate.analyses.prove.find_lemmas",
    "how_likely": "quorate.analyses.probabilistic.analysis",
    "judged": "quorate.analyses.conformance.monitored_run",
    "layout_report": "quorate.analyses.check.check",
    "mend": "quorate.analyses.repair.repair",
    "pause": "quorate.analyses.conformance.simulation.pause",
    "prove": "quorate.analyses.prove.prove",
    "rerun": "quorate.execution.rerun",
    "schedules": "quorate.analyses.conformance.simulation.schedules",
    "simulate": "quorate.analyses.simulate.simulate",
    "stateful": "quorate.analyses.conformance.stateful",
    "state_graph": "quorate.analyses.show.state_graph",
    "step": "quorate.analyses.conformance.reported_steps",
    "title": "quorate.language.display_hints",
    "why": "quorate.execution.explain_step",
    "with_faults": "quorate.language.faults.injection",
}


_LEGACY_ALIASES = {"prove_invariants": "prove"}
"""The current name for each name that an earlier release exported."""


def _compiles(model: Model, action: Any) -> bool:
    from quorate.compiler.compile import can_compile

    return can_compile(model, action)


Model._compiles = _compiles


def __getattr__(name: str) -> Any:
    # Import the engines and their dependencies on first use.
    name = _LEGACY_ALIASES.get(name, name)
    if name in _LAZY_EXPORTS:
        return getattr(importlib.import_module(_LAZY_EXPORTS[name]), name)
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")


# The modeling language and `check`. The other engines are omitted because `import *` would load them all.
__all__ = [
    "Bag",
    "Bool",
    "Bound",
    "Int",
    "Map",
    "Message",
    "Model",
    "Network",
    "Node",
    "Option",
    "Param",
    "Party",
    "Property",
    "Random",
    "Record",
    "Seq",
    "Set",
    "State",
    "Timer",
    "Transition",
    "Var",
    "Version",
    "action",
    "always",
    "always_eventually",
    "and_",
    "chance",
    "check",
    "constraint",
    "elements",
    "eventually",
    "eventually_always",
    "expected",
    "implies",
    "init",
    "invariant",
    "leads_to",
    "not_",
    "or_",
    "process",
    "reachable",
    "receive",
    "recoverable",
    "refines",
    "require",
    "step_invariant",
    "strong",
    "until",
    "violates",
    "weak",
    "with_faults",
    "within",
]


def __dir__() -> list[str]:
    """List the public names, including lazy exports, for tab completion."""
    return sorted({*__all__, *_LAZY_EXPORTS, *(name for name in globals() if name.startswith("__"))})
