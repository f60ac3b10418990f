"""The conditions that block a step, or that decide what it does, from a replay of the step."""
