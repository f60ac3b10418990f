"""What one can ask, as a command: its options, its words and its pages. `quorate.analyses` answers."""
