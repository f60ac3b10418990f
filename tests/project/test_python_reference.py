"""The Python reference page lists every public name, argument and result field."""

import dataclasses
import inspect

import pytest

import quorate

RESULTS = ("CheckResult", "ProofResult", "PropertyResult", "Proof", "States", "Seconds", "ActionCoverage")
# The rest of `__all__` belongs to the language reference.
ENGINES = {name for name in dir(quorate) if not name.startswith("_") and name not in quorate.__all__} | {"check"}


@pytest.fixture(scope="module")
def page(repository):
    return (repository / "docs" / "reference" / "python.md").read_text()


@pytest.mark.parametrize("name", sorted(ENGINES - {"FoundLemma", "LemmaSearch"}))
def test_public_name_and_its_arguments_are_documented(page, name):
    value = getattr(quorate, name)
    assert f"`{name}`" in page
    if not isinstance(value, type):
        (row,) = [line for line in page.splitlines() if line.startswith(f"| `{name}` |")]
        assert [argument for argument in inspect.signature(value).parameters if f"`{argument}`" not in row] == []


def test_dir_lists_public_names_and_no_modules():
    names = [name for name in dir(quorate) if not name.startswith("_")]
    assert {"Model", "check", "prove", "Adapter", "LoadError"} <= {*names}
    assert not any(inspect.ismodule(getattr(quorate, name)) for name in names)


@pytest.mark.parametrize("name", RESULTS)
def test_result_fields_are_documented(page, name):
    from quorate.data import results

    fields = [field.name for field in dataclasses.fields(getattr(results, name))]
    assert any(all(f"`{field}`" in line for field in fields) for line in page.splitlines())
