"""Comparison of a model with a TLA+ specification, using the state graph that TLC dumps. Start with
`specification.compare_with`; `variable_matching` aligns the variables and values of the two sides."""
