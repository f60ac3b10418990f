"""Do they hold for any number of nodes?"""
