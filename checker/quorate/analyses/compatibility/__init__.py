"""Support for the files that earlier releases stored.

The readers of old formats, which only a major release may remove, are beside the current ones: `format_1.py` and
`old_fingerprints.py` in `disk_search/`, `legacy_config.py` and `definitions/version_5.py` in `suite/`, and
`execution/trace_files/legacy_traces.py`.
"""
