"""Source-to-source transformation of models, shared by faults, timers, scenarios, processes and property templates.

Start with `templates.py`, which instantiates the code in `*_templates.py` as syntax trees. `splitter.py` splits a
sequential method into atomic steps. Generated code refers to parameters by name (`self.retries`), so one generated
class is correct for all their values.
"""
