"""The generated Python reference lists every public name, argument and result field."""

import dataclasses
import inspect
import re
from annotationlib import Format, get_annotations

import from_code
import pytest

import quorate
from quorate.data import proof_results, results, search_statistics, trace, verdict
from quorate.host.signatures import signature_of

RESULTS = [
    *(results.CheckResult, results.PropertyResult, results.CannotFail),
    *(proof_results.ProofResult, results.FoundLemma),
    *(search_statistics.States, search_statistics.Seconds, search_statistics.ActionCoverage),
    *(verdict.Proof, verdict.Violated),
    *(trace.Trace, trace.Step, trace.StepData, quorate.LemmaSearch),
]
# The rest of `__all__` belongs to the language reference.
PUBLIC = {name for name in dir(quorate) if not name.startswith("_") and name not in quorate.__all__}
PUBLIC |= {"check", "linearizable", "with_faults"}


@pytest.fixture(scope="module")
def entries():
    """The text of the reference under each function's or class's heading."""
    return dict(re.findall(r"^### (\w+)\n(.*?)(?=^###? |\Z)", from_code.python(), re.DOTALL | re.MULTILINE))


@pytest.mark.parametrize("name", sorted(PUBLIC))
def test_public_name_and_its_arguments_are_documented(entries, name):
    value = getattr(quorate, name)
    assert inspect.getdoc(value) in entries[name]
    if not isinstance(value, type):
        declaration = entries[name].split("```")[1]
        assert {*signature_of(value).parameters} <= {*re.findall(r"(\w+):", declaration)}


def test_return_types_are_documented(entries):
    functions = filter(inspect.isfunction, (getattr(quorate, name) for name in PUBLIC))
    annotations = (get_annotations(function, format=Format.STRING)["return"] for function in functions)
    returned = {name for annotation in annotations for name in re.findall(r"[A-Z]\w+", annotation)}
    foreign = {"Any", "Callable", "Iterator", "None", "RuleBasedStateMachine"}
    # The docstrings of the functions that return these describe all that a caller needs.
    opaque = {"CompletedPause", "Model", "MonitoredRun", "Property", "Scenario", "Table"}
    assert returned - foreign - opaque - {*entries} == set()


def test_dir_lists_public_names_and_no_modules():
    names = [name for name in dir(quorate) if not name.startswith("_")]
    assert {"Model", "check", "prove", "Adapter", "LoadError"} <= {*names}
    assert not any(inspect.ismodule(getattr(quorate, name)) for name in names)


@pytest.mark.parametrize("cls", RESULTS, ids=lambda cls: cls.__name__)
def test_result_fields_are_documented(entries, cls):
    entry = entries[cls.__name__]
    assert [field.name for field in dataclasses.fields(cls) if f"\n    {field.name}: " not in entry] == []
    properties = [name for name, member in vars(cls).items() if isinstance(member, property) and name[0] != "_"]
    assert [name for name in properties if f"#### {cls.__name__}.{name}\n" not in entry] == []
