"""Replication in Apache Cassandra (documentation, "Dynamo", "Hints", "Read repair", "Repair" and "Tombstones"; the
classes Cells, DigestResolver, BlockingPartitionRepair and Hint). Issue numbers refer to Cassandra's tracker.
"""

from __future__ import annotations

from enum import Enum

from quorate import Int, Map, Model, Node, Param, Party, Record, Seq, Set, Var, action, elements, require, violates
from quorate_invariants.cassandra import (
    cells_were_written,
    last_write_is_read,
    later_write_wins,
    monotonic_reads,
    no_resurrection,
    reads_return,
    reads_see_acknowledged_writes,
    replicas_converge,
    tombstone_is_purged,
)


class Cassandra(Model):
    """Replicas store one timestamped cell. Hints, read repair and anti-entropy repair spread the writes that they miss.

    One write and one read run at a time, and may overlap. Until a hint expires, any replica may receive it any number
    of times or never. This covers lost hints, lost acknowledgments, and late mutations that overlap the next write. A
    request to a replica and its response are one step, and an unavailable replica takes no steps for a while.

    The guarantees rest on three assumptions: clocks are synchronized (`is_current`), the operator repairs within the
    grace period (`is_repaired`), and no request is in progress for that long (`end_grace_period`).
    """

    idea = "Replicated stores"

    class Level(Enum):
        """A consistency level."""

        ONE = "one"
        QUORUM = "quorum"
        ALL = "all"

    class Stage(Enum):
        """The responses that a read is collecting."""

        IDLE = "idle"
        DIGESTS = "digests"
        DATA = "data"

    replicas = Param(3, minimum=1, maximum=8, doc="replication factor")
    write_level = Param(Level.QUORUM, doc="consistency level of writes and deletes")
    read_level = Param(Level.QUORUM, doc="consistency level of reads")
    writes = Param(2, minimum=1, maximum=8, doc="writes and deletes in a run")
    values = Param(1, minimum=1, maximum=8, doc="values that may be written")
    ties = Param(True, doc="whether overlapping writes may have the same timestamp")

    coordinator = Party()
    Replica = Node(replicas)
    Timestamp = Int(1, writes)
    Live = Record(timestamp=Timestamp, value=Int(1, values))
    Tombstone = Record(timestamp=Timestamp)
    Cell = Live | Tombstone

    cell = Map(Replica, Cell | None, init=None, durable=True)
    # Cells with timestamps up to this one are older than gc_grace_seconds.
    gc_before = Int(0, writes, init=0)

    # The coordinator's write in progress, and its hints
    mutation = Var(Cell | None, init=None)
    acks = Set(Replica, init=set())
    hints = Set(Cell, init=set())

    # The coordinator's read in progress
    stage = Var(Stage, init=Stage.IDLE)
    responded = Set(Replica, init=set())
    responses = Map(Replica, Cell | None, init=None, durable=True)

    # The observations of clients and operators, which the properties read
    issued = Seq(Cell, writes, init=())
    acknowledged = Var(Cell | None, init=None)
    required = Var(Cell | None, init=None)
    result = Var(Cell | None, init=None)
    purged = Map(Replica, Cell | None, init=None, durable=True)

    properties = [
        reads_see_acknowledged_writes,
        monotonic_reads,
        no_resurrection,
        cells_were_written,
        later_write_wins,
        replicas_converge,
        reads_return,
        last_write_is_read,
        tombstone_is_purged,
    ]
    diagram_variables = {
        reads_see_acknowledged_writes: ["cell", "acknowledged", "required", "result"],
        monotonic_reads: ["cell", "result"],
        no_resurrection: ["cell", "acknowledged", "gc_before"],
    }

    # A read and a write need not have a replica in common.
    weak_levels = violates(reads_see_acknowledged_writes, found_at={"write_level": "one", "read_level": "one"})
    # Successive reads of single replicas can straddle a write in progress.
    weak_reads = violates(monotonic_reads, found_at={"write_level": "all", "read_level": "one"})

    # -- Cells and consistency levels

    def supersedes(self, new, old):
        """Return whether cell `new` wins against cell `old` (Cells.reconcile)."""
        if new is None or old is None:
            return new is not None
        if new.timestamp != old.timestamp:
            return new.timestamp > old.timestamp
        return self.wins_tie(new, old)

    def wins_tie(self, new, old):
        """Break a tie between timestamps: a tombstone wins, and otherwise the greater value."""
        if isinstance(old, self.Tombstone):
            return False
        return isinstance(new, self.Tombstone) or new.value > old.value

    def store(self, r, cell):
        """Reconcile a cell with the one at replica r."""
        if self.supersedes(cell, self.cell[r]):
            self.cell[r] = cell

    def block_for(self, level):
        """Return the number of replicas that a consistency level waits for."""
        if level == self.Level.ONE:
            return 1
        if level == self.Level.QUORUM:
            return self.replicas // 2 + 1
        return self.replicas

    # -- Writes and hints

    @action(c=coordinator, cell=Cell)
    def begin_write(self, c, cell):
        """The coordinator sends a value or a tombstone to all replicas."""
        require(self.mutation is None and len(self.issued) < self.writes)
        require(cell not in self.issued and not self.is_past_grace(cell) and self.is_current(cell.timestamp))
        self.mutation = cell
        self.issued.append(cell)

    def is_current(self, timestamp):
        """Return whether a synchronized clock can give this timestamp. Only overlapping writes can tie."""
        if not self.issued:
            return timestamp == 1
        last = self.issued[-1]
        may_tie = self.ties and last != self.acknowledged
        return timestamp == last.timestamp + 1 or (may_tie and timestamp == last.timestamp)

    @action(c=coordinator, r=Replica)
    def apply_write(self, c, r):
        """Replica r applies the mutation and acknowledges it."""
        require(self.mutation is not None and r not in self.acks)
        self.store(r, self.mutation)
        self.acks.add(r)

    @action(c=coordinator)
    def acknowledge_write(self, c):
        """The write succeeds once enough replicas have acknowledged it."""
        require(self.mutation is not None and len(self.acks) >= self.block_for(self.write_level))
        self.acknowledged = self.mutation
        self.end_write()

    @action(c=coordinator)
    def time_out_write(self, c):
        """The write fails, and is not rolled back."""
        require(self.mutation is not None and len(self.acks) < self.block_for(self.write_level))
        self.end_write()

    def end_write(self):
        """Store a hint if a replica has not acknowledged the mutation."""
        if len(self.acks) < self.replicas:
            self.hints.add(self.mutation)
        self.mutation = None
        self.acks = set()

    @action(c=coordinator, r=Replica, hint=elements(hints))
    def replay_hint(self, c, r, hint):
        """Replica r applies a hint, with the mutation's original timestamp."""
        self.store(r, hint)

    def has_expired(self, hint):
        """Return whether a hint is older than the grace period (Hint.isLive)."""
        return self.is_past_grace(hint)

    # -- Reads and read repair

    @action(c=coordinator)
    def begin_read(self, c):
        """The coordinator asks one replica for its cell, and the others for a digest."""
        require(self.stage == self.Stage.IDLE)
        self.required = self.acknowledged
        self.enter(self.Stage.DIGESTS)

    @action(fair="weak", r=Replica, c=coordinator)
    def respond(self, r, c):
        """Replica r responds. With speculative retry, any replicas may be the first to do so."""
        require(self.stage != self.Stage.IDLE and r not in self.responded and not self.has_enough_responses())
        self.responded.add(r)
        self.responses[r] = self.cell[r]

    def has_enough_responses(self):
        """Return whether the responses satisfy the read's consistency level."""
        return len(self.responded) >= self.block_for(self.read_level)

    @action(fair="weak", c=coordinator, data=Cell | None)
    def compare_digests(self, c, data):
        """The read returns the one full response if all digests match it, and otherwise asks again for full data."""
        require(self.stage == self.Stage.DIGESTS and self.has_enough_responses())
        require(any(self.responses[r] == data for r in self.responded))
        if all(self.digest(self.responses[r]) == self.digest(data) for r in self.responded):
            self.end_read(data)
        else:
            self.enter(self.Stage.DATA)

    def digest(self, cell):
        """Return a collision-free hash of the cell, including its timestamp."""
        return cell

    def merged(self):
        """Return the cell that wins among the responses."""
        cells = [cell for cell in self.Cell if cell in self.responses.values()]
        return next((cell for cell in cells if not any(self.supersedes(other, cell) for other in cells)), None)

    @action(fair="weak", c=coordinator, r=Replica)
    def read_repair(self, c, r):
        """Replica r, whose response was stale, applies the merged cell and acknowledges it."""
        require(self.stage == self.Stage.DATA and self.has_enough_responses())
        merged = self.merged()
        require(r in self.responded and self.responses[r] != merged)
        self.store(r, merged)
        self.responses[r] = merged

    @action(fair="weak", c=coordinator)
    def return_merged(self, c):
        """The read returns the merged cell."""
        require(self.stage == self.Stage.DATA and self.has_enough_responses() and self.may_return())
        self.end_read(self.merged())

    def may_return(self):
        """Return whether every stale replica has acknowledged its repair (BlockingPartitionRepair)."""
        merged = self.merged()
        return all(self.responses[r] == merged for r in self.responded)

    def end_read(self, cell):
        """Return a cell to the client."""
        self.result = cell
        self.required = None
        self.enter(self.Stage.IDLE)

    def enter(self, stage):
        """Begin a stage of the read, without responses."""
        self.stage = stage
        self.responded = set()
        for r in self.Replica:
            self.responses[r] = None

    # -- Anti-entropy repair and tombstones

    @action(fair="weak", fair_per=("r", "s"), r=Replica, s=Replica)
    def repair(self, r, s):
        """Replica r streams its cell to replica s, whose Merkle tree differs. The trees omit purgeable tombstones."""
        require(self.cell[r] != self.cell[s] and not self.is_purgeable(self.cell[r]))
        self.store(s, self.cell[r])

    @action(timestamp=Timestamp)
    def end_grace_period(self, timestamp):
        """Time passes, until the cells up to this timestamp are older than gc_grace_seconds.

        By then the operator must have repaired every stored tombstone among them.
        """
        require(self.mutation is None and self.stage == self.Stage.IDLE)
        require(timestamp > self.gc_before and any(cell.timestamp == timestamp for cell in self.issued))
        for cell in self.Cell:
            if self.gc_before < cell.timestamp <= timestamp and cell in self.cell.values():
                require(self.is_repaired(cell) or isinstance(cell, self.Live))
        self.gc_before = timestamp
        self.hints = {hint for hint in self.hints if not self.has_expired(hint)}

    def is_repaired(self, cell):
        """Return whether every replica has this cell or a newer one."""
        # Unlike `any`, a set does not depend on the order of the replicas, which permits symmetry reduction.
        return not {r for r in self.Replica if self.supersedes(cell, self.cell[r])}

    def is_past_grace(self, cell):
        """Return whether the cell is older than gc_grace_seconds."""
        return cell.timestamp <= self.gc_before

    def is_purgeable(self, cell):
        """Return whether the cell is a tombstone whose grace period has ended."""
        return isinstance(cell, self.Tombstone) and self.is_past_grace(cell)

    @action(r=Replica)
    def compact(self, r):
        """Replica r compacts all SSTables that hold the cell, and purges the tombstone with the values it shadows."""
        require(self.is_purgeable(self.cell[r]))
        self.purged[r] = self.cell[r]
        self.cell[r] = None


