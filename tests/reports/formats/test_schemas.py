"""The published JSON schemas are valid and self-contained, accept real reports, and reject malformed ones."""

import copy
import json
from dataclasses import fields
from pathlib import Path

import pytest
from jsonschema import Draft202012Validator, ValidationError

from quorate.data.errors import Exit
from quorate.execution.trace_files.trace_file import trace_to_data
from quorate_reports import extension_table
from quorate_reports.cli.command_table import COMMANDS
from quorate_reports.formats.proof_json import proof_result_to_data
from quorate_reports.formats.schemas import SCHEMA_DIR, bundled_schema

TRACES = ["trace", "fault_trace", "long_trace", "lasso", "cti_trace"]


def schema_names():
    """Return the names of the reports that have a schema: the commands, and "trace" for trace files."""
    names = {path.name.removesuffix(".schema.json") for path in SCHEMA_DIR.glob("*.schema.json")}
    return sorted({*names, *extension_table.SCHEMA_DIRS} - {"common"})


def writes_json(command):
    return any("json" in (field.metadata.get("choices") or ()) for field in fields(command.load()[1]))


def test_every_json_command_has_a_schema():
    assert set(schema_names()) == {name for name, command in COMMANDS.items() if writes_json(command)} | {"trace"}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", sorted(set(schema_names()) - {"trace"}))
def test_schema_is_valid_and_self_contained(quorate, name):
    """Each command prints the schema of its output without needing a model."""
    root = json.loads(quorate(name, "--format", "schema").out)
    assert root["$schema"] == "https://json-schema.org/draft/2020-12/schema"
    Draft202012Validator.check_schema(root)
    # Validators detect a dangling reference only when they follow it, so resolve them all here.
    defined = {part["$id"]: part for part in (root, *root["$defs"].values()) if "$id" in part}
    targets = [target for part in walk(root) if (target := part.get("$ref"))]
    assert targets
    for target in targets:
        schema_id, _, pointer = target.partition("#")
        if schema_id:
            node = defined[schema_id]
            for step in pointer.split("/")[1:]:
                node = node[step]


def walk(part):
    if isinstance(part, dict):
        yield part
    for inner in part.values() if isinstance(part, dict) else part if isinstance(part, list) else ():
        yield from walk(inner)


@pytest.fixture(params=TRACES)
def each(request):
    return request.getfixturevalue(request.param)


@pytest.mark.slow_after_first
def test_every_kind_of_trace_is_accepted(as_published, each):
    as_published(["show", "t", "--format", "json"], json.dumps(trace_to_data(each)))


def test_a_proof_of_every_status_is_accepted(as_published, proving):
    data = proof_result_to_data(proving, reproduce="quorate prove raft", files=[Path("a")])
    as_published(["prove", "raft", "--format", "json"], json.dumps(data))


def test_saved_trace_matches_schema(quorate, as_published, models):
    assert quorate("check", f"{models}:Unsafe", "--out", "out").code == Exit.SAFETY
    as_published(["show", "t", "--format", "json"], Path("out/small.trace.json").read_text())


def test_unknown_keys_pass_published_schema_but_fail_strict_schema(as_published, trace):
    data = trace_to_data(trace) | {"later": 1}
    Draft202012Validator(bundled_schema("trace")).validate(data)
    with pytest.raises(ValidationError):
        as_published(["show", "t", "--format", "json"], json.dumps(data))


@pytest.mark.parametrize(
    "change",
    [
        lambda data: data.pop("steps"),
        lambda data: data["steps"].clear(),
        lambda data: data["steps"][0].pop("state"),
        lambda data: data["steps"][1]["state"].update(role={"#set": 1}),
        lambda data: data["steps"][1]["state"].update(role={"#strange": []}),
        lambda data: data["steps"][1]["state"].update(role=1.5),
        lambda data: data.update(version=3),
        lambda data: data.update(loop=-1),
        lambda data: data.update(fault={}),
    ],
)
def test_schema_rejects_malformed_trace(trace, change):
    data = copy.deepcopy(trace_to_data(trace))
    change(data)
    with pytest.raises(ValidationError):
        Draft202012Validator(bundled_schema("trace")).validate(data)


@pytest.mark.parametrize("name", schema_names())
def test_schema_rejects_empty_object(name):
    with pytest.raises(ValidationError):
        Draft202012Validator(bundled_schema(name)).validate({})
