"""A model beside a TLA+ specification, whose states and steps are those that TLC finds."""
