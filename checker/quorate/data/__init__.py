"""Results as plain data that depend on no engine: verdicts, traces and errors. Start with `verdict`."""
