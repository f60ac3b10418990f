"""What a model's properties and assumptions mean, as fingerprints that a baseline can store.

They are computed from the source with symbolic parameters, so they hold for every size and do not depend on the
compiler. Start with `catalog`.
"""
