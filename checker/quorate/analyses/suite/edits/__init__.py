"""The examination of the code whose fingerprint differs from the baseline, against the version that it records.

z3 decides whether a property is weaker. It cannot do that for a check in an action, because a correct handler also
satisfies a weakened postcondition. So an edited check is only shown. `examiner` is the entry point.
"""
