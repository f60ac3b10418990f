"""Output formats for CI: JUnit XML and GitHub annotations."""

import json
import re
import xml.etree.ElementTree as ET
from dataclasses import replace
from pathlib import Path

import pytest

from quorate.data.errors import Diagnostic, Exit, LoadError, ParameterError, Span
from quorate.data.reasons.inconclusive import StoppedAtViolation
from quorate.data.reasons.unproved import NoTimeLeft
from quorate.data.reasons.vacuous import NoInvariant
from quorate.data.trace import StepData
from quorate.data.verdict import Inconclusive, Vacuous, Violated
from quorate_reports.formats.errored_check import ErroredCheck
from quorate_reports.formats.github import annotation, check_annotations, diagnostic_annotations, error_annotations
from quorate_reports.formats.junit import checks_to_junit, error_to_junit

RESULTS = ["holding", "bounded", "stopped", "violated"]
AGAIN = "quorate check raft -p servers=3"

# The elements that Jenkins and GitLab accept, from the schema of the Jenkins xUnit plugin. Each maps to its allowed
# children and attributes; a star marks a required attribute.
SHAPE = {
    "testsuites": (["testsuite"], ["name", "time", "tests", "failures", "errors"]),
    "testsuite": (
        ["properties", "testcase"],
        ["name*", "tests*", "failures*", "errors*", "skipped", "time", "timestamp", "hostname", "id", "package"],
    ),
    "properties": (["property"], []),
    "property": ([], ["name*", "value*"]),
    "testcase": (["skipped", "error", "failure", "system-out", "system-err"], ["name*", "classname", "time"]),
    "failure": ([], ["type", "message"]),
    "error": ([], ["type", "message"]),
    "skipped": ([], ["type", "message"]),
    "system-out": ([], []),
}


@pytest.fixture(params=RESULTS)
def each(request):
    return request.getfixturevalue(request.param)


def read_junit(text):
    """Parse JUnit XML, validate its structure and counts, and return its test suites."""
    root = ET.fromstring(text.encode("ascii"))
    assert root.tag == "testsuites"
    for element in root.iter():
        children, attributes = SHAPE[element.tag]
        assert {child.tag for child in element} <= set(children)
        assert set(element.attrib) <= {name.rstrip("*") for name in attributes}
        assert set(element.attrib) >= {name.rstrip("*") for name in attributes if name.endswith("*")}
        if "time" in element.attrib:
            assert re.fullmatch(r"[0-9]+\.[0-9]{3}", element.get("time"))
    for level in (root, *root):
        assert int(level.get("tests")) == len(list(level.iter("testcase"))) > 0
        assert int(level.get("failures")) == len(list(level.iter("failure")))
        assert int(level.get("errors")) == len(list(level.iter("error")))
    for suite in root:
        assert int(suite.get("skipped")) == len(list(suite.iter("skipped")))
    return list(root)


def outcomes(suite):
    return {case.get("name"): [child.tag for child in case] for case in suite.iter("testcase")}


def test_junit_golden(each, golden, request):
    name = request.node.callspec.params["each"]
    golden(f"{name}.junit.xml", checks_to_junit([(each, AGAIN)]))


def test_junit_suite_fails_iff_check_fails(each):
    [suite] = read_junit(checks_to_junit([(each, AGAIN)]))
    assert (int(suite.get("failures")) > 0) == (each.exit_code != Exit.HOLDS)


def test_every_property_is_a_test_case(violated):
    [suite] = read_junit(checks_to_junit([(violated, AGAIN)]))
    assert set(outcomes(suite)) >= {item.name for item in violated.properties}
    failure = next(suite.iter("failure"))
    assert failure.get("type") == "violated"
    for step in violated.verdict.trace.steps[1:]:
        assert f"{step.action}(" in failure.text


