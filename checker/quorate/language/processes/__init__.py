"""Sequential processes: a generator method under `@process` is cut at its yields into ordinary actions.

declarations.py     what a class body says: `@process(i=Worker)`
yield_points.py       what a `yield` says: the name of a place, and what is chosen there
split_generator.py      what comes after each place, up to the next ones
build.py        the variable and the steps of a process, as parts of a class
"""
