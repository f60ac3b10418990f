"""Are sequences of steps possible that must be, and others not?"""
