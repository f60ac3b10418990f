"""The values that decide a violation, found by running the property on edited states, and their description."""
