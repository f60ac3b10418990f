"""Which small changes of a model's text keep every promise?"""
