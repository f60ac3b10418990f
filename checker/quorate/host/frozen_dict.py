"""The built-in `frozendict`, which the browser playground's Python 3.14 lacks.

There the name is an alias of `dict`, so a test for it must treat a `dict` alike.
"""

import sys

if sys.version_info >= (3, 15):
    from builtins import frozendict as frozendict
else:
    frozendict = dict
