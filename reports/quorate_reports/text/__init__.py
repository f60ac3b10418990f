"""Terminal reports of check results, counterexample traces and values. Read `console` first, for the `TextPage` that
every report writes to, then `result`."""
