"""The packed representation of states."""
