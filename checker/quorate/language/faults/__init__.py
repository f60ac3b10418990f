"""Fault injection: `with_faults` adds crashes, partitions, message loss and duplication to a model.
Start with `injection.py`, which builds the faulty subclass.
"""
