"""Two phones share a note, and send each other every edit."""

from quorate import (
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    action,
    invariant,
    receive,
    require,
)


class SharedNote(Model):
    Phone = Node(2)
    Changed = Message(src=Phone, dst=Phone, text=Int(1, 2))

    note = Map(Phone, Int(0, 2), init=0)
    edits = Int(0, 2, init=0)
    # each message arrives once, at any time, and may overtake others
    network = Network(Changed, duplicates=False)

    @action(p=Phone)
    def edit(self, p):
        require(self.edits < 2)
        self.edits += 1
        self.note[p] = self.edits
        for other in self.Phone:
            if other != p:
                self.network.send(self.Changed(src=p, dst=other, text=self.edits))

    @receive(Changed)
    def copy(self, m):
        self.note[m.dst] = m.text

    @invariant
    def same_note(self):
        """Once all messages have arrived, both phones show the same text."""
        return len(self.network) > 0 or len({self.note[p] for p in self.Phone}) == 1
