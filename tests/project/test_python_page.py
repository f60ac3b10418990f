"""The page about Python lists all that is public: each name, each argument, and each field of a result."""

import dataclasses
import inspect

import pytest

import quorate

RESULTS = ("CheckResult", "ProofResult", "PropertyResult", "Proof", "States", "Seconds", "ActionCoverage")


@pytest.fixture(scope="module")
def page(repository):
    return (repository / "docs" / "reference" / "python.md").read_text()


# `with_faults` is imported lazily too, but belongs to the language reference
@pytest.mark.parametrize("name", sorted({*quorate._LATE} - {"FoundLemma", "LemmaSearch", "with_faults"}))
def test_names_and_arguments(page, name):
    value = getattr(quorate, name)
    assert f"`{name}`" in page
    if not isinstance(value, type):
        (row,) = [line for line in page.splitlines() if line.startswith(f"| `{name}` |")]
        assert [one for one in inspect.signature(value).parameters if f"`{one}`" not in row] == []


def test_a_shell_completes_what_is_public_and_nothing_else():
    """Modules that the package imports for itself are none of its names."""
    names = [name for name in dir(quorate) if not name.startswith("_")]
    assert {"Model", "check", "prove", "Adapter", "LoadError"} <= {*names}
    assert not any(inspect.ismodule(getattr(quorate, name)) for name in names)


@pytest.mark.parametrize("name", RESULTS)
def test_fields(page, name):
    from quorate.data import results

    fields = [field.name for field in dataclasses.fields(getattr(results, name))]
    assert any(all(f"`{field}`" in line for field in fields) for line in page.splitlines())
