"""Parsing of the conflict markers that git leaves in a file."""

from pathlib import Path

from quorate.data.errors import UsageError

MARKER_LENGTH = 7
OURS, BASE, THEIRS, END = (character * MARKER_LENGTH for character in "<|=>")
NEXT_MARKERS = {END: (OURS,), OURS: (BASE, THEIRS), BASE: (THEIRS,), THEIRS: (END,)}


def split_conflicts(text: str, path: Path) -> tuple[str, str] | None:
    """Return our version and their version of the file `path`, or None if its `text` has no conflict.

    Raises UsageError if the markers are unbalanced.
    """
    lines = text.split("\n")
    ours = []
    theirs = []
    section = END
    for number, line in enumerate(lines, start=1):
        marker = line[:MARKER_LENGTH]
        # The base of a criss-cross merge may have conflicts of its own, with longer markers.
        if section == BASE and line.rstrip() != THEIRS:
            continue
        if marker in NEXT_MARKERS:
            if marker not in NEXT_MARKERS[section]:
                raise UsageError(f"{path} has an unbalanced merge conflict marker in line {number}")
            section = marker
            continue
        if section != THEIRS:
            ours.append(line)
        if section != OURS:
            theirs.append(line)
    if section != END:
        raise UsageError(f"{path} ends inside a merge conflict")
    return None if len(ours) == len(lines) else ("\n".join(ours), "\n".join(theirs))
