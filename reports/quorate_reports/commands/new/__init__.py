"""The `new` command: creates a starter model or an editable copy of a shipped protocol. Read `command` first."""
