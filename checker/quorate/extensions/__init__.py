"""The extensions of the model checker, one per folder. They import the core, and the core never imports them.

Read `quorate.extension_table` first: it lists the places where they attach.
"""
