"""A model's subexpressions in a given state: their values, their text, and the cells that they name."""
