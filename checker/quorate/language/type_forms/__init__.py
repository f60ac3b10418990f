"""Other ways to write a type or its values: annotations, aliases, strings and `set(Server)`."""
