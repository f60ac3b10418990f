"""The compiler front end, which translates a model's Python source to the typed intermediate representation (IR).

Read `ir` first, then `compile`.
"""
