"""A search that keeps its states in a folder, for any number of workers."""