class TieKeepsStoredCell(Cassandra):
    """A replica keeps its own cell if the timestamps tie, so repair never reconciles two such cells.

    Version 0.6.2 made ties deterministic by comparing the values (CASSANDRA-1039).
    """

    properties = [replicas_converge]
    expected = violates(replicas_converge, found_at={"replicas": 2, "values": 2}, hidden_at={"writes": 1})

    def wins_tie(self, new, old):
        """Let only a tombstone win a tie."""
        return isinstance(new, self.Tombstone) and isinstance(old, self.Live)


class AsyncReadRepair(Cassandra):
    """A read returns before its repairs are acknowledged, so the next quorum may miss the value (CASSANDRA-2494).

    The table option `read_repair = 'NONE'` gives up monotonic reads in the same way.
    """

    expected = violates(monotonic_reads, found_at={"writes": 1}, hidden_at={"replicas": 1})

    def may_return(self):
        """Do not wait for the repairs."""
        return True


class RereadsAtQuorum(Cassandra):
    """After a digest mismatch, a read at ALL waits only for a quorum, which may miss a write at ONE.

    Version 0.6.4 made the second round use the requested level (CASSANDRA-1316).
    """

    expected = violates(
        reads_see_acknowledged_writes,
        found_at={"write_level": "one", "read_level": "all", "writes": 1},
        hidden_at={"writes": 1},
    )

    def has_enough_responses(self):
        """Assume QUORUM in the second round."""
        level = self.Level.QUORUM if self.stage == self.Stage.DATA else self.read_level
        return len(self.responded) >= self.block_for(level)


