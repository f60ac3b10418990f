"""Quorate's user interface: the command line, and the rendering of results and traces. Start at `cli.app`."""
