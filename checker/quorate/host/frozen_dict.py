"""The built-in `frozendict`, which the playground's Python 3.14 lacks. No value there can have that type."""

import sys

if sys.version_info >= (3, 15):
    from builtins import frozendict as frozendict
else:
    frozendict = dict
