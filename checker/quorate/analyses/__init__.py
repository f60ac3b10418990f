"""What one can ask of a model: a folder for each question. `quorate_reports.commands` has the same ones."""
