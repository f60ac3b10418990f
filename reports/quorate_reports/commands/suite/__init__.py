"""The command `test`: suites, their baseline, and the plugin for pytest."""
