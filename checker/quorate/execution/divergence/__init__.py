"""The replay of a counterexample in the previous version of its model, which shows the step that an edit changed."""
