"""Access to a model's source code: parsing it, locating declarations, and editing it.

`parse_cache` holds the shared syntax trees. `scopes` and `writes` define the facts that all readers of that code share.
"""
