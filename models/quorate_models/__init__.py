"""Models of distributed protocols, with broken variants that violate a property. Read `lock_server` first."""
