"""One run of a model, taken by native Python, and why things in it are as they are."""
