"""The analyses that users run on a model, one package each. `quorate_reports.commands` has the matching commands. Read
`check/check.py` first."""
