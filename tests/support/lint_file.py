"""The diagnostics of a model file, as a value that tests can compare."""

from quorate.compiler.compile_error import source_order
from quorate.compiler.lint import lint_model
from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_models


def refusals(spec):
    """Return the diagnostics for the code that does not compile: the mistakes, or else the limits of the compiler."""
    return [diagnostic for diagnostic in lint(spec) if diagnostic.severity == "error" or diagnostic.is_limit]


def lint(spec):
    """Return the errors and warnings of the models that `spec` names, in source order."""
    try:
        models = find_models(spec)
    except LoadError as error:
        if not error.diagnostics:
            raise
        return error.diagnostics
    diagnostics = dict.fromkeys(diagnostic for model in models for diagnostic in lint_model(model))
    return tuple(sorted(diagnostics, key=source_order))
