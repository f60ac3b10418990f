"""Advice on another use of the network, which lets a large search finish. Read `message_patterns.py` first."""
