"""From the IR to machine code: packed states, steps and properties, and the cache of object code."""
