"""Do the properties hold after any number of steps?"""
