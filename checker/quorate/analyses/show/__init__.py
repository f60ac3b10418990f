"""What do the states of a model look like, as a graph?"""
