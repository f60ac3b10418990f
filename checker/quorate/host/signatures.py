"""The signatures of functions whose annotations may name something that only a type checker imports."""

import inspect
from annotationlib import Format
from functools import partial

signature_of = partial(inspect.signature, annotation_format=Format.FORWARDREF)
"""Like `inspect.signature`, but an undefined name in an annotation raises no NameError."""
