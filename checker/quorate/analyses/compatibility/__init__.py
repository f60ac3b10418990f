"""Support for the files that earlier releases stored.

Only `corrections` concerns current files. The other modules are imported only to open an older file, like the readers
of old formats beside the current ones: `format_1.py`, `old_fingerprints.py` and `revalidation.py` in `disk_search/`,
and `legacy_config.py`, `definitions/version_5.py` and `definitions/version_7.py` in `suite/`.
"""
