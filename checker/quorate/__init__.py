"""Quorate: protocols as plain Python classes, checked exhaustively at native speed."""

from __future__ import annotations

import importlib
from typing import TYPE_CHECKING, Any

from quorate.language.actions import action, init, receive, require, within
from quorate.language.chances import chance, expected
from quorate.language.collections import Bag, Map, Seq, Set
from quorate.language.contents import elements
from quorate.language.declarations import Bool, Int, Message, Node, Option, Party, Record, Var
from quorate.language.fairness import strong, weak
from quorate.language.model import Model
from quorate.language.networks import Network
from quorate.language.params import Bound, Param
from quorate.language.processes.declared import process
from quorate.language.properties import Property, constraint, invariant, reachable, step_invariant, violates
from quorate.language.properties_of_runs import (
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
    # `as` tells type checkers that a name is public
    from quorate.data.errors import InternalError as InternalError
    from quorate.data.errors import LoadError as LoadError
    from quorate.data.errors import NothingCheckedError as NothingCheckedError
    from quorate.data.errors import ParameterError as ParameterError
    from quorate.data.errors import QuorateError as QuorateError
    from quorate.data.errors import UsageError as UsageError
    from quorate.data.results import FoundLemma as FoundLemma
    from quorate.language.database.declared import DatabaseError as DatabaseError
    from quorate.language.database.declared import DoesNotExist as DoesNotExist
    from quorate.language.database.declared import F as F
    from quorate.language.database.declared import IntegrityError as IntegrityError
    from quorate.language.database.declared import MariaDB as MariaDB
    from quorate.language.database.declared import MySQL as MySQL
    from quorate.language.database.declared import OperationalError as OperationalError
    from quorate.language.database.declared import Postgres as Postgres
    from quorate.language.database.declared import SQLite as SQLite
    from quorate.language.database.declared import autocommit as autocommit
    from quorate.language.database.declared import table as table
    from quorate.language.database.declared import transaction as transaction
    from quorate.language.fault_mixins import with_faults
    from quorate.language.titles import title as title
    from quorate.questions.chance.chance import how_likely as how_likely
    from quorate.questions.check.check import check as check
    from quorate.questions.check.check import layout_report as layout_report
    from quorate.questions.diff.diff import compare as compare
    from quorate.questions.mend.mend import mend as mend
    from quorate.questions.prove.bounded import bounded_check as bounded_check
    from quorate.questions.prove.find_lemmas import LemmaSearch as LemmaSearch
    from quorate.questions.prove.find_lemmas import find_lemmas as find_lemmas
    from quorate.questions.prove.prove import prove as prove
    from quorate.questions.prove.prove import prove as prove_invariants  # noqa: F401 - its name in earlier releases
    from quorate.questions.real_code.adapter import Adapter as Adapter
    from quorate.questions.real_code.adapter import NotAsTheModel as NotAsTheModel
    from quorate.questions.real_code.covers import covers as covers
    from quorate.questions.real_code.judged import judged as judged
    from quorate.questions.real_code.reported_steps import during as during
    from quorate.questions.real_code.reported_steps import step as step
    from quorate.questions.real_code.schedules.machine import Machine as Machine
    from quorate.questions.real_code.schedules.pause import pause as pause
    from quorate.questions.real_code.schedules.schedules import schedules as schedules
    from quorate.questions.real_code.stateful import stateful as stateful
    from quorate.questions.show.state_graph import state_graph as state_graph
    from quorate.questions.simulate.simulate import simulate as simulate
    from quorate.runs.attempt import why as why
    from quorate.runs.reason import explain_property as explain_property
    from quorate.runs.rerun import rerun as rerun

_ERRORS = ("InternalError", "LoadError", "NothingCheckedError", "ParameterError", "QuorateError", "UsageError")
_DATABASE = (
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
_LATE = {
    **dict.fromkeys(_ERRORS, "quorate.data.errors"),
    **dict.fromkeys((*_DATABASE, "transaction"), "quorate.language.database.declared"),
    "Adapter": "quorate.questions.real_code.adapter",
    "Machine": "quorate.questions.real_code.schedules.machine",
    "NotAsTheModel": "quorate.questions.real_code.adapter",
    "bounded_check": "quorate.questions.prove.bounded",
    "check": "quorate.questions.check.check",
    "compare": "quorate.questions.diff.diff",
    "covers": "quorate.questions.real_code.covers",
    "during": "quorate.questions.real_code.reported_steps",
    "explain_property": "quorate.runs.reason",
    "FoundLemma": "quorate.data.results",
    "LemmaSearch": "quorate.questions.prove.find_lemmas",
    "find_lemmas": "quorate.questions.prove.find_lemmas",
    "how_likely": "quorate.questions.chance.chance",
    "judged": "quorate.questions.real_code.judged",
    "layout_report": "quorate.questions.check.check",
    "mend": "quorate.questions.mend.mend",
    "pause": "quorate.questions.real_code.schedules.pause",
    "prove": "quorate.questions.prove.prove",
    "rerun": "quorate.runs.rerun",
    "schedules": "quorate.questions.real_code.schedules.schedules",
    "simulate": "quorate.questions.simulate.simulate",
    "stateful": "quorate.questions.real_code.stateful",
    "state_graph": "quorate.questions.show.state_graph",
    "step": "quorate.questions.real_code.reported_steps",
    "title": "quorate.language.titles",
    "why": "quorate.runs.attempt",
    "with_faults": "quorate.language.fault_mixins",
}


_EARLIER = {"prove_invariants": "prove"}
"""Names of earlier releases, and those of today."""


def _compiles(model: Model, action: Any) -> bool:
    from quorate.compiler.compile import compiles

    return compiles(model, action)


Model._compiles = _compiles


def __getattr__(name: str) -> Any:
    # the engines and their dependencies are loaded when they are first used
    name = _EARLIER.get(name, name)
    if name in _LATE:
        return getattr(importlib.import_module(_LATE[name]), name)
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")


# What a model is written with, and `check`. `import *` loads all that it names, and so the engines are not here.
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
    """What is public, also what is loaded late: a shell completes these names."""
    return sorted({*__all__, *_LATE, *(name for name in globals() if name.startswith("__"))})
