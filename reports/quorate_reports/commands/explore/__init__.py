"""The `explore` command: a local web server for stepping through a model in a browser. Read `command` first."""
