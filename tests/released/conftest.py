"""Excludes the projects of earlier releases from collection; `test_projects.py` runs them."""

collect_ignore_glob = ["*/project"]
