"""The file `quorate.lock`: its format, and the comparison of a search with its recorded counts."""
