"""The command `new`: a starter model, or an editable copy of a shipped protocol."""