def test_inconclusive_and_vacuous_verdicts_are_junit_failures(holding):
    first, second = holding.properties
    for verdict in (Inconclusive(NoTimeLeft()), Vacuous(NoInvariant())):
        properties = (first, replace(second, verdict=verdict))
        [suite] = read_junit(checks_to_junit([(replace(holding, verdict=verdict, properties=properties), AGAIN)]))
        assert outcomes(suite) == {first.name: [], second.name: ["failure"]}


def test_property_undecided_after_violation_is_skipped(holding, trace):
    first, second = holding.properties
    properties = (replace(first, verdict=Violated(trace)), replace(second, verdict=Inconclusive(StoppedAtViolation())))
    result = replace(holding, verdict=Violated(trace), properties=properties)
    [suite] = read_junit(checks_to_junit([(result, AGAIN)]))
    assert outcomes(suite) == {first.name: ["failure"], second.name: ["skipped"]}
    [line] = check_annotations(result, {}, AGAIN)
    assert "title=election_safety is violated" in line


def test_verdict_without_property_gets_own_test_case(holding, fault_trace):
    result = replace(holding, verdict=Violated(fault_trace))
    [suite] = read_junit(checks_to_junit([(result, AGAIN)]))
    assert outcomes(suite) == {**{item.name: [] for item in holding.properties}, "check": ["failure"]}
    [suite] = read_junit(checks_to_junit([(replace(holding, properties=()), AGAIN)]))
    assert outcomes(suite) == {"check": []}


def test_check_that_cannot_run_is_junit_error(holding):
    failed = ErroredCheck("TwoPhaseCommit", {"resource_managers": 0}, ParameterError("it must be 1..64"))
    suites = read_junit(checks_to_junit([(holding, AGAIN), failed]))
    assert [suite.get("errors") for suite in suites] == ["0", "1"]
    [suite] = read_junit(error_to_junit(LoadError("it does not load", hint="look")))
    assert outcomes(suite) == {"check": ["error"]}


def nasty(result, trace):
    """Return the result with markup, control characters and workflow commands in its strings."""
    text = '<b>&"]]>\x00\x1b\n::error::x%0A\ud800\ufffe'
    states = [{text: {"#set": [text]}, "y": n} for n in (0, 1)]
    steps = (StepData(None, {}, states[0]), StepData(text, {text: text}, states[1]))
    bad = replace(trace, model=text, property=text, parameters={text: text}, reasons=(text,), steps=steps)
    properties = tuple(replace(item, name=text, verdict=Violated(bad)) for item in result.properties)
    return replace(result, model=text, parameters={text: text}, verdict=Violated(bad), properties=properties)


def test_junit_escapes_special_characters(holding, trace):
    [suite] = read_junit(checks_to_junit([(nasty(holding, trace), f"{AGAIN} '<&\x00\ud800'")]))
    assert len(suite.findall("testcase/failure")) == 2
    read_junit(error_to_junit(LoadError("<&\x00\n]]>\ud800", hint="\x1b<")))


# -- GitHub


def read_annotation(line):
    """Parse an annotation into (level, properties, message), as the GitHub runner does."""
    assert "\n" not in line
    assert "\r" not in line
    found = re.fullmatch(r"::(error|warning) (.*?)::(.*)", line)
    parts = dict(part.split("=", 1) for part in found[2].split(","))

    def plain(text):
        for code, char in (("%0D", "\r"), ("%0A", "\n"), ("%3A", ":"), ("%2C", ","), ("%25", "%")):
            text = text.replace(code, char)
        return text

    return found[1], {name: plain(value) for name, value in parts.items()}, plain(found[3])


def test_github_golden(each, golden, request):
    name = request.node.callspec.params["each"]
    golden(f"{name}.github.txt", "".join(f"{line}\n" for line in check_annotations(each, {}, AGAIN)))


def test_only_failing_checks_are_annotated(each):
    lines = check_annotations(each, {}, AGAIN)
    assert bool(lines) == (each.exit_code != Exit.HOLDS)
    assert all(read_annotation(line)[0] == "error" for line in lines)


