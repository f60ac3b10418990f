"""The claims of a check (`../claim.py`): the `builder` derives them, and the `comparison` finds the lost ones."""
