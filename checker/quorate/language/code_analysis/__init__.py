"""What a model's methods call and read, according to their source. Read `members.py` first."""