class SkewedClocks(Cassandra):
    """A write gets a lower timestamp than an acknowledged write before it. It succeeds, but reads never return it.

    The documentation warns that correctness depends on synchronized clocks ("Dynamo", Data Versioning).
    """

    properties = [reads_see_acknowledged_writes]
    expected = violates(reads_see_acknowledged_writes, found_at={"writes": 2}, hidden_at={"writes": 1})

    def is_current(self, timestamp):
        """Allow any timestamp, unless the write overlaps a failed one, in which case either order would be right."""
        return not self.issued or self.issued[-1] == self.acknowledged


class SkipsRepair(Cassandra):
    """The operator does not repair within the grace period, so a replica that missed a delete restores the value.

    The documentation calls such a value a zombie ("Tombstones"; "Repair", Usage and Best Practices).
    """

    expected = violates(no_resurrection, found_at={"ties": False}, hidden_at={"replicas": 1})

    def is_repaired(self, cell):
        """Let the grace period end on unrepaired tombstones."""
        return True


class HintsNeverExpire(Cassandra):
    """A hint outlives the grace period, and restores a value whose tombstone has been purged.

    The class Hint documents this risk as the reason to record gc_grace_seconds in each hint.
    """

    expected = violates(no_resurrection, found_at={"replicas": 2, "ties": False}, hidden_at={"writes": 1})

    def has_expired(self, hint):
        """Keep every hint."""
        return False


class PurgesInPartialCompaction(Cassandra):
    """A compaction purges a tombstone although another SSTable still holds the deleted value ("Tombstones", Deletion).

    Version 0.5 restricted purging to major compactions (CASSANDRA-604), and 0.7 allowed it again if no other SSTable
    has the row (CASSANDRA-1074).
    """

    # The cell that each replica last overwrote, which remains in an older SSTable
    shadowed = Map(Cassandra.Replica, Cassandra.Cell | None, init=None, durable=True)

    expected = violates(no_resurrection, found_at={"replicas": 1, "ties": False}, hidden_at={"writes": 1})

    def store(self, r, cell):
        """Write the cell to a new SSTable."""
        if self.supersedes(cell, self.cell[r]):
            self.shadowed[r] = self.cell[r]
        super().store(r, cell)

    def compact(self, r):
        """Replica r compacts only the SSTable with the tombstone."""
        super().compact(r)
        self.cell[r] = self.shadowed[r]
        self.shadowed[r] = None
