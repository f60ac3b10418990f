"""Invariant inference benchmark for `benchmarks/lemmas.py`: alternating bit."""

from quorate import Bool, Bound, Int, Model, Record, Seq, Var, action, invariant, require, within


class AlternatingBit(Model):
    """The alternating bit protocol over queues that lose messages."""

    most = Bound(3, minimum=1)
    room = Bound(2, minimum=1)
    Number = Int(0, most)
    Frame = Record(bit=Bool(), number=Number)
    sending = Var(Number, init=1)
    bit = Bool(init=False)
    received = Var(Number, init=0)
    expects = Bool(init=False)
    frames = Seq(Frame, room, init=())
    acks = Seq(Bool(), room, init=())
    wrong = Bool(init=False)

    @action
    def send(self):
        within(len(self.frames) < self.room)
        self.frames.append(self.Frame(bit=self.bit, number=self.sending))

    @action
    def take(self):
        require(len(self.frames) > 0)
        within(len(self.acks) < self.room)
        frame = self.frames[0]
        self.frames.pop(0)
        if frame.bit == self.expects:
            self.wrong = frame.number != self.received + 1
            self.received = frame.number
            self.expects = not self.expects
        self.acks.append(frame.bit)

    @action
    def take_ack(self):
        require(len(self.acks) > 0)
        if self.acks[0] == self.bit:
            within(self.sending < self.most)
            self.sending += 1
            self.bit = not self.bit
        self.acks.pop(0)

    @action
    def lose(self):
        require(len(self.frames) > 0)
        self.frames.pop(0)

    @invariant
    def in_order(self):
        return not self.wrong
