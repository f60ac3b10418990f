"""Sphinx configuration for `make site`."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))

project = "Quorate"
copyright = "the Quorate authors"
html_title = "Quorate"
html_theme = "furo"
extensions = ["myst_parser", "from_code"]
myst_heading_anchors = 3
# Contributor documentation is read in the repository, not on the site.
exclude_patterns = ["architecture.md", "decisions"]
html_copy_source = False
html_search_scorer = str(Path(__file__).with_name("search_scorer.js"))
html_static_path = ["site.css"]
html_css_files = ["site.css"]
