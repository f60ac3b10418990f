"""Saved traces: their file formats, and their replay in the current model. Start with `trace_file`."""
