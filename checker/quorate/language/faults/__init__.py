"""Parts of `with_faults`: which nodes fail, the guards of their actions, and the values to which a crash resets."""