def test_shared_inconclusive_reason_is_annotated_once(stopped):
    assert len(stopped.properties) > 1
    [line] = check_annotations(stopped, {}, AGAIN)
    assert "the limit of 10,000 states was reached" in read_annotation(line)[2]


def test_strings_cannot_inject_workflow_commands(holding, trace, models):
    lines = check_annotations(nasty(holding, trace), {}, "again\n::error::y")
    assert len(lines) == 2
    for line in lines:
        level, parts, message = read_annotation(line)
        assert (level, set(parts)) == ("error", {"title"})
        assert "::error::x%0A" in message
        assert not re.search("[\x00\x1b\ud800\ufffe]", line)


@pytest.mark.parametrize("path", ["a,b.py", "a:b.py", "100%.py", "a=b.py"])
def test_annotation_path_is_relative_to_root(tmp_path, path):
    Path(path).write_text("x = 1\n")
    for name in (path, tmp_path / path):
        line = annotation("error", "m", title="t", span=Span(str(name), 1, 4, 1, 5))
        assert read_annotation(line)[1] == {"file": path, "line": "1", "col": "5", "title": "t"}
    # Generated source, such as a fault action, has no file.
    assert set(read_annotation(annotation("error", "m", title="t", span=Span("<faults>", 1, 0, 1, 1)))[1]) == {"title"}


def test_diagnostic_severity_sets_annotation_level():
    reported = [Diagnostic("Q001", "wrong", None, "mend it"), Diagnostic("W001", "odd", severity="warning")]
    parsed = [read_annotation(line) for line in diagnostic_annotations(reported)]
    assert parsed == [("error", {"title": "Q001"}, "wrong\nhelp: mend it"), ("warning", {"title": "W001"}, "odd")]
    assert error_annotations(LoadError("no", diagnostics=tuple(reported))) == diagnostic_annotations(reported)
    [line] = error_annotations(ParameterError("no", hint="yes"))
    assert read_annotation(line) == ("error", {"title": "quorate"}, "no\nhelp: yes")


# -- command line


def commands(text):
    """Return the annotations that the GitHub runner would find in the output, honoring `stop-commands`."""
    found, token = [], None
    for line in text.splitlines():
        if token is not None:
            token = None if line == f"::{token}::" else token
        elif line.startswith("::stop-commands::"):
            token = line.removeprefix("::stop-commands::")
        elif line.lstrip().startswith("::"):
            found.append(read_annotation(line))
    assert token is None
    return found


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("model", "code", "titles"),
    [
        ("Counter", Exit.HOLDS, []),
        ("Bounded", Exit.HOLDS, []),
        ("Unsafe", Exit.SAFETY, ["small is violated"]),
        ("Asserting", Exit.ASSERTION, ["an assertion in count fails"]),
        ("Overflowing", Exit.MODEL_FAULT, ["count fails (range)"]),
        ("Unreached", Exit.VACUOUS, ["full is vacuous"]),
    ],
)
def test_ci_formats_exit_with_same_code_as_text(quorate, models, model, code, titles):
    arguments = ("check", f"{models}:{model}", "--no-z3")
    github = quorate(*arguments, "--format", "github")
    junit = quorate(*arguments, "--format", "junit")
    assert github.code == junit.code == quorate(*arguments).code == code
    annotations = commands(github.out)
    assert [parts["title"] for _, parts, _ in annotations] == titles
    [suite] = read_junit(junit.out)
    assert (suite.get("failures") != "0") == bool(titles)


def test_annotation_points_at_property_or_failing_assertion(quorate, models):
    lines = Path(models).read_text().splitlines()
    for model, name in (("Unsafe", "small"), ("Asserting", "self.x < 2")):
        [(_, parts, _)] = commands(quorate("check", f"{models}:{model}", "--no-z3", "--format", "github").out)
        assert parts["file"] == models
        assert lines[int(parts["line"]) - 1][int(parts["col"]) - 1 :].startswith(name)


