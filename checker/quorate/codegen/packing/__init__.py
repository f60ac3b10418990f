"""The bit-packed representation of states.

Start with `layout`, which defines the encoding; `codec` implements it in Python and `access` in generated code.
"""
