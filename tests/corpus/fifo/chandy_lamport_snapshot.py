"""Chandy-Lamport snapshot of a bank whose branches transfer money to each other.

Any branch may start the snapshot. A branch records its balance, sends a marker on each outgoing
channel, and records each incoming channel until its marker arrives. It then reports to an auditor.

Bug: a background task writes the markers, and transfers do not wait for it. A transfer made
after the balance was recorded can overtake the marker, and is counted twice.
`snapshot_conserves_money` should catch it.
"""

from dataclasses import dataclass, field
from typing import Annotated

from quorate import Bound, Int, Map, Message, Model, Network, Node, Param, Party
from quorate import action, invariant, reachable, receive, require, within

BRANCHES = 3
OPENING_BALANCE = 2
TOTAL = BRANCHES * OPENING_BALANCE

Branch = Node(BRANCHES)
max_transfers = Bound(4)
Money = Int(0, TOTAL)
Amount = Int(1, 2)
InFlight = Int(0, 2 * max_transfers)


@dataclass
class Office:
    balance: Annotated[int, Money] = OPENING_BALANCE
    recorded: Annotated[int | None, Money | None] = None
    markers_to_send: set[Branch] = field(default_factory=set)
    recording: set[Branch] = field(default_factory=set)
    reported: bool = False


class ChandyLamport(Model):
    fixed = Param(False)
    auditor = Party()

    Transfer = Message(src=Branch, dst=Branch, amount=Amount)
    Marker = Message(src=Branch, dst=Branch)
    Report = Message(src=Branch, dst=auditor, balance=Money, in_flight=InFlight)

    offices = Map(Branch, Office, init=Office())
    channel_state = Map(Branch, Map(Branch, InFlight), init=0)  # by receiver, then sender
    reports = Map(Branch, Report | None, init=None)
    transfers = Int(0, max_transfers, init=0)
    network = Network(Transfer | Marker | Report, order="fifo", capacity=3, when_full="prune")

    @action(src=Branch, dst=Branch, amount=Amount)
    def transfer(self, src, dst, amount):
        me = self.offices[src]
        require(src != dst and me.balance >= amount)
        if self.fixed:
            require(dst not in me.markers_to_send)
        within(self.transfers < max_transfers)
        self.transfers += 1
        me.balance -= amount
        self.network.send(self.Transfer(src=src, dst=dst, amount=amount))

    @receive(Transfer)
    def on_transfer(self, m):
        me = self.offices[m.dst]
        me.balance += m.amount
        if m.src in me.recording:
            self.channel_state[m.dst][m.src] += m.amount

    def record(self, b):
        me = self.offices[b]
        me.recorded = me.balance
        me.markers_to_send = {other for other in Branch if other != b}
        me.recording = {other for other in Branch if other != b}

    @action(b=Branch)
    def start_snapshot(self, b):
        require(self.offices[b].recorded is None)
        self.record(b)

    @action(src=Branch, dst=Branch)
    def send_marker(self, src, dst):
        me = self.offices[src]
        require(dst in me.markers_to_send)
        me.markers_to_send.remove(dst)
        self.network.send(self.Marker(src=src, dst=dst))

    @receive(Marker)
    def on_marker(self, m):
        me = self.offices[m.dst]
        if me.recorded is None:
            self.record(m.dst)
        me.recording.discard(m.src)

    @action(b=Branch)
    def report(self, b):
        me = self.offices[b]
        require(me.recorded is not None and not me.recording and not me.reported)
        me.reported = True
        in_flight = sum(self.channel_state[b].values())
        self.network.send(self.Report(src=b, dst=self.auditor, balance=me.recorded, in_flight=in_flight))

    @receive(Report)
    def on_report(self, m):
        self.reports[m.src] = m

    def is_complete(self):
        return all(report is not None for report in self.reports.values())

    @invariant
    def snapshot_conserves_money(self):
        """The recorded balances and channels add up to the money in the bank."""
        if not self.is_complete():
            return True
        return sum(report.balance + report.in_flight for report in self.reports.values()) == TOTAL

    @reachable
    def snapshot_sees_money_in_flight(self):
        return self.is_complete() and any(report.in_flight > 0 for report in self.reports.values())
