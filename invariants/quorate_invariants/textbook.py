"""Templates for standard properties, applicable to the variables of any model.

Each function takes variables of a model, or methods that return such values, and returns a property:

    class Shop(Model):
        Till = Node(2)
        open = Map(Till, Bool(), init=False)
        one_till = mutual_exclusion(open)
"""

from __future__ import annotations

from typing import Annotated, Any

from quorate.language.collections import Map, Seq, Set
from quorate.language.declarations import Bool, Int, Option
from quorate.language.property_templates import Takes, property_template, step_property_template

# Argument types of the templates. With `each`, a template over one value applies to every value of a Map.
Number = Annotated[Any, Takes("an Int, or a Map to Int", (Int,), each=True)]
Choice = Annotated[Any, Takes("an Option, or a Map to Option", (Option,), each=True)]
Elements = Annotated[Any, Takes("a Set, or a Map to Set", (Set,), each=True)]
Log = Annotated[Any, Takes("a Seq, or a Map to Seq", (Seq,), each=True)]
Members = Annotated[Any, Takes("a Set, or a Map to Bool", (Set, (Map, Bool)), members=True)]
Copies = Annotated[Any, Takes("a Map", (Map,))]
Numbers = Annotated[Any, Takes("a Map to Int", ((Map, Int),))]
Choices = Annotated[Any, Takes("a Map to Option", ((Map, Option),))]
Logs = Annotated[Any, Takes("a Map to Seq", ((Map, Seq),))]


# -- locks


@property_template("invariant")
def mutual_exclusion(holds: Members) -> bool:
    """At most one process holds the lock at a time.

    Dijkstra, "Solution of a Problem in Concurrent Programming Control", CACM 8(9), 1965: one process at a time is in
    its critical section.
    """
    return len(holds) <= 1


@property_template("invariant")
def readers_or_writer(reading: Members, writing: Members) -> bool:
    """A writer excludes all readers and all other writers.

    Courtois, Heymans & Parnas, "Concurrent Control with Readers and Writers", CACM 14(10), 1971.
    """
    return len(writing) == 0 or (len(writing) == 1 and len(reading) == 0)


@property_template("invariant")
def no_circular_wait(waits_for: Choices) -> bool:
    """The wait-for graph has no cycle, so no group of processes is deadlocked."""
    for start in waits_for:
        at = waits_for[start]
        for _ in waits_for:
            if at == start:
                return False
            if at is not None:
                at = waits_for[at]
    return True


# -- decisions


@property_template("invariant")
def agreement(decided: Choices) -> bool:
    """No two processes decide different values.

    Lamport, "Paxos Made Simple", 2001, section 2.1: only a single value is chosen. For atomic commitment, this means
    that no participant commits while another aborts.
    """
    return all(decided[i] is None or decided[j] is None or decided[i] == decided[j] for i in decided for j in decided)


@property_template("invariant")
def validity(decided: Choices, proposed: Members) -> bool:
    """Every decided value was proposed.

    Lamport, "Paxos Made Simple", 2001, section 2.1.
    """
    return all(decided[i] is None or decided[i] in proposed for i in decided)


@property_template("eventually")
def all_decide(decided: Choices) -> bool:
    """Every process eventually decides."""
    return all(decided[i] is not None for i in decided)


@step_property_template
def never_changes_once_set(old: Choice, new: Choice) -> bool:
    """The value never changes once it is set."""
    return old is None or new == old


# -- counters and histories


@property_template("invariant")
def at_most_once(count: Number) -> bool:
    """The counted event happens at most once."""
    return count <= 1


@step_property_template
def never_decreases(old: Number, new: Number) -> bool:
    """The value never decreases.

    Use it for terms, epochs and versions. Applied to the version that a client has seen, it is monotonic reads (Terry
    et al., "Session Guarantees for Weakly Consistent Replicated Data", PDIS 1994).
    """
    return new >= old


@step_property_template
def only_grows(old: Elements, new: Elements) -> bool:
    """No element is ever removed from the set."""
    return old <= new


@step_property_template
def append_only(old: Log, new: Log) -> bool:
    """The sequence changes only by appending entries."""
    return new[: len(old)] == old


@step_property_template
def conserved(old: Numbers, new: Numbers) -> bool:
    """The sum of the values never changes."""
    return sum(new.values()) == sum(old.values())


@property_template("invariant")
def no_lost_update(counter: Number, done: Members) -> bool:
    """The counter equals the number of completed increments.

    Berenson et al., "A Critique of ANSI SQL Isolation Levels", SIGMOD 1995: phenomenon P4.
    """
    return counter == len(done)


# -- replicas


@property_template("eventually_always")
def all_converge(copies: Copies) -> bool:
    """All copies eventually become equal and stay equal.

    Vogels, "Eventually Consistent", CACM 52(1), 2009. The property assumes that updates eventually stop.
    """
    return all(copies[i] == copies[j] for i in copies for j in copies)


@property_template("invariant")
def strong_convergence(received: Copies, copies: Copies) -> bool:
    """Replicas that have received the same updates have the same value.

    Shapiro et al., "Conflict-free Replicated Data Types", SSS 2011, section 2.
    """
    return all(received[i] != received[j] or copies[i] == copies[j] for i in received for j in received)


@property_template("invariant")
def total_order(delivered: Logs) -> bool:
    """Of any two delivery sequences, one is a prefix of the other.

    Défago, Schiper & Urbán, "Total Order Broadcast and Multicast Algorithms: Taxonomy and Survey", 2003.
    """
    return all(
        delivered[i][: len(delivered[j])] == delivered[j]
        for i in delivered
        for j in delivered
        if len(delivered[i]) >= len(delivered[j])
    )


# -- leaders and their logs


@property_template("invariant")
def election_safety(leads: Members, term: Numbers) -> bool:
    """No two servers are leader in the same term.

    Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014, figure 3.
    """
    return all(term[i] != term[j] for i in leads for j in leads if i != j)


@property_template("invariant")
def log_matching(log: Logs) -> bool:
    """Logs that have an entry with the same index and term are identical up to that entry.

    Ongaro & Ousterhout, 2014, figure 3. The entries are records with a `term`.
    """
    return all(
        log[i][: k + 1] == log[j][: k + 1]
        for i in log
        for j in log
        for k in range(min(len(log[i]), len(log[j])))
        if log[i][k].term == log[j][k].term
    )


@property_template("invariant")
def state_machine_safety(log: Logs, committed: Numbers) -> bool:
    """No two servers commit different entries at the same index.

    Ongaro & Ousterhout, 2014, figure 3. `committed` is each server's commit index: its number of committed entries.
    """
    return all(
        log[i][: min(committed[i], committed[j])] == log[j][: min(committed[i], committed[j])] for i in log for j in log
    )
