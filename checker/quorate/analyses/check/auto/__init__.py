"""`strategy="auto"`: the `policy` by which a long exact search shares its work with the other `engines`."""
