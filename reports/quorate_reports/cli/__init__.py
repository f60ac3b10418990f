"""The command-line framework: option parsing, dispatch, error reporting and shared helpers. Read `app` first."""
