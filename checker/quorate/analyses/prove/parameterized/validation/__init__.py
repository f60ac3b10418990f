"""Translation validation of a parameterized proof. Start with `validate`."""
