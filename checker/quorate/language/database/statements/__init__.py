"""Generation of the step for each SQL statement."""
