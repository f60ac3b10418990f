"""The subcommands and their output; `quorate.analyses` computes the results. Read `check.command` first."""
