"""Is there a way to break the model?"""
