"""The `test` command, its reports and its pytest plugin. Start with `command`."""
