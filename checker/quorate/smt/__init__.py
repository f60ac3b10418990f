"""From the IR to formulas for z3: values, expressions, steps."""
