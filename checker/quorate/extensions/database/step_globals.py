"""The functions that generated steps call. A trailing `_` avoids clashes with the user's names."""

from collections.abc import Callable

from quorate.language.actions import require, within
from quorate.language.display_hints import record_sql, record_title

require_: Callable[..., object] = require
within_: Callable[..., object] = within
title_: Callable[..., object] = record_title
in_sql_: Callable[..., object] = record_sql
STEP_GLOBALS = {"require_": require_, "within_": within_, "title_": title_, "in_sql_": in_sql_}
