"""The workers of a search that keeps its states in a folder."""
