"""Access to a model's source code: parsing it, locating declarations, and editing it. Start with `parse_cache`, which
holds the shared syntax trees."""
