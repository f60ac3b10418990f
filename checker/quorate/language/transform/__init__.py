"""Source-to-source transformation of models, shared by faults, timers, scenarios, processes and property templates.

templates.py      `@template`: a Python function whose body is instantiated as a syntax tree
substitution.py   replaces placeholders in a syntax tree, and checks their kinds
syntax.py         builds the expressions of variable length that a template cannot spell
modules.py        compiles generated definitions, with a source text for explanations
splitter.py       splits a sequential method into atomic steps
*_templates.py    the generated code of each transformation

Generated code refers to parameters by name (`self.retries`), so one generated class is right for all their values.
"""
