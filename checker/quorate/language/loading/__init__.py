"""Lookup and import of models. Start with `finder`, which resolves a name, file or dotted path to a model class, using
`importer` to load files."""
