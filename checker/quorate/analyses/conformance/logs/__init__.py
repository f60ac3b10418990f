"""The log of a program that runs elsewhere, held against its model."""
