"""The covering search (`search/cover/`) as an engine of `check`: its refusals, traces and second opinion."""
