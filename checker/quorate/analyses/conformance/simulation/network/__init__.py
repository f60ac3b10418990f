"""An in-memory TCP network for simulated runs. Start with `loop_methods`, then read `streams`."""