def test_deadlock_annotation_points_at_model_class(quorate, models):
    outcome = quorate("check", f"{models}:Counter", "--deadlock", "--no-z3", "--format", "github")
    assert outcome.code == Exit.DEADLOCK
    [(_, parts, _)] = commands(outcome.out)
    assert "class Counter" in Path(models).read_text().splitlines()[int(parts["line"]) - 1]


def test_text_report_precedes_annotations(quorate, models):
    output = quorate("check", f"{models}:Unsafe", "--no-z3", "--format", "github").out
    report = output.split("\n::")[0]
    assert "\n✗ small fails after 2 steps" in report
    quiet = quorate("check", f"{models}:Unsafe", "--format", "github", "--quiet")
    assert len(commands(quiet.out)) == 1


def test_a_sweep_has_a_suite_for_each_point(quorate, models):
    arguments = ("check", f"{models}:Unsafe", "-p", "limit=1..3")
    junit = quorate(*arguments, "--format", "junit")
    assert junit.code == Exit.SAFETY
    suites = read_junit(junit.out)
    assert [suite.get("name") for suite in suites] == [f"Unsafe(limit={n})" for n in (1, 2, 3)]
    assert [suite.get("failures") for suite in suites] == ["0", "1", "1"]
    annotations = commands(quorate(*arguments, "--format", "github").out)
    assert [parts["title"] for _, parts, _ in annotations] == ["small is violated"] * 2


def test_invalid_sweep_point_is_reported_as_error(quorate):
    Path("wide.py").write_text(
        "from quorate import Bound, Int, Model, Param, action, invariant, reachable\n\n\n"
        "class Wide(Model):\n    top = Param(1)\n    x = Int(0, 1, init=top)\n\n"
        "    @action()\n    def step(self):\n        self.x = 0\n\n"
        "    @invariant\n    def small(m):\n        return m.x < 2\n\n"
        "    @reachable\n    def reset(m):\n        return m.x == 0\n"
    )
    arguments = ("check", "wide.py", "-p", "top=1..2")
    data = json.loads(quorate(*arguments, "--format", "json").out)
    assert "error" in data["results"][1]
    junit = quorate(*arguments, "--format", "junit")
    assert [suite.get("errors") for suite in read_junit(junit.out)] == ["0", "1"]
    github = quorate(*arguments, "--format", "github")
    assert junit.code == github.code == data["exit_code"] != Exit.HOLDS
    assert len(commands(github.out)) == 1


@pytest.mark.parametrize(
    "arguments", [("missing.py",), ("two-phase-commit", "-p", "x=1"), ("paxos", "--max-states", "x")]
)
def test_fatal_error_uses_requested_format(quorate, arguments):
    junit = quorate("check", *arguments, "--format", "junit")
    [suite] = read_junit(junit.out)
    assert suite.get("errors") == "1"
    github = quorate("check", *arguments, "--format", "github")
    assert len(commands(github.out)) == 1
    assert junit.code == github.code == quorate("check", *arguments).code != Exit.HOLDS


@pytest.mark.slow
def test_lint_annotates_each_diagnostic_at_its_location(quorate):
    Path("bad.py").write_text(
        "from quorate import Int, Model, action\n\n\nclass Bad(Model):\n    x = Int(0, 3, init=0)\n\n"
        "    @action()\n    def step(self):\n        self.y = 1\n"
    )
    lint = quorate("check", "--only-read", "bad.py", "--format", "github")
    notes = commands(lint.out)
    data = json.loads(quorate("check", "--only-read", "bad.py", "--format", "json").out)
    assert lint.code == data["exit_code"] == Exit.LOAD
    assert [(parts["title"], int(parts["line"]), int(parts["col"])) for _, parts, _ in notes] == [
        (item["code"], item["place"]["line"], item["place"]["column"]) for item in data["diagnostics"]
    ]
    assert notes
    assert quorate("check", "--only-read", "paxos", "--format", "github").code == Exit.HOLDS
    # A full check reports the same compile errors.
    assert commands(quorate("check", "bad.py", "--format", "github").out) == [
        item for item in notes if item[0] == "error"
    ]
