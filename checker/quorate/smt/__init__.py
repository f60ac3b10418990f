"""SMT encoding of a model at fixed parameter values, by symbolic execution of its IR into z3 terms. Start with
`encoding`; `type_encodings` describes how the values of each type are represented."""
