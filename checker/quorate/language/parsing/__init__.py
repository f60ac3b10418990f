"""Parsing of values and steps from user input, logs and other tools. Start with `steps`, the untyped parser; `values`
then coerces its results to a model's types."""
