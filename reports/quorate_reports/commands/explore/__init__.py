"""The command `explore`: a page to walk through a model, and its server."""
