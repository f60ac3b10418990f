"""Do random walks find one, where there are too many states?"""
