"""Automated repair (`quorate mend`): search for small source edits after which every property holds. Start with
`repair.py`, the generate-and-validate loop; `candidates.py` lists the edits that it tries."""
