"""The lines of a report that describe a covering search."""

from collections import defaultdict
from dataclasses import replace

from quorate.data.covering import Covering, KeptMessages
from quorate.data.errors import join_names


def covering_lines(covering: Covering, *, has_trace: bool) -> list[str]:
    if has_trace:
        return [] if covering.is_shortest else ["Found by the covering search; a shorter counterexample may exist"]
    names = defaultdict[KeptMessages, list[str]](list)
    for kept in covering.exact_messages:
        names[replace(kept, name="")].append(kept.name)
    lines = [
        f"Covering does not reduce {join_names(group)}: {kept.reason(len(group))}" for kept, group in names.items()
    ]
    lines += [
        f"Delete the capacity= of {name}: it is not needed, and covering may store fewer states without it"
        for name in covering.needless_capacities
    ]
    return lines


def format_covering_details(covering: Covering) -> str:
    parts = {"messages": covering.messages, "tallies": covering.tallies, "dead fields": covering.dead_fields}
    reduced = [f"{noun}: {', '.join(names)}" for noun, names in parts.items() if names]
    if covering.round_variables:
        reduced.append(f"round by round: {', '.join(covering.round_variables)}")
    elif covering.round_obstacle is not None:
        reduced.append(f"not round by round, because {covering.round_obstacle.reason()}")
    confirmed = [f"confirmed on {covering.confirmed:,} states of the unreduced model"] if covering.confirmed else []
    return "; ".join([f"{covering.kept:,} states kept after pass {covering.rounds}", *reduced, *confirmed])
