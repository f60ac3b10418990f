"""Facts about a finished model that the analyses need, such as its scope and its size parameters."""
