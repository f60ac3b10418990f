"""The operating system: processes, memory, files, the console and the shell. Platform differences live only here."""
