"""The warnings about a model's source that a suite reports."""

from dataclasses import replace

from quorate.compiler.build import ModelBuild
from quorate.compiler.check_declarations import declaration_span
from quorate.compiler.lint import lint_warnings
from quorate.data.errors import Diagnostic, LoadError, ParameterError
from quorate.data.results import PYTHON_WARNINGS
from quorate.language.model import Model

NEED_ALL_CODE = ("Q901", "Q902", "Q903", "Q908")
"""The warnings about unused code, which are unreliable if a part of the model runs in CPython."""


def model_warnings(build: ModelBuild, declared: type[Model]) -> list[Diagnostic]:
    """Return the warnings that the model has both in a check and with its default parameters.

    A suite's parameters often switch off a feature on purpose, which leaves its variables and actions unused.
    """
    try:
        warnings = _lint(build)
        at_defaults = build.results.once(_lint_defaults, declared) if warnings else []
    except LoadError, ParameterError:
        # The mistake is in a property or at parameters that the check does not use.
        return []
    common = (warning for warning in warnings if warning in at_defaults)
    return [replace(warning, message=f"{declared.__name__}: {warning.message}") for warning in common]


def _lint_defaults(declared: type[Model]) -> list[Diagnostic]:
    """Omit unread variables that are inherited, because a subclass often drops the properties that read them."""
    build = ModelBuild(declared)
    own = [declaration_span(build.model, name) for name in build.model._meta.variables if name in vars(declared)]
    return [warning for warning in _lint(build) if warning.code != "Q902" or warning.span in own]


def _lint(build: ModelBuild) -> list[Diagnostic]:
    fallback = build.fallback()
    # As in `check`, a guard after a write (Q904) is left to `--only-read`, since it is often intended.
    # Each engine reports the warnings about Python's semantics itself.
    omitted = ("Q904", *PYTHON_WARNINGS, *(() if fallback is None else NEED_ALL_CODE))
    warnings = lint_warnings(build.model, build.system() if fallback is None else fallback.system)
    return [warning for warning in warnings if warning.code not in omitted]
