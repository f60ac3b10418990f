"""The public `layout_report` function, which describes the packed state of a model."""

from quorate.codegen.packing.layout import LayoutReport, describe_layout
from quorate.compiler.build import ModelBuild, as_build
from quorate.language.model import Model


def layout_report(model: Model | type[Model] | ModelBuild) -> LayoutReport:
    """Return a report of how the model's variables are packed into a state. Raises LoadError as `check` does."""
    return describe_layout(as_build(model, None).system().variables)
