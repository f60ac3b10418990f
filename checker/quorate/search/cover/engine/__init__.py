"""The inner loops of the covering search. They are native code (`codegen/native/`), and the same for every model."""
